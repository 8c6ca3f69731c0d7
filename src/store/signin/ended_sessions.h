// Remembers the sessions, grants and links that somebody has ended, so that a merge can end them on the other side of a
// split too (cluster/merge/merge_sessions.h). Only a change with extension.remembers_ends adds rows.
//
//   SESSION_END of a browser session, or another user's sign-in in its place       END_SIGN_OUT
//   a new password or authenticator app, a removed passkey, disabling, deletion    END_REVOKED for each browser session
//   the same user's sign-in in its place, and any of the above for other rows      END_ONE
//
// The first two scopes name the `sid`, so they also reach what the other side has derived from the session. An expiry
// or an eviction adds no row. Neither does the deletion of an application, which a merge always repeats.
//
// A row outlives its account, because the merge of a deletion can be a conflict. An erasure and a restore remove it.
#pragma once

#include "store/store.h"
#include "wire/session_end_change.h"

// Each account keeps this many rows of END_ONE, and this many others. An application that revokes many tokens
// therefore displaces no sign-out. A further row replaces the one that ended first.
#define ENDED_SESSIONS_MOST 200
// A row stays for the longest lifetime that its session could have reached, and at least for this elapsed time. The
// other side can refresh a grant indefinitely, so this time bounds the duration of a split.
#define ENDED_SESSIONS_KEEP_MS (90 * INT64_C(86400000))

// These functions return 1 if there is such a row, 0 if not, and -1 on error.
int store_has_ended_sessions(struct store *store, struct err *err);
// Advances *end to the next row. A zeroed *end yields the first row.
int store_next_ended_session(struct store *store, struct session_end *end, struct err *err);
// Looks for a row with the account and ID of `end`, and with at least its scope.
int store_remembers_end(struct store *store, const struct session_end *end, struct err *err);

// Returns 1 if newer rows may have replaced some of an account's rows, and sets *until_ms to a wall clock time after
// which none of the replaced rows ended. Returns 0 if not, and -1 on error.
int store_has_replaced_ends(struct store *store, const struct uuid *account, int64_t *until_ms,
                            struct err *err);
// Advances *id to the next session, grant or link that end->account had created by end->at_ms, and sets the ID and
// scope in *end that would end it. Returns 1, 0 at the end, or -1.
int store_next_session_to_end(struct store *store, struct uuid *id, struct session_end *end, struct err *err);
// Looks for a session, grant or link. Returns 1, 0 or -1.
int store_has_session(struct store *store, const struct uuid *id, struct err *err);

// Removes the rows that have expired by `elapsed_ms`. Returns 1 if the table had rows, 0 if not, and -1 on error.
int ended_sessions_age(struct store *store, int64_t elapsed_ms, struct err *err);
