// The contents of codes, tokens and pending requests. The server stores none of them. It encodes them with
// this module, encrypts them (base/seal.h), and gives the result to the client, so every node can read them.
#pragma once

#include "base/buf.h"
#include "base/secret.h"
#include "base/uuid.h"
#include "oauth/redirect.h"

#define OAUTH_CODE_MS    (60 * INT64_C(1000))
#define OAUTH_REQUEST_MS (15 * 60 * INT64_C(1000))
#define OAUTH_ACCESS_MS  (3600 * INT64_C(1000))

#define OAUTH_STATE_MAX 2048 // bytes
#define OAUTH_NONCE_MAX 512  // bytes

// A PKCE code challenge (RFC 7636), which is the SHA-256 digest of the verifier.
struct oauth_challenge {
    bool present;
    struct secret_digest digest;
};

enum oauth_origin {
    OAUTH_FROM_GRANT,   // A user signed in to an application.
    OAUTH_FROM_CLIENT,  // An application used client_credentials.
    OAUTH_FROM_BACKEND, // An admin token requested it for a user.
};

// An access token or a refresh token.
struct oauth_token {
    enum oauth_origin origin;
    unsigned scopes;
    struct uuid account;
    uint64_t credential_version;
    uint64_t
        account_version; // the database revision of the account's last change before the token was issued
    struct uuid app;     // nil for OAUTH_FROM_BACKEND
    struct uuid source;  // the grant or the admin token; nil for OAUTH_FROM_CLIENT
    // The generation of a refresh token's grant, or the version of the secret for OAUTH_FROM_CLIENT.
    uint64_t source_version;
    int64_t issued_ms;
    int64_t expires_ms; // 0 for a refresh token, which lasts as long as its grant
};

// An authorization code.
struct oauth_code {
    struct oauth_token token;          // `source` is the ID of the grant that redeeming the code creates.
    struct uuid session;               // the browser session
    struct secret_digest redirect_uri; // its SHA-256 digest
    struct oauth_challenge challenge;
    char nonce[OAUTH_NONCE_MAX + 1];
};

// How the response returns to the application (response.h).
enum oauth_mode { OAUTH_MODE_QUERY, OAUTH_MODE_FRAGMENT, OAUTH_MODE_FORM_POST };

// A validated request to sign in or out, which waits for the user on the login page.
struct oauth_request {
    bool logout;
    struct uuid app; // It may be nil for a logout.
    int64_t expires_ms;
    char redirect_uri[OAUTH_URI_MAX + 1]; // It may be empty for a logout.
    char state[OAUTH_STATE_MAX + 1];
    char unregistered_uri[OAUTH_URI_MAX + 1]; // for the error page after a logout, or empty

    // The remaining fields are only for signing in.
    unsigned scopes;
    struct oauth_challenge challenge;
    char nonce[OAUTH_NONCE_MAX + 1];
    char login_hint[LOGIN_MAX_BYTES + 1];
    bool silent;                  // prompt=none
    bool confirms;                // The user must press Continue.
    struct uuid subject;          // the only acceptable user (id_token_hint), or nil
    int64_t not_before_ms;        // Sessions from before this time are too old.
    struct uuid replaced_session; // the unacceptable session that the browser had at first, or nil
    enum oauth_mode mode;
    bool cancelled; // The user has pressed Cancel. Only form_post needs to record that.
};

// The encoders append to `out`, and return -1 if out of memory. The decoders return false for anything that
// the encoder would not have written.
int oauth_token_encode(const struct oauth_token *token, struct buf *out);
bool oauth_token_decode(struct str bytes, struct oauth_token *token);
int oauth_code_encode(const struct oauth_code *code, struct buf *out);
bool oauth_code_decode(struct str bytes, struct oauth_code *code);
int oauth_request_encode(const struct oauth_request *request, struct buf *out);
bool oauth_request_decode(struct str bytes, struct oauth_request *request);
