// --exec of herald mirror: a command of the user's, run by sh when files have changed.
//
//   files change ──► it runs ──► ends with 0: it has been told
//                      ▲  └────► fails, or takes too long ──► it has missed them
//                      └───── with the next change, or after a while ──────┘
#pragma once

#include "base/buf.h"
#include "cli/manage/api.h"

#define HOOK_CHANGED_MOST (64u * 1024)        // bytes of HERALD_CHANGED
#define HOOK_MOST_MS      (10u * 60u * 1000u) // what it may take

struct hook {
    const char *command, *directory; // without a command it is never run
    unsigned most_ms;                // what it may take
    struct buf changed;              // names of the files that it is to be told of, a line each
    bool all;                        // it is to look at all of them: they are too many, or not known
    unsigned rest_ms;                // from its last failure until it runs again; 0: it has not failed
    uint64_t again_ms;               // then
};

// Runs it with HERALD_MIRROR, the directory, and HERALD_CHANGED, the names, empty when it is to look at all. Waits for its end;
// a signal is passed on to it, and a second one kills it (api->interrupted). False: it was said how it has failed, and what it
// has missed is kept.
bool hook_run(struct hook *hook, struct api *api);
