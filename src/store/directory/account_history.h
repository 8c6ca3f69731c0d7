// The history of an account: its sign-ins, and the changes to its password, credentials, login, address, status and
// groups. Applying a change with extension.recorded adds the events, so every node and every backup has them.
//
// Events fold into one row with a count if they share the day (UTC), kind, actor, address (IPv6: /64), variant and
// subject. Texts that a user chooses are no part of that key, and each kind has its own limit. An intruder therefore
// cannot displace evidence by repeating an action. The first three changes of a login or e-mail address stay apart, so
// that undoing a change does not hide its value.
//
// Sign-ins also fold across days (extension.spans_days), so that the victim's own routine displaces nothing either.
//
// A session that is held in memory (auth/signed_in.h) has no event. The audit log has it.
//
// Admins and tokens are stored by reference, so an erased name survives in nobody's history. Groups and applications
// keep the name that they had at the time.
#pragma once

#include "store/store.h"
#include "wire/json_writer.h"

#define ACCOUNT_EVENTS_PER_KIND   20
#define ACCOUNT_SIGN_INS_PER_KIND 100 // It lasts for 90 days if a provider assigns a new address each day.

// The columns are the kind, its number in the database, the days of elapsed time for which it is kept, and the names
// that `subject` and `value` have in the API.
// clang-format off
#define ACCOUNT_EVENT_KINDS(X)                          \
    X(account_made,        1, 365, NULL,    NULL)       \
    X(signed_in,           2,  90, NULL,    NULL)       \
    X(grant_made,          3,  90, "app",   NULL)       \
    X(link_made,           4, 365, NULL,    NULL)       \
    X(password_changed,    5, 365, NULL,    NULL)       \
    X(password_removed,    6, 365, NULL,    NULL)       \
    X(credential_added,    7, 365, "app",   "label")    \
    X(credential_removed,  8, 365, NULL,    "label")    \
    X(factors_reset,       9, 365, NULL,    NULL)       \
    X(login_changed,      10, 365, NULL,    "to")       \
    X(email_changed,      11, 365, NULL,    "to")       \
    X(email_verified,     12, 365, NULL,    "to")       \
    X(disabled,           13, 365, NULL,    NULL)       \
    X(enabled,            14, 365, NULL,    NULL)       \
    X(admin_granted,      15, 365, NULL,    NULL)       \
    X(admin_revoked,      16, 365, NULL,    NULL)       \
    X(group_joined,       17, 365, "group", NULL)       \
    X(group_left,         18, 365, "group", NULL)       \
    X(expiry_set,         19, 365, NULL,    "to")       \
    X(expiry_removed,     20, 365, NULL,    NULL)       \
    X(expired,            21, 365, NULL,    NULL)       \
    X(became_guest,       22, 365, NULL,    NULL)       \
    X(became_full_user,   23, 365, NULL,    NULL)       \
    X(connected,          24, 365, NULL,    NULL)       \
    X(disconnected,       25, 365, NULL,    NULL)       \
    X(lapsed,             26, 365, NULL,    NULL)       \
    X(returned,           27, 365, NULL,    NULL)
// clang-format on

enum account_event_kind {
#define EVENT_ENUM(kind, number, days, subject, value) HISTORY_##kind = (number),
    ACCOUNT_EVENT_KINDS(EVENT_ENUM)
#undef EVENT_ENUM
        HISTORY_KIND_END
};

// Who caused an event. The database stores these numbers.
enum account_actor {
    ACTOR_USER = 1, // the account itself
    ACTOR_ADMIN = 2,
    ACTOR_TOKEN = 3,
    ACTOR_SERVER = 4, // the control socket, or the server itself when an account expires
    ACTOR_LINK = 5,   // the holder of a link that sets a password or verifies an address
    ACTOR_MERGE = 6,  // a node that repeats its own changes after a split
    ACTOR_END
};

// What happened. The texts are borrowed, and may be empty.
struct account_action {
    enum account_event_kind kind;
    unsigned variant;   // FACTOR_... for a sign-in, and enum credential_kind for a credential
    struct str subject; // the name of an application or a group
    struct str value; // a label, or the new login, e-mail address or expiry date; a folded row has the latest
    struct str previous; // the old login or e-mail address; a folded row has the first
    struct str address;  // When an action is recorded, this defaults to the address in the change.
};

struct account_event {
    struct account_action action;
    uint64_t number, count;
    int64_t first_ms, at_ms;
    enum account_actor actor;
    struct uuid actor_id;  // An admin or a token has it, until that admin is erased.
    struct str actor_name; // The current login or label. It is empty after a deletion or revocation.
};

// Lists the events with a number below `before` (0 means all), newest first, until `each` returns false. Returns 0 or -1.
int store_account_history(struct store *store, const struct uuid *account, uint64_t before,
                          bool (*each)(const struct account_event *event, void *context), void *context,
                          struct err *err);
// Returns 1 if any account has an event, 0 if not, or -1. It needs the writer.
int store_has_account_history(struct store *store, struct err *err);

// Writes the fields of the schema AccountEvent. Without `for_admin`, the addresses of admins and tokens are null.
void account_event_put(struct json_writer *json, const struct account_event *event, bool for_admin);
// Writes what the user may see without nested objects, like the other records of an export.
void account_event_put_flat(struct json_writer *json, const struct account_event *event);

// --- for applying changes ----------------------------------------------------------------------------------
// These return 0 or -1. The first two do nothing unless the change has extension.recorded.

int account_history_add(struct store *store, const struct change *change, const struct account *account,
                        struct account_action action, struct err *err);
// Adds an event for each difference that a CREATE (`before` is NULL) or a MODIFY has made.
int account_history_compare(struct store *store, const struct change *change, const struct account *before,
                            const struct account *after, struct err *err);
int account_history_drop(struct store *store, uint64_t account, struct err *err);
// Deletes events that have expired at this elapsed time. Returns 1 if there was any event, 0 if not, or -1.
int account_history_age(struct store *store, int64_t elapsed_ms, struct err *err);
