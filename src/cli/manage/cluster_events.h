// What has happened in a cluster between two looks at it (GET /v1/cluster), a line each. A pure core.
//
//   2026-12-19 14:03:07  s2 is away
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

// False: it is no such answer.
bool scene_read(const struct value *cluster, struct scene *scene);

// Appends what is new in `now`, which then is in `scene`. Who reaches no majority knows nothing of the others: then they stay as
// they were. -1: memory is out.
int events_write(struct scene *scene, const struct scene *now, int64_t time_s, bool json, struct buf *out);

// --- herald cluster events ---------------------------------------------------------------------------------

enum exits cluster_watch(struct api *api); // until a signal ends it: DONE
