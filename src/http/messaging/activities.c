// Activities over HTTP: those that are posted are stamped and heard like any other; they are heard as Server-Sent Events.
//
//   id: AQjTq1lYEhgv                                                                     where it begins
//
//   id: AQjTq1lYEhgw
//   data: {"activity":{...},"at":1796000704364,"name":["east",5]}
//
//   id: AQjTq1lYEhgx
//   event: missed
//   data: [{"id":"east","count":3}]                                                      [] when nobody knows
//
//   id: AQjTq1lYEhgx.AQ0x
//   event: room                                                                          to who has asked for rooms; of
//   data: {"to":"7b","group":"UUID","activity":{...},"at":...,"name":["east.rooms",2]}   these `missed` has "rooms"
//
//   id: AQjTq1lYEhgy
//   event: gone
//   data: ["east",5]                                                                     it was taken back
#include "http/call_audit.h"
#include "http/handlers.h"
#include "http/messaging/websocket.h"

#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/signin/credentials.h"
#include "wire/value.h"

#define TRIES_MAX       1000u        // turns of the loop in which the reel may be busy
#define LISTEN_PIECE    (64u * 1024) // bytes that a listener is given at a time
#define HEARTBEAT_MAX_S 60u          // The parameter `heartbeat` may ask for at most this interval.

// --- saying something -----------------------------------------------------------------------------------

static void answer_heard(struct call *call) {
    struct buf *body = &call->worker->body;
    call_fresh(call);
    if (buf_append_text(body, "{\"authenticated_user\":") != 0 ||
        value_write_text(body, str_of(call->account.login)) != 0 || buf_append_text(body, "}") != 0)
        call->conn->doomed = true;
    call_json(call, 202);
}

// What is the same for all that is said.
static void answer_said(struct call *call, enum said said, uint64_t wait_ms) {
    struct http_worker *worker = call->worker;
    switch (said) {
    case SAID_HEARD:
    case SAID_INVALID:
    case SAID_MISADDRESSED:
    case SAID_LONG: break; // the caller's
    case SAID_ENDED:
        call_problem(call, PROBLEM_CREDENTIALS_WRONG,
                     "the account was changed during the request; send its new credentials", "Authorization");
        break;
    case SAID_BUSY:
        if (wait_ms > 1)
            call_problem_wait(call, PROBLEM_WAIT,
                              "rate limit exceeded (publish_limit); wait for the time in Retry-After",
                              wait_ms);
        else if (call->tries++ < TRIES_MAX && !worker->draining)
            call_again(call);
        else
            call_problem(call, PROBLEM_BUSY, "the server is busy and did not publish the message; try again",
                         NULL);
        break;
    case SAID_NO_ROOM: call_problem(call, PROBLEM_NO_GROUP, said_why(said), "to"); break;
    case SAID_NO_SPEAKER: call_problem(call, PROBLEM_NO_SPEAKER, said_why(said), NULL); break;
    case SAID_BEHIND: call_problem(call, PROBLEM_CLOCK, said_why(said), NULL); break;
    case SAID_MEMORY:
        call_problem(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
        break;
    }
}

void activities_post(struct call *call) {
    struct http_worker *worker = call->worker;
    const struct speaker speaker = {.uuid = call->account.uuid,
                                    .as_of = call->principal.as_of,
                                    .user = str_of(call->account.login),
                                    .paid_us = &call->conn->paid_us};
    uint64_t wait_ms = 0;
    struct str key, to;
    struct err err;
    bool has_to;
    if (!call_parameter(call, "to", &has_to, &to)) return;
    if (http_header(call->request, "idempotency-key", &key) != 0) {
        call_problem(call, PROBLEM_HEADER,
                     "publishing does not support Idempotency-Key; send the request without this header",
                     "Idempotency-Key");
        return;
    }
    enum said said = stream_say(worker->stream, worker->index, &speaker, has_to ? &to : NULL,
                                call->request->body, &wait_ms, &err);
    switch (said) {
    case SAID_HEARD: answer_heard(call); break;
    case SAID_INVALID: call_problem(call, PROBLEM_JSON, err.text, NULL); break;
    case SAID_LONG:
        call_problem(call, PROBLEM_TOO_LARGE,
                     "the message and its envelope exceed max_message; send a shorter message", NULL);
        break;
    default: answer_said(call, said, wait_ms);
    }
}

void activities_delete(struct call *call) {
    const struct http_worker *worker = call->worker;
    bool person = call->asker == ASKER_ACCOUNT;
    const struct speaker speaker = {.uuid = person ? call->account.uuid : (struct uuid){0},
                                    .as_of = call->principal.as_of,
                                    .user = person ? str_of(call->account.login) : STR(LOGIN_ANONYMOUS),
                                    .paid_us = &call->conn->paid_us};
    struct buf *origin = &call->worker->text;
    uint64_t wait_ms = 0, number;
    enum said said = SAID_INVALID;
    if (http_decode(call->conn->params[0], origin, NULL) == 0 &&
        text_parse_u64(call->conn->params[1], &number))
        said = stream_take_back(worker->stream, worker->index, &speaker, call_is_admins(call),
                                buf_str(origin), number, &wait_ms);
    if (said == SAID_HEARD && call_is_admins(call))
        call_audit(call, AUDIT_message_deleted,
                   (struct audit){.details = {L_STRN("origin", buf_str(origin)), L_UINT("number", number)}});
    call_fresh(call);
    if (said == SAID_HEARD)
        call_reply(call, 204, NULL);
    else if (said == SAID_INVALID)
        call_problem(
            call, PROBLEM_NO_ACTIVITY,
            "the message is not yours, was published on another server, was already deleted or is too old",
            NULL);
    else
        answer_said(call, said, wait_ms);
}

// --- hearing --------------------------------------------------------------------------------------------

static int write_missed(struct buf *out, const struct subscriber_thing *thing) {
    const char *before = "";
    if (thing->rooms) return buf_append_text(out, "event: missed\ndata: \"rooms\"\n\n");
    int rc = buf_append_text(out, "event: missed\ndata: [");
    for (size_t i = 0; i < thing->missed_count; i++) {
        rc |= buf_append_text(out, before) | buf_append_text(out, "{\"id\":") |
              value_write_text(out, thing->missed[i].id) | buf_append_text(out, ",\"count\":") |
              buf_append_u64(out, thing->missed[i].last) | buf_append_text(out, "}");
        before = ",";
    }
    return rc | buf_append_text(out, "]\n\n");
}

static int write_room(struct buf *out, const struct subscriber_thing *thing) {
    char group[UUID_TEXT_SIZE];
    uuid_format(thing->group, group);
    int rc = buf_append_text(out, "event: room\ndata: {\"to\":");
    rc |= value_write_text(out, thing->to);
    return rc | buf_printf(out, ",\"group\":\"%s\",", group);
}

static int write_heard(struct buf *out, const struct subscriber_thing *thing) {
    int rc = thing->rooms ? write_room(out, thing) : buf_append_text(out, "data: {");
    rc |= buf_append_text(out, "\"activity\":") | buf_append_str(out, thing->activity);
    if (thing->at_ms != 0) rc |= buf_append_text(out, ",\"at\":") | buf_append_u64(out, thing->at_ms);
    return rc | buf_append_text(out, ",\"name\":[") | value_write_text(out, thing->origin) |
           buf_append_text(out, ",") | buf_append_u64(out, thing->number) | buf_append_text(out, "]}\n\n");
}

static int write_gone(struct buf *out, const struct subscriber_thing *thing) {
    return buf_append_text(out, "event: gone\ndata: [") | value_write_text(out, thing->origin) |
           buf_append_text(out, ",") | buf_append_u64(out, thing->number) | buf_append_text(out, "]\n\n");
}

// subscriber_write
static int write_event(struct buf *out, const struct subscriber_thing *thing) {
    int rc = buf_append_text(out, "id: ") | buf_append_str(out, thing->cursor) | buf_append_text(out, "\n");
    switch (thing->kind) {
    case SUBSCRIBER_PLACE: return rc | buf_append_text(out, "retry: 1000\n\n");
    case SUBSCRIBER_ACTIVITY: return rc | write_heard(out, thing);
    case SUBSCRIBER_GONE: return rc | write_gone(out, thing);
    case SUBSCRIBER_MISSED: break;
    }
    return rc | write_missed(out, thing);
}

// It comes again, and is told what it missed.
static void close_lapped(struct conn *conn) {
    char from[ADDRESS_TEXT_SIZE];
    address_format(&conn->from, from);
    log_warn(L_MSG("client closed"), L_STR("why", close_words(CLOSE_LAPPED)), L_STR("client", from));
    conn->doomed = true;
}

static void hear_more(struct conn *conn, size_t most) {
    switch (subscriber_more(conn->follow->listen, &conn->worker->body, most)) {
    case SUBSCRIBER_DONE:
    case SUBSCRIBER_ROOM: break;
    case SUBSCRIBER_LAPPED: close_lapped(conn); break;
    case SUBSCRIBER_MEMORY: conn->doomed = true; break;
    }
}

bool activities_pump(struct conn *conn) {
    hear_more(conn, LISTEN_PIECE);
    return !conn->doomed;
}

// In a turn of the stream. Who has not taken yet what was sent may have to go.
static void on_more(void *context) {
    struct conn *conn = context;
    struct buf *body = &conn->worker->body;
    buf_truncate(body, 0);
    if (conn->rests) websocket_retry(conn);
    if (conn->transport.out.len > 0 && conn->follow != NULL) hear_more(conn, 0);
    if (body->len > 0) (void)conn_stream(conn, buf_str(body)); // where it begins
    conn_settle(conn);
}

static bool take_last(struct call *call, uint64_t *last) {
    struct str value;
    bool found;
    *last = 0;
    if (!call_parameter(call, "last", &found, &value)) return false;
    if (!found || (value.len > 0 && text_parse_u64(value, last))) return true;
    call_problem(call, PROBLEM_PARAMETER, "last must be a non-negative integer, such as 50", "last");
    return false;
}

// Reads the parameter `heartbeat`. Returns false if it has sent an error response.
static bool take_heartbeat(struct call *call, uint64_t *seconds) {
    struct str value;
    bool found;
    *seconds = 0;
    if (!call_parameter(call, "heartbeat", &found, &value)) return false;
    if (!found ||
        (value.len > 0 && text_parse_u64(value, seconds) && *seconds >= 1 && *seconds <= HEARTBEAT_MAX_S))
        return true;
    call_problem(call, PROBLEM_PARAMETER, "heartbeat must be a whole number of seconds from 1 to 60",
                 "heartbeat");
    return false;
}

struct follow *activities_follow(struct call *call, subscriber_write *write) {
    struct http_worker *worker = call->worker;
    struct subscriber_ask ask = {.write = write, .more = on_more, .context = call->conn};
    const char *field;
    uint64_t heartbeat_s;
    bool rooms;
    if (!take_last(call, &ask.last) || !take_heartbeat(call, &heartbeat_s) ||
        !call_switch(call, "rooms", &rooms) || !follow_since(call, &ask.since, &field) ||
        !credentials_hold(call))
        return NULL;
    if (rooms && call->lapsed) { // As a guest, the client would silently lose its room messages.
        call_problem(call, PROBLEM_CREDENTIALS_MISSING,
                     "your session has ended; sign in again to receive room messages", "Cookie");
        return NULL;
    }
    struct follow *follow = follow_begin(call);
    if (follow == NULL) return NULL;
    struct speaker who = {.as_of = follow->principal.as_of};
    if (follow->asker == ASKER_ACCOUNT) who.uuid = follow->principal.id;
    follow->rooms = rooms;
    follow->heartbeat_ms = heartbeat_s * 1000;
    follow->listen = stream_listen(worker->stream, worker->index, &ask, rooms ? &who : NULL);
    if (follow->listen == NULL) call->conn->doomed = true;
    return follow;
}

void activities_hear(struct call *call) {
    if (call->worker->draining)
        follow_later(call, "the server is stopping");
    else if (activities_follow(call, write_event) != NULL)
        (void)follow_answer(call);
}
