// What a member had accepted while another generation of the cluster went on without it. Its roll of then is kept:
//
//   DATA/cluster/abandoned-NUMBER/state.db     the whole of it
//                                /journal      of that history
//                                /since        the last clock up to which both sides may have the same changes
//                                /shared       that up to which they have: found when the cluster's roll is here
//                                /merging      what is missing is put into that roll again (merge.h); so far it has come
//                                /left         clocks of the changes that did not fit; without it: all after `shared`
//
// NUMBER is that of the generation which was left, or the next one that is free. It goes when all of it was merged; else nobody
// removes it but people. The same becomes of a roll that was another one than most members had (recover_compare.h), but for its
// history, which goes on: of these the last CONFLICTS_WRONG are kept, or a bad disk would fill up.
#pragma once

#include "store/store.h"

#define CONFLICTS_PATH  4300
#define CONFLICTS_WRONG 3

// Keeps the roll in `data` before another one takes its place. `merges`: what the other one lacks shall come into it.
int conflicts_keep(const char *home, const char *data, uint64_t number, uint64_t since, bool merges,
                   struct err *err);
// The cluster's roll is in its place now: finds how far both are the same. `since`: of one that was kept before that was
// written down. `path`: where it is; empty: none was kept. *count: changes after that clock.
int conflicts_note(const char *home, uint64_t since, char path[CONFLICTS_PATH], uint64_t *count,
                   struct err *err);

// One that is being merged.
struct merging {
    char path[CONFLICTS_PATH];
    uint64_t shared, at; // done up to this clock, but for
    uint64_t *left;      // the changes at these
    size_t left_count;
};
// 1; 0: there is none; -1: memory is out.
int merging_find(const char *home, struct merging *merging);
int merging_leave(struct merging *merging, uint64_t clock); // -1: memory is out
// So far it has come. `over`: it is done.
int merging_keep(const struct merging *merging, bool over, struct err *err);
void merging_free(struct merging *merging);

struct conflict_side {
    bool there;
    struct account account; // of a change of one
    struct setting setting; // the same, with its value
};
struct conflict {
    const struct logged *logged;
    struct conflict_side had,
        has; // as it was here at last, and as it is in the cluster's roll; nothing of tokens; of
             // groups and members whether they are there
};
// All of them, oldest first, until `each` returns false. `home`: DATA/cluster. *epoch: of the clock that is told.
int conflicts_read(const char *home, bool (*each)(const struct conflict *conflict, void *context),
                   void *context, uint64_t *epoch, struct err *err);
