// Finds the problems that no module reports by itself, and keeps them up to date in base/problem_list.h. The checks
// read a few rows and counters, and write nothing.
#pragma once

#include "base/problem_list.h"
#include "store/damage.h"
#include "store/store.h"

#define DAMAGE_REMEDY   "check the disk, then stop heraldd and restore a backup"
#define DAMAGE_SENTENCE STORE_DAMAGED ": " DAMAGE_REMEDY
// This text begins the end of a cause, which names users. A token with scopes does not get that end.
#define LARGEST_AUTHORS "; the most data is from "

struct http_server;
struct member_view;

// What the checks remember between two runs. Fields other than the first three start as zeros.
struct problem_checks {
    const struct http_server *server;
    struct store *store;
    const struct member_view *view; // The caller renews it before each run. It is NULL on a single server.

    uint64_t ignored;                // the setting herald.ignore
    int64_t began_ms[LISTED_COUNT];  // since when the condition of a delayed problem holds, or 0
    uint64_t evicted, history_limit; // at the previous run; the limit is 0 before the first run
    int64_t
        removal_logged_ms; // when the log last reported a large removal of expired messages; 0 after its end
    uint64_t excused_failures; // 1 + the number of failed writes when the disk was last full, or 0
    uint64_t failed_mails;     // the number of failed e-mails when the problem `mail` appeared
};
// The first function runs every check except those of the mail queue, which the second runs.
void problem_checks_run(struct problem_checks *checks);
void problem_checks_mail(struct problem_checks *checks);

// Runs only the checks for damage and invalid settings, so that a response reflects the requests before it. Any thread
// may call this with its own `store`.
void problem_checks_refresh(const struct http_server *server, struct store *store);
