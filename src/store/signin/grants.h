// Queries for grants. A grant is a user's sign-in to one application, and is a row in the table of sessions.
// wire/signin_change.h describes the changes.
//
// A grant ends with the account's sessions (directory.h), on SESSION_END, when its application is deleted,
// and when the user signs out of its browser session unless it has SCOPE_OFFLINE. It outlives a browser session
// that expires or is evicted, except that the grant of a protected site expires with its session. As with
// sessions, changes of grants do not advance the database revision.
#pragma once

#include "store/directory/directory.h"

#define ACCOUNT_GRANTS_MOST 20     // per account and application; one more evicts another
#define SINGLE_USE_MS       600000 // how long the ID of a grant, or `signin.once`, cannot be used again

struct grant {
    struct uuid id, app;
    struct uuid session;      // the browser session, which may have expired
    struct uuid sid;          // that session's `sid`
    unsigned scopes, factors; // SCOPE_..., FACTOR_...
    uint32_t generation;      // 0 at first; each rotation adds 1
    // The last refresh token that was exchanged for a successor, and its first use. Both are meaningless at generation 0.
    uint32_t spent_generation;
    int64_t spent_ms;
    int64_t auth_ms; // when the user signed in to the browser session that created the grant
    int64_t made_ms;
    // The time of the last GRANT_REFRESH, or made_ms. Callers must reject a grant once refreshed_ms + lasts_ms
    // has passed, for the reason given at struct stored_session.
    int64_t refreshed_ms, lasts_ms;
    char address[CHANGE_ADDRESS_MAX + 1];
};

// Finds a grant and its account, which is always enabled. Returns 1 if found, 0 if not, and -1 on error.
int store_grant(struct store *store, const struct uuid *id, struct grant *grant, struct account *account,
                struct err *err);
// Lists an account's grants, oldest first. Returns their number, or -1 on error.
int store_grants(struct store *store, const struct uuid *account,
                 bool (*each)(const struct grant *grant, void *context), void *context, struct err *err);
// Returns 1 if a grant with this ID was added, or this `signin.once` was used, in the last SINGLE_USE_MS. If
// store_grant does not find such a grant, the grant has certainly ended. Returns 0 if not, and -1 on error.
int store_was_used(struct store *store, const struct uuid *id, struct err *err);

// Finds a browser session by its ID, like store_find_session.
int store_session(struct store *store, const struct uuid *id, struct stored_session *session,
                  struct account *account, struct err *err);
// Does the same by its `sid`, which at most one browser session has.
int store_session_by_sid(struct store *store, const struct uuid *sid, struct stored_session *session,
                         struct account *account, struct err *err);
