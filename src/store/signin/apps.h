// Queries for applications, for what they may do, and for admin tokens that may act for users.
// wire/signin_change.h describes the changes. Lookups return 1 if found, 0 if not, and -1 on error, and lists
// work as in store.h.
#pragma once

#include "store/store.h"
#include "wire/app.h"

#define APPS_MOST 1000 // most applications in one database

struct app {
    struct uuid uuid;
    char name[APP_NAME_MAX + 1]; // the client ID
    struct secret_digest secret; // token_digest() of the client secret; meaningless with APP_PUBLIC
    uint64_t secret_version;     // database revision at which the secret was set
    uint64_t created, version;   // database revisions of its creation and of its last change
    int64_t created_ms, modified_ms;
    struct app_settings settings;
};

// Returns what users see of the application: its display name, or else its name.
const char *app_title(const struct app *app);
// Returns where users open the application: its `url`, or else its `forward` origin, or else "".
const char *app_address(const struct app *app);

int store_app(struct store *store, const struct uuid *uuid, struct app *app, struct err *err);
// Names are unique without regard to case, and this lookup ignores case.
int store_app_named(struct store *store, struct str name, struct app *app, struct err *err);
// OAuth compares client IDs exactly, and so does a client that checks the `aud` of its ID token.
int store_app_by_client_id(struct store *store, struct str id, struct app *app, struct err *err);
// Lists applications in order of creation. The cursor is `created`.
int store_apps(struct store *store, uint64_t after, unsigned limit,
               bool (*each)(const struct app *app, void *context), void *context, struct err *err);
// Returns 1 if any application exists, 0 if none does, and -1 on error.
int store_has_apps(struct store *store, struct err *err);

// The secret of an application with APP_UNIX is retired when it is replaced, or when the application is deleted or loses
// that flag. LDAP shows such a secret no Unix accounts, so that the hosts drop their cached users (ldap/bind.c).
#define RETIRED_SECRETS_MOST 1000 // Below batch level 30, a change forgets the oldest one beyond this number.
// Looks up a retired secret of the application `name`, ignoring case.
int store_retired_secret(struct store *store, struct str name, const struct secret_digest *secret,
                         struct err *err);

// Cheaper forms of store_membership and store_groups_of, for an account that was read from this database.
int store_is_member(struct store *store, const struct uuid *group, const struct account *account,
                    struct err *err);
int store_group_names_of(struct store *store, const struct account *account,
                         bool (*each)(struct str name, void *context), void *context, struct err *err);

// Returns 1 if the application admits the account, 0 if not, and -1 on error. A disabled account is never
// admitted, and a guest only by a group. Others are also admitted by APP_EVERYONE, or as the application's own account.
int store_app_admits(struct store *store, const struct app *app, const struct account *account,
                     struct err *err);
// The part of store_app_admits that does not depend on groups.
bool app_admits_without_group(const struct app *app, const struct account *account);
// Returns 1 if the group has a guest, even a disabled one, 0 if not, and -1 on error.
int store_group_has_guests(struct store *store, const struct uuid *group, struct err *err);
// Like store_app_admits, for any application with this flag, such as APP_DIRECTORY.
int store_any_app_admits(struct store *store, unsigned flag, const struct account *account, struct err *err);
// Counts the admitted accounts that have no verified e-mail address, and in `with_address` those of them that
// have an unverified one. It examines at most `most` accounts or memberships. Returns -1 on error.
int store_app_unverified(struct store *store, const struct app_settings *settings, unsigned most,
                         int *with_address, struct err *err);

// --- admin tokens that act for users -----------------------------------------------------------------------

struct token_users {
    bool everyone;
    struct uuid group; // If it is nil and `everyone` is false, the token acts for nobody.
};

int store_token_users(struct store *store, const struct uuid *token, struct token_users *users,
                      struct err *err);
// Returns 1 if the admin token with this ID exists and may act for the account, 0 if not, and -1 on error.
// The account must be enabled, no admin, and one of the token's users.
int store_token_acts_for(struct store *store, const struct uuid *token, const struct account *account,
                         struct err *err);

// --- logins ------------------------------------------------------------------------------------------------

// Checks whether applications keep a client that is no admin from registering this login (former_logins.c).
// Returns 1 and sets *refusal to a static text if they do, 0 if not, and -1 on error.
int store_login_refusal(struct store *store, const struct login *login, const char **refusal,
                        struct err *err);

struct former_login {
    char login[LOGIN_MAX_BYTES + 1];
    struct uuid account; // It may be deleted.
    bool reserved;       // No other account can get the login.
};
// Finds the account that has given up a case-folded login. Returns 1, 0 or -1.
int store_former_login(struct store *store, const char *fold, struct former_login *former, struct err *err);
// If a restore has lost the account with this login, and a list may create it again, sets *uuid to that account's. After
// an error, *uuid stays, and the reservation refuses the creation.
void store_recall_lost_uuid(struct store *store, const char *fold, struct uuid *uuid);
// Returns 1 if the UUID is that of a deleted account and is not released, or else 0 or -1. `release` gets the login or
// UUID to release. A deletion below batch level 28 is known only if it has reserved the login.
int store_deleted_account(struct store *store, const struct uuid *uuid, char release[LOGIN_MAX_BYTES + 1],
                          struct err *err);
