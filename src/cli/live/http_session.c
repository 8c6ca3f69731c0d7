// Posts or follows over HTTP. See http_session.h.
#include "cli/live/http_session.h"

#include "base/clock.h"
#include "base/secret.h"
#include "cli/live/event_stream.h"
#include "cli/live/room_messages.h"
#include "cli/live/thread.h"
#include "cli/connect/api.h"
#include "cli/output.h"
#include "client/events.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define PAUSE_FIRST_MS    250u
#define PAUSE_MAX_MS      5000u
#define RETRY_AFTER_MAX_S 60u
#define CURSOR_HEADER     "Last-Event-ID: "

struct http_session {
    struct api api;
    struct ask ask;
    struct events events;
    int wake; // an eventfd that ends a wait when an event is queued
    bool follows, once;
    bool busy;      // The request has been started and is not finished.
    bool accepted;  // A server has accepted the token at some time.
    bool connected; // A server has accepted the token since the last failure.
    bool leaving, ended;
    uint64_t failing_ms; // when the current series of attempts began
    unsigned pause_ms;
    // Posting.
    struct buf body, reply_fields;
    char key[MESSAGE_KEY_MAX + sizeof "Idempotency-Key: "];
    uint64_t number; // counts the messages, from 1
    bool in_doubt;   // An attempt may have posted the message.
    // Following.
    struct event_stream stream;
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

static void note_accepted(struct http_session *session) {
    if (!session->connected)
        report(session, &(struct herald_event){.kind = HERALD_LOGGED_IN,
                                               .server = session->api.urls[session->ask.server]});
    session->accepted = session->connected = true;
    session->pause_ms = 0;
}

static void start(struct http_session *session, unsigned delay_ms) {
    session->busy = true;
    servers_start(&session->api.servers, &session->ask, delay_ms);
}

// --- following --------------------------------------------------------------------------------------------

// Once the room's UUID is known, it replaces the name, so that reconnecting works after a rename.
static void write_path(struct http_session *session, const char *since) {
    const struct args *args = session->api.args;
    const char *name = args->with != NULL ? args->with : args->to;
    (void)str_copy(STR("/v1/activities"), session->ask.path, sizeof session->ask.path);
    if (name != NULL)
        api_add_parameter(&session->ask, args->with != NULL ? "with" : "to",
                          session->room_uuid[0] != '\0' ? session->room_uuid : name);
    if (args_listed(args, CLI_OPTION_all_rooms) != NULL) api_add_parameter(&session->ask, "rooms", "all");
    api_add_parameter(&session->ask, "since", since);
}

// A cursor goes into a header, because it can be too long for the URL.
static void resume_at(struct http_session *session, const char *cursor) {
    (void)snprintf(session->cursor, sizeof session->cursor, CURSOR_HEADER "%s", cursor);
    session->ask.condition = session->cursor;
}

static void take_event(void *context, const struct herald_event *event) {
    struct http_session *session = context;
    note_accepted(session);
    if (event->cursor[0] != '\0') resume_at(session, event->cursor);
    if (session->room_uuid[0] == '\0' && str_of(event->room_uuid).len > 0 &&
        str_copy(str_of(event->room_uuid), session->room_uuid, sizeof session->room_uuid))
        write_path(session, NULL);
    report(session, event);
}

static bool take_bytes(struct ask *ask, struct str bytes) {
    struct http_session *session = ask->context;
    // A new response must not continue an event that the previous response left incomplete.
    if (ask->request.taken == 0) event_stream_reset(&session->stream);
    session->unreadable = event_stream_read(&session->stream, bytes) != 0;
    return !session->unreadable;
}

static void subscribe(struct http_session *session, const char *since) {
    bool is_cursor = since[0] == 'A';
    session->follows = true;
    session->stream =
        (struct event_stream){.parser = session->api.parser, .take = take_event, .context = session};
    api_fill(&session->api, &session->ask, "GET", "", STR(""));
    write_path(session, is_cursor || since[0] == '\0' ? NULL : since);
    if (is_cursor) resume_at(session, since);
    session->ask.on_bytes = take_bytes;
    session->ask.context = session;
    session->ask.timeout_ms = 0;
    session->ask.patient = false;
    session->failing_ms = clock_monotonic_ms();
    start(session, 0);
}

// --- posting ----------------------------------------------------------------------------------------------

int http_session_publish(struct http_session *session, struct str activity, struct err *err) {
    const char *key = args_listed(session->api.args, CLI_OPTION_key);
    char generated[SECRET_TOKEN_SIZE];
    if (session->busy || session->ended) return -2;
    const struct value *value = value_read(session->api.parser, activity, err);
    if (value == NULL) return -1;
    if (value_kind(value) != VALUE_OBJECT)
        return err_set(err, ERR_INVALID, "a message must be a JSON object");
    buf_truncate(&session->body, 0);
    if (buf_append_str(&session->body, activity) != 0) return err_set(err, ERR_MEMORY, "out of memory");
    secret_token(generated);
    (void)snprintf(session->key, sizeof session->key, "Idempotency-Key: %s", key != NULL ? key : generated);
    ask_fini(&session->ask);
    api_fill(&session->api, &session->ask, "POST", "", STR(""));
    write_path(session, NULL);
    thread_add_parameters(session->api.args, &session->ask);
    session->ask.body = buf_str(&session->body);
    session->ask.type = "Content-Type: application/json";
    session->ask.key = session->key;
    session->ask.changes = true;
    session->ask.patient = false;
    session->number++;
    session->in_doubt = false;
    session->failing_ms = clock_monotonic_ms();
    start(session, 0);
    return 0;
}

struct str http_session_reply_fields(const struct http_session *session) {
    return buf_str(&session->reply_fields);
}

size_t http_session_unsent(const struct http_session *session) {
    return session->busy ? session->body.len : 0;
}

// Returns true if the refusal concerns only this message or its room, so that later messages may succeed.
static bool is_about_message(unsigned status, struct str code) {
    return status == 400 || status == 409 || status == 413 || status == 422 ||
           str_equal_text(code, "not_a_speaker") || str_equal_text(code, "group_absent") ||
           str_equal_text(code, "identity_absent") || str_equal_text(code, "blocked");
}

// Returns false if the response does not settle the message.
static bool take_receipt(struct http_session *session) {
    const struct args *args = session->api.args;
    const struct ask *ask = &session->ask;
    struct herald_event event = {
        .kind = HERALD_STORED, .number = session->number, .room = args->to, .with = args->with};
    struct buf words = {0};
    struct err err;
    char code[64] = "";
    const struct value *response = value_read(session->api.parser, buf_str(&ask->answer), &err);
    (void)str_copy(value_member_text(response, "code"), code, sizeof code);
    if (ask->status == 202 && value_member(response, "authenticated_user") != NULL) {
        (void)text_parse_u64(value_member_text(response, "id"), &event.id);
    } else if (is_about_message(ask->status, str_of(code)) && !session->in_doubt) {
        event.kind = HERALD_LEFT_OUT;
        event.code = code;
        event.text = refusal_words(session->api.parser, ask, &words);
    } else {
        return false;
    }
    note_accepted(session);
    report(session, &event);
    buf_free(&words);
    if (session->leaving) end(session, HERALD_DONE, "");
    return true;
}

// --- retrying ---------------------------------------------------------------------------------------------

static bool is_temporary(const struct http_session *session) {
    const struct ask *ask = &session->ask;
    if (ask->end != ASK_ANSWERED) return ask->end != ASK_DISTRUSTED;
    if (ask->status == 200) return session->follows && session->accepted && !session->unreadable;
    return ask->status == 408 || ask->status == 429 || (ask->status >= 500 && ask->status != 507);
}

// As over TCP, a command without --timeout tries each server once at first. After a success it never gives up.
static bool may_retry(const struct http_session *session, unsigned delay_ms) {
    uint64_t limit_ms = session->api.args->timeout_ms;
    if (!is_temporary(session)) return false;
    if (limit_ms == 0 && session->accepted && !session->once) return true;
    if (limit_ms == 0 && session->ask.end == ASK_UNREACHED && !session->in_doubt) return false;
    return clock_monotonic_ms() + delay_ms < session->failing_ms + (limit_ms > 0 ? limit_ms : API_TIMEOUT_MS);
}

// The delay is partly random, so that the clients of a restarted server do not all return at once.
static unsigned next_delay(struct http_session *session) {
    unsigned random, asked_s = session->ask.retry_after_s;
    secret_random(&random, sizeof random);
    session->pause_ms = clock_backoff(session->pause_ms, PAUSE_FIRST_MS, PAUSE_MAX_MS);
    if (asked_s > 0) return (asked_s < RETRY_AFTER_MAX_S ? asked_s : RETRY_AFTER_MAX_S) * 1000;
    return session->pause_ms / 2 + random % (session->pause_ms / 2 + 1);
}

static void take_result(struct http_session *session) {
    const struct ask *ask = &session->ask;
    struct buf words = {0};
    session->busy = false;
    if (!session->follows) {
        session->in_doubt |= ask->doubt || ask->status == 500;
        if (ask->end == ASK_ANSWERED && take_receipt(session)) return;
    }
    if (session->follows && session->connected) session->failing_ms = clock_monotonic_ms();
    bool closed = session->follows && session->connected && ask->request.fault != HTTP_LATE &&
                  (ask->end != ASK_ANSWERED || ask->status == 200);
    const char *why = closed                     ? "the stream was closed"
                      : ask->end != ASK_ANSWERED ? ask->why.data
                                                 : refusal_words(session->api.parser, ask, &words);
    unsigned delay_ms = next_delay(session);
    if (!may_retry(session, delay_ms)) {
        end(session,
            session->in_doubt           ? HERALD_UNKNOWN
            : ask->end == ASK_UNREACHED ? HERALD_UNREACHABLE
                                        : HERALD_REFUSED,
            why);
    } else {
        // A rate limit only slows a sender down, which needs no notice.
        if (ask->status != 429 || session->follows) {
            session->connected = false;
            report(session, &(struct herald_event){.kind = HERALD_LOST, .text = why});
        }
        start(session, delay_ms);
    }
    buf_free(&words);
}

enum exits http_session_explain(const struct http_session *session) {
    const struct ask *ask = &session->ask;
    if (ask->end == ASK_ANSWERED && ask->status == 200) {
        say("%s: cannot parse the response; check that this is a Herald server",
            session->api.urls[ask->server]);
        return EXIT_REFUSED;
    }
    enum exits outcome = refusal_say(&session->api, ask);
    if (outcome == EXIT_UNREACHABLE && !session->accepted && session->api.args->with_token)
        say("with an access token, --server must name the HTTP API (port 3781 by default), not the TCP port");
    return outcome;
}

// --- the session ------------------------------------------------------------------------------------------

static bool identify_token(struct api *api) {
    if (!api_identify_token(api)) return false;
    if (api->is_access_token)
        api_warn_plain(api);
    else
        say("--token-file: needs a user's access token; an admin token works only with post --as");
    return api->is_access_token;
}

// As on the stream port, an anonymous user stays anonymous even if a token is at hand.
static bool open_api(struct api *api, struct args *args, enum exits *outcome) {
    if (!args->with_token && !(args->falls_back && args_is_anonymous(args)))
        return message_api_open_for_post(api, args, outcome);
    if (!api_open(api, args, outcome)) return false;
    if (!args->with_token || identify_token(api)) return true;
    api_close(api);
    *outcome = EXIT_USAGE;
    return false;
}

// Implements `herald login`, which sends nothing else.
static enum exits check_login(struct http_session *session, struct args *args) {
    struct api *api = &session->api;
    bool anonymous = args_is_anonymous(args);
    api_fill(api, &session->ask, "GET",
             anonymous ? "/v1/about" : "/v1/identities?login=", str_of(anonymous ? "" : args->user));
    enum exits outcome = api_ask(api, &session->ask);
    const struct value *response = outcome == EXIT_DONE ? api_value(api, &session->ask) : NULL;
    if (response == NULL) return outcome == EXIT_DONE ? EXIT_REFUSED : outcome;
    if (anonymous && !str_equal_text(value_member_text(response, "anonymous"), "accept")) {
        say("refused: this server accepts no anonymous users; name a user");
        return EXIT_REFUSED;
    }
    if (args->save && api->has_session) {
        say("the password of an account with a second factor cannot be saved; save an app password: herald "
            "credential add");
        return EXIT_REFUSED;
    }
    note_accepted(session);
    return anonymous || args_set_secret(args, str_of(args->password.text.data)) == 0 ? EXIT_DONE
                                                                                     : output_out_of_memory();
}

struct http_session *http_session_open(struct args *args, const char *since, bool once, enum exits *outcome) {
    struct http_session *session = calloc(1, sizeof *session);
    *outcome = EXIT_REFUSED;
    if (session == NULL) say("out of memory");
    if (session == NULL || !open_api(&session->api, args, outcome)) {
        free(session);
        return NULL;
    }
    session->once = once;
    session->wake = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    if (session->wake < 0) say("cannot create an event descriptor: %s", strerror(errno));
    *outcome = session->wake < 0            ? EXIT_REFUSED
               : args->command == CLI_login ? check_login(session, args)
                                            : thread_prepare_reply(&session->api, &session->reply_fields);
    if (*outcome != EXIT_DONE) {
        http_session_close(session);
        return NULL;
    }
    if (since != NULL) subscribe(session, since);
    return session;
}

static void cancel(struct http_session *session) {
    if (session->busy) servers_drop(&session->api.servers, &session->ask);
    session->busy = false;
}

void http_session_close(struct http_session *session) {
    if (session == NULL) return;
    cancel(session);
    // An access token may not list the cluster's nodes, so api_close need not ask for them.
    session->api.interrupted = true;
    api_close(&session->api);
    ask_fini(&session->ask);
    events_fini(&session->events);
    event_stream_reset(&session->stream);
    buf_free(&session->body);
    buf_free(&session->reply_fields);
    if (session->wake >= 0) close(session->wake);
    free(session);
}

void http_session_leave(struct http_session *session) {
    session->leaving = true;
    if (session->follows) cancel(session);
    if (!session->busy) end(session, HERALD_DONE, "");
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
    if (!session->busy || events_full(&session->events)) return poll(waits, count, timeout_ms);
    if (poll(waits, count, 0) != 0) timeout_ms = 0;
    int all = combine(session, waits, count);
    if (all < 0 && (timeout_ms < 0 || timeout_ms > (int)PAUSE_FIRST_MS)) timeout_ms = PAUSE_FIRST_MS;
    if (servers_wait(&session->api.servers, timeout_ms, all) != NULL) take_result(session);
    if (all >= 0) close(all);
    return poll(waits, count, 0);
}
