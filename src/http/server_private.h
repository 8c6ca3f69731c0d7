// The server as its files see it. On the core thread, but for what is said of a worker.
#pragma once

#include "auth/serving.h"
#include "http/ops/backups.h"
#include "http/proto/conn.h"

struct control;
struct signed_in;

struct http_server {
    struct http_settings settings;
    struct serving on;
    struct stream *stream;
    struct mailbox *mailbox; // connections on their way out
    struct listener *listener;
    struct member *member;      // of a cluster; NULL: alone
    struct listener *members;   // their port; NULL: there is none
    struct tls_context *mutual; // theirs; not owned
    struct conn_ops node_port_ops;
    struct control *control;
    struct signed_in *signed_in;
    struct load *load;
    struct backups backups;
    struct http_worker *workers;
    unsigned worker_count, workers_open;
    unsigned next_gate;
    uint64_t turned_away;
    int64_t started_ms;
    struct buf document;                        // docs/openapi.yaml
    const char *operations[METRICS_ROUTES + 1]; // of the routes, for metrics; the last: none

    // draining
    unsigned workers_draining;
    struct mail *drain_mails;
    void (*drained)(void *context);
    void *drained_context;
};
