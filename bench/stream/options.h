// What the load program is asked to do.
#pragma once

#include "dialect.h"
#include "shared/gauge.h"

#include "base/err.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define OPTIONS_MAX_SERVERS 16

enum mode { MODE_LOAD, MODE_STORM };

struct options {
    enum mode mode;
    const struct dialect *dialect;
    char *servers[OPTIONS_MAX_SERVERS]; // HOST:PORT
    size_t server_count;
    uint32_t clients, publishers;
    uint32_t rooms;  // client i is in room i % rooms, and so is publisher i; 0: everyone hears everything
    double rate;     // activities a second, all publishers together; 0: saturate
    uint32_t window; // when saturating: published and not yet delivered to all, all publishers together
    size_t size;     // bytes of an activity object
    size_t wire;     // or, if not 0: bytes of a delivery
    uint32_t stuck; // of the clients, so many read nothing once the load begins; they do not count as readers
    uint32_t pace;  // logins under way at a time
    uint32_t begin; // clients begin at so many of the servers, in turn
    double seconds, warmup;
    double deadline;    // how long the last deliveries, a login or a redirected client may take
    struct gauge gauge; // --pid
    const char *login;  // "anonymous", or a file of "NAME SECRET" lines, taken in turn
    const char *header; // an HTTP header with credentials, for the dialect post
    bool json, progress, tls;
};

// 0: go on. 1: --help was printed. -1: err says what is wrong.
int options_parse(struct options *options, int argc, char **argv, struct err *err);
