// The options for signing in through an upstream OpenID provider. They never change while the server runs.
#pragma once

#include "base/buf.h"
#include "wire/change_extension.h"

#define UPSTREAM_SECRET_MAX 1024 // bytes
#define UPSTREAM_CLAIM_MAX  255  // a claim's name, or CLAIM=VALUE

struct upstream_options {
    char issuer[CHANGE_ISSUER_MAX + 1]; // the option `provider`; empty if the server has no provider
    char client_id[256];
    char require[UPSTREAM_CLAIM_MAX + 1]; // CLAIM=VALUE or `everybody`
    char name[CHANGE_ISSUER_MAX + 1];     // In upstream_options(), the default is the issuer's host.
    char subject[UPSTREAM_CLAIM_MAX + 1]; // the name of the claim that identifies a user
    unsigned second_factor;               // 1 if the provider enforces a second factor
    int64_t lapse_ms;
};

// Any thread may call it. It never returns NULL.
const struct upstream_options *upstream_options(void);
// Copies the options. Call it before other threads start.
void upstream_options_set(const struct upstream_options *options);

// Splits CLAIM=VALUE. Returns false, with both parts empty, for any other text, such as `everybody`.
bool upstream_required_claim(const struct upstream_options *options, struct str *claim, struct str *value);

// Returns whether the URL uses HTTPS, and has neither a user name nor a fragment. Plain HTTP is permitted only if both
// the URL and the issuer are on loopback.
bool upstream_url_is_safe(const struct upstream_options *options, struct str url);
bool upstream_is_google(const struct upstream_options *options);

// Each function checks one option. It returns the fault with its remedy, or NULL.
const char *upstream_check_issuer(const struct upstream_options *options);
const char *upstream_check_require(const struct upstream_options *options);
const char *upstream_check_subject(const struct upstream_options *options);
