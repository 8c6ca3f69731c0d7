// The story of a run. See story.h.
#include "story.h"

#include "../../unit/repetitions.h"
#include "base/buf.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define TOLD 40 // lines of a story that has gone wrong

static struct buf story;
static uint64_t story_seed;
static bool aloud;

void story_begin(uint64_t seed) {
    story.len = 0;
    story_seed = seed;
    aloud = getenv("HERALD_LOG") != NULL;
    if (aloud) printf("seed %" PRIu64 "\n", seed);
}

void story_tell(uint64_t now_ms, const char *format, va_list arguments) {
    char line[400];
    (void)vsnprintf(line, sizeof line, format, arguments);
    if (aloud) printf("%7" PRIu64 " ms  %s\n", now_ms, line);
    if (buf_printf(&story, "%7" PRIu64 " ms  %s\n", now_ms, line) != 0) exit(2);
}

static const char *last_lines(void) {
    const char *at = story.data + story.len;
    for (unsigned lines = 0; at > story.data; at--)
        if (at[-1] == '\n' && lines++ == TOLD) break;
    return at;
}

void story_fail(uint64_t now_ms, const char *format, va_list arguments) {
    char program[400] = "";
    if (readlink("/proc/self/exe", program, sizeof program - 1) < 0)
        (void)snprintf(program, sizeof program, "this program");
    if (!aloud && story.len > 0) {
        const char *from = last_lines();
        printf("%s%.*s", from > story.data ? "...\n" : "", (int)(story.data + story.len - from), from);
    }
    printf("seed %" PRIu64 ", after %" PRIu64 " ms: ", story_seed, now_ms);
    vprintf(format, arguments);
    printf("\nthe whole story: HERALD_SEED=%" PRIu64 " HERALD_LOG=1 scripts/env %s\n", story_seed, program);
    fflush(stdout);
    _exit(1);
}

void story_end(void) {
    buf_free(&story);
}

struct seeds story_seeds(uint64_t many) {
    const char *one = getenv("HERALD_SEED"), *some = getenv("HERALD_SEEDS");
    const char *last = some ? strchr(some, '-') : NULL;
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    if (one) return (struct seeds){strtoull(one, NULL, 10), 1};
    if (!last) return (struct seeds){1, some ? strtoull(some, NULL, 10) : repetitions((unsigned)many)};
    uint64_t first = strtoull(some, NULL, 10);
    return (struct seeds){first, strtoull(last + 1, NULL, 10) - first + 1};
}
