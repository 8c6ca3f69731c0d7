// Queries for the credentials that an account has besides its password: TOTP, passkeys, recovery codes, SSH keys
// and app passwords. wire/signin_change.h describes the changes. Each change advances the database revision.
//
// A new password removes the account's app passwords. If an admin or an admin's link sets it, it also removes the
// passkeys. A "forgot password" link only suspends them: removing them would let a mailbox replace the second
// factor, and leaving them active would let an intruder's passkey outlive the reset.
// SSH keys survive only a new password that the signed-in user sets.
//
// Lookups return 1 if found, 0 if not, and -1 on error.
#pragma once

#include "store/store.h"

#define ACCOUNT_CREDENTIALS_MOST 50 // Each recovery code counts as one.

struct stored_credential { // Wipe it after use, because `data` may be a TOTP seed.
    struct uuid id, account;
    struct uuid app; // the only application at which an app password works, or nil
    enum credential_kind kind;
    char label[CHANGE_LABEL_MAX + 1];
    // The digest of an app password, a recovery code, a passkey's credential ID, or an account with its SSH key.
    // It is unique among the credentials of one kind.
    struct secret_digest lookup;
    uint64_t created; // database revision
    int64_t created_ms;
    bool suspended; // The passkey signs in only together with the password, which ends the suspension.
    size_t data_len;
    uint8_t data[CREDENTIAL_DATA_MAX];
};

// The caller must check that `account` of the result is the expected account, and that it is enabled.
int store_find_credential(struct store *store, enum credential_kind kind, const struct secret_digest *lookup,
                          struct stored_credential *credential, struct err *err);
// `credential` may be NULL.
int store_credential(struct store *store, const struct uuid *id, struct stored_credential *credential,
                     struct err *err);
// Finds the account's TOTP credential. `credential` may be NULL.
int store_totp(struct store *store, const struct uuid *account, struct stored_credential *credential,
               struct err *err);
// Returns the FACTOR_... bits of the factors that the account has, including suspended ones, or -1 on error.
int store_factors(struct store *store, const struct uuid *account, struct err *err);
// Returns 1 if the setting ADMIN_FACTOR_SETTING or FACTOR_SETTING is on, 0 if not, and -1 on error.
int store_requires_factor(struct store *store, const char *key, struct err *err);
// Lists an account's credentials, oldest first. Returns their number, or -1 on error.
int store_credentials(struct store *store, const struct uuid *account,
                      bool (*each)(const struct stored_credential *credential, void *context), void *context,
                      struct err *err);
