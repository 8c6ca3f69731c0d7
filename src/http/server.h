// The HTTP server for accounts, settings, the change feed, messages, health checks and metrics. Call these
// functions on the main thread.
//
//   listener (main thread) ──► worker thread ──► connection ──► call (one request) ──► response
#pragma once

#include "auth/serving.h"
#include "http/http_settings.h"
#include "net/smtp_settings.h"

struct http_server;
struct member;
struct stream;
struct tls_context;
// Sets up the server on all workers, before their threads start. Published messages go to `stream`, which
// must outlive the server. `member` is this cluster node, or NULL for a single server. On failure it frees
// everything and returns NULL.
struct http_server *http_server_open(const struct serving *on, const struct http_settings *settings,
                                     struct stream *stream, struct member *member, struct err *err);
// Adds another server's metrics to /metrics. `write` runs on the worker threads, so call this before they start.
void http_server_add_metrics(struct http_server *server, int (*write)(void *context, struct buf *out),
                             void *context);
// Names the source of the state of scheduled backups (http/ops/backups.h). Call this before the workers start.
struct backup_status;
void http_server_report_backups(struct http_server *server,
                                bool (*read)(void *context, struct backup_status *status), void *context);
// Turns outgoing mail on or off, at startup or after a reload. Returns -1 if the mail thread cannot start.
int http_server_configure_mail(struct http_server *server, const struct smtp_settings *settings,
                               struct err *err);
// Starts listening for HTTP. Takes ownership of `opened`, which is the listener of the startup responder or NULL.
// Returns -1 on failure; the server can keep running without the listener.
int http_server_listen(struct http_server *server, struct listener *opened, struct err *err);
// Opens the port for other cluster nodes, which authenticate with mutual TLS (net/tls_mutual.h). The caller
// keeps ownership of `mutual`.
int http_server_listen_members(struct http_server *server, const struct address *address,
                               struct tls_context *mutual, struct err *err);
// Gets the listening address.
void http_server_address(const struct http_server *server, struct address *address);

// http_server_home writes the server's public URL: the option `address` if it is set, otherwise a URL that
// works on this machine. The server must be listening.
#define HTTP_HOME_SIZE 300
void http_server_home(const struct http_server *server, char text[HTTP_HOME_SIZE]);
// Lets back-channel logouts begin. Call it after any http_server_listen, because an application that cannot fetch the
// keys would reject them.
void http_server_send_logouts(struct http_server *server);

// Applies new settings, except `listen`.
void http_server_reload(struct http_server *server, const struct http_settings *settings);

// Stops accepting connections and finishes the requests in progress, for at most drain_ms. Then calls
// `drained` on the main thread.
void http_server_drain(struct http_server *server, void (*drained)(void *context), void *context);
// Stops watching for database changes. Call it after the worker threads have ended and before the proposer is
// closed. Accepts NULL.
void http_server_stop(struct http_server *server);
// Frees the HTTP server. Call it before closing the password authenticator (struct desk). Accepts NULL.
void http_server_close(struct http_server *server);

// Generates docs/openapi.yaml from the route table. Returns -1 when out of memory, or if the table
// is inconsistent.
int http_server_openapi(struct buf *out);
