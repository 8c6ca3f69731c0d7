// The accounts and groups as they will be after the writes that `herald apply` has planned (http/site_file/site_plan.h).
//
// A lookup prefers a planned object to the one in the database, and returns 1, 0 or -1 like those of the store. With a
// NULL `planned`, it reads only the database.
#pragma once

#include "store/directory/directory.h"

#define PLANNED_LACKS_GROUP "there is no such group; check the name, or add it under groups"

struct planned { // Start with all zeros.
    struct planned_object *accounts, *groups;
};
void planned_fini(struct planned *planned);

// These copy the object, whose case-folded name must be new to `planned`. They return -1 if out of memory.
int planned_add_account(struct planned *planned, const char *fold, const struct account *account);
int planned_add_group(struct planned *planned, const char *fold, const struct group *group);

// These take a name as a user has typed it.
int planned_account(const struct planned *planned, struct store *store, struct str login,
                    struct account *account, struct err *err);
int planned_group(const struct planned *planned, struct store *store, struct str name, struct group *group,
                  struct err *err);
// Like store_room_named.
int planned_room(const struct planned *planned, struct store *store, struct str name, struct room_ref *room,
                 struct err *err);
