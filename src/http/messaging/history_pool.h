// Runs the queries for message history outside the event loops, because the rows of a large history come from the disk.
//
// A page or a search pauses after a slice of time and queues again. The users take turns, so a request waits for at most
// two slices of each other user, however many requests they have sent:
//
//   waiting   ann 1, ann 2, ann 3, bob 1, bob 2, cem 1   ──►   run   ann 1, bob 1, cem 1, ann 2, bob 2, ann 3
//
// Work that grows with a user's rooms or threads cannot pause, and so makes a slice longer: the lists of /v1/read and
// /v1/threads, and the start of a search, which finds the rooms and their read markers.
#pragma once

#include "http/call.h"

// Each lane has a thread.
enum history_lane {
    HISTORY_PAGES,
    HISTORY_SEARCHES,
    HISTORY_COUNTS, // The queries of admins that count large parts of the history cannot pause.
    HISTORY_LANES
};

// The requests that each lane holds.
#define HISTORY_PAGES_WAITING    4096
#define HISTORY_SEARCHES_WAITING 1024
#define HISTORY_COUNTS_WAITING   64
#define HISTORY_USER_SHARE       4 // One user can fill this fraction of a lane.
#define HISTORY_SLICE_MS         3
// Only this many requests of a user take turns in a lane, and the others wait without having started. A paused request
// keeps its partial response, a cursor for each room, the text of its last message and up to 300 KiB of buffers.
#define HISTORY_USER_STARTED 4

struct history_pool { // zero-initialised
    struct history_thread *threads[HISTORY_LANES];
};

// Call history_pool_close also after a failure.
int history_pool_open(struct history_pool *pool, const char *directory, struct err *err);
// From now on, a search fails instead of pausing, so that a full queue cannot delay a shutdown. Call it after worker_drain.
void history_pool_drain(struct history_pool *pool);
// Returns the waiting jobs to their workers as failed. Call it after the worker threads have ended.
void history_pool_close(struct history_pool *pool);

// One request's query. It is the first field of a larger struct with the request's parameters.
struct history_job {
    struct mail mail;
    struct call *call;
    enum history_lane lane;
    // Runs on the pool's thread within one snapshot, and must not use `call`. It writes the JSON response to
    // `body` and returns 1, or returns 0 if the room was not found, or -1 with `err`. If it returns HISTORY_PAUSED, it
    // runs again later, with the same `store` in a newer snapshot.
    int (*query)(struct history_job *job, struct store *store);
    void (*fini)(struct history_job *job); // If it is set, it frees what a paused query has kept.
    bool hung_up; // The client has closed its side of the connection, so a paused query should end soon.
    bool direct;  // The request names a direct room. This selects the error for a room that was not found.
    int result;
    uint64_t clock; // the database revision of the first snapshot
    struct buf body;
    struct err err;
    // The remaining fields belong to the pool.
    struct mailbox *home;
    struct uuid user;
    int socket; // The connection stays open until the job returns.
    uint64_t round, slice_began_ms, earlier_ms;
    struct history_job *prev, *next;
};
#define HISTORY_PAUSED 2

// A running query can ask whether its slice is over, and how long it has run in all its slices.
bool history_job_should_pause(const struct history_job *job);
uint64_t history_job_used_ms(const struct history_job *job);

// Allocates a zeroed job of `size` bytes, which the call owns as call->kept. Returns NULL after it has sent
// an error response.
void *history_job_new(struct call *call, size_t size);
// This step runs the job in call->kept and responds with its result.
step_function step_history_job;
// This step responds only if the job fails. A later step interprets its `result` and `body`.
step_function step_history_query;
