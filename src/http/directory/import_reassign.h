// Plans how POST /v1/import gives a login to another person. The line is read once for each write: the old
// account is disabled and renamed, the login is released if it is reserved, and a new account is created.
// Nothing here writes to the database.
#pragma once

#include "lists/line_forecast.h"
#include "store/directory/directory.h"

struct import_reassignment { // Zero it for each line.
    unsigned taken;          // the number of logins for the old account that turned out to be taken
    bool renamed;            // The old account is disabled and renamed.
    bool release_tried;
    bool repeats; // The line needs another write.
};

struct import_holder {
    char login[LOGIN_MAX_BYTES + 1];
    struct err cause; // names the account, or the earlier line of a preview
};

// Returns true and fills `holder` if `change` would verify an address that an account other than `owner`, which may be
// NULL, has verified.
bool import_address_is_taken(struct store *store, const struct line_forecast *forecast,
                             const struct change *change, const struct account *owner,
                             struct import_holder *holder);

// Predicts the other conflicts that the store would find when it creates the account. `owner` is the account that has
// the login now, or NULL. Returns NULL, or the refusal, which is in `out`.
const char *import_check_conflicts(struct store *store, const struct change *change,
                                   const struct account *owner, struct buf *out);

// Returns true if an earlier import has taken the new account's login from its owner, but has not released the login.
bool import_was_interrupted(struct store *store, const struct change *change,
                            const struct list_record *record);

// Turns `change` into the change that disables and renames `owner`. That change fails if the account is modified in
// the meantime. Returns -1 and sets `err` on failure.
int import_rename_owner(const struct import_reassignment *state, const struct list_record *record,
                        const struct line_plan *plan, const struct account *owner, struct change *change,
                        struct err *err);

// If the login may be reserved for an account that this or an interrupted import renamed, turns `change` into the
// change that releases the login, and returns true.
bool import_release_login(struct store *store, struct import_reassignment *state,
                          const struct list_record *record, struct change *change);

// Notes the outcome of a write. Returns true if the write belongs to a reassignment and the line continues.
bool import_reassignment_took(struct import_reassignment *state, const struct change *change,
                              enum outcome outcome);
