// Extends kept sessions in the background (store/signin/lifetimes.h). No request waits for that write or fails with
// it. If the write is skipped or fails, the session's next use tries again.
#pragma once

#include "auth/principal.h"
#include "store/signin/lifetimes.h"

#define EXTENSIONS_PENDING_MAX 1024u // per worker, at a few kilobytes each
#define EXTENSION_RETRY_MS     1000  // After a failed write, a worker starts no extension for this long.
#define EXTENSION_STREAM_MS    60000 // An open stream notices a shortened lifetime within this time.

struct conn;

// Reports that the connection's client has used a valid session. Returns the Unix time until which further uses
// need not be reported, unless the database changes.
int64_t extension_note_use(const struct conn *conn, const struct stored_session *session);
// Does the same for an open stream, if its principal is a session. It reads nothing before the Unix time
// *next_ms, which starts as 0 and which it updates.
void extension_note_stream(const struct conn *conn, const struct principal *principal, int64_t *next_ms);
