// An LDAP connection, on its worker's thread: framing, dispatch and back-pressure.
//
// Requests are served in order, one at a time. A connection yields after LDAP_SLICE_US, and it pauses while its
// client does not read. Later requests wait in transport.held, where only an abandon is acted on early.
#include "ldap/ldap_private.h"

#include "base/log.h"
#include "base/timing.h"

#define SCRATCH_KEPT                                                                                         \
    ((size_t)1024 * 1024) // The output buffer is freed when a large group has made it larger.

static bool is_open(const struct ldap_conn *conn) {
    return conn->transport.phase == CONNECTION_OPEN && !conn->doomed && !conn->closed;
}

// --- responses and closing --------------------------------------------------------------------------------

void ldap_conn_respond(struct ldap_conn *conn, int id, enum ldap_operation operation,
                       struct ldap_response response) {
    struct ldap_worker *worker = conn->worker;
    if (!is_open(conn)) return;
    if (ldap_write_response(worker->codec, id, operation, &response, connection_output(&conn->transport)) !=
        0)
        conn->doomed = true;
    conn->transport.progressed = true;
    atomic_fetch_add_explicit(&worker->responses[operation][response.code], 1, memory_order_relaxed);
}

// Keeps one search object per worker, so that most searches allocate nothing.
static void end_search(struct ldap_conn *conn) {
    search_log_end(conn->search_log, &conn->transport.peer);
    conn->search_log = NULL;
    if (conn->worker->search == NULL)
        conn->worker->search = conn->search;
    else
        ldap_search_close(conn->search);
    conn->search = NULL;
    conn->checked = 0;
}

void ldap_conn_finish(struct ldap_conn *conn) {
    end_search(conn);
    conn->yielded = false;
    connection_finish(&conn->transport);
}

void ldap_conn_disconnect(struct ldap_conn *conn, enum ldap_code code, const char *text) {
    char client[ADDRESS_TEXT_SIZE];
    if (!is_open(conn)) return;
    address_format(&conn->transport.peer, client);
    log_debug(L_MSG("LDAP client disconnected"), L_STR("client", client), L_STR("why", text));
    // A client that has sent nothing may be about to start TLS, and could not read the notice.
    if (conn->transport.detected &&
        ldap_write_disconnection(conn->worker->codec, code, text, connection_output(&conn->transport)) != 0)
        conn->doomed = true;
    ldap_conn_finish(conn);
}

void ldap_conn_close(struct ldap_conn *conn) {
    if (!conn->closed) {
        evictable_fini(&conn->place);
        connection_detach(&conn->transport);
    }
    conn->closed = true;
    end_search(conn);
    if (conn->bind != NULL) return; // Its result calls ldap_conn_settle, which comes back here.
    bind_forget(conn);
    ldap_worker_release(conn->worker, conn);
}

// --- operations -------------------------------------------------------------------------------------------

static void refuse(struct ldap_conn *conn, const struct ldap_request *request, enum ldap_code code,
                   const char *text) {
    ldap_conn_respond(conn, request->id, request->operation,
                      (struct ldap_response){.code = code, .text = text});
}

static bool take_search_object(struct ldap_conn *conn, const struct ldap_request *request) {
    struct ldap_worker *worker = conn->worker;
    conn->search = worker->search != NULL ? worker->search : ldap_search_open();
    worker->search = NULL;
    if (conn->search == NULL)
        refuse(conn, request, CODE_BUSY, "the server is out of memory; try again later");
    return conn->search != NULL;
}

static void step_search(struct ldap_conn *conn, struct view *view, uint64_t until_us) {
    struct ldap_worker *worker = conn->worker;
    struct search_step step = {.view = view,
                               .codec = worker->codec,
                               .out = connection_output(&conn->transport),
                               .out_most = CONNECTION_OUTPUT_MAX,
                               .until_us = until_us,
                               .now_ms = loop_now(worker->connections.loop)};
    const struct ldap_response *response = ldap_search_step(conn->search, &step);
    atomic_fetch_add_explicit(&worker->entries, step.entries, memory_order_relaxed);
    conn->transport.progressed = true;
    search_log_step(conn->search_log, step.entries, response);
    if (response == NULL) return;
    ldap_conn_respond(conn, ldap_search_id(conn->search), OPERATION_SEARCH, *response);
    end_search(conn);
}

static void start_search(struct ldap_conn *conn, const struct ldap_request *request, uint64_t until_us) {
    struct ldap_worker *worker = conn->worker;
    if (!take_search_object(conn, request)) return;
    struct view *view = bind_view(conn);
    if (worker->server->log_searches) conn->search_log = search_log_begin(view, worker->codec, request);
    ldap_search_start(conn->search, view, worker->codec, request, loop_now(worker->connections.loop));
    step_search(conn, view, until_us);
}

static void compare(struct ldap_conn *conn, const struct ldap_request *request) {
    if (!take_search_object(conn, request)) return;
    ldap_conn_respond(conn, request->id, OPERATION_COMPARE,
                      *ldap_search_compare(conn->search, bind_view(conn), request));
    end_search(conn);
}

static void who_am_i(struct ldap_conn *conn, const struct ldap_request *request) {
    struct view *view = bind_view(conn);
    struct buf *text = &conn->worker->text;
    struct entry entry;
    buf_truncate(text, 0);
    if (!view_is_anonymous(view) && view_allocated(view, buf_append_text(text, "dn:"))) {
        if (view->app != NULL)
            (void)view_allocated(view, dn_write(view->base, DN_APP, str_of(view->app->name), text));
        else if (entry_of_client(view, &entry))
            entry_write_dn(view, &entry, text);
    }
    struct str identity = buf_str(text);
    if (view->failed)
        refuse(conn, request, CODE_UNAVAILABLE, "the server cannot read its database; try again later");
    else
        ldap_conn_respond(conn, request->id, OPERATION_EXTENDED, (struct ldap_response){.value = &identity});
}

static void dispatch(struct ldap_conn *conn, const struct ldap_request *request, uint64_t until_us) {
    if (request->operation == OPERATION_ABANDON) return;         // Its target has ended; see is_abandoned.
    if (request->operation == OPERATION_BIND) bind_forget(conn); // Even a refused bind ends the earlier one.
    if (request->unknown_control && request->operation != OPERATION_UNBIND) {
        if (request->operation == OPERATION_BIND)
            bind_log_refusal(conn, "dn", request->name, "a critical control is not supported");
        refuse(conn, request, CODE_UNAVAILABLE_CRITICAL_EXTENSION,
               "a critical control is not supported; the only control is paged results, for searches");
        return;
    }
    switch (request->operation) {
    case OPERATION_BIND: bind_start(conn, request); break;
    case OPERATION_UNBIND: ldap_conn_finish(conn); break;
    case OPERATION_SEARCH: start_search(conn, request, until_us); break;
    case OPERATION_COMPARE: compare(conn, request); break;
    case OPERATION_EXTENDED:
        if (str_equal_text(request->name, OID_WHO_AM_I) && !request->extended_has_value)
            who_am_i(conn, request);
        else
            refuse(conn, request, CODE_PROTOCOL_ERROR,
                   "the only extended operation is Who am I; instead of StartTLS, use ldaps://");
        break;
    default:
        refuse(conn, request, CODE_UNWILLING_TO_PERFORM,
               "the directory is read-only; change accounts with the web UI, the CLI or the HTTP API");
        break;
    }
}

// --- input ------------------------------------------------------------------------------------------------

// Looks among the waiting requests for an abandon of the running search.
static bool is_abandoned(struct ldap_conn *conn, struct str waiting) {
    struct ldap_request request;
    struct str message;
    if (waiting.len <= conn->checked) return false;
    waiting = (struct str){waiting.ptr + conn->checked, waiting.len - conn->checked};
    while (ldap_frame_next(&waiting, &message) == LDAP_FRAME_COMPLETE) {
        conn->checked += message.len;
        if (ldap_request_decode(conn->worker->codec, message, &request) &&
            request.operation == OPERATION_ABANDON && !request.unknown_control &&
            request.abandoned_id == ldap_search_id(conn->search))
            return true;
    }
    return false;
}

// Returns false if the input has no complete request.
static bool serve_next(struct ldap_conn *conn, struct str *input, uint64_t until_us) {
    struct ldap_request request;
    struct str message;
    enum ldap_frame frame = ldap_frame_next(input, &message);
    if (frame == LDAP_FRAME_PARTIAL) return false;
    if (frame == LDAP_FRAME_COMPLETE && ldap_request_decode(conn->worker->codec, message, &request)) {
        conn->transport.progressed = true;
        dispatch(conn, &request, until_us);
    } else {
        ldap_conn_disconnect(conn, CODE_PROTOCOL_ERROR,
                             frame == LDAP_FRAME_TOO_LONG ? "the request is longer than the limit of 64 KiB"
                                                          : "the request is not a valid LDAP message");
    }
    return true;
}

// Serves requests from *input for one slice.
static void serve_slice(struct ldap_conn *conn, struct str *input) {
    uint64_t until_us = timing_now_us() + LDAP_SLICE_US;
    ldap_worker_snapshot(conn->worker);
    while (is_open(conn) && conn->bind == NULL && (conn->search != NULL || input->len > 0)) {
        if (conn->search != NULL && is_abandoned(conn, *input)) end_search(conn);
        conn->yielded = connection_is_backlogged(&conn->transport) || timing_now_us() >= until_us;
        if (conn->yielded) break;
        if (conn->search != NULL)
            step_search(conn, bind_view(conn), until_us);
        else if (!serve_next(conn, input, until_us))
            break;
    }
}

// Serves the held input followed by `fresh`, and holds what remains.
static void serve(struct ldap_conn *conn, struct str fresh) {
    struct buf held = conn->transport.held; // Take it, because finishing the connection wipes that field.
    conn->transport.held = (struct buf){0};
    conn->yielded = false;
    if (held.len > 0 && buf_append_str(&held, fresh) != 0) conn->doomed = true;
    struct str input = held.len > 0 ? buf_str(&held) : fresh;
    if (conn->bind == NULL && (conn->search != NULL || input.len > 0)) serve_slice(conn, &input);
    if (input.len == 0 || !is_open(conn)) {
        buf_wipe(&held);
        return;
    }
    if (held.len > 0)
        buf_consume(&held, held.len - input.len);
    else if (buf_append_str(&held, input) != 0)
        conn->doomed = true;
    conn->transport.held = held;
}

// Requests behind a bind wait in the kernel, because a bind cannot be abandoned.
static bool wants_input(const struct ldap_conn *conn) {
    size_t held = conn->transport.held.len;
    return conn->bind != NULL ? held == 0 : held < LDAP_MESSAGE_MAX;
}

static struct str receive(struct ldap_conn *conn) {
    struct connection *transport = &conn->transport;
    struct str input = {0};
    enum connection_event event = is_open(conn)
                                      ? connection_receive(transport, &conn->worker->server->security, &input)
                                      : connection_discard(transport);
    switch (event) {
    case CONNECTION_MORE:
    case CONNECTION_ENDED: break;
    case CONNECTION_TLS_ERROR: ldap_conn_finish(conn); break;
    case CONNECTION_LOST: conn->doomed = true; break;
    case CONNECTION_NEEDS_TLS:
        bind_log_refusal(conn, "dn", STR(""), "a remote client must use ldaps://");
        ldap_conn_disconnect(conn, CODE_CONFIDENTIALITY_REQUIRED,
                             "this server requires TLS for remote clients; use ldaps://");
        break;
    }
    return input;
}

// --- the event loop ---------------------------------------------------------------------------------------

static bool has_valid_bind(const struct ldap_conn *conn) {
    return bind_is_present(conn) && !conn->revoked;
}

// A connection that has yielded asks for a writable socket, which brings it back in the next iteration.
// An idle connection has no deadline, because many clients never reconnect. TCP keepalive detects dead peers.
static int arm(struct ldap_conn *conn) {
    struct connection_interest interest = {.wait = CONNECTION_WAIT_NONE,
                                           .request_timeout_ms = conn->worker->server->request_timeout_ms,
                                           .idle_timeout_ms = LDAP_UNREAD_MS,
                                           .read = wants_input(conn),
                                           .write = conn->yielded,
                                           .authenticated = has_valid_bind(conn)};
    if (conn->yielded) // The socket stays unwritable if the client does not read.
        interest.wait = CONNECTION_WAIT_IDLE;
    else if (conn->bind == NULL && conn->transport.held.len > 0)
        interest.wait = CONNECTION_WAIT_REQUEST;
    return connection_arm(&conn->transport, &interest);
}

static void update_place(struct ldap_conn *conn) {
    bool keeps = conn->bind != NULL || has_valid_bind(conn);
    if (keeps != conn->keeps_place) (void)evictable_set(&conn->place, !keeps);
    conn->keeps_place = keeps;
}

void ldap_conn_check_bind(struct ldap_conn *conn) {
    ldap_worker_snapshot(conn->worker);
    bind_check(conn);
    update_place(conn);
}

static void settle(struct ldap_conn *conn, struct str fresh) {
    if (is_open(conn)) serve(conn, fresh);
    if (!conn->closed) update_place(conn);
    // A client that has closed its side still gets the responses to its complete requests.
    if (is_open(conn) && conn->transport.eof && conn->bind == NULL && !conn->yielded) ldap_conn_finish(conn);
    if (!conn->closed && connection_flush(&conn->transport) != 0) conn->doomed = true;
    struct buf *scratch = &conn->worker->connections.scratch;
    if (scratch->cap > SCRATCH_KEPT) buf_free(scratch);
    if (conn->closed || conn->doomed || arm(conn) != 0) ldap_conn_close(conn);
}

void ldap_conn_settle(struct ldap_conn *conn) {
    settle(conn, (struct str){0});
}

void ldap_conn_evict(struct connection *transport) {
    struct ldap_conn *conn = (struct ldap_conn *)transport;
    ldap_conn_disconnect(conn, CODE_UNAVAILABLE, CONNECTION_EVICTED);
    conn->doomed = true;
    ldap_conn_settle(conn);
}

static void on_ready(void *context, unsigned events) {
    struct ldap_conn *conn = context;
    struct str input = {0};
    if ((events & SOCK_WANT_READ) != 0 && wants_input(conn))
        input = receive(conn);
    else if ((events & SOCK_WANT_READ) != 0)
        connection_pause(&conn->transport);
    settle(conn, input);
}

void ldap_conn_attach(struct ldap_conn *conn) {
    conn->doomed = connection_attach(&conn->transport, on_ready) != 0 || conn->worker->draining;
    ldap_conn_settle(conn);
}
