// Issues and verifies access tokens and refresh tokens. oauth/sealed.h describes their contents.
#pragma once

#include "http/call.h"
#include "oauth/sealed.h"
#include "wire/json_writer.h"

#define TOKEN_BYTES_MAX 128 // of a token's encoded contents

enum token_kind { TOKEN_ACCESS, TOKEN_REFRESH };

// A token that a client has presented.
struct presented_token {
    struct oauth_token contents;
    struct uuid key;         // the key that encrypted it
    struct account account;  // its user, once the token has been checked
    struct room_limit rooms; // likewise, the limit of its application
};

// Returns whether `text` starts like a token of this kind. Admin tokens start differently.
bool token_has_kind(struct str text, enum token_kind kind);
// Returns the contents that all tokens for this account share. The token expires after OAUTH_ACCESS_MS.
struct oauth_token token_for(enum oauth_origin origin, const struct account *account, unsigned scopes);
// Appends a token. The keys must be loaded. Returns -1 on failure.
int token_seal(struct call *call, enum token_kind kind, const struct oauth_token *contents, struct buf *out);
// Writes the fields that describe the new access token `text` in a response.
void token_describe(struct json_writer *json, const struct oauth_token *contents, struct str text);

// The caller of these functions is a step, and passes on any result other than STEP_DONE. Before they report
// a token as invalid, they wait for the node to catch up, and respond with 503 if it cannot.

// Only decrypts the token, which may have expired or been revoked.
enum step_result token_open(struct call *call, enum token_kind kind, struct str text,
                            struct presented_token *token, bool *opened);
// Checks the expiry, account, application and grant of token->contents, and fills token->account.
enum step_result token_check(struct call *call, struct presented_token *token, bool *valid);
// Does both.
enum step_result token_verify(struct call *call, enum token_kind kind, struct str text,
                              struct presented_token *token, bool *valid);

// Authenticates a request to Herald's API by the access token in call->credentials.
step_function step_access_token;
