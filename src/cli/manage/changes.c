// Following the change log. See changes.h.
#include "cli/manage/changes.h"

#include <stdio.h>
#include <string.h>

#define LINE_MOST (64u * 1024) // bytes

// Wherever it is asked next, it goes on from there.
static void go_on_from(struct changes *changes, struct str clock) {
    if (clock.len == 0 || clock.len >= sizeof changes->since) return;
    (void)str_copy(clock, changes->since, sizeof changes->since);
    (void)snprintf(changes->ask.path, sizeof changes->ask.path, "/v1/changes?since=%s", changes->since);
}

// A line of Server-Sent Events.
static bool take_line(struct changes *changes, struct str line) {
    struct err err = {0};
    if (line.len < 6 || memcmp(line.ptr, "data: ", 6) != 0) return true;
    const struct value *change =
        value_read(changes->api->parser, (struct str){line.ptr + 6, line.len - 6}, &err);
    go_on_from(changes, value_member_text(change, "clock"));
    return changes->take(changes->context, change);
}

static bool take_bytes(struct ask *ask, struct str bytes) {
    struct changes *changes = ask->context;
    struct str line;
    enum frame_result frame;
    changes->heard(changes->context);
    if (!changes->since[0]) go_on_from(changes, str_of(ask->request.clock));
    while ((frame = framer_next(&changes->framer, &bytes, &line)) == FRAME_LINE)
        if (!take_line(changes, line)) changes->broken = true;
    if (frame != FRAME_MORE) changes->broken = true;
    return !changes->broken;
}

void changes_begin(struct changes *changes) {
    changes->broken = false;
    framer_init(&changes->framer, LINE_MOST);
    api_fill(changes->api, &changes->ask, "GET", "/v1/changes", (struct str){0});
    go_on_from(changes, str_of(changes->since));
    changes->ask.on_bytes = take_bytes;
    changes->ask.context = changes;
    changes->ask.timeout_ms = 0;
}

void changes_end(struct changes *changes) {
    framer_fini(&changes->framer);
    ask_fini(&changes->ask);
}

bool changes_refused(const struct ask *over) {
    return over->end == ASK_DISTRUSTED || (over->end == ASK_ANSWERED && over->status < 500);
}
