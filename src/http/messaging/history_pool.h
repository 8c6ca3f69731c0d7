// Runs the queries for message history outside the event loops. Rows of a large history come from the disk,
// and a search takes up to 400 ms. Searches have a thread of their own, so they never delay a page.
#pragma once

#include "http/call.h"

enum history_lane { HISTORY_PAGES, HISTORY_SEARCHES, HISTORY_LANES };

#define HISTORY_PAGES_WAITING    4096 // requests that can wait for each thread
#define HISTORY_SEARCHES_WAITING 64

struct history_pool { // zero-initialised
    const char *directory;
    struct history_thread {
        struct pool *pool;
        struct store *store; // The thread opens it at first use.
    } threads[HISTORY_LANES];
};

// Call history_pool_close also after a failure.
int history_pool_open(struct history_pool *pool, const char *directory, struct err *err);
// Returns the waiting jobs to their workers as failed. Call it after the worker threads have ended.
void history_pool_close(struct history_pool *pool);

// One request's query. It is the first field of a larger struct with the request's parameters.
struct history_job {
    struct job job;
    struct call *call;
    struct history_pool *pool;
    enum history_lane lane;
    // Runs on the pool's thread within one snapshot, and must not use `call`. It writes the JSON response to
    // `body` and returns 1, or returns 0 if the room was not found, or -1 with `err`.
    int (*query)(struct history_job *job, struct store *store);
    bool direct; // The request names a direct room. This selects the error for a room that was not found.
    int result;
    uint64_t clock; // the database revision of the snapshot
    struct buf body;
    struct err err;
};

// Allocates a zeroed job of `size` bytes, which the call owns as call->kept. Returns NULL after it has sent
// an error response.
void *history_job_new(struct call *call, size_t size);
// This step runs the job in call->kept and responds with its result.
step_function step_history_job;
// This step responds only if the job fails. A later step interprets its `result` and `body`.
step_function step_history_query;
