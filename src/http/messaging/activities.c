// Subscriptions to messages over HTTP, as Server-Sent Events. wire/room.c encodes the events of rooms.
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
//   id: AQjTq1lYEhgy
//   event: gone
//   data: ["east",5]                                                                     it was taken back
#include "base/clock.h"
#include "base/quantity.h"
#include "http/handlers.h"
#include "http/messaging/websocket.h"

#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/messaging/room_name.h"
#include "http/messaging/room_permit.h"
#include "http/signin/credentials.h"
#include "stream/publish.h"
#include "wire/room.h"
#include "wire/value.h"

#define LISTEN_PIECE    (64u * 1024) // bytes that a listener is given at a time
#define HEARTBEAT_MAX_S 60u          // The parameter `heartbeat` may ask for at most this interval.

static int write_missed(struct buf *out, const struct subscriber_thing *thing) {
    const char *before = "";
    int rc = buf_append_text(out, "event: missed\ndata: [");
    for (size_t i = 0; i < thing->missed_count; i++) {
        rc |= buf_append_text(out, before) | buf_append_text(out, "{\"id\":") |
              value_write_text(out, thing->missed[i].id) | buf_append_text(out, ",\"count\":") |
              buf_append_u64(out, thing->missed[i].last) | buf_append_text(out, "}");
        before = ",";
    }
    return rc | buf_append_text(out, "]\n\n");
}

static int write_heard(struct buf *out, const struct subscriber_thing *thing) {
    int rc = buf_append_text(out, "data: {");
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
    if (thing->room_event != NULL) return rc | room_format_sse(out, thing->room_event);
    switch (thing->kind) {
    case SUBSCRIBER_PLACE: return rc | buf_append_text(out, "retry: 1000\n\n");
    case SUBSCRIBER_ACTIVITY: return rc | write_heard(out, thing);
    case SUBSCRIBER_GONE: return rc | write_gone(out, thing);
    case SUBSCRIBER_MISSED: break;
    }
    return rc | write_missed(out, thing);
}

// The subscriber_write callback for HTTP/1.1. Each event is a chunk of its own, so that subscribers can share the
// bytes that go to their sockets.
static int write_chunked_event(struct buf *out, const struct subscriber_thing *thing) {
    size_t at = out->len;
    return write_event(out, thing) == 0 ? http_make_chunk(out, at) : -1;
}

static size_t send_events(void *context, struct str bytes) {
    struct conn *conn = context;
    size_t len = bytes.len;
    if (conn->doomed || connection_send(&conn->transport, &bytes) != 0) conn->doomed = true;
    conn->follow->spoke_ms = loop_now(conn->worker->loop);
    return len - bytes.len;
}

// It comes again, and is told what it missed.
static void close_lapped(struct conn *conn) {
    char from[ADDRESS_TEXT_SIZE];
    address_format(&conn->from, from);
    log_warn(L_MSG("client closed"), L_STR("why", close_words(CLOSE_LAPPED)), L_STR("client", from));
    conn->doomed = true;
}

static void hear_more(struct conn *conn, size_t most) {
    struct http_worker *worker = conn->worker;
    if (conn->follow->asker != ASKER_NOBODY && worker->told < proposer_ended(worker->proposer)) {
        conn->follow->awaits_revocation = worker->has_paused_followers = true;
        return;
    }
    switch (subscriber_more(conn->follow->listen, &worker->body, most)) {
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
    if (conn->rests) websocket_retry(conn);
    buf_truncate(body, 0);
    if (conn->transport.out.len > 0 && conn->follow != NULL) hear_more(conn, 0);
    if (body->len > 0) (void)conn_write(conn, buf_str(body)); // where it begins
    conn_settle(conn);
}

static bool take_last(struct call *call, uint64_t *last) {
    struct str value;
    bool found;
    *last = 0;
    if (!call_parameter(call, "last", &found, &value)) return false;
    if (!found || (value.len > 0 && text_parse_u64(value, last))) return true;
    return call_refuse(call, PROBLEM_PARAMETER, "last must be a non-negative integer, such as 50", "last");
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
    return call_refuse(call, PROBLEM_PARAMETER, "heartbeat must be a whole number of seconds from 1 to 60",
                       "heartbeat");
}

bool activities_room(struct call *call, struct buf *text, struct str *to, struct str *with) {
    struct str value;
    bool has_to, has_with;
    *to = *with = (struct str){0};
    if (!call_parameter(call, "to", &has_to, &value) || !call_parameter(call, "with", &has_with, &value))
        return false;
    if (!has_to && !has_with) return true;
    if (has_to && has_with)
        return call_refuse(call, PROBLEM_PARAMETER,
                           "send either `to` for a room or `with` for a user, not both", "with");
    if (has_to && !room_permit_read_to(call, &has_to, &value)) return false;
    buf_truncate(text, 0);
    if (buf_append_str(text, value) != 0)
        return call_refuse(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
    *(has_with ? with : to) = value.len > 0 ? buf_str(text) : STR("");
    return true;
}

// Reads the parameters that select rooms, and sets *rooms if any does. Returns false after it has responded.
static bool take_rooms(struct call *call, struct buf *text, struct room_selection *selection, bool *rooms) {
    struct str value;
    bool found;
    *selection = (struct room_selection){.no_direct = (call->principal.limits & PRINCIPAL_NO_DIRECT) != 0,
                                         .guest = call_is_guests(call)};
    if (!activities_room(call, text, &selection->to, &selection->with) ||
        !call_parameter(call, "rooms", &found, &value))
        return false;
    if (selection->with.ptr != NULL && selection->no_direct) {
        // Every conversation that a client cannot open gets this status.
        return call_refuse(call, PROBLEM_NO_IDENTITY, publish_reason(PUBLISH_NO_DIRECT), "with");
    }
    selection->scope = found && str_equal_text(value, "all") ? ROOMS_ALL : ROOMS_GROUPS;
    *rooms = found && (selection->scope == ROOMS_ALL || str_equal_text(value, "true"));
    if (found && !*rooms && !str_equal_text(value, "false"))
        return call_refuse(call, PROBLEM_PARAMETER, "the value must be true, false or all", "rooms");
    *rooms = *rooms || selection->to.ptr != NULL || selection->with.ptr != NULL;
    if (!*rooms && selection->guest) return call_refuse(call, PROBLEM_FORBIDDEN, GUESTS_LACK_STREAM, "rooms");
    if (!*rooms || !call->lapsed) return true;
    // As an anonymous reader, the client would silently lose its room messages.
    return call_refuse(call, PROBLEM_CREDENTIALS_MISSING,
                       "your session has ended; sign in again to receive room messages", "Cookie");
}

// Returns the ROOM_WANTS_... bit of an event, or 0 for an unknown name.
static unsigned event_named(struct str name) {
    static const struct {
        const char *name;
        unsigned bit;
    } events[] = {{"presence", ROOM_WANTS_PRESENCE}, {"members", ROOM_WANTS_MEMBERS},
                  {"updated", ROOM_WANTS_UPDATED},   {"typing", ROOM_WANTS_TYPING},
                  {"threads", ROOM_WANTS_THREADS},   {"details", ROOM_WANTS_DETAILS},
                  {"habits", ROOM_WANTS_HABITS}};
    for (size_t i = 0; i < sizeof events / sizeof *events; i++)
        if (str_equal_text(name, events[i].name)) return events[i].bit;
    return 0;
}

// Reads the parameter `events`. Returns false after it has responded.
static bool take_events(struct call *call, struct room_selection *selection, bool rooms) {
    struct str list;
    bool found;
    if (!call_parameter(call, "events", &found, &list)) return false;
    if (!found || list.len == 0) return true;
    for (size_t start = 0, end = 0; end <= list.len; end++) {
        if (end < list.len && list.ptr[end] != ',') continue;
        struct str name = {list.ptr + start, end - start};
        unsigned event = event_named(name);
        if (event == 0)
            return call_refuse(
                call, PROBLEM_PARAMETER,
                "the events are details, habits, presence, members, threads, updated and typing; "
                "separate them with commas",
                "events");
        selection->events |= event;
        start = end + 1;
    }
    if (selection->events & ROOM_WANTS_DETAILS) {
        if (selection->events & (ROOM_WANTS_PRESENCE | ROOM_WANTS_MEMBERS))
            return call_refuse(call, PROBLEM_PARAMETER,
                               "details replaces presence and members; remove those two", "events");
        selection->events |= ROOM_WANTS_MEMBER_EVENTS;
    }
    if (selection->events & ROOM_WANTS_HABITS && room_name_sees_saved(call))
        selection->events |= ROOM_WANTS_SAVED;
    selection->admin = call_is_admins(call);
    if (!rooms)
        return call_refuse(call, PROBLEM_PARAMETER, "these events belong to rooms; add rooms=all or to=ROOM",
                           "events");
    return true;
}

// `rooms` is NULL for the public stream alone. Returns NULL after it has responded.
static struct follow *subscribe(struct call *call, struct subscriber_ask ask,
                                const struct room_selection *rooms) {
    struct http_worker *worker = call->worker;
    struct uuid account = call->asker == ASKER_ACCOUNT ? call->principal.id : (struct uuid){0};
    struct follow *follow = follow_begin(call);
    if (follow == NULL) return NULL;
    enum subscribe_result result = stream_subscribe(worker->stream, worker->index, ask, rooms, &account,
                                                    call->principal.as_of, &follow->listen);
    if (result == SUBSCRIBE_FAILED) call->conn->doomed = true;
    if (result != SUBSCRIBE_NO_ROOM || rooms == NULL) return follow;
    follow_end(call->conn);
    if (rooms->to.ptr != NULL)
        call_problem(call, PROBLEM_NO_GROUP, publish_reason(PUBLISH_NO_GROUP), "to");
    else
        call_problem(call, PROBLEM_NO_IDENTITY, publish_reason(PUBLISH_NO_USER), "with");
    return NULL;
}

// A misspelled duration is refused. Any other unreadable value can be a foreign cursor, and gets the event `missed`.
static bool take_since(struct call *call, struct str *since) {
    const char *field;
    if (!follow_since(call, since, &field)) return false;
    return !str_equal_text(str_of(field), "since") || quantity_duration_hint(*since)[0] == '\0' ||
           clock_parse_since(*since, 0, &(uint64_t){0}) ||
           call_refuse_duration(call, PROBLEM_PARAMETER,
                                "since must be a duration such as 5m, a time, a message ID or a cursor",
                                field, *since);
}

struct follow *activities_follow(struct call *call, subscriber_write *write) {
    struct subscriber_ask ask = {.write = write, .more = on_more, .send = send_events, .context = call->conn};
    struct room_selection selection;
    struct buf room = {0};
    struct follow *follow = NULL;
    uint64_t heartbeat_s;
    bool rooms;
    if (take_last(call, &ask.last) && take_heartbeat(call, &heartbeat_s) &&
        take_rooms(call, &room, &selection, &rooms) && take_events(call, &selection, rooms) &&
        take_since(call, &ask.since) && credentials_hold(call))
        follow = subscribe(call, ask, rooms ? &selection : NULL);
    if (follow != NULL) follow->heartbeat_ms = heartbeat_s * 1000;
    buf_free(&room);
    return follow;
}

void activities_hear(struct call *call) {
    if (call->worker->draining)
        follow_later(call, "the server is stopping");
    else if (activities_follow(call, call->request->minor > 0 ? write_chunked_event : write_event) != NULL)
        (void)follow_answer(call);
}
