// Processes an HTTP request as a sequence of steps, which are listed at the top of steps.c. Runs on the
// connection's worker thread.
#pragma once

#include "http/proto/conn.h"

// Connection callbacks (struct conn_ops). steps_request starts processing a complete request.
void steps_request(struct conn *conn);
// Records metrics for the response, and frees the call if there is one.
void steps_answered(struct conn *conn, unsigned status);

// Resumes the requests that wait for a database revision, if it has been reached or their wait has timed out.
void steps_clock(struct http_worker *worker);
