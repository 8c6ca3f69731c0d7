// An application's claim rules, which add claims to its ID tokens and userinfo responses. To read them:
//
//   struct str rules = app_claims_rules(&settings->claims);
//   for (struct app_claim rule; app_claim_next(&rules, &rule);) ...
#pragma once

#include "base/text.h"
#include "base/uuid.h"

#define APP_CLAIMS_MAX      32   // rules of one application
#define APP_CLAIMS_BYTES    8192 // of all rules together: their names, their values, and 23 bytes for each
#define APP_CLAIM_NAME_MAX  128  // bytes
#define APP_CLAIM_DEPTH_MAX 5    // levels of arrays and objects in a value

// The two reserved claims that rules may replace, in exactly this spelling.
#define GROUPS_CLAIM   "groups"
#define USERNAME_CLAIM "preferred_username"

enum app_claim_source {
    APP_CLAIM_VALUE, // The rule has a fixed value.
    APP_CLAIM_LOGIN,
    APP_CLAIM_NAME,
    APP_CLAIM_EMAIL,
    APP_CLAIM_GROUPS,
};

struct app_claim {
    char name[APP_CLAIM_NAME_MAX + 1];
    enum app_claim_source source;
    // With APP_CLAIM_VALUE, this is JSON without whitespace, so an array starts with '['. Otherwise it is empty.
    struct str value;
    // The rule applies to this group's members, or to everybody if it is nil. A deleted group has no members.
    struct uuid group;
};

// The encoded rules, in the order in which they were added. All zeros means no rules.
struct app_claims {
    unsigned count, len;
    char bytes[APP_CLAIMS_BYTES];
};

struct str app_claims_rules(const struct app_claims *claims);
// Takes the next rule off `rules`, into which its value points. Returns false if there is none.
bool app_claim_next(struct str *rules, struct app_claim *rule);
// Returns whether any rule is for this claim.
bool app_claims_have(const struct app_claims *claims, const char *name);
// Returns whether the rule gives USERNAME_CLAIM a value that identifies the user: the login or the verified address.
bool app_claim_gives_username(const struct app_claim *rule);

// Appends a rule that has a valid name. Returns false, and changes nothing, if it would exceed a limit.
bool app_claims_add(struct app_claims *claims, const struct app_claim *rule);
// Replaces the rules with a copy of encoded ones. Returns false unless app_claims_add could have written them.
bool app_claims_decode(struct str rules, struct app_claims *claims);

// A name has 1 to APP_CLAIM_NAME_MAX printable ASCII characters other than the space, the quote and the backslash.
// It therefore needs no escaping in JSON.
bool app_claim_name_valid(struct str name);
// Returns whether JWT or OpenID Connect gives the name a meaning that clients verify, or Herald issues that claim.
// It ignores case, as the JSON decoders of some clients do.
bool app_claim_name_reserved(struct str name);

// Convert between a source and its name in the API: login, name, email or groups. APP_CLAIM_VALUE has the name "",
// and is the result for an unknown name.
const char *app_claim_source_name(enum app_claim_source source);
enum app_claim_source app_claim_source_named(struct str name);
