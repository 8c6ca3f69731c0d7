// The replicated changes behind single sign-on: applications, keys, credentials and grants. change.h includes
// this file.
//
// Each kind lists the fields of struct change that it reads, and its outcomes other than DONE. Fields that
// start with a dot are in `change.signin`. ABSENT always means that the named object does not exist.
//
// Applications (store/signin/apps.h). All are FORBIDDEN unless `person` or `machine` is set.
//   APP_ADD     uuid, label (the name), token (digest of the secret), value (app_settings_encode).
//               TAKEN: the name is in use. FULL. FORBIDDEN: the application's account is an admin.
//   APP_MODIFY  uuid, value (replaces all settings), optionally `expects`. VERSION.
//   APP_SECRET  uuid, token, optionally `expects`. VERSION.
//   APP_DELETE  uuid, optionally `expects`. Also removes the application's grants and app passwords.
//
// Keys (store/signin/keys.h).
//   KEYS_ADD    uuid (the key ID of both keys), value (the private signing key; empty for none), secret_key
//               (the encryption key, if .encryption is set), .signs_from_ms.
//               With .unless_present, it adds only the kinds that have no usable key, needs no permission, and
//               is TAKEN if it added nothing. Otherwise it needs `person` or `machine`, and withdraws the older
//               keys of the added kinds at .withdraw_ms. FULL: too many rotations are in progress.
//   KEYS_WITHDRAW  .revision, .withdraw_ms, .encryption. Withdraws the signing keys (and encryption keys) that
//               were created up to that revision. Only a merge proposes it.
//
// Credentials (store/signin/user_credentials.h). `member` is always the account.
//   CREDENTIAL_ADD  uuid, credential, .credential_kind, label, token (the lookup digest), value (the data).
//               FORBIDDEN unless the account itself or `machine` asks. TAKEN: the lookup digest or .once was
//               used before, or the account already has TOTP. FULL.
//               For TOTP and recovery codes, `token` is unused, and `value` ends with the digests of
//               .recovery_codes codes, which replace the account's earlier codes. Recovery codes need TOTP.
//               TOTP raises the credential version, and ends all connections, links, grants and sessions of
//               the account except .session.
//               The `value` of an app password for one application is that application's UUID.
//               FORBIDDEN: the application is gone.
//               Any other app password has a `value`, of one byte, only if it is short.
//               The `value` of an SSH key is its stored form (ssh_key.h).
//   CREDENTIAL_REMOVE  value (one or more credential IDs of 16 bytes each). Removing TOTP also removes the
//               recovery codes. Using a recovery code is this change with `credential` set: the second use is
//               ABSENT. FORBIDDEN: an admin token may not remove an admin's credentials.
//   CREDENTIAL_RESET   Removes TOTP, recovery codes and passkeys. Permissions are as for CREDENTIAL_REMOVE.
//
// Grants (store/signin/grants.h). SESSION_END ends a grant.
//   GRANT_ADD   uuid (derived from the code), member, credential, lasts_ms, created_from, .app, .session (the
//               browser session), .scopes. TAKEN: this ID was used in the last ten minutes; the caller then
//               proposes SESSION_END for it. CREDENTIAL: the session has ended, the password has changed, or
//               the application does not admit the account.
//   GRANT_REFRESH  uuid, .generation (the expected one), .rotates. Restarts the grant's lifetime, and with
//               .rotates advances its generation. VERSION: the generation differs. The expected generation becomes the
//               grant's spent one, unless extension.keeps_spent is set.
//
//   LOGIN_RELEASE  login. Forgets the former owner of a login, or the deleted account whose UUID is given as the login.
//               Needs an admin.
//
//   SCOPED_TOKEN_ADD  Like TOKEN_ADD, with .scopes (TOKEN_SCOPE_...).
//
// Earlier kinds read these fields too. They keep their earlier encoding while all of the fields are zero.
//   SESSION_ADD (browser)  .factors; .once; .session, a session that the new one replaces and whose grants it
//               inherits. TAKEN: .once was used. CREDENTIAL: the account has TOTP and .factors is 0.
//   SESSION_ADD (SESSION_LINK, SESSION_VERIFY)  .mailed with `email`, which must be the account's address.
//               A mailed SESSION_LINK without `credential` or an admin is a "forgot password" link: FORBIDDEN
//               unless the address is verified and the account is no admin, TAKEN within five minutes of the
//               previous one.
//   SESSION_END Ending a browser session also ends its grants that lack SCOPE_OFFLINE.
//   MODIFY      With `link`, a new password needs .factors if the account has TOTP (otherwise CREDENTIAL), and
//               takes .once. A link from the control socket removes TOTP instead. A mailed link verifies the
//               address. With a SESSION_VERIFY `link`, the account may set its own address as verified.
//               .spares: `value` lists the IDs of credentials that survive the new password (for a merge).
//               .removes_ssh_keys: even the user's own new password removes the SSH keys.
//   TOKEN_ADD   .act_for, .act_for_everyone.
//
// With `revised`, these rules apply too. .passkey, .with_password and .suspends travel only with that flag.
//   SESSION_ADD (browser)  .passkey. CREDENTIAL: the factor has been removed, or the passkey is suspended and
//               .with_password is not set. Otherwise the passkey's suspension ends.
//   MODIFY      A "forgot password" `link` suspends the account's passkeys instead of removing them.
//   CREDENTIAL_REMOVE, CREDENTIAL_RESET  The sessions and grants of a removed passkey end. Those of a removed
//               TOTP credential count as password sign-ins from then on.
//   MODIFY of the password, CREDENTIAL_ADD, CREDENTIAL_REMOVE  .suspends: the change also suspends all of the
//               account's passkeys (for a merge). The list of a CREDENTIAL_REMOVE may then be empty.
//
// Session lifetimes (store/signin/lifetimes.h): .kept and .only_lowers travel only with .lifetimes.
//   SESSION_EXTEND  uuid. Records a use of a kept session at `at_ms`. ABSENT: the session had ended by then.
//               VERSION: no extension is due.
//   SESSION_ADD (browser) with .lifetimes  .kept. The settings decide the lifetime, instead of lasts_ms.
//               With extension.recorded, it also keeps the `sid` of .session if that is the same user's and live.
//   GRANT_ADD with .lifetimes  The grant is for a protected site, and lasts as long as its browser session.
//   SETTING_PUT, SETTING_DELETE of a lifetime with .lifetimes, which propose() sets  Shortens the sessions that
//               exceed the settings. FORBIDDEN: the lifetime would rise although .only_lowers is set.
#pragma once

#include "base/uuid.h"
#include "wire/token_scopes.h"

#include <stdbool.h>
#include <stdint.h>

// OAuth scopes, as stored in a grant.
enum {
    SCOPE_OPENID = 1,
    SCOPE_PROFILE = 2,
    SCOPE_EMAIL = 4,
    SCOPE_GROUPS = 8,
    SCOPE_OFFLINE = 16,
    SCOPE_STREAM = 32,
    SCOPES_ALL = 63,
};

// What a user presented at sign-in, from which the `amr` claim is derived. 0 means only a password or a link.
// FACTOR_PROVIDER is a sign-in through a provider that enforces a second factor. The others are the account's own.
enum { FACTOR_TOTP = 1, FACTOR_RECOVERY_CODE = 2, FACTOR_PASSKEY = 4, FACTORS_ALL = 7, FACTOR_PROVIDER = 8 };
enum { FACTORS_CODE = FACTOR_TOTP | FACTOR_RECOVERY_CODE }; // Both count as long as the account has TOTP.

enum credential_kind {
    CREDENTIAL_TOTP = 1,
    CREDENTIAL_PASSKEY = 2,
    CREDENTIAL_RECOVERY_CODE = 3,
    CREDENTIAL_APP_PASSWORD = 4,
    CREDENTIAL_SSH_KEY = 5,
};

#define CREDENTIAL_DATA_MAX 2304 // bytes: a TOTP seed, an SSH key, or a passkey's ID and public key
#define APP_PASSWORD_PREFIX "herald_app_"
#define RECOVERY_CODES      10
#define KEY_BYTES_MAX       2048 // bytes of a private signing key in DER

#define SESSION_LENGTH_SETTING "herald.session.length"
#define SESSION_KEEP_SETTING   "herald.session.keep"
#define SESSION_MAX_SETTING    "herald.session.max"

struct signin_fields {
    struct uuid app, session;
    // Identifies a value that works only once, such as a TOTP step or a passkey challenge. The database
    // remembers it for ten minutes, whatever happens to the session. Nil means none.
    struct uuid once;
    struct uuid passkey;                // the credential ID of the passkey that signed in
    struct uuid act_for;                // the group for whose members an admin token may act
    int64_t signs_from_ms, withdraw_ms; // Unix time
    uint64_t revision;
    uint32_t generation;
    uint8_t scopes, factors; // SCOPE_..., FACTOR_...
    uint8_t credential_kind; // enum credential_kind
    uint8_t recovery_codes;  // at most RECOVERY_CODES
    bool act_for_everyone, unless_present, encryption, rotates, mailed, spares, with_password, suspends;
    bool lifetimes, kept, only_lowers, removes_ssh_keys;
};

struct change;
struct coder;

// Returns the name of an enum credential_kind in the API and in the audit log.
const char *credential_kind_name(int kind);
// Returns the name of a sign-in with these FACTOR_... bits, in the history and in the audit log.
const char *sign_in_method_name(unsigned factors);
// Returns whether a credential with this kind and data works only at one application. Sets `app` to it, or to nil.
bool credential_is_for_app(int kind, struct str data, struct uuid *app);

// Returns whether a change of an earlier kind sets one of the fields above.
bool change_has_signin_fields(const struct change *change);
// Returns whether one of the rules for `revised` above applies to the change.
bool signin_has_revised_rules(const struct change *change);
// Returns whether the change sets or deletes one of the three settings above.
bool change_is_of_lifetime_setting(const struct change *change);

// Returns whether SCOPED_TOKEN_ADD can have these fields: at least one scope, and users to act for exactly if
// one of the scopes is TOKEN_SCOPE_ACT_AS.
bool signin_scopes_are_valid(const struct signin_fields *signin);

// For change.c: these encode or decode the fields of each family, and those that an earlier kind gains.
void signin_code_app(struct coder *coder, struct change *change);
void signin_code_keys(struct coder *coder, struct change *change);
void signin_code_credential(struct coder *coder, struct change *change);
void signin_code_grant(struct coder *coder, struct change *change);
void signin_code_scopes(struct coder *coder, struct change *change);
void signin_code_fields(struct coder *coder, struct change *change);
void signin_code_revised(struct coder *coder, struct change *change);
void signin_code_lifetimes(struct coder *coder, struct change *change);
