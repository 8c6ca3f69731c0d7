// The parameters of an OAuth request, from a query string or a form body (application/x-www-form-urlencoded).
//
// As RFC 6749 prescribes, unknown parameters are ignored, an empty parameter counts as absent, and a repeated
// parameter is an error.
#pragma once

#include "base/buf.h"

#define OAUTH_PARAMETERS(X)                                                                                  \
    X(client_id)                                                                                             \
    X(client_secret)                                                                                         \
    X(redirect_uri)                                                                                          \
    X(response_type)                                                                                         \
    X(response_mode)                                                                                         \
    X(scope)                                                                                                 \
    X(state)                                                                                                 \
    X(nonce)                                                                                                 \
    X(prompt)                                                                                                \
    X(max_age)                                                                                               \
    X(login_hint)                                                                                            \
    X(id_token_hint)                                                                                         \
    X(code_challenge)                                                                                        \
    X(code_challenge_method)                                                                                 \
    X(request)                                                                                               \
    X(request_uri)                                                                                           \
    X(registration)                                                                                          \
    X(grant_type)                                                                                            \
    X(code)                                                                                                  \
    X(error)                                                                                                 \
    X(code_verifier)                                                                                         \
    X(refresh_token)                                                                                         \
    X(access_token)                                                                                          \
    X(token)                                                                                                 \
    X(post_logout_redirect_uri)

// Zero-initialize a form before use.
struct oauth_form {
    // Each decoded value is valid UTF-8 without control characters. It is empty if the parameter is absent,
    // repeated or malformed.
#define OAUTH_FORM_FIELD(name) struct str name;
    OAUTH_PARAMETERS(OAUTH_FORM_FIELD)
#undef OAUTH_FORM_FIELD
    const char *invalid; // the name of the first repeated or malformed parameter, or NULL
    struct buf text;     // holds the values
};

// Returns -1 if out of memory. Invalid input is not a failure, and is reported in form->invalid.
int oauth_form_parse(struct str encoded, struct oauth_form *form);
void oauth_form_fini(struct oauth_form *form); // Wipes the values.

// Decodes one value into `out`, which must hold encoded.len bytes. Returns false if an escape is malformed, or
// if the result is not UTF-8 or has a control character.
bool oauth_form_decode(struct str encoded, char *out, struct str *value);
// Like oauth_form_decode, but accepts any bytes in the result.
bool oauth_form_unescape(struct str encoded, char *out, struct str *value);
// Appends `value`, with every byte percent-encoded that is neither unreserved nor in `keep`. Returns -1 if out
// of memory.
int oauth_form_encode(struct str value, const char *keep, struct buf *out);

// Takes the next word from a list. OAuth separates words with spaces, but some applications use commas, so both
// count. Returns false at the end.
bool oauth_next_word(struct str *list, struct str *word);

// An error response of RFC 6749. `code` is NULL if there is no error.
struct oauth_error {
    const char *code;
    char description[200]; // It contains nothing from the request.
};

struct oauth_error oauth_error(const char *code, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
// Returns invalid_request if the form has a repeated or malformed parameter.
struct oauth_error oauth_form_error(const struct oauth_form *form);
