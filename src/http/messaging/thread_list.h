// Builds the response of GET /v1/threads from the database.
#pragma once

#include "http/messaging/history_pool.h"
#include "http/messaging/room_name.h"

struct thread_request {
    struct history_job job;
    struct room_name name;
    uint64_t before;
    uint64_t thread; // 0 for the list
    bool has_room;   // The query has found the room, so a result of 0 is about the thread.
};

// This is the `query` of a job that is the first field of a struct thread_request.
int thread_list_query(struct history_job *job, struct store *store);
