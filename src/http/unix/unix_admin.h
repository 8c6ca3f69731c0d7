// The administration of Unix accounts and groups, which the HTTP API (unix_routes.c) and the control socket
// (internal/control_unix.c) share. A function that returns false has filled `refusal`.
#pragma once

#include "http/apps/app_admin.h"
#include "http/list_page.h"
#include "store/directory/unix_entries.h"

struct member;

// Names an account or a group, by name or by UUID. The pointer of a part that was not given is NULL.
struct unix_selector {
    struct str user, group;
};
struct unix_selector unix_selector_of(const struct value *object); // Reads the fields "user" and "group".

bool unix_find(struct store *store, const struct uuid *owner, struct unix_entry *entry,
               struct app_refusal *refusal);

// Completes `change`, which has its kind and, unless that is UNIX_ADD, its owner. The change borrows `value`.
// `node` is NULL on a single server.
bool unix_prepare(struct store *store, struct member *node, const struct value *body, struct change *change,
                  struct buf *value, struct app_refusal *refusal);
// Returns false for the outcomes TAKEN, ABSENT and FULL. The caller handles the others.
bool unix_check_outcome(const struct answer *answer, struct app_refusal *refusal);

// These write the fields of an entry into the current JSON object. The second reads the result of a change.
void unix_write(struct json_writer *json, const struct unix_entry *entry);
void unix_write_result(struct json_writer *json, struct store *store, const struct answer *answer);

// Fills the open array of a page, and ends it.
typedef bool unix_list(struct store *store, struct unix_selector selector, struct list_page *page,
                       struct app_refusal *refusal);
unix_list unix_list_entries; // all entries, or that of the selected owner
unix_list unix_list_missing; // the members of the selected group who have no entry
