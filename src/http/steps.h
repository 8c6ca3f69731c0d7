// Takes a request to its answer, step by step; steps.c begins with the list of them. On its
// worker's thread.
#pragma once

#include "http/proto/conn.h"

// What a connection asks of whom it serves (struct conn_ops).
void steps_request(struct conn *conn);
void steps_answered(struct conn *conn, unsigned status); // counts and frees; also when there was no call

// The clock has gone on, or time has: those who wait for it.
void steps_clock(struct http_worker *worker);
