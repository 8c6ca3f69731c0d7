// The replicated changes behind sign-up links. The change feed omits their events.
//
// Each kind lists the fields of struct change that it reads, and its outcomes other than DONE. All kinds except
// SIGNUP_USE need an admin (`admin`, `person` or `machine`), and are otherwise FORBIDDEN.
//
//   SIGNUP_ADD      uuid (the link's ID), value (signup_terms_encode). TAKEN: the ID or the secret is in use. FULL.
//   SIGNUP_DELETE   uuid. ABSENT.
//   SIGNUPS_END     Ends all links.
//   SIGNUP_USE      value (the bytes of the link's ID), and of the new account uuid, login, name, email, created_from,
//                   secret_key and secret_hash. It creates the account, or a request whose ID is the account's future
//                   UUID. CREDENTIAL: the link is not active. TAKEN and FORBIDDEN: as for CREATE. FULL.
//   SIGNUP_APPROVE  uuid. Turns the request into an account. ABSENT, TAKEN, FORBIDDEN, FULL.
//   SIGNUP_REJECT   uuid. Deletes the request. ABSENT.
//
// A new account and its memberships get the usual events CREATE and MEMBER_ADD, within the same write. answer.account
// is that account. For a request it has only the UUID and the login, and its `created` is 0.
#pragma once

#include "base/secret.h"
#include "wire/coder.h"

#define SIGNUP_GROUPS_MAX 20u
#define SIGNUP_USES_MAX   10000u
#define SIGNUP_DAY_MS     INT64_C(86400000)

// Whether an admin must approve each user of a link. The database stores these numbers.
enum signup_approval { APPROVAL_NEVER, APPROVAL_ALWAYS, APPROVAL_WITH_APPS };

struct signup_groups {
    unsigned count;
    struct uuid uuids[SIGNUP_GROUPS_MAX]; // A group that has been deleted is skipped.
};

// What is decided when a link is created.
struct signup_terms {
    struct secret_digest secret;
    unsigned uses;
    int64_t expires_ms; // wall clock
    enum signup_approval approval;
    struct signup_groups groups;
};

#define SIGNUP_LIFETIME_RULE "expires must be a duration such as 12h or 7d, and at most 365d"
bool signup_parse_lifetime(struct str text, uint64_t *ms);

// Appends the value of a SIGNUP_ADD. Returns -1 if out of memory.
int signup_terms_encode(const struct signup_terms *terms, struct buf *out);
bool signup_terms_decode(struct str value, struct signup_terms *terms);

struct change;
struct uuid signup_used_link(const struct change *use); // Returns the ID of the link in a SIGNUP_USE.
// For change.c: encodes or decodes the fields of the six kinds.
void signup_change_code(struct coder *coder, struct change *change);
