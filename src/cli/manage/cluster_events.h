// Compares two snapshots ("scenes") of GET /v1/cluster and formats one line for each event. The comparison
// does no I/O.
//
//   2026-12-19 14:03:07  s2 is offline
//   2026-12-19 14:03:07  s1 is now the coordinator: it has the highest rank (1) among the available nodes
//   {"time":"2026-12-19T14:03:07Z","event":"away","member":"s2"}
//
// An available node is online, has caught up and is fit. The JSON output has no reasons and no events about fitness.
#pragma once

#include "cli/connect/api.h"
#include "wire/value.h"

#include <stdbool.h>
#include <stdint.h>

#define SCENE_MEMBERS 32
#define SCENE_NAME    64
#define SCENE_TROUBLE 640 // the longest report of a node's problems

struct scene {
    char coordinator[SCENE_NAME], election[SCENE_NAME];
    uint64_t epoch;
    int64_t unexplained_s; // since when the event of a new coordinator has waited for its reason, or 0
    bool majority;
    struct scene_member {
        char name[SCENE_NAME];
        bool away, ready, votes, catching_up;
        bool unfit, recovering;       // A recovering node was unfit within the last minute.
        uint64_t rank, clock, number; // `number` is its random number.
        size_t position;              // its place in the chain, from 1, or 0 if it is not listed
        char trouble[SCENE_TROUBLE];  // why it is unfit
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
