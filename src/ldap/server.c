// The LDAP server: the listener, the state on each worker thread, deadlines, metrics and shutdown.
#include "ldap/server.h"

#include "auth/uses.h"
#include "base/log.h"
#include "base/timing.h"
#include "cluster/log/propose.h"
#include "ldap/ldap_private.h"
#include "serve/workers.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>
#include <utlist.h>

#define TICK_MS 250u // interval between checks of deadlines and binds

// --- on the worker threads --------------------------------------------------------------------------------

static void end_snapshot(void *context) {
    struct ldap_worker *worker = context;
    if (worker->has_snapshot) store_release(worker->view.store);
    worker->has_snapshot = false;
}

void ldap_worker_snapshot(struct ldap_worker *worker) {
    struct proposer *proposer = worker->server->on.proposer;
    uint64_t commits = proposer_commits(proposer);
    if (worker->has_snapshot && worker->commits == commits) return;
    end_snapshot(worker);
    worker->commits = commits;
    worker->has_snapshot = store_hold(worker->view.store, proposer_clock(proposer), NULL) == 0;
}

// An idle connection sends no request that would reveal its revocation. A round of checks can take many ticks.
static void check_binds(struct ldap_worker *worker) {
    uint64_t until_us = timing_now_us() + LDAP_SLICE_US;
    struct connection *each;
    DL_FOREACH2(worker->connections.all, each, all_next) {
        struct ldap_conn *conn = (struct ldap_conn *)each;
        if (!bind_is_present(conn) || conn->bind_commits >= worker->due_commits) continue;
        ldap_conn_check_bind(conn);
        if (timing_now_us() >= until_us) return;
    }
    worker->due_commits = proposer_commits(worker->server->on.proposer);
}

static void note_bound_users(struct ldap_worker *worker) {
    struct desk *desk = worker->server->on.desk;
    struct connection *each;
    if (!active_users_has_new_day(uses_table(desk), &worker->active_day)) return;
    DL_FOREACH2(worker->connections.all, each, all_next) {
        const struct ldap_conn *conn = (struct ldap_conn *)each;
        if (!conn->revoked) uses_note_principal(desk, &conn->user);
    }
}

static void on_tick(void *context) {
    struct ldap_worker *worker = context;
    struct connection *late;
    enum connection_wait wait;
    while ((late = connection_set_expired(&worker->connections, &wait)) != NULL) {
        struct ldap_conn *conn = (struct ldap_conn *)late;
        if (wait == CONNECTION_WAIT_REQUEST)
            ldap_conn_disconnect(conn, CODE_PROTOCOL_ERROR,
                                 "no complete request arrived within first_message_timeout");
        else
            conn->doomed = true;
        ldap_conn_settle(conn);
    }
    check_binds(worker);
    note_bound_users(worker);
    if (worker->connections.all == NULL) timer_stop(worker->timer);
}

static void on_arrived(struct mail *mail, void *context) {
    struct ldap_worker *worker = context;
    if (worker->connections.all == NULL) timer_start(worker->timer, TICK_MS, TICK_MS);
    ldap_conn_attach((struct ldap_conn *)mail);
}

// Clients get no notice of disconnection. libldap would return it as the result of their next request, and Postfix and
// saslauthd repeat a request only after a lost connection.
static void on_drain(struct mail *mail, void *context) {
    (void)mail;
    struct ldap_worker *worker = context;
    struct connection *each, *next;
    worker->draining = true;
    DL_FOREACH_SAFE2(worker->connections.all, each, next, all_next) {
        struct ldap_conn *conn = (struct ldap_conn *)each;
        ldap_conn_finish(conn);
        ldap_conn_settle(conn);
    }
}

static void on_released(struct mail *mail, void *context);

void ldap_worker_release(struct ldap_worker *worker, struct ldap_conn *conn) {
    conn->transport.mail.deliver = on_released;
    mailbox_post(worker->server->mailbox, &conn->transport.mail);
}

// --- accepting --------------------------------------------------------------------------------------------

// A refused client gets no notice, because it probably expects TLS.
static void on_accepted(void *context, int fd, const struct address *from) {
    struct ldap_server *server = context;
    struct ldap_worker *worker = &server->workers[server->accepted++ % server->worker_count];
    char client[ADDRESS_TEXT_SIZE];
    const char *why;
    struct ldap_conn *conn = (struct ldap_conn *)connection_admit(server->on.visitors, &worker->connections,
                                                                  sizeof *conn, fd, from, &why);
    if (conn == NULL) {
        close(fd);
        address_format(from, client);
        // Log only one refusal in a thousand, so that a connection flood does not fill the log.
        if (server->refused++ % 1000 == 0)
            log_warn(L_MSG("LDAP connection refused"), L_STR("client", client), L_STR("why", why));
        return;
    }
    server->connections++;
    conn->worker = worker;
    evictable_init(server->on.visitors, &conn->place, from, fd, EVICT_ABRUPTLY);
    (void)evictable_set(&conn->place, true);
    conn->transport.mail.deliver = on_arrived;
    mailbox_post(worker->mailbox, &conn->transport.mail);
}

static void on_released(struct mail *mail, void *context) {
    struct ldap_server *server = context;
    server->connections--;
    connection_release(server->on.visitors, (struct connection *)mail);
    if (server->listener != NULL) listener_retry(server->listener); // A file descriptor is available again.
}

// --- startup and shutdown ---------------------------------------------------------------------------------

static int open_worker(struct ldap_server *server, unsigned index, struct err *err) {
    struct ldap_worker *worker = &server->workers[index];
    struct loop *loop = workers_loop(server->on.workers, index);
    worker->server = server;
    worker->drain.deliver = on_drain;
    worker->view.base = &server->base;
    worker->view.cache = &worker->cache;
    worker->codec = codec_open();
    if (worker->codec == NULL || connection_set_init(&worker->connections, loop, ldap_conn_evict) != 0)
        return err_set(err, ERR_MEMORY, "out of memory");
    worker->view.store = store_open_reader(server->on.directory, err);
    if (worker->view.store == NULL) return -1;
    store_use(worker->view.store, proposer_cache(server->on.proposer));
    worker->timer = timer_open(loop, on_tick, worker, err);
    if (worker->timer != NULL) worker->mailbox = mailbox_open(loop, worker, err);
    return worker->mailbox != NULL ? 0 : -1;
}

static void close_worker(struct ldap_worker *worker) {
    on_drain(NULL, worker);
    mailbox_close(worker->mailbox); // This delivers the last connections and the results of binds.
    while (worker->connections.all != NULL) ldap_conn_close((struct ldap_conn *)worker->connections.all);
    timer_close(worker->timer);
    end_snapshot(worker);
    store_close(worker->view.store);
    view_free(&worker->view);
    search_cache_fini(&worker->cache);
    ldap_search_close(worker->search);
    buf_free(&worker->name);
    buf_free(&worker->text);
    connection_set_fini(&worker->connections);
    codec_close(worker->codec);
}

static int start(struct ldap_server *server, const struct ldap_settings *settings, struct err *err) {
    struct address address;
    char text[ADDRESS_TEXT_SIZE];
    if (!dn_base_init(&server->base, settings->base)) return err_set(err, ERR_MEMORY, "out of memory");
    server->mailbox = mailbox_open(server->on.loop, server, err);
    if (server->mailbox == NULL) return -1;
    for (unsigned i = 0; i < server->worker_count; i++)
        if (open_worker(server, i, err) != 0) return -1;
    server->listener = listener_open(server->on.loop, &settings->listen, on_accepted, server, err);
    if (server->listener == NULL ||
        listener_trust(server->listener, &settings->proxy_from, settings->request_timeout_ms, err) != 0)
        return -1;
    for (unsigned i = 0; i < server->worker_count; i++)
        workers_on_turn(server->on.workers, i, end_snapshot, &server->workers[i]);
    listener_address(server->listener, &address);
    address_format(&address, text);
    server->port = address_port(&address);
    log_info(L_MSG("listening for LDAP"), L_STR("address", text),
             L_STR("scheme", settings->tls != NULL ? "ldaps" : "ldap"), L_STR("base", settings->base));
    return 0;
}

struct ldap_server *ldap_server_open(const struct serving *on, const struct ldap_settings *settings,
                                     struct member *member, struct err *err) {
    unsigned count = workers_count(on->workers);
    struct ldap_server *server = calloc(1, sizeof *server + count * sizeof *server->workers);
    if (server == NULL) {
        (void)err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    server->on = *on;
    server->member = member;
    server->worker_count = count;
    // Many appliances that use LDAP cannot speak TLS 1.3.
    server->security = (struct connection_security){.tls = settings->tls,
                                                    .tls_1_2 = true,
                                                    .plaintext = settings->plaintext,
                                                    .proxied = settings->proxy_from.count > 0};
    ldap_server_reload(server, settings);
    pthread_mutex_init(&server->lock, NULL);
    if (start(server, settings, err) == 0) return server;
    ldap_server_close(server);
    return NULL;
}

uint16_t ldap_server_port(const struct ldap_server *server) {
    return server != NULL ? server->port : 0;
}

void ldap_server_reload(struct ldap_server *server, const struct ldap_settings *settings) {
    if (server == NULL) return;
    server->request_timeout_ms = settings->request_timeout_ms;
    server->log_searches = settings->log_searches;
}

void ldap_server_drain(struct ldap_server *server) {
    if (server == NULL || server->listener == NULL) return;
    listener_close(server->listener);
    server->listener = NULL;
    for (unsigned i = 0; i < server->worker_count; i++)
        mailbox_post(server->workers[i].mailbox, &server->workers[i].drain);
}

void ldap_server_close(struct ldap_server *server) {
    if (server == NULL) return;
    listener_close(server->listener);
    server->listener = NULL;
    for (unsigned i = 0; i < server->worker_count; i++) close_worker(&server->workers[i]);
    mailbox_close(server->mailbox);
    dn_base_fini(&server->base);
    pthread_mutex_destroy(&server->lock);
    free(server);
}

// --- metrics ----------------------------------------------------------------------------------------------

static int write_head(struct buf *out, const char *name, const char *type, const char *help) {
    return buf_printf(out, "# HELP %s %s.\n# TYPE %s %s\n", name, help, name, type);
}

int ldap_server_metrics(void *context, struct buf *out) {
    const struct ldap_server *server = context;
    uint64_t entries = 0;
    if (server == NULL) return 0;
    for (unsigned i = 0; i < server->worker_count; i++) entries += server->workers[i].entries;
    int rc = write_head(out, "herald_ldap_connections", "gauge", "Open LDAP connections");
    rc |= buf_printf(out, "herald_ldap_connections %u\n", atomic_load(&server->connections));
    rc |= write_head(out, "herald_ldap_entries_total", "counter", "Entries returned by LDAP searches");
    rc |= buf_printf(out, "herald_ldap_entries_total %" PRIu64 "\n", entries);
    rc |= write_head(out, "herald_ldap_requests_total", "counter",
                     "LDAP requests served, by operation and result code");
    for (enum ldap_operation operation = 0; operation < OPERATION_COUNT; operation++) {
        for (unsigned code = 0; code < CODE_END; code++) {
            uint64_t count = 0;
            for (unsigned i = 0; i < server->worker_count; i++)
                count += server->workers[i].responses[operation][code];
            if (count > 0)
                rc |= buf_printf(out,
                                 "herald_ldap_requests_total{operation=\"%s\",result=\"%u\"} %" PRIu64 "\n",
                                 ldap_operation_name(operation), code, count);
        }
    }
    return rc;
}
