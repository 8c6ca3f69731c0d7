// Counters and histograms of one worker: written by its thread alone, read by any.
#pragma once

#include "base/buf.h"
#include "base/timing.h"

#include <stdatomic.h>
#include <stdint.h>

// name, name of the metric, help
#define METRICS_HISTOGRAMS(X)                                                                                \
    X(REQUEST, "herald_http_request_seconds", "Time from receiving a complete request to its response")      \
    X(QUEUE, "herald_apply_wait_seconds", "Time that a write waited for its batch to start")                 \
    X(APPLY, "herald_apply_seconds", "Time from the start of a write's batch to its commit, per HTTP write") \
    X(HASH, "herald_hash_seconds", "Time to hash or verify a password, including queueing")

enum metrics_histogram {
#define METRICS_ENUM(name, metric, help) METRICS_##name,
    METRICS_HISTOGRAMS(METRICS_ENUM)
#undef METRICS_ENUM
        METRICS_HISTOGRAM_COUNT
};

// The ways in which an access token is issued, which are the values of the label `grant`.
#define METRICS_TOKENS(X) X(authorization_code) X(refresh_token) X(client_credentials) X(backend)

enum metrics_token {
#define METRICS_TOKEN_ENUM(name) METRICS_TOKEN_##name,
    METRICS_TOKENS(METRICS_TOKEN_ENUM)
#undef METRICS_TOKEN_ENUM
        METRICS_TOKEN_COUNT
};

#define METRICS_ROUTES   192
#define METRICS_STATUSES 40

struct metrics {
    struct timing histograms[METRICS_HISTOGRAM_COUNT];
    _Atomic uint64_t requests[METRICS_ROUTES + 1][METRICS_STATUSES]; // the last row: what met no route
    _Atomic uint64_t tokens[METRICS_TOKEN_COUNT];
    _Atomic uint64_t followers; // of the change log
};

void metrics_time(struct metrics *metrics, enum metrics_histogram histogram, uint64_t us);
void metrics_request(struct metrics *metrics, unsigned route, unsigned status);
void metrics_token(struct metrics *metrics, enum metrics_token grant);

struct http_server;
struct http_worker;
// The text for Prometheus, over all workers; on the thread of `worker`. -1: memory is out.
int metrics_write(struct http_server *server, struct http_worker *worker, struct buf *out);
