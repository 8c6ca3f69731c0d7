// The HTTP server: listeners, worker setup, startup and shutdown.
#include "http/server.h"

#include "auth/rate_table.h"
#include "auth/signed_in.h"
#include "base/clock.h"
#include "cluster/members/member.h"
#include "http/directory/import_reader.h"
#include "http/files/avatar_routes.h"
#include "http/files/download.h"
#include "http/internal/control.h"
#include "http/internal/node_port.h"
#include "http/mail/invitations.h"
#include "http/mail/missed_routes.h"
#include "http/ops/load_history.h"
#include "http/ops/problem_monitor.h"
#include "http/proto/conn.h"
#include "http/routes.h"
#include "http/server_private.h"
#include "http/signup/signup_routes.h"
#include "http/upstream/proof.h"
#include "http/webhooks/incoming.h"
#include "http/write_limit.h"
#include "notify/logout_transport.h"
#include "notify/push.h"
#include "notify/sender.h"
#include "notify/webhook_transport.h"
#include "serve/workers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

// --- accepting ------------------------------------------------------------------------------------------

static void turn_away(struct http_server *server, int fd, const struct address *from, const char *why) {
    struct buf body = {0}, out = {0};
    char date[HTTP_DATE_SIZE], text[ADDRESS_TEXT_SIZE];
    http_date(clock_wall_ms(), date);
    struct http_reply reply = {
        .status = 503, .type = PROBLEM_TYPE, .headers = STR("Retry-After: 1\r\n"), .close = true};
    if (problem_write(&body, PROBLEM_BUSY, why, NULL) == 0) {
        reply.body = buf_str(&body);
        if (http_write(&out, NULL, &reply, date) == 0)
            (void)!send(fd, out.data, out.len, MSG_NOSIGNAL | MSG_DONTWAIT); // best effort
    }
    buf_free(&body);
    buf_free(&out);
    close(fd);
    address_format(from, text);
    // Log only one refusal in a thousand, so that a connection flood does not fill the log.
    if (server->turned_away++ % 1000 == 0)
        log_warn(L_MSG("HTTP connection refused"), L_STR("client", text), L_STR("why", why));
}

static struct conn *admit(struct http_server *server, int fd, const struct address *from) {
    struct http_worker *worker = &server->workers[server->next_gate++ % server->worker_count];
    const char *why;
    struct conn *conn = (struct conn *)connection_admit(server->on.visitors, &worker->connections,
                                                        sizeof *conn, fd, from, &why);
    if (conn != NULL)
        conn_init(conn, worker, server->on.visitors);
    else
        turn_away(server, fd, from, why);
    return conn;
}

static void on_accepted(void *context, int fd, const struct address *from) {
    struct conn *conn = admit(context, fd, from);
    if (conn != NULL) mailbox_post(conn->worker->mailbox, &conn->transport.mail);
}

static void on_member(void *context, int fd, const struct address *from) {
    struct http_server *server = context;
    struct conn *conn = admit(server, fd, from);
    if (conn == NULL) return;
    conn->ops = &server->node_port_ops;
    conn->mutual = server->mutual;
    mailbox_post(conn->worker->mailbox, &conn->transport.mail);
}

// --- startup ----------------------------------------------------------------------------------------------

static void configure_notifications(struct http_server *server) {
    struct push_settings settings = {.private_directory = server->settings.directory == DIRECTORY_ADMIN};
    char home[HTTP_HOME_SIZE];
    http_server_home(server, home);
    str_copy(str_of(home), settings.address, sizeof settings.address);
    str_copy(str_of(server->settings.push_origins), settings.origins, sizeof settings.origins);
    push_configure(server->push, &settings);
    missed_configure(server->missed, server->settings.web == WEB_YES ? home : "");
}

static int start_sender(struct http_server *server, struct err *err) {
    server->sender = sender_open(server->on.directory, server->on.proposer, server->member, err);
    if (server->sender == NULL) return -1;
    server->webhooks = webhook_transport_open(server->sender, err);
    if (server->webhooks == NULL) return -1;
    server->push = push_open(server->sender, err);
    if (server->push == NULL) return -1;
    server->logouts = logout_transport_open(server->sender, err);
    if (server->logouts == NULL) return -1;
    server->missed = missed_open(server->on.directory, server->sender, server->on.proposer, server->push,
                                 server->mailer, missed_email_write, err);
    if (server->missed == NULL) return -1;
    configure_notifications(server);
    return sender_start(server->sender, err);
}

static int start(struct http_server *server, struct err *err) {
    const struct serving *on = &server->on;
    server->mailbox = mailbox_open(on->loop, server, err);
    if (server->mailbox == NULL) return -1;
    server->worker_count = workers_count(on->workers);
    server->workers = calloc(server->worker_count, sizeof *server->workers);
    server->drain_mails = calloc(server->worker_count, sizeof *server->drain_mails);
    server->signed_in = signed_in_open();
    server->mail_limits = mail_limits_open();
    server->webhook_posts = rate_table_open(INCOMING_POSTS_MAX, INCOMING_WINDOW_MS);
    server->avatar_changes = rate_table_open(AVATAR_CHANGES_MAX, AVATAR_CHANGES_WINDOW_MS);
    server->signup_guesses = rate_table_open(SIGNUP_GUESSES_MAX, SIGNUP_WINDOW_MS);
    server->signup_attempts = rate_table_open(SIGNUP_ATTEMPTS_MAX, SIGNUP_WINDOW_MS);
    server->proof_failures = rate_table_open(PROOF_FAILURES_MAX, PROOF_FAILURES_WINDOW_MS);
    server->account_writes = rate_table_open(WRITE_LIMIT, WRITE_LIMIT_WINDOW_MS);
    if (server->workers == NULL || server->drain_mails == NULL || server->signed_in == NULL ||
        server->mail_limits == NULL || server->webhook_posts == NULL || server->avatar_changes == NULL ||
        server->account_writes == NULL || server->signup_guesses == NULL || server->signup_attempts == NULL ||
        server->proof_failures == NULL || second_factors_init(&server->second_factors) != 0 ||
        signed_in_load(server->signed_in, on->directory) != 0)
        return err_set(err, ERR_MEMORY, "out of memory");
    server->mailer = mailer_open(err);
    if (server->mailer == NULL || start_sender(server, err) != 0) return -1;
    backups_init(&server->backups, on->directory);
    if (history_pool_open(&server->history, on->directory, err) != 0) return -1;
    server->imports = import_thread_open(on->directory, err);
    if (server->imports == NULL) return -1;
    server->downloads = downloads_open(on->directory, err);
    if (server->downloads == NULL) return -1;
    for (unsigned i = 0; i < METRICS_ROUTES && route_at(i) != NULL; i++)
        server->operations[i] = route_at(i)->operation;
    server->operations[METRICS_ROUTES] = "none";
    for (; server->workers_open < server->worker_count; server->workers_open++)
        if (worker_open(&server->workers[server->workers_open], server, server->workers_open, err) != 0)
            return -1;
    server->invitations = invitations_open(&server->workers[0], err);
    if (server->invitations == NULL) return -1;
    server->load = load_open(server, err);
    if (server->load == NULL) return -1;
    server->monitor = problem_monitor_open(server, err);
    if (server->monitor == NULL) return -1;
    server->control = control_open(server, err);
    return server->control != NULL ? 0 : -1;
}

struct http_server *http_server_open(const struct serving *on, const struct http_settings *settings,
                                     struct stream *stream, struct member *member, struct err *err) {
    struct http_server *server = calloc(1, sizeof *server);
    if (server == NULL) {
        err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    server->on = *on;
    server->settings = *settings;
    server->stream = stream;
    server->member = member;
    secret_random(&server->local_key, sizeof server->local_key);
    server->started_ms = clock_wall_ms();
    if (start(server, err) == 0) return server;
    http_server_stop(server);
    http_server_close(server);
    return NULL;
}

void http_server_report_backups(struct http_server *server, backup_status_reader *read, void *context) {
    server->backups.read_status = read;
    server->backups.status_context = context;
}

void http_server_add_metrics(struct http_server *server, int (*write)(void *context, struct buf *out),
                             void *context) {
    server->write_metrics = write;
    server->metrics_context = context;
}

int http_server_configure_mail(struct http_server *server, const struct smtp_settings *settings,
                               struct err *err) {
    int rc = mailer_configure(server->mailer, settings, err);
    sender_recheck_use(server->sender);
    return rc;
}

static void name_listener(struct http_server *server) {
    char host[ADDRESS_TEXT_SIZE];
    struct address at;
    listener_local_address(server->listener, &at);
    address_format(&at, host);
    // Loopback clients do not need TLS.
    (void)snprintf(server->listener_url, sizeof server->listener_url, "%s://%s",
                   server->settings.tls && !address_is_loopback(&at) ? "https" : "http", host);
    problem_monitor_reload(server->monitor);
}

int http_server_listen(struct http_server *server, struct listener *opened, struct err *err) {
    const struct http_settings *settings = &server->settings;
    server->listener =
        opened != NULL ? opened : listener_open(server->on.loop, &settings->listen, on_accepted, server, err);
    if (server->listener == NULL) return -1;
    name_listener(server);
    configure_notifications(server);
    if (opened == NULL)
        return listener_trust(server->listener, &settings->proxy_from, settings->request_timeout_ms, err);
    listener_redirect(opened, on_accepted, server);
    return 0;
}

int http_server_listen_members(struct http_server *server, const struct address *address,
                               struct tls_context *mutual, struct err *err) {
    server->mutual = mutual;
    server->node_port_ops = node_port_ops(server->workers[0].ops);
    server->members = listener_open(server->on.loop, address, on_member, server, err);
    return server->members != NULL ? 0 : -1;
}

void http_server_address(const struct http_server *server, struct address *address) {
    listener_address(server->listener, address);
}

void http_server_home(const struct http_server *server, char text[HTTP_HOME_SIZE]) {
    str_copy(str_of(server->settings.address[0] ? server->settings.address : server->listener_url), text,
             HTTP_HOME_SIZE);
}

void http_server_send_logouts(struct http_server *server) {
    char home[HTTP_HOME_SIZE];
    http_server_home(server, home);
    logout_transport_set_issuer(server->logouts, home);
}

void http_server_reload(struct http_server *server, const struct http_settings *settings) {
    struct address listen = server->settings.listen;
    server->settings = *settings;
    server->settings.listen = listen;
    member_note_url(server->member, settings->address);
    problem_monitor_reload(server->monitor);
    http_server_send_logouts(server);
    configure_notifications(server);
    for (unsigned i = 0; i < server->workers_open; i++) worker_reload(&server->workers[i], &server->settings);
}

// --- shutdown ---------------------------------------------------------------------------------------------

static void on_gate_drained(struct mail *mail, void *context) {
    (void)mail; // The message is part of drain_mails, which is freed as a whole.
    struct http_server *server = context;
    if (--server->workers_draining > 0) return;
    server->drained(server->drained_context);
}

static void stop_listening(struct http_server *server) {
    listener_close(server->listener);
    listener_close(server->members);
    server->listener = server->members = NULL;
}

void http_server_drain(struct http_server *server, void (*drained)(void *context), void *context) {
    server->drained = drained;
    server->drained_context = context;
    stop_listening(server);
    if (server->control != NULL) control_shut(server->control);
    backups_stop(&server->backups);
    mailer_cancel(server->mailer);
    server->workers_draining = server->worker_count;
    for (unsigned i = 0; i < server->worker_count; i++) {
        server->drain_mails[i].deliver = on_gate_drained;
        worker_drain(&server->workers[i], &server->drain_mails[i]);
    }
    history_pool_drain(&server->history);
}

void http_server_stop(struct http_server *server) {
    if (server == NULL) return;
    stop_listening(server);
    for (unsigned i = 0; i < server->workers_open; i++) worker_stop(&server->workers[i]);
    backups_fini(&server->backups);
    mailer_stop(server->mailer);
    missed_stop(server->missed);
    sender_stop(server->sender);
    problem_monitor_close(server->monitor);
    server->monitor = NULL;
    invitations_stop(server->invitations);
    history_pool_close(&server->history);
    import_thread_stop(server->imports);
    downloads_stop(server->downloads);
    load_close(server->load);
    server->load = NULL;
}

void http_server_close(struct http_server *server) {
    if (server == NULL) return;
    for (unsigned i = 0; i < server->workers_open; i++) worker_close(&server->workers[i]);
    import_thread_close(server->imports);
    downloads_close(server->downloads);
    control_close(server->control);
    signed_in_close(server->signed_in);
    second_factors_fini(&server->second_factors);
    if (server->mailbox != NULL) mailbox_close(server->mailbox);
    invitations_close(server->invitations);
    sender_close(server->sender); // Its last results can still submit an e-mail.
    mailer_close(server->mailer);
    missed_close(server->missed);
    webhook_transport_close(server->webhooks);
    logout_transport_close(server->logouts);
    push_close(server->push);
    mail_limits_close(server->mail_limits);
    rate_table_close(server->webhook_posts);
    rate_table_close(server->avatar_changes);
    rate_table_close(server->signup_guesses);
    rate_table_close(server->signup_attempts);
    rate_table_close(server->proof_failures);
    rate_table_close(server->account_writes);
    free(server->drain_mails);
    free(server->workers);
    secret_wipe(&server->local_key, sizeof server->local_key);
    free(server);
}
