// Evaluates an application's claim rules (wire/app_claims.h) for one user.
//
// The first rule that matches decides a claim. If its value is an array, the elements of all later matching arrays are
// added, each once. A rule that copies the e-mail address does not match without a verified address.
#pragma once

#include "oauth/claims.h"

// Appends the claims as the fields of a JSON object, without its braces. `is_member` tells for each rule whether the
// user belongs to the rule's group, and is true if there is no group. Returns -1 on failure.
int oauth_claim_rules_write(const struct app_claims *claims, const bool is_member[APP_CLAIMS_MAX],
                            const struct oauth_user *user, struct parser *parser, struct buf *out);
// Appends the array that the rules for `groups` give, which the function above leaves out. `all_groups` is the JSON array
// of the user's groups, for a rule that copies it. Returns -1 on failure.
int oauth_claim_rules_groups(const struct app_claims *claims, const bool is_member[APP_CLAIMS_MAX],
                             struct str all_groups, struct parser *parser, struct buf *out);
