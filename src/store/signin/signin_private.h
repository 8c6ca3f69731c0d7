// What the files of single sign-on share with the rest of this folder. Functions that return an int return 0,
// or -1 on error, unless their comment says otherwise.
#pragma once

#include "store/internal.h"
#include "wire/session_end_change.h"

apply_function apply_app_add, apply_app_change;                                       // apps.c
apply_function apply_keys_add, apply_keys_withdraw;                                   // keys.c
apply_function apply_credential_add, apply_credential_remove, apply_credential_reset; // user_credentials.c
apply_function apply_grant_add, apply_grant_refresh;                                  // grants.c
apply_function apply_login_release;                                                   // former_logins.c

// Returns `outcome` after noting the explanation for the client.
static inline enum outcome refuse_with(struct answer *answer, enum outcome outcome, const char *refusal) {
    answer->refusal = refusal;
    return outcome;
}

// Turns the result of a lookup (1, 0 or -1) into DONE, `otherwise` or FAILED.
static inline enum outcome outcome_of(int found, enum outcome otherwise) {
    if (found < 0) return OUTCOME_FAILED;
    return found > 0 ? OUTCOME_DONE : otherwise;
}

static inline bool row_id(struct row *row, int column, struct uuid *id) {
    return row_bytes(row, column, id->bytes, sizeof id->bytes);
}

// --- apps.c ------------------------------------------------------------------------------------------------
int token_users_follow(struct store *store, const struct change *change, struct err *err); // TOKEN_...

// --- former_logins.c ---------------------------------------------------------------------------------------
// Checks whether the author of the change may give its login to a new account (`before` is NULL) or rename an
// account to it. Returns DONE, FORBIDDEN or FAILED.
enum outcome login_permit(struct store *store, const struct change *change, const struct account *before,
                          struct answer *answer, struct err *err);
// Returns TAKEN if the change's login is reserved for another UUID, and otherwise DONE or FAILED.
apply_function former_login_meet;
// These three return 0 or -1. The first records that a MODIFY or DELETE makes the account give up the login `fold`.
int former_login_keep(struct store *store, const struct change *change, const struct account *account,
                      const char *fold, struct err *err);
// These forget what the account's new login, and a new account's UUID, have been.
int former_login_follow_rename(struct store *store, const struct change *change, struct err *err);
int former_login_follow_creation(struct store *store, const struct change *change, struct err *err);

// --- user_credentials.c ------------------------------------------------------------------------------------
// Removes or suspends the credentials that do not survive the change's new password.
struct link_use;
int credentials_follow_password(struct store *store, const struct change *change,
                                const struct account *account, const struct link_use *link, struct err *err);
// Checks the second factor of a SESSION_ADD of a browser session. Returns DONE, CREDENTIAL or FAILED.
enum outcome factor_meet(struct store *store, const struct change *change, struct err *err);
// Records the passkey of a new session, if it has one, and ends the suspension of that passkey.
int passkey_note_use(struct store *store, const struct change *change, struct err *err);
// Fills answer->before from an account that is about to change. Returns -1 on failure.
int note_before(struct store *store, const struct account *account, struct answer *answer, struct err *err);
int credentials_drop_all(struct store *store, uint64_t account, struct err *err);

// --- grants.c ----------------------------------------------------------------------------------------------
// Returns TAKEN if the single-use ID was used, and otherwise DONE or FAILED. A nil ID is never used.
enum outcome once_meet(struct store *store, const struct uuid *id, struct answer *answer, struct err *err);
int once_note(struct store *store, const struct uuid *id, struct err *err);
int once_age(struct store *store, struct err *err);
// Ends the grants of a browser session that lack SCOPE_OFFLINE.
int grants_sign_out(struct store *store, const struct uuid *session, struct err *err);
// Moves the account's grants from one browser session to another.
int grants_inherit(struct store *store, const struct uuid *from, const struct uuid *to, uint64_t account,
                   struct err *err);

// --- ended_sessions.c --------------------------------------------------------------------------------------
apply_function apply_sessions_merge;
// Runs and ends a DELETE of sessions that has RETURNING_ENDED. `scope` applies to the browser sessions among the rows.
int sessions_revoke(struct row *row, const struct change *change, enum end_scope scope, struct err *err);
// Remembers the sign-out in extension.logouts, whose session may have expired only on this side of a split.
int ended_sessions_follow_logout(struct store *store, const struct change *change, struct err *err);

// --- push_subscriptions.c ----------------------------------------------------------------------------------
apply_function apply_push_key, apply_push_subscribe, apply_push_remove, apply_push_remind;
// Deleting a session removes its subscription. These two make subscriptions lapse instead, and must come first.
int push_lapse_expired(struct store *store, struct err *err);
int push_lapse_all(struct store *store, struct err *err);
// Moves a subscription to another session, provided that it is the same account's and is kept.
int push_inherit(struct store *store, const struct uuid *from, const struct uuid *to, struct err *err);
int push_drop_account(struct store *store, uint64_t account, struct err *err);

// --- sessions.c --------------------------------------------------------------------------------------------
// Finds a session, link or grant of an enabled account by its ID. Returns 1, 0 or -1.
int session_by_id(struct store *store, const struct uuid *id, struct stored_session *session,
                  struct account *account, struct err *err);
int session_delete(struct store *store, const struct change *change, const struct uuid *id,
                   enum end_scope scope, struct err *err);
// Adds factors to a session, and sets the address to which a link was mailed ("" for none).
int session_note(struct store *store, const struct uuid *id, unsigned factors, const char *mailed_to,
                 struct err *err);

// --- lifetimes.c -------------------------------------------------------------------------------------------
apply_function apply_session_extend;
// Checks the change of a setting against signin.only_lowers. Returns DONE, FORBIDDEN or FAILED.
apply_function lifetimes_permit;
// Shortens the sessions after the change of a setting has been stored, if the change has signin.lifetimes.
int lifetimes_follow_setting(struct store *store, const struct change *change, struct err *err);
// Sets `kept`, `lasts_ms` and `keep_ms` for the session or link of a SESSION_ADD.
int lifetime_start(struct store *store, const struct change *change, struct stored_session *session,
                   struct err *err);
// Makes a session's grants for protected sites end with it, except those that have ended by `now_ms`.
int site_grants_follow(struct store *store, const struct uuid *session, int64_t now_ms, struct err *err);

// --- links.c -----------------------------------------------------------------------------------------------
// What the link that allows a MODIFY contributes to it.
struct link_use {
    bool verifies;          // The link was mailed, so using it proves the address.
    bool removes_totp;      // The link was created on the server's machine.
    bool suspends_passkeys; // Anybody can request the link, so it must not remove a second factor.
};
// Checks that the change's link, if it has one, allows the change. Returns DONE or the refusal.
enum outcome link_meet(struct store *store, const struct change *change, const struct account *account,
                       struct link_use *use, struct answer *answer, struct err *err);
// Uses up the link after the change, and marks the address of `account` as verified if the link proves it.
int link_spend(struct store *store, const struct change *change, const struct link_use *use,
               struct account *account, struct err *err);
// Checks a SESSION_ADD of a link. Returns DONE or the refusal.
enum outcome link_permit(struct store *store, const struct change *change, const struct account *account,
                         struct answer *answer, struct err *err);
// Returns whether the change adds a "forgot password" link, which an unauthenticated client requests.
bool link_is_forgotten_password(const struct change *change);

// --- revoked_secrets.c -------------------------------------------------------------------------------------

apply_function apply_secret_revoke;
// Call it with the secret that a change brings. Returns OUTCOME_DONE if the change may proceed.
enum outcome revoked_secrets_permit(struct store *store, const struct change *change,
                                    const struct secret_digest *secret, struct answer *answer,
                                    struct err *err);
// Call it with the secret that a change ends. Returns 0 or -1.
int revoked_secrets_add(struct store *store, const struct change *change, const struct secret_digest *secret,
                        struct err *err);
