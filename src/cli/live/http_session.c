// Sends and receives messages over HTTP. See http_session.h.
#include "cli/live/http_session.h"

#include "base/clock.h"
#include "base/secret.h"
#include "cli/connect/exchange.h"
#include "cli/live/event_stream.h"
#include "cli/live/http_login.h"
#include "cli/live/room.h"
#include "cli/live/room_messages.h"
#include "cli/live/thread.h"
#include "client/events.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include <utlist.h>

#define PAUSE_FIRST_MS    250u
#define PAUSE_MAX_MS      5000u
#define RETRY_AFTER_MAX_S 60u
#define CURSOR_HEADER     "Last-Event-ID: "

// A request and the state of its retries.
struct transfer {
    struct ask ask;      // must be first, because take_result finds the transfer by it
    bool busy;           // The request has been started and is not finished.
    bool failing;        // The last attempt has failed, or the subscription has not begun yet.
    bool in_doubt;       // An attempt may have taken effect.
    uint64_t failing_ms; // when the current series of attempts began
    unsigned pause_ms;
};

// A new message, an edit or a deletion.
struct outgoing {
    struct outgoing *prev, *next;
    char origin[144]; // of the message to change, or "" for a new message
    uint64_t number;  // of the message to change. New messages are counted from 1.
    size_t len;       // 0 for a deletion
    char body[];
};

struct http_session {
    struct api api;
    struct login login;
    struct http_session *twin; // shares the credentials; the last one to close signs out
    struct events events;
    int wake; // an eventfd that ends a wait when an event is queued
    bool follows, once;
    bool accepted;  // A server has accepted the credentials at some time.
    bool connected; // HERALD_LOGGED_IN has been reported since the last failure.
    bool leaving, ended;
    uint32_t latency_ms;
    const struct ask *failed; // the request that has ended the session
    // Sending.
    struct transfer sending; // sends the head of `queue`
    struct outgoing *queue;
    size_t queued, queue_max; // in bytes
    struct buf reply_fields;
    char key[MESSAGE_KEY_MAX + sizeof "Idempotency-Key: "];
    uint64_t published;
    uint64_t unheard; // messages that were published and have not come back in the subscription
    // The read marker has its own request, because the server can take a second to respond.
    struct transfer marking;
    uint64_t read_id; // the marker that is still to be sent, or 0
    char marker[32];
    // Following.
    struct transfer subscription;
    struct event_stream stream;
    const char *rooms;
    bool unreadable; // The response is not a stream of messages.
    char cursor[sizeof CURSOR_HEADER + EVENT_STREAM_CURSOR_MAX];
    char room_uuid[UUID_TEXT_SIZE];
};

static void report(struct http_session *session, const struct herald_event *event) {
    if (session->ended) return;
    session->ended =
        events_add(&session->events, event, str_of(event->user)) != 0 || event->kind == HERALD_ENDED;
    if (session->events.count <= 1) (void)eventfd_write(session->wake, 1);
}

static void end(struct http_session *session, enum herald_status status, const char *text) {
    report(session, &(struct herald_event){.kind = HERALD_ENDED, .status = status, .text = text});
}

static void note_accepted(struct http_session *session, struct transfer *transfer) {
    const struct server_known *server = &session->api.servers.list[transfer->ask.server];
    session->accepted = true;
    transfer->failing = false;
    transfer->pause_ms = 0;
    if (session->connected || session->subscription.failing || session->sending.failing) return;
    session->connected = true;
    if (server->connect_us > 0) session->latency_ms = server->connect_us / 1000;
    report(session, &(struct herald_event){
                        .kind = HERALD_CONNECTED, .server = server->url, .latency_ms = session->latency_ms});
    report(session, &(struct herald_event){.kind = HERALD_LOGGED_IN, .server = server->url});
}

static void start(struct http_session *session, struct transfer *transfer) {
    transfer->ask.patient = transfer->in_doubt = false;
    transfer->failing_ms = clock_monotonic_ms();
    transfer->busy = true;
    servers_start(&session->api.servers, &transfer->ask, 0);
}

static void cancel(struct http_session *session, struct transfer *transfer) {
    if (transfer->busy) servers_drop(&session->api.servers, &transfer->ask);
    transfer->busy = false;
    ask_fini(&transfer->ask);
}

// Once the room's UUID is known, it replaces the name, so that the session survives a rename.
static void add_room(const struct http_session *session, struct ask *ask) {
    const struct args *args = session->api.args;
    const char *name = args->with != NULL ? args->with : args->to;
    if (name != NULL)
        api_add_parameter(ask, args->with != NULL ? "with" : "to",
                          session->room_uuid[0] != '\0' ? session->room_uuid : name);
}

// --- following --------------------------------------------------------------------------------------------

static void write_path(struct http_session *session, const char *since) {
    struct ask *ask = &session->subscription.ask;
    (void)str_copy(STR("/v1/activities"), ask->path, sizeof ask->path);
    if (session->rooms == NULL) add_room(session, ask);
    api_add_parameter(ask, "rooms", session->rooms);
    api_add_parameter(ask, "since", since);
}

// A cursor goes into a header, because it can be too long for the URL.
static void resume_at(struct http_session *session, const char *cursor) {
    (void)snprintf(session->cursor, sizeof session->cursor, CURSOR_HEADER "%s", cursor);
    session->subscription.ask.condition = session->cursor;
}

static void take_event(void *context, const struct herald_event *event) {
    struct http_session *session = context;
    note_accepted(session, &session->subscription);
    if (event->cursor[0] != '\0') resume_at(session, event->cursor);
    if (session->rooms == NULL && session->room_uuid[0] == '\0' && str_of(event->room_uuid).len > 0 &&
        str_copy(str_of(event->room_uuid), session->room_uuid, sizeof session->room_uuid))
        write_path(session, NULL);
    if (session->unheard > 0 && event->kind == HERALD_ACTIVITY &&
        strcmp(event->user, session->login.name) == 0)
        session->unheard--;
    report(session, event);
}

static bool take_bytes(struct ask *ask, struct str bytes) {
    struct http_session *session = ask->context;
    // A new response must not continue an event that the previous response left incomplete.
    if (ask->request.taken == 0) event_stream_reset(&session->stream);
    session->unreadable = event_stream_read(&session->stream, bytes) != 0;
    return !session->unreadable;
}

void http_session_subscribe(struct http_session *session, const char *since, const char *rooms) {
    struct ask *ask = &session->subscription.ask;
    bool is_cursor = since[0] == 'A';
    session->rooms = rooms;
    session->follows = session->subscription.failing = true;
    session->stream =
        (struct event_stream){.parser = session->api.parser, .take = take_event, .context = session};
    api_fill(&session->api, ask, "GET", "", STR(""));
    write_path(session, is_cursor || since[0] == '\0' ? NULL : since);
    if (is_cursor) resume_at(session, since);
    ask->on_bytes = take_bytes;
    ask->context = session;
    ask->timeout_ms = 0;
    start(session, &session->subscription);
}

// --- sending ----------------------------------------------------------------------------------------------

static void fill_post(struct http_session *session, struct ask *ask) {
    const char *key = args_listed(session->api.args, CLI_OPTION_key);
    char generated[SECRET_TOKEN_SIZE];
    secret_token(generated);
    (void)snprintf(session->key, sizeof session->key, "Idempotency-Key: %s", key != NULL ? key : generated);
    api_fill(&session->api, ask, "POST", "/v1/activities", STR(""));
    add_room(session, ask);
    thread_add_parameters(session->api.args, ask);
    ask->key = session->key;
}

static void send_next(struct http_session *session) {
    const struct outgoing *next = session->queue;
    struct ask *ask = &session->sending.ask;
    ask_fini(ask);
    if (next->origin[0] == '\0') {
        fill_post(session, ask);
    } else {
        api_fill(&session->api, ask, next->len > 0 ? "PUT" : "DELETE", "/v1/activities/",
                 str_of(next->origin));
        size_t len = strlen(ask->path);
        (void)snprintf(ask->path + len, sizeof ask->path - len, "/%" PRIu64, next->number);
    }
    ask->body = (struct str){next->body, next->len};
    ask->type = next->len > 0 ? JSON_TYPE : NULL;
    ask->changes = true;
    start(session, &session->sending);
}

static void send_marker(struct http_session *session) {
    struct ask *ask = &session->marking.ask;
    cancel(session, &session->marking);
    (void)snprintf(session->marker, sizeof session->marker, "{\"id\":%" PRIu64 "}", session->read_id);
    session->read_id = 0;
    api_fill(&session->api, ask, "PUT", "/v1/read", STR(""));
    add_room(session, ask);
    ask->body = str_of(session->marker);
    ask->type = JSON_TYPE;
    start(session, &session->marking);
}

// Starts the requests that are due, and ends a session that is leaving. A subscriber sends only while it is
// subscribed, so that it receives its own messages.
static void advance(struct http_session *session) {
    bool is_lost = session->subscription.failing;
    if (session->ended) return;
    if (session->queue != NULL && !session->sending.busy && !is_lost) send_next(session);
    if (session->read_id > 0 && (!session->marking.busy || session->leaving)) send_marker(session);
    if (!session->leaving || session->queue != NULL) return;
    if (session->unheard > 0 && session->follows && !is_lost) return;
    cancel(session, &session->subscription);
    if (is_lost || !session->marking.busy || session->marking.failing) end(session, HERALD_DONE, "");
}

static int enqueue(struct http_session *session, const char *origin, uint64_t number, struct str body,
                   struct err *err) {
    if (session->ended || (session->queue != NULL && session->queued + body.len > session->queue_max))
        return -2;
    struct outgoing *added = malloc(sizeof *added + body.len);
    if (added == NULL) return err_set(err, ERR_MEMORY, "out of memory");
    *added = (struct outgoing){.number = number, .len = body.len};
    (void)snprintf(added->origin, sizeof added->origin, "%s", origin);
    memcpy(added->body, body.ptr, body.len);
    DL_APPEND(session->queue, added);
    session->queued += body.len;
    advance(session);
    return 0;
}

static void dequeue(struct http_session *session) {
    struct outgoing *first = session->queue;
    DL_DELETE(session->queue, first);
    session->queued -= first->len;
    free(first);
}

int http_session_publish(struct http_session *session, struct str activity, struct err *err) {
    if (api_authorization(&session->api) == NULL)
        return err_set(err, ERR_INVALID, "anonymous users cannot post over HTTP; add --user LOGIN");
    const struct value *value = value_read(session->api.parser, activity, err);
    if (value == NULL) return -1;
    if (value_kind(value) != VALUE_OBJECT)
        return err_set(err, ERR_INVALID, "a message must be a JSON object");
    int status = enqueue(session, "", session->published + 1, activity, err);
    session->published += status == 0;
    session->unheard += status == 0;
    return status;
}

int http_session_change(struct http_session *session, const char *origin, uint64_t number,
                        struct str activity, struct err *err) {
    if (api_authorization(&session->api) == NULL)
        return err_set(err, ERR_INVALID, "anonymous messages cannot be deleted");
    if (!session->connected) return err_set(err, ERR_INVALID, "not connected; try again in a moment");
    return enqueue(session, origin, number, activity, err);
}

void http_session_mark_read(struct http_session *session, uint64_t id) {
    session->read_id = id;
    advance(session);
}

struct str http_session_reply_fields(const struct http_session *session) {
    return buf_str(&session->reply_fields);
}

size_t http_session_unsent(const struct http_session *session) {
    return session->queued;
}

static bool is_temporary_status(unsigned status) {
    return status == 408 || status == 429 || (status >= 500 && status != 507);
}

// Returns true if the refusal concerns only this message or its room, so that later messages may succeed. A
// subscriber continues for as long as its credentials are valid.
static bool is_about_message(const struct http_session *session, unsigned status, struct str code) {
    if (session->follows) return status != 401 && !is_temporary_status(status);
    return status == 400 || status == 409 || status == 413 || status == 422 ||
           str_equal_text(code, "not_a_speaker") || str_equal_text(code, "group_absent") ||
           str_equal_text(code, "identity_absent") || str_equal_text(code, "blocked");
}

// Returns false if the response does not settle the message.
static bool take_post_receipt(struct http_session *session) {
    const struct args *args = session->api.args;
    const struct ask *ask = &session->sending.ask;
    struct herald_event event = {
        .kind = HERALD_STORED, .number = session->queue->number, .room = args->to, .with = args->with};
    struct buf words = {0};
    struct err err;
    char code[64] = "";
    const struct value *response = value_read(session->api.parser, buf_str(&ask->answer), &err);
    (void)str_copy(value_member_text(response, "code"), code, sizeof code);
    if (ask->status == 202 && value_member(response, "authenticated_user") != NULL) {
        (void)text_parse_u64(value_member_text(response, "id"), &event.id);
    } else if (is_about_message(session, ask->status, str_of(code)) && !session->sending.in_doubt) {
        event.kind = HERALD_LEFT_OUT;
        event.code = code;
        event.text = refusal_words(session->api.parser, ask, &words);
        session->unheard -= session->unheard > 0;
    } else {
        return false;
    }
    note_accepted(session, &session->sending);
    report(session, &event);
    buf_free(&words);
    return true;
}

// The subscription reports a successful edit or deletion. As in libherald, only a refused edit has a code.
static bool take_change_receipt(struct http_session *session) {
    const struct outgoing *change = session->queue;
    const struct ask *ask = &session->sending.ask;
    struct buf words = {0};
    bool is_done =
        ask->status == 204 || (ask->status == 404 && change->len == 0 && session->sending.in_doubt);
    if (!is_done && !is_about_message(session, ask->status, STR(""))) return false;
    note_accepted(session, &session->sending);
    if (!is_done)
        report(session, &(struct herald_event){.kind = HERALD_KEPT,
                                               .origin = change->origin,
                                               .number = change->number,
                                               .code = change->len > 0 ? "refused" : "",
                                               .text = refusal_words(session->api.parser, ask, &words)});
    buf_free(&words);
    return true;
}

// Returns false if the request must be repeated or ends the session.
static bool take_receipt(struct http_session *session) {
    const struct ask *ask = &session->sending.ask;
    session->sending.in_doubt |= ask->doubt || ask->status == 500;
    if (ask->end != ASK_ANSWERED) return false;
    bool is_settled =
        session->queue->origin[0] == '\0' ? take_post_receipt(session) : take_change_receipt(session);
    if (is_settled) dequeue(session);
    return is_settled;
}

// --- retrying ---------------------------------------------------------------------------------------------

static bool is_temporary(const struct http_session *session, const struct ask *ask) {
    if (ask->end != ASK_ANSWERED) return ask->end != ASK_DISTRUSTED;
    if (ask->status == 200) return ask->on_bytes != NULL && session->accepted && !session->unreadable;
    return is_temporary_status(ask->status);
}

// As over TCP, a command without --timeout tries each server once at first. After a success it never gives up.
static bool may_retry(const struct http_session *session, const struct transfer *transfer,
                      unsigned delay_ms) {
    uint64_t limit_ms = session->api.args->timeout_ms;
    if (!is_temporary(session, &transfer->ask)) return false;
    if (limit_ms == 0 && session->accepted && !session->once) return true;
    if (limit_ms == 0 && transfer->ask.end == ASK_UNREACHED && !transfer->in_doubt) return false;
    return clock_monotonic_ms() + delay_ms <
           transfer->failing_ms + (limit_ms > 0 ? limit_ms : API_TIMEOUT_MS);
}

// The delay is partly random, so that the clients of a restarted server do not all return at once.
static unsigned next_delay(struct transfer *transfer) {
    unsigned random, asked_s = transfer->ask.retry_after_s;
    secret_random(&random, sizeof random);
    transfer->pause_ms = clock_backoff(transfer->pause_ms, PAUSE_FIRST_MS, PAUSE_MAX_MS);
    if (asked_s > 0) return (asked_s < RETRY_AFTER_MAX_S ? asked_s : RETRY_AFTER_MAX_S) * 1000;
    return transfer->pause_ms / 2 + random % (transfer->pause_ms / 2 + 1);
}

static void retry(struct http_session *session, struct transfer *transfer, unsigned delay_ms) {
    transfer->busy = true;
    servers_start(&session->api.servers, &transfer->ask, delay_ms);
}

// A failure of the read marker gets no notice, because it only leaves messages unread.
static void take_marker_result(struct http_session *session) {
    struct transfer *marking = &session->marking;
    marking->failing = is_temporary(session, &marking->ask);
    if (marking->failing)
        retry(session, marking, next_delay(marking));
    else
        marking->pause_ms = 0;
}

static void take_failure(struct http_session *session, struct transfer *transfer) {
    const struct ask *ask = &transfer->ask;
    struct buf words = {0};
    bool was_subscribed = transfer == &session->subscription && !transfer->failing;
    if (was_subscribed) transfer->failing_ms = clock_monotonic_ms();
    if (was_subscribed) session->unheard = 0; // A server that has restarted may have lost some of them.
    bool closed =
        was_subscribed && ask->request.fault != HTTP_LATE && (ask->end != ASK_ANSWERED || ask->status == 200);
    const char *why = closed                     ? "the stream was closed"
                      : ask->end != ASK_ANSWERED ? ask->why.data
                                                 : refusal_words(session->api.parser, ask, &words);
    unsigned delay_ms = next_delay(transfer);
    if (!may_retry(session, transfer, delay_ms)) {
        session->failed = ask;
        end(session,
            session->queue != NULL && session->sending.in_doubt ? HERALD_UNKNOWN
            : ask->end == ASK_UNREACHED                         ? HERALD_UNREACHABLE
                                                                : HERALD_REFUSED,
            why);
    } else {
        // A rate limit only slows a sender down, which needs no notice.
        if (ask->status != 429 || transfer == &session->subscription) {
            session->connected = false;
            transfer->failing = true;
            report(session, &(struct herald_event){.kind = HERALD_LOST, .text = why});
        }
        retry(session, transfer, delay_ms);
    }
    buf_free(&words);
}

static void take_result(struct http_session *session, struct ask *ask) {
    struct transfer *transfer = (struct transfer *)ask;
    transfer->busy = false;
    if (transfer == &session->marking)
        take_marker_result(session);
    else if (transfer == &session->subscription || !take_receipt(session))
        take_failure(session, transfer);
}

enum exits http_session_explain(const struct http_session *session) {
    const struct ask *ask = session->failed;
    if (ask->end == ASK_ANSWERED && ask->status == 200) {
        say("%s: cannot parse the response; check that this is a Herald server",
            session->api.urls[ask->server]);
        return EXIT_REFUSED;
    }
    enum exits outcome = refusal_say(&session->api, ask);
    if (outcome == EXIT_UNREACHABLE && !session->accepted && session->api.args->target->identity == AS_TOKEN)
        say("with an access token, --server must name the HTTP API (port 3781 by default), not the TCP port");
    return outcome;
}

// --- the session ------------------------------------------------------------------------------------------

static enum exits join(struct http_session *session, struct args *args, struct http_session *other) {
    if (!room_api_share(&session->api, args, &other->api)) return EXIT_REFUSED;
    session->login = other->login;
    session->latency_ms = other->latency_ms;
    session->twin = other;
    other->twin = session;
    return EXIT_DONE;
}

struct http_session *http_session_open(struct args *args, const struct http_session_options *options,
                                       enum exits *outcome) {
    struct http_session *session = calloc(1, sizeof *session);
    *outcome = session == NULL           ? output_out_of_memory()
               : options->beside != NULL ? join(session, args, options->beside)
                                         : http_login(&session->api, args, &session->login);
    if (session == NULL || *outcome != EXIT_DONE) {
        free(session);
        return NULL;
    }
    session->once = options->once;
    session->queue_max = options->queue_max;
    session->wake = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    if (session->wake < 0) say("cannot create an event descriptor: %s", strerror(errno));
    *outcome = session->wake < 0 ? EXIT_REFUSED : thread_prepare_reply(&session->api, &session->reply_fields);
    if (*outcome != EXIT_DONE) {
        http_session_close(session);
        return NULL;
    }
    if (args->command == CLI_login) note_accepted(session, &session->sending);
    return session;
}

void http_session_close(struct http_session *session) {
    if (session == NULL) return;
    cancel(session, &session->subscription);
    cancel(session, &session->sending);
    cancel(session, &session->marking);
    if (session->twin != NULL) {
        session->twin->twin = NULL;
        session->api.has_session = false;
    }
    // An access token may not list the cluster's nodes, so api_close need not ask for them.
    session->api.interrupted = true;
    api_close(&session->api);
    events_fini(&session->events);
    event_stream_reset(&session->stream);
    while (session->queue != NULL) dequeue(session);
    buf_free(&session->reply_fields);
    if (session->wake >= 0) close(session->wake);
    free(session);
}

const struct api *http_session_api(const struct http_session *session) {
    return session != NULL ? &session->api : NULL;
}

void http_session_leave(struct http_session *session) {
    session->leaving = true;
    advance(session);
}

bool http_session_next(struct http_session *session, struct herald_event *event) {
    if (events_take(&session->events, event)) return true;
    if (!session->ended) return false;
    // There was no memory for an event. The caller stops at HERALD_ENDED, so it is not reported twice.
    *event = (struct herald_event){.kind = HERALD_ENDED, .status = HERALD_NO_MEMORY, .text = ""};
    return true;
}

// The HTTP client can watch only one other descriptor, so an epoll instance stands for all of them. epoll
// rejects regular files, which is harmless because they are always ready.
static int combine(const struct http_session *session, const struct pollfd *waits, size_t count) {
    int all = epoll_create1(EPOLL_CLOEXEC);
    (void)epoll_ctl(all, EPOLL_CTL_ADD, session->wake, &(struct epoll_event){.events = EPOLLIN});
    for (size_t i = 0; i < count; i++) {
        uint32_t events =
            (waits[i].events & POLLIN ? EPOLLIN : 0u) | (waits[i].events & POLLOUT ? EPOLLOUT : 0u);
        if (waits[i].fd >= 0)
            (void)epoll_ctl(all, EPOLL_CTL_ADD, waits[i].fd, &(struct epoll_event){.events = events});
    }
    return all;
}

int http_session_poll(struct http_session *session, struct pollfd *waits, size_t count, int timeout_ms) {
    eventfd_t queued;
    if (eventfd_read(session->wake, &queued) == 0) timeout_ms = 0;
    // While the queue is full, nothing is read from the server.
    if (session->api.servers.asks == 0 || events_full(&session->events))
        return poll(waits, count, timeout_ms);
    if (poll(waits, count, 0) != 0) timeout_ms = 0;
    int all = combine(session, waits, count);
    if (all < 0 && (timeout_ms < 0 || timeout_ms > (int)PAUSE_FIRST_MS)) timeout_ms = PAUSE_FIRST_MS;
    struct ask *finished = servers_wait(&session->api.servers, timeout_ms, all);
    if (finished != NULL) take_result(session, finished);
    advance(session);
    if (all >= 0) close(all);
    return poll(waits, count, 0);
}
