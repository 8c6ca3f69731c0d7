// The checks of the gate (lists/line_gate.h) that need the database. Imports and site files share them. Nothing here writes.
//
// Each check returns NULL if it has no objection. Otherwise it returns a refusal from lists/line_remedy.h, or the cause of
// a failure of the database. That text is in `out`.
#pragma once

#include "lists/line_forecast.h"
#include "store/store.h"

#define IMPORT_GUARD_CODE "self_registered"

// Keeps a list from giving access to a self-registered account. A visitor can register the login and the full name of a
// future employee, and nothing in the file tells the two apart. The same holds for a user who has taken the former
// login of another account by a rename. Admins pass, and so do accounts from before Herald
// recorded who creates an account.
//
// With the `groups` of a line, only access to an existing application counts. A site file passes NULL, and then every
// gain counts, because the same run may create applications.
const char *import_guard_account(struct store *store, const struct account *account,
                                 const struct line_plan *plan, const struct buf *groups, struct buf *out);
// The same for a line of group settings, which may appoint a moderator. It discards the parser's values.
const char *import_guard_moderator(struct store *store, struct parser *parser,
                                   const struct list_record *record, struct buf *out);

// Refuses a line with a group that does not exist, and whose name belongs to General or to a user room.
const char *import_guard_groups(struct store *store, const struct buf *groups, struct buf *out);

struct import_holder {
    char login[LOGIN_MAX_BYTES + 1];
    struct err cause; // names the account, or the earlier line of a preview
};

// Returns true and fills `holder` if `change` would verify an address that an account other than `owner`, which may be
// NULL, has verified.
bool import_address_is_taken(struct store *store, const struct line_forecast *forecast,
                             const struct change *change, const struct account *owner,
                             struct import_holder *holder);
// Refuses the subject of `change` if an account has it, or if the line's account `owner`, which may be NULL, has another
// subject of the same issuer.
const char *import_guard_subject(struct store *store, const struct change *change,
                                 const struct account *owner, struct buf *out);
// Predicts the other conflicts that the store would find when it creates the account.
const char *import_check_conflicts(struct store *store, const struct change *change, struct buf *out);

// Refuses the UUID of a deleted account.
const char *import_guard_uuid(struct store *store, const struct line_user *user, struct buf *out);
// Refuses a new account whose login is reserved for another UUID. With `any_former`, it also refuses a login that
// another account has given up without a reservation.
const char *import_guard_login(struct store *store, const struct change *creation, bool any_former,
                               struct buf *out);
// Returns true if the change has an idempotency key of `herald import`. Any client can send such a key.
bool import_has_sent(const struct change *change);
// Gives a new account without a UUID of its own the UUID that it had before a restore. Only admins may cause this.
void import_recall_uuid(struct store *store, struct change *change);
// Returns true if `herald import` has sent this change, and the UUID is that of a deleted account. The command then gets
// the refusal from a preview. Other clients of POST /v1/identities may reuse such a UUID.
bool import_revives_account(struct store *store, const struct change *change);
