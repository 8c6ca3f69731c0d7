// Responds to HTTP requests during a slow startup. See startup_responder.h.
#include "http/ops/startup_responder.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/startup_step.h"
#include "http/proto/problem.h"
#include "net/tls.h"
#include "serve/connection.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>
#include <utlist.h>

#define SWEEP_MS 500 // interval between checks of the connections' deadlines

struct startup_responder {
    struct http_settings settings;
    bool expects_tls;
    struct listener *listener; // NULL after the handover
    struct conn_limits *limits;
    struct connection_set connections;
    struct timer *sweep;
};

struct probe {
    struct connection transport;
    struct startup_responder *responder;
    struct http http;
};

// --- responses --------------------------------------------------------------------------------------------

// `request` is NULL if the client's input could not be parsed.
static int respond(struct probe *probe, const struct http_request *request, struct http_reply reply) {
    struct buf cors = {0};
    char date[HTTP_DATE_SIZE];
    const char *origins = probe->responder->settings.allow_origin;
    http_date(clock_wall_ms(), date);
    int rc = request != NULL && origins[0] != '\0' ? cors_write(origins, request, &cors) : 0;
    reply.common = buf_str(&cors);
    reply.close = true;
    if (rc == 0) rc = http_write(connection_output(&probe->transport), request, &reply, date);
    buf_free(&cors);
    connection_finish(&probe->transport);
    return rc;
}

static int refuse(struct probe *probe, const struct http_request *request, enum problem problem,
                  const char *detail) {
    struct buf body = {0};
    struct http_reply reply = {.status = problem_status(problem), .type = PROBLEM_TYPE};
    if (problem == PROBLEM_BUSY) reply.headers = STR("Retry-After: 1\r\nCache-Control: no-store\r\n");
    int rc = problem_write(&body, problem, detail, NULL);
    reply.body = buf_str(&body);
    if (rc == 0) rc = respond(probe, request, reply);
    buf_free(&body);
    return rc;
}

static int accept_request(struct probe *probe, const struct http_request *request, const char *type,
                          struct str body) {
    const struct str headers = STR("Cache-Control: no-store\r\n");
    return respond(probe, request,
                   (struct http_reply){.status = 200, .type = type, .headers = headers, .body = body});
}

// A browser's EventSource reconnects after a stream has ended, but never after an error status.
static bool is_event_source(const struct http_request *request) {
    struct str accept;
    return (str_equal_text(request->path, "/v1/activities") ||
            str_equal_text(request->path, "/v1/changes")) &&
           http_header(request, "Accept", &accept) == 1 && str_equal_text(accept, "text/event-stream");
}

static int serve_request(struct probe *probe, const struct http_request *request) {
    char detail[200];
    bool reads = request->method == METHOD_GET || request->method == METHOD_HEAD;
    if (reads && str_equal_text(request->path, "/health/live"))
        return accept_request(probe, request, "application/json", STR("{\"status\":\"live\"}"));
    if (reads && is_event_source(request))
        return accept_request(probe, request, "text/event-stream",
                              STR("retry: 1000\n: the server is starting; reconnect\n\n"));
    // The server may be private, so the response does not reveal the size of the database.
    (void)snprintf(detail, sizeof detail,
                   "the server is starting: %s; use another server, or try again later",
                   startup_step_get().activity);
    return refuse(probe, request, PROBLEM_BUSY, detail);
}

static int take_input(struct probe *probe, struct str input) {
    const struct http_fault *fault = &probe->http.fault;
    switch (http_next(&probe->http, &input)) {
    case HTTP_MORE: return 0;
    case HTTP_FAULT: return refuse(probe, NULL, problem_of_status(fault->status), fault->words);
    default: return serve_request(probe, &probe->http.request);
    }
}

// --- connections ------------------------------------------------------------------------------------------

static void probe_close(struct probe *probe) {
    http_fini(&probe->http);
    connection_detach(&probe->transport);
    connection_release(probe->responder->limits, &probe->transport);
}

static void probe_evict(struct connection *connection) {
    probe_close((struct probe *)connection);
}

static void probe_settle(struct probe *probe) {
    uint64_t timeout_ms = probe->responder->settings.request_timeout_ms;
    const struct connection_interest interest = {.wait = CONNECTION_WAIT_REQUEST,
                                                 .request_timeout_ms = timeout_ms,
                                                 .idle_timeout_ms = timeout_ms,
                                                 .read = true,
                                                 .unfinished = http_unfinished_size(&probe->http)};
    if (connection_flush(&probe->transport) != 0 || connection_arm(&probe->transport, &interest) != 0)
        probe_close(probe);
}

static bool awaits_certificate(const struct probe *probe) {
    char first;
    return probe->responder->expects_tls && probe->responder->settings.tls == NULL &&
           !probe->transport.detected && recv(sock_fd(probe->transport.sock), &first, 1, MSG_PEEK) == 1 &&
           tls_is_hello(&first, 1);
}

static int probe_read(struct probe *probe) {
    struct connection *transport = &probe->transport;
    if (transport->phase != CONNECTION_OPEN) return connection_discard(transport) == CONNECTION_LOST ? -1 : 0;
    const struct http_settings *settings = &probe->responder->settings;
    const struct connection_security security = {.tls = settings->tls,
                                                 .alpn = "http/1.1",
                                                 .plaintext = settings->plaintext,
                                                 .proxied = settings->proxy_from.count > 0};
    struct str input;
    enum connection_event event = connection_receive(transport, &security, &input);
    if (event == CONNECTION_LOST || (input.len > 0 && take_input(probe, input) != 0)) return -1;
    if (event == CONNECTION_NEEDS_TLS) return refuse(probe, NULL, PROBLEM_BAD_REQUEST, PROBLEM_NEEDS_TLS);
    if (event != CONNECTION_MORE) connection_finish(transport);
    return 0;
}

static void on_ready(void *context, unsigned events) {
    struct probe *probe = context;
    if (awaits_certificate(probe)) {
        connection_pause(&probe->transport);
    } else if ((events & SOCK_WANT_READ) != 0 && probe_read(probe) != 0) {
        (void)connection_flush(&probe->transport); // empties the shared output buffer
        probe_close(probe);
    } else {
        probe_settle(probe);
    }
}

static void on_accepted(void *context, int fd, const struct address *from) {
    struct startup_responder *responder = context;
    const char *why;
    struct probe *probe = (struct probe *)connection_admit(responder->limits, &responder->connections,
                                                           sizeof *probe, fd, from, &why);
    if (probe == NULL) {
        close(fd);
        return;
    }
    probe->responder = responder;
    http_init(&probe->http);
    if (connection_attach(&probe->transport, on_ready) == 0)
        probe_settle(probe);
    else
        probe_close(probe);
}

static void on_sweep(void *context) {
    struct startup_responder *responder = context;
    enum connection_wait wait;
    for (struct connection *late; (late = connection_set_expired(&responder->connections, &wait)) != NULL;)
        probe_close((struct probe *)late);
    if (responder->listener == NULL && responder->connections.all == NULL) timer_stop(responder->sweep);
}

// --- the interface ----------------------------------------------------------------------------------------

static int start_listening(struct startup_responder *responder, struct loop *loop, struct err *err) {
    const struct http_settings *settings = &responder->settings;
    struct address address;
    char text[ADDRESS_TEXT_SIZE];
    responder->listener = listener_open(loop, &settings->listen, on_accepted, responder, err);
    if (responder->listener == NULL ||
        listener_trust(responder->listener, &settings->proxy_from, settings->request_timeout_ms, err) != 0)
        return -1;
    timer_start(responder->sweep, SWEEP_MS, SWEEP_MS);
    listener_address(responder->listener, &address);
    address_format(&address, text);
    log_info(L_MSG("serving only health checks until the database is available"), L_STR("address", text));
    return 0;
}

struct startup_responder *startup_responder_open(struct loop *loop, const struct http_settings *settings,
                                                 const struct visitor_limits *limits, bool expects_tls,
                                                 struct err *err) {
    struct startup_responder *responder = calloc(1, sizeof *responder);
    if (responder == NULL || connection_set_init(&responder->connections, loop, probe_evict) != 0) {
        free(responder);
        err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    responder->settings = *settings;
    responder->expects_tls = expects_tls;
    responder->limits = conn_limits_open(limits, err);
    if (responder->limits != NULL) responder->sweep = timer_open(loop, on_sweep, responder, err);
    if (responder->sweep != NULL && start_listening(responder, loop, err) == 0) return responder;
    startup_responder_close(responder);
    return NULL;
}

void startup_responder_use_tls(struct startup_responder *responder, struct tls_context *tls) {
    struct connection *connection, *next;
    responder->settings.tls = tls;
    DL_FOREACH_SAFE2(responder->connections.all, connection, next, all_next) {
        probe_settle((struct probe *)connection);
    }
}

struct listener *startup_responder_take_listener(struct startup_responder *responder) {
    if (responder == NULL) return NULL;
    struct listener *listener = responder->listener;
    responder->listener = NULL;
    return listener;
}

void startup_responder_close(struct startup_responder *responder) {
    struct connection *connection, *next;
    if (responder == NULL) return;
    listener_close(responder->listener);
    DL_FOREACH_SAFE2(responder->connections.all, connection, next, all_next) {
        probe_close((struct probe *)connection);
    }
    timer_close(responder->sweep);
    conn_limits_close(responder->limits);
    connection_set_fini(&responder->connections);
    free(responder);
}
