// A principal is the result of authentication in any protocol: who the client is, how it proved that, and
// what limits apply. This module also decides whether that proof has been revoked since.
//
// Code that keeps a principal, such as an open connection, has two duties:
//
//   1. When its thread is notified of database changes (proposer_watch), it calls principal_is_ended. That
//      covers changes to the account and revoked admin tokens, at once and without reading the database.
//   2. If principal_needs_polling, it calls principal_check every PRINCIPAL_POLL_MS, because no notification
//      is sent when a session or grant ends or a token expires, while an account is overdue (blocked.h), or
//      when the server starts to require a second factor (cluster/log/required_factor.h).
//
// A protocol that is idle between requests may instead call principal_check before each request.
#pragma once

#include "store/store.h"

#define PRINCIPAL_POLL_MS 5000u

struct ended;
struct request;
struct room_limit;
struct signed_in;

enum principal_method {
    PRINCIPAL_ANONYMOUS,
    PRINCIPAL_PASSWORD,
    PRINCIPAL_APP_PASSWORD,
    PRINCIPAL_SESSION, // a session cookie, or a password reset link
    PRINCIPAL_ADMIN_TOKEN,
    PRINCIPAL_GRANT_TOKEN,   // an access token from a user's sign-in to an application
    PRINCIPAL_CLIENT_TOKEN,  // an access token from client_credentials
    PRINCIPAL_BACKEND_TOKEN, // an access token that an admin token requested for a user
    PRINCIPAL_LOCAL_TOKEN,   // a token from the control socket, which has no ID and is never revoked
};

enum principal_limit {
    // The principal may use only messaging and lookups (route.limited), and never has an admin's rights.
    PRINCIPAL_MESSAGING_ONLY = 1,
    PRINCIPAL_NO_DIRECT = 2, // The principal has no access to direct messages and private user rooms.
};

// All zero is the anonymous principal, which is never revoked.
struct principal {
    enum principal_method method;
    unsigned limits;              // a set of enum principal_limit
    struct uuid id;               // the account, or the admin token
    uint64_t credential_version;  // the account's credential version at authentication
    uint64_t as_of;               // the database revision at which the principal was last known to be valid
    int64_t expires_ms;           // wall clock time, or 0 if the principal does not expire
    struct secret_digest session; // PRINCIPAL_SESSION: the digest of the session's token
    struct uuid source;           // the app password, grant or admin token that it ends with, or nil
    unsigned factors;             // PRINCIPAL_SESSION: the second factors that the user presented
    unsigned token_scopes;        // PRINCIPAL_ADMIN_TOKEN: TOKEN_SCOPE_..., or 0 for full rights

    // The remaining fields are only for access tokens.
    struct uuid key;         // the key that encrypted the token
    struct uuid app;         // nil for PRINCIPAL_BACKEND_TOKEN
    uint64_t secret_version; // PRINCIPAL_CLIENT_TOKEN: the version of the application's secret
    unsigned scopes;
    struct uuid rooms_fingerprint; // of the application's room limit at authentication
};

// Returns the principal of a user who was authenticated at database revision `as_of`.
struct principal principal_of_account(enum principal_method method, const struct account *account,
                                      uint64_t as_of);
// Returns the principal of a login request whose verdict is VERDICT_OK.
struct principal principal_of_login(const struct request *request);
// Clears account->admin if the principal is limited, or lacks the second factor that admins need. Returns true
// in the second case. A database error counts as needing the factor.
bool principal_restrict(const struct principal *principal, struct store *store, struct account *account);

// Checks the principal against the database. Returns 1 if it is valid, 0 if it was revoked or has expired, and
// -1 with `err`. On 1, `account` has the current state of the user, if the principal is one, after
// principal_restrict. `sessions` is needed only for PRINCIPAL_SESSION. `store` must not hold an
// older snapshot, because writes to sessions do not advance the database revision.
int principal_check(const struct principal *principal, struct store *store, struct signed_in *sessions,
                    int64_t now_ms, struct account *account, struct err *err);
// The same for a principal that is being authenticated. principal_check takes a changed room limit for a revocation,
// whereas this function stores the current limit in `rooms`.
int principal_verify(const struct principal *principal, struct store *store, struct signed_in *sessions,
                     int64_t now_ms, struct account *account, struct room_limit *rooms, struct err *err);
bool principal_needs_polling(const struct principal *principal);

// Returns whether one of the changes in the list `ended` revokes the principal.
bool principal_is_ended(const struct principal *principal, const struct ended *ended);
