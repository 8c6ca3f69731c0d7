// What goes wrong again and again, for a log that people read: told at once, then ever more seldom.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define LOG_BACKOFF_KEPT          16u // troubles at a time; one more makes the one forget that may be told soonest
#define LOG_BACKOFF_PAUSE_MS      60000u // after the first time; twice as long after each further one, up to
#define LOG_BACKOFF_PAUSE_MOST_MS 3600000u // an hour

// All 0: nothing was told. So it becomes again when all is well.
struct log_backoff {
    struct {
        uint64_t hash; // of the text; 0: free
        uint64_t next_ms, pause_ms;
    } told[LOG_BACKOFF_KEPT];
};

// Whether this trouble, of that peer or file, is to be told now. True: it is taken as told.
bool log_backoff_is(struct log_backoff *news, const char *trouble, const char *whose, uint64_t now_ms);
