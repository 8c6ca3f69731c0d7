// The accounts, groups and protected sites as they will be after the writes that `herald apply` has planned (http/site_file/site_plan.h).
//
// A lookup prefers a planned object to the one in the database, and returns 1, 0 or -1 like those of the store. With a
// NULL `planned`, it reads only the database.
#pragma once

#include "store/directory/directory.h"
#include "store/signin/apps.h"

#define PLANNED_LACKS_GROUP "there is no such group; check the name, or add it under groups"

struct planned { // Start with all zeros.
    struct planned_object *accounts, *groups, *sites;
    struct planned_membership *memberships;
};
void planned_fini(struct planned *planned);

// These copy the object, whose case-folded name must be new to `planned`. They return -1 if out of memory.
int planned_add_account(struct planned *planned, const char *fold, const struct account *account);
int planned_add_group(struct planned *planned, const char *fold, const struct group *group);
// `forward` is the URL of the application's protected site, or empty.
int planned_add_site(struct planned *planned, const char *app, const char *forward);
// Call it after all accounts are added, and once for a pair of group and account.
int planned_add_membership(struct planned *planned, const struct uuid *group, const struct account *account,
                           bool joins);

// These take a name as a user has typed it.
int planned_account(const struct planned *planned, struct store *store, struct str login,
                    struct account *account, struct err *err);
int planned_group(const struct planned *planned, struct store *store, struct str name, struct group *group,
                  struct err *err);
// Like store_room_named.
int planned_room(const struct planned *planned, struct store *store, struct str name, struct room_ref *room,
                 struct err *err);
// Like store_app_admits, for an account as it will be.
int planned_app_admits(const struct planned *planned, struct store *store, const struct app *app,
                       const struct account *account, struct err *err);
// Finds an application other than `app` that protects the same site.
int planned_same_site(const struct planned *planned, struct store *store, const struct app *app,
                      char other[APP_NAME_MAX + 1], struct err *err);

// Calls `each` for every account that has a planned entry or membership. `before` is NULL for a new account. Returns 0,
// 1 if it has left accounts out, or -1 if the database or `each` fails.
#define PLANNED_MEMBERS_VISITED 1000u // of the accounts without an entry, because this runs on an event loop
typedef int planned_visitor(const struct account *before, const struct account *after, void *context);
int planned_each_account(const struct planned *planned, struct store *store, planned_visitor *each,
                         void *context, struct err *err);
