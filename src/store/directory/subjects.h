// Accounts that are connected to the upstream OpenID provider. The provider knows each user by a *subject*.
//
// The database has the time of each account's last confirmation, and no date of lapse. A change of the option
// provider_lapse therefore applies at once, and applying a change needs no option.
//
// Rules:
//  1. A subject of an issuer has one account or one waiting request. An account has one subject. Only a subject of
//     another issuer can replace it.
//  2. A connected account has no password, passkey or password link, and is no admin or bot. It signs in only with a
//     proof (extension.by_provider). The refusals of rules 1 and 2 have the outcome TAKEN and a text.
//  3. A CREATE or MODIFY connects with extension.sets_subject. That MODIFY also removes the password, so it ends all
//     sessions, grants and links. App passwords and SSH keys stay, unless a link has allowed the change.
//  4. An empty subject disconnects. That needs an admin, and counts as an admin's new password.
//  5. A lapsed account is disabled, and has the mark `lapsed`. A MODIFY with extension.lapse sets or clears both.
//     Its outcome is VERSION if the account was confirmed or disabled in the meantime, or if an account that is to
//     return has lost the mark or has expired. Any other disabling clears the mark, and so does disconnecting.
//  6. Connecting, CONFIRM and enabling confirm the account, but a merge's enabling does not.
#pragma once

#include "store/store.h"

struct stored_subject {
    char issuer[CHANGE_ISSUER_MAX + 1];
    char subject[CHANGE_SUBJECT_MAX + 1];
    int64_t confirmed_ms; // wall clock time
};

// Marks a connection that has kept the app passwords and SSH keys (rule 3) in logged.sets.
#define LOGGED_KEEPS_KEYS (CHANGE_SETS_LAPSE << 1)

// Returns whether the account is disabled for another reason than a lapse. Colleagues and mail servers still find a
// lapsed user. Never use this to grant access.
static inline bool account_is_shut(const struct account *account) {
    return account->disabled && !account->lapsed;
}

// These return 1, 0 if nothing was found, or -1. The first one runs no query for a local account.
int store_subject(struct store *store, const struct account *account, struct stored_subject *subject,
                  struct err *err);
int store_find_subject(struct store *store, struct str issuer, struct str subject, struct account *account,
                       struct err *err);
int store_subject_is_waiting(struct store *store, struct str issuer, struct str subject, struct err *err);

// Returns whether rule 1 or 2 has refused a change.
bool subjects_have_refused(const struct answer *answer);
// The refusal of a password, passkey, link or promotion.
extern const char subjects_is_connected[];

// --- for merges and restores -------------------------------------------------------------------------------

// Compares the issuers and the subjects.
bool subjects_equal(const struct stored_subject *one, const struct stored_subject *other);

// One account in two databases.
struct subject_pair {
    struct account first, second;
    bool is_shared;              // Both have the same connection. Otherwise only `first` is valid.
    int64_t first_ms, second_ms; // the last confirmations
};
// Reads the next connected account of `first` that was created after the revision `after`. Returns 1, 0 or -1.
int store_next_subject_pair(struct store *first, struct store *second, uint64_t after,
                            struct subject_pair *pair, struct err *err);
// Gets the revision of the account's last change that is no lapse or return, but at least `after`. A change that the
// change log has forgotten may have been any change. Returns 0 or -1.
int store_version_without_lapses(struct store *store, const struct account *account, uint64_t after,
                                 uint64_t *version, struct err *err);

// --- for applying changes ----------------------------------------------------------------------------------
// `before` is NULL for a CREATE.

// Sets `connected` and `lapsed` in `after`, whose other fields are final.
void subjects_decide(const struct change *change, const struct account *before, struct account *after);
enum outcome subjects_permit(struct store *store, const struct change *change, const struct account *before,
                             const struct account *after, struct answer *answer, struct err *err);
int subjects_write(struct store *store, const struct change *change, const struct account *before,
                   const struct account *after, struct err *err);
int subjects_drop(struct store *store, const struct account *account, struct err *err);
// CONFIRM reads uuid and credential. ABSENT: no such account is connected. CREDENTIAL.
enum outcome apply_confirm(struct store *store, const struct change *change, struct answer *answer,
                           struct err *err);
