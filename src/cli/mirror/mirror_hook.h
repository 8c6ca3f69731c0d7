// herald mirror --exec: runs a user's command with sh when files have changed.
//
//   files change ──► the command runs ──► exits with 0: the changes are delivered
//                      ▲           └────► fails or times out ──► the changes stay pending
//                      └──────── at the next change, or after a backoff ──────┘
#pragma once

#include "base/buf.h"
#include "cli/connect/api.h"

#define HOOK_CHANGED_MOST (64u * 1024)        // maximum bytes of HERALD_CHANGED
#define HOOK_MOST_MS      (10u * 60u * 1000u) // default time limit

struct hook {
    const char *command, *directory; // nothing is run if `command` is NULL
    unsigned most_ms;                // time limit
    struct buf changed;              // names of the changed files, one per line
    bool all;                        // the changed files are too many to list, or unknown
    unsigned rest_ms;                // backoff after the last failure; 0 if it has not failed
    uint64_t again_ms;               // time of the retry
};

// Runs the command and waits for it. HERALD_MIRROR is the directory, and HERALD_CHANGED lists the changed
// files, or is empty if any file may have changed. A signal is forwarded to the command, and a second signal
// kills it (api->interrupted). On failure, reports the error, keeps the changes pending and returns false.
bool hook_run(struct hook *hook, struct api *api);
