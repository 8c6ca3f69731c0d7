// The lifetimes of browser sessions, which the settings herald.session.* control.
//
//   not kept   sign-in ── length ──► end
//   kept       sign-in ──► use ──► use ── keep ──► end, at the latest `max` after the sign-in
//
// A session's row always has its current end. A lower setting rewrites the rows and a higher one does not, so no
// setting revives a session. A use is recorded only once a tenth of `keep` has passed since the last recorded use.
// Sessions from before batch level 13 can be shortened, but are never extended.
#pragma once

#include "store/directory/directory.h"

#define LIFETIME_REFUSES_RAISING                                                                             \
    "raising a session lifetime needs a sign-in within the last ten minutes; sign in again"

struct session_lifetimes {
    int64_t length_ms, keep_ms, max_ms;
};

// The lifetimes of sessions whose change lacks the flag `lifetimes`, as in old logs.
extern const struct session_lifetimes fixed_lifetimes;

// Reads the settings. A missing or invalid value means the default. Returns -1 on error.
int store_lifetimes(struct store *store, struct session_lifetimes *lifetimes, struct err *err);
// Returns 1 if the change of a setting raises a lifetime, 0 if not, and -1 on error.
int store_lifetime_rises(struct store *store, const struct change *change, struct err *err);

// Returns how long a new session lasts without use.
int64_t lifetime_at_sign_in(const struct session_lifetimes *lifetimes, bool kept);
// These return Unix times: when the session ends without further use, and from when on a use must be recorded with
// SESSION_EXTEND. The latter is INT64_MAX for a session that is never extended.
int64_t session_ends_at(const struct stored_session *session);
int64_t session_extends_at(const struct stored_session *session);
