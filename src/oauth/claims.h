// ID tokens, logout tokens and the claims about a user. Each token is a JSON Web Token, signed with RS256:
//
//   base64url(header) . base64url(claims) . base64url(signature over the first two parts)
//
// The caller computes and verifies the signature.
#pragma once

#include "base/buf.h"
#include "base/uuid.h"
#include "wire/app.h"
#include "wire/json_writer.h"
#include "wire/user_attributes.h"

#define OAUTH_CLAIMS                                                                                         \
    "iss sub aud exp iat auth_time sid amr nonce at_hash name preferred_username email email_verified "      \
    "groups" USER_CLAIMS

struct parser;

struct oauth_user {
    struct uuid uuid;
    const char *login, *name;
    const char *attributes;     // a list of user attributes, or NULL
    const char *verified_email; // NULL if the user has no verified address
    struct str groups;      // a JSON array of names; needed only with SCOPE_GROUPS or a rule that copies it
    struct str rule_claims; // the result of the application's claim rules (claim_rules.h), or empty
    bool groups_from_rules; // `groups` is the result of rules, and so needs no scope.
    // A rule decides `preferred_username`. The login does not stand in for a missing address, because the application
    // would take the user for somebody else.
    bool username_from_rules;
};

// Returns the full name, or else the login.
const char *oauth_full_name(const struct oauth_user *user);
// Writes a login case-folded. Applications compare names exactly, so changing the case of a login must not create
// a second account.
void oauth_put_username(struct json_writer *json, const char *field, const char *login);
// Writes `sub`, the claims that the scopes cover, and the claims from rules.
void oauth_put_user_claims(struct json_writer *json, const struct oauth_user *user, unsigned scopes);

struct oauth_id_token {
    struct uuid key, session;
    const char *issuer, *client_id;
    const char *nonce; // It is left out if it is empty.
    struct str access_token;
    const struct oauth_user *user;
    unsigned scopes, factors;
    bool by_provider; // The user has signed in through the upstream provider.
    int64_t now_ms, auth_ms;
};

// Appends the first two parts of an ID token, without the second dot. Returns -1 if out of memory.
int oauth_id_token_write(const struct oauth_id_token *token, struct buf *out);

// The token of OpenID Connect Back-Channel Logout 1.0. It is valid for two minutes.
struct oauth_logout_token {
    struct uuid key, id, session; // `kid`, `jti` and `sid`
    const struct uuid *subject;   // `sub` is left out if this is NULL.
    const char *issuer, *client_id;
    int64_t now_ms;
};

// Appends the first two parts, like oauth_id_token_write.
int oauth_logout_token_write(const struct oauth_logout_token *token, struct buf *out);

// Splits a token at its last dot. Returns false if it has no dot.
bool oauth_id_token_split(struct str token, struct str *signed_part, struct str *signature);

// What the server needs from an ID token that an application presents as id_token_hint.
struct oauth_hint {
    struct uuid subject, session; // `sub` and `sid`
    char client_id[APP_NAME_MAX + 1];
};

// Reads the signed part of an ID token whose signature has been verified. An expired token is accepted.
// Returns false if it is malformed, comes from another issuer, or is a logout token.
bool oauth_hint_read(struct parser *parser, struct str signed_part, const char *issuer,
                     struct oauth_hint *hint);
