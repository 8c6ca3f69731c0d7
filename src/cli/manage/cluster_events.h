// Compares two snapshots ("scenes") of GET /v1/cluster and formats one line for each event. The comparison
// does no I/O.
//
//   2026-12-19 14:03:07  s2 is offline
//   {"time":"2026-12-19T14:03:07Z","event":"away","member":"s2"}
#pragma once

#include "cli/manage/api.h"
#include "wire/value.h"

#include <stdbool.h>
#include <stdint.h>

#define SCENE_MEMBERS 32
#define SCENE_NAME    64

struct scene {
    char coordinator[SCENE_NAME], election[SCENE_NAME];
    uint64_t epoch;
    bool majority;
    struct scene_member {
        char name[SCENE_NAME];
        bool away, ready, votes;
    } members[SCENE_MEMBERS];
    size_t count;
};

// Parses a response of /v1/cluster. Returns false if it is malformed.
bool scene_read(const struct value *cluster, struct scene *scene);

// Appends the events that lead from the previous cluster status (`scene`) to `now`, and then updates `scene`.
// A node without quorum has no reliable view of the other nodes, so their previous state is kept. Returns -1
// if out of memory.
int events_write(struct scene *scene, const struct scene *now, int64_t time_s, bool json, struct buf *out);

// --- herald cluster events ---------------------------------------------------------------------------------

enum exits cluster_watch(struct api *api); // runs until a signal, then returns EXIT_DONE
