// The state of the HTTP server, private to src/http. The main thread owns it, except for the state of each
// worker.
#pragma once

#include "auth/serving.h"
#include "http/factors/second_factor.h"
#include "http/mail/mail_limits.h"
#include "http/messaging/history_pool.h"
#include "http/ops/backups.h"
#include "http/proto/conn.h"
#include "notify/mailer.h"

struct control;
struct invitations;
struct signed_in;

struct http_server {
    struct http_settings settings;
    struct serving on;
    struct stream *stream;
    struct mailbox *mailbox; // receives closed connections from the workers
    struct listener *listener;
    char listener_url[ADDRESS_TEXT_SIZE +
                      8];       // It is set before the first connection, and any thread may read it.
    struct member *member;      // this cluster node, or NULL for a single server
    struct listener *members;   // the port for other nodes, or NULL
    struct tls_context *mutual; // the mutual TLS context of that port; not owned
    struct conn_ops node_port_ops;
    struct control *control;
    struct secret_key local_key; // See signin/local_token.h. Any thread may read it.
    struct signed_in *signed_in;
    struct second_factors second_factors;
    struct load *load;
    struct problem_monitor *monitor;
    struct backups backups;
    struct history_pool history;
    struct import_thread *imports;
    struct downloads *downloads;
    struct mailer *mailer;
    struct sender *sender;
    struct webhook_transport *webhooks;
    struct logout_transport *logouts;
    struct push *push;
    struct missed *missed;
    struct invitations *invitations;
    struct mail_limits *mail_limits;
    struct rate_table *webhook_posts;   // limits the posts of each incoming webhook
    struct rate_table *avatar_changes;  // limits the new avatars of each account
    struct rate_table *signup_guesses;  // limits the unknown sign-up links of each address
    struct rate_table *signup_attempts; // limits the unsuccessful sign-ups of each address and link
    struct rate_table *proof_failures;  // limits the failed proofs of each address
    struct rate_table *account_writes;  // See write_limit.h.
    _Atomic unsigned resets_pending;    // "forgot password" requests whose link is not stored yet
    struct http_worker *workers;
    unsigned worker_count, workers_open;
    unsigned next_gate;
    uint64_t turned_away;
    int64_t started_ms;
    // Operation names by route index, for metric labels. The last entry is for requests that match no route.
    const char *operations[METRICS_ROUTES + 1];
    int (*write_metrics)(void *context, struct buf *out); // of another server, or NULL
    void *metrics_context;

    // Graceful shutdown.
    unsigned workers_draining;
    struct mail *drain_mails;
    void (*drained)(void *context);
    void *drained_context;
};
