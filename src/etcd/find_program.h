// Finds the etcd program and checks its version. `etcd --version` takes seconds on a busy machine, so the check runs
// in the background, and its owner polls it.
#pragma once

#include "etcd/process.h"

#include <limits.h>
#include <stdint.h>

struct version_check { // It starts zeroed.
    struct process process;
    struct buf output;
    uint64_t end_ms;
    char path[PATH_MAX]; // the program that was found
};

// Finds `program`, which is NULL for "etcd", and starts it. Returns -1 with an error that says what to install.
int version_check_start(struct version_check *check, const char *program, struct err *err);
bool version_check_is_running(const struct version_check *check);
// Waits up to `wait_ms` for a running check. Returns 0 if it still runs, 1 with the `version` of a supported etcd,
// and otherwise -1 with an error that says what to install.
int version_check_poll(struct version_check *check, int wait_ms, char version[16], struct err *err);
void version_check_cancel(struct version_check *check); // It does nothing unless the check runs.

// Runs a whole check, and blocks meanwhile. Use it only during startup. Returns 0 or -1.
int child_find(const char *program, char version[16], struct err *err);
// Checks that an etcd of this version can join a cluster that runs the major.minor version `series`, and can
// read its data. Returns -1 with an error that gives the remedy.
int child_check(const char *version, const char *series, struct err *err);
