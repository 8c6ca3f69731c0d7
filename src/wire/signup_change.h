// The replicated changes behind sign-up links. The change feed omits their events.
//
// Each kind lists the fields of struct change that it reads, and its outcomes other than DONE. All kinds except
// SIGNUP_USE need an admin (`admin`, `person` or `machine`), and are otherwise FORBIDDEN.
//
//   SIGNUP_ADD      uuid (the link's ID), value (signup_terms_encode). TAKEN: the ID or the secret is in use. FULL.
//                   A link for guests also has the extensions `sets_guest` and `sets_rooms`.
//   SIGNUP_DELETE   uuid. ABSENT.
//   SIGNUPS_END     Ends all links.
//   SIGNUP_USE      value (the bytes of the link's ID), and of the new account uuid, login, name, email, created_from,
//                   secret_key and secret_hash. It creates the account, or a request whose ID is the account's future
//                   UUID. CREDENTIAL: the link is not active. TAKEN and FORBIDDEN: as for CREATE. FULL.
//                   With the extension `sets_subject`, it has `verified` instead of a password, and the link's ID may be
//                   nil. It then always creates a request. TAKEN: the subject has an account or a request.
//   SIGNUP_APPROVE  uuid. Turns the request into an account, with `sets_guest` into a guest. ABSENT, TAKEN, FORBIDDEN, FULL.
//   SIGNUP_REJECT   uuid. Deletes the request. ABSENT.
//
// A new account and its memberships get the usual events CREATE, ROOM_MEMBER_SET and MEMBER_ADD, within the same write.
// answer.account is that account. For a request it has only the UUID and the login, and its `created` is 0.
// Only batch level 34 can add a link for guests, so the use of such a link needs no flag.
#pragma once

#include "base/secret.h"
#include "wire/coder.h"

#define SIGNUP_LIST_MAX 20u // groups of one link, and likewise its user rooms
#define SIGNUP_USES_MAX 10000u
#define SIGNUP_DAY_MS   INT64_C(86400000)

// Whether an admin must approve each user of a link. The database stores these numbers.
enum signup_approval { APPROVAL_NEVER, APPROVAL_ALWAYS, APPROVAL_WITH_APPS };

struct signup_list {
    unsigned count;
    struct uuid uuids[SIGNUP_LIST_MAX];
};

static inline struct str signup_list_bytes(const struct signup_list *list) {
    return (struct str){(const char *)list->uuids, list->count * sizeof *list->uuids};
}

// What is decided when a link is created.
struct signup_terms {
    struct secret_digest secret;
    unsigned uses;
    int64_t expires_ms; // wall clock
    enum signup_approval approval;
    struct signup_list groups; // A group that has been deleted is skipped.
    bool guest;
    struct signup_list rooms; // Only a link for guests has user rooms.
};

#define SIGNUP_LIFETIME_RULE "expires must be a duration such as 12h or 7d, and at most 365d"
bool signup_parse_lifetime(struct str text, uint64_t *ms);

struct change;
// Puts the terms into a SIGNUP_ADD, which then borrows the bytes of `storage`. That buffer must be empty.
// Returns -1 if out of memory.
int signup_terms_encode(const struct signup_terms *terms, struct change *add, struct buf *storage);
bool signup_terms_decode(const struct change *add, struct signup_terms *terms);

struct uuid signup_used_link(const struct change *use); // Returns the ID of the link in a SIGNUP_USE.
// For change.c: encodes or decodes the fields of the six kinds.
void signup_change_code(struct coder *coder, struct change *change);
