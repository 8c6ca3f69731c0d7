// The change SESSIONS_MERGE, which repeats what the other side of a split has ended (store/signin/ended_sessions.h).
//
// The change has no event, and applying it twice is harmless. Its `value` is a sequence of encoded ends.
#pragma once

#include "wire/change.h"
#include "wire/coder.h"

#define SESSION_END_BYTES 65u
#define SESSION_ENDS_MAX  256u // in one change, so that other writes do not wait long

// The database stores the first three numbers. For the same ID, each of them includes the lower ones.
enum end_scope {
    END_ONE = 1,  // Only the session, grant or link `id` has ended.
    END_SIGN_OUT, // The session whose `sid` is `id` has ended, with its grants that lack offline_access.
    END_REVOKED,  // The same, but with all of its grants.
    END_LOGOUT,   // Nothing ends, but `app` is still owed a back-channel logout for the `sid` in `id`.
};

struct session_end {
    struct uuid account, id;
    struct uuid app; // nil unless the scope is END_LOGOUT
    enum end_scope scope;
    int64_t at_ms;   // the wall clock time of the end
    int64_t keep_ms; // the elapsed time for which the end must still be remembered
};

// Encodes or decodes one end.
void session_end_code(struct coder *coder, struct session_end *end);
// For change.c: encodes or decodes the value of a SESSIONS_MERGE.
void sessions_merge_code(struct coder *coder, struct str *value);
