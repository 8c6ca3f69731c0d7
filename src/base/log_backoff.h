// Rate-limits the logging of a recurring problem: it is logged at once, then at exponentially growing
// intervals.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// Number of distinct problems whose log messages are rate-limited at once. A further problem evicts the entry
// whose pause ends first.
#define LOG_BACKOFF_KEPT          16u
#define LOG_BACKOFF_PAUSE_MS      60000u   // first pause between repeats of a log message; then it doubles
#define LOG_BACKOFF_PAUSE_MOST_MS 3600000u // longest pause: one hour

// A zeroed struct means that nothing has been logged. Zero it again when the problems are resolved.
struct log_backoff {
    struct {
        uint64_t hash; // hash of the problem and its subject; 0 if the entry is free
        uint64_t next_ms, pause_ms;
    } told[LOG_BACKOFF_KEPT];
};

// Returns whether the problem `trouble` with the peer or file `whose` should be logged now. If so, it is
// recorded as logged.
bool log_backoff_is(struct log_backoff *news, const char *trouble, const char *whose, uint64_t now_ms);
