// Reads and checks the provider's three responses: the discovery document, the tokens and userinfo.
//
// The ID token comes straight from the provider over TLS, so its signature is not checked (OpenID Connect Core 3.1.3.7).
// An error text names the wrong option or claim. It repeats nothing from a response but an issuer or an error code.
#pragma once

#include "upstream/options.h"
#include "wire/change.h"
#include "wire/email.h"

#define UPSTREAM_URL_MAX 1024 // bytes of an endpoint's URL
#define UPSTREAM_SKEW_MS 300000

#define UPSTREAM_CLIENT_REFUSED                                                                              \
    "the provider refuses provider_client_id, or the secret in provider_secret_file"

struct parser;

enum upstream_verdict {
    UPSTREAM_OK,
    UPSTREAM_NEEDS_USERINFO,
    UPSTREAM_WRONG,       // The code or a token is wrong.
    UPSTREAM_LACKS_CLAIM, // The user lacks the claim of provider_require.
    UPSTREAM_BAD_CLIENT,  // The provider refuses the client ID or its secret.
    UPSTREAM_UNAVAILABLE, // The provider has failed, or memory has run out.
};

struct upstream_metadata {
    char authorization[UPSTREAM_URL_MAX + 1], token[UPSTREAM_URL_MAX + 1];
    char userinfo[UPSTREAM_URL_MAX + 1]; // It may be empty.
    bool claim_is_scope; // The required claim's name is a further scope that the provider supports.
};

// Every text is one line of UTF-8. All but `subject` may be empty.
struct upstream_user {
    char subject[CHANGE_SUBJECT_MAX + 1];
    char name[CHANGE_NAME_MAX + 1];
    char email[CHANGE_EMAIL_MAX + 1];    // a valid address
    char username[CHANGE_EMAIL_MAX + 1]; // preferred_username
    bool email_verified;
};

// One sign-in. The caller sets the first five fields, and zeroes the others.
struct upstream_signin {
    const struct upstream_options *options;
    struct parser *parser;
    const char *nonce;
    bool has_userinfo; // The provider has such an endpoint.
    int64_t now_ms;

    struct upstream_user user; // It is valid after UPSTREAM_OK.
    struct buf access_token;   // Only UPSTREAM_NEEDS_USERINFO sets it. The caller wipes it.
    char sub[CHANGE_SUBJECT_MAX + 1];
    bool has_claim;
    bool invalid_client; // The token endpoint has sent exactly this error.
};

// Returns -1 with `err` unless the document is that of options->issuer and has safe endpoints.
int upstream_read_discovery(const struct upstream_options *options, struct parser *parser, unsigned status,
                            struct str body, struct upstream_metadata *metadata, struct err *err);
// These two set `err` for every verdict but the first two. Call the second one after UPSTREAM_NEEDS_USERINFO.
enum upstream_verdict upstream_read_tokens(struct upstream_signin *signin, unsigned status, struct str body,
                                           struct err *err);
enum upstream_verdict upstream_read_userinfo(struct upstream_signin *signin, unsigned status, struct str body,
                                             struct err *err);

// Returns the text by which users recognize their account at the provider. It is never empty.
const char *upstream_user_label(const struct upstream_user *user);
// Proposes a valid login from the user's name at the provider, or from the address. Returns false if neither fits.
bool upstream_user_login(const struct upstream_user *user, struct login *login);
