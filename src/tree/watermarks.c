// Tracks which messages have been received from each server. See watermarks.h.
#include "tree/watermarks.h"

#include <stdlib.h>
#include <string.h>

static uint64_t run_of(uint64_t number) {
    return number >> 32;
}

uint64_t watermarks_until(const struct watermarks *heard, uint64_t number) {
    for (unsigned i = 0; i < WATERMARKS_RUNS && heard->last[i] != 0; i++) {
        if (run_of(heard->last[i]) == run_of(number)) return heard->last[i];
        if (run_of(heard->last[i]) < run_of(number)) return run_of(number) << 32;
    }
    return run_of(number) << 32 | (heard->last[WATERMARKS_RUNS - 1] != 0 ? UINT32_MAX : 0);
}

void watermarks_raise(struct watermarks *heard, uint64_t number) {
    if (number <= watermarks_until(heard, number)) return;
    unsigned i = 0;
    while (i < WATERMARKS_RUNS && run_of(heard->last[i]) > run_of(number)) i++;
    if (i == WATERMARKS_RUNS) return;
    if (heard->last[i] == 0 || run_of(heard->last[i]) != run_of(number))
        memmove(&heard->last[i + 1], &heard->last[i], (WATERMARKS_RUNS - 1 - i) * sizeof heard->last[0]);
    heard->last[i] = number;
}

bool watermarks_predates(uint64_t number, const struct watermarks *heard) {
    return run_of(number) < run_of(heard->last[WATERMARKS_RUNS - 1]);
}

void watermarks_lower(struct watermarks *heard, uint64_t number) {
    if (watermarks_predates(number, heard)) {
        memmove(&heard->last[0], &heard->last[1], (WATERMARKS_RUNS - 1) * sizeof heard->last[0]);
        heard->last[WATERMARKS_RUNS - 1] = number;
    }
    for (unsigned i = 0; i < WATERMARKS_RUNS; i++)
        if (run_of(heard->last[i]) == run_of(number) && heard->last[i] > number) heard->last[i] = number;
}

struct watermarks *watermarks_at(struct watermarks_list *list, uint32_t origin) {
    if (origin < list->count) return &list->of[origin];
    uint32_t count = origin < 32 ? 64 : origin * 2;
    struct watermarks *grown = realloc(list->of, count * sizeof *grown);
    if (grown == NULL) return NULL;
    memset(&grown[list->count], 0, (count - list->count) * sizeof *grown);
    list->of = grown;
    list->count = count;
    return &list->of[origin];
}

int watermarks_copy(const struct watermarks_list *from, struct watermarks_list *to) {
    if (from->count == 0) return 0;
    if (watermarks_at(to, from->count - 1) == NULL) return -1;
    memcpy(to->of, from->of, from->count * sizeof *from->of);
    return 0;
}

static const struct watermarks nothing;

static const struct watermarks *of(const struct watermarks_list *list, uint32_t origin) {
    return origin < list->count ? &list->of[origin] : &nothing;
}

bool watermarks_has(const struct watermarks_list *list, uint32_t origin, uint64_t number) {
    return number <= watermarks_until(of(list, origin), number);
}

void watermarks_fini(struct watermarks_list *list) {
    free(list->of);
    *list = (struct watermarks_list){0};
}

bool watermarks_ahead(const struct watermarks_list *theirs, const struct watermarks_list *ours,
                      uint32_t *from) {
    for (; *from < theirs->count; ++*from) {
        const struct watermarks *heard = &theirs->of[*from];
        for (unsigned i = 0; i < WATERMARKS_RUNS && heard->last[i] != 0; i++)
            if (!watermarks_has(ours, *from, heard->last[i])) return true;
    }
    return false;
}

// --- messages that a peer lacks ----------------------------------------------------------------------------

int lacks_begin(struct lacks *lacks, const struct watermarks_list *ours,
                const struct watermarks_list *theirs) {
    *lacks = (struct lacks){.ours = ours, .theirs = theirs};
    lacks->count = calloc(ours->count + (size_t)1, sizeof *lacks->count);
    if (lacks->count == NULL) return -1;
    for (uint32_t origin = 0; origin < ours->count; origin++) {
        for (unsigned i = 0; i < WATERMARKS_RUNS; i++) {
            uint64_t last = ours->of[origin].last[i],
                     theirs_last = watermarks_until(of(theirs, origin), last);
            if (last != 0 && last > theirs_last) lacks->count[origin][i] = last - theirs_last;
            lacks->all += lacks->count[origin][i];
        }
    }
    return 0;
}

void lacks_found(struct lacks *lacks, uint32_t origin, uint64_t after, uint64_t until) {
    uint64_t theirs = watermarks_until(of(lacks->theirs, origin), until);
    if (after < theirs) after = theirs;
    for (unsigned i = 0; until > after && i < WATERMARKS_RUNS; i++) {
        if (run_of(of(lacks->ours, origin)->last[i]) != run_of(until)) continue;
        uint64_t found = until - after, *count = &lacks->count[origin][i];
        if (found > *count) found = *count;
        *count -= found;
        lacks->all -= found;
        return;
    }
}

bool lacks_gone(const struct lacks *lacks, uint32_t *at, uint32_t *origin, uint64_t *until) {
    for (; *at < lacks->ours->count * WATERMARKS_RUNS; ++*at) {
        uint64_t count = lacks->count[*at / WATERMARKS_RUNS][*at % WATERMARKS_RUNS];
        if (count == 0) continue;
        *origin = *at / WATERMARKS_RUNS;
        uint64_t last = lacks->ours->of[*origin].last[*at % WATERMARKS_RUNS];
        *until = watermarks_until(of(lacks->theirs, *origin), last) + count;
        ++*at;
        return true;
    }
    return false;
}

bool lacks_untracked_runs(const struct lacks *lacks, uint32_t origin) {
    return watermarks_predates(of(lacks->theirs, origin)->last[0], of(lacks->ours, origin));
}

bool lacks_untracked(const struct lacks *lacks, uint32_t origin, uint64_t number) {
    return watermarks_predates(number, of(lacks->ours, origin)) &&
           number > of(lacks->theirs, origin)->last[0];
}

void lacks_end(struct lacks *lacks) {
    free(lacks->count);
}
