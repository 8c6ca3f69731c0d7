// The rim of a session: sockets, epoll, lines. What to do is decided in plan.c.
//
// One step: read from whoever has something, tell the plan what became of connections, let it look at the
// clock, and send. Reading comes first, so that a REDIRECT that came with the LOGIN_SUCCESS is seen before
// anything is published; and sending never waits for reading nor the other way round.
#include "client/session.h"

#include "base/clock.h"
#include "base/liveness.h"
#include "client/plan_connect.h"
#include "client/plan_words.h"
#include "wire/activity.h"
#include "wire/client_view.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>

#define FINDER_TAG   (UINT64_C(1) << 63) // in epoll_data: a descriptor of the finder; else a connection's tag
#define MOST_READY   64
#define READS_A_STEP 8u             // of one connection
#define SEND_A_STEP  (1024u * 1024) // bytes of one connection
#define SENT_AT_ONCE (256u * 1024)

static bool is_home(const struct herald *session, unsigned slot) {
    return plan_home(&session->plan) == slot;
}

// --- what the plan does to the world -------------------------------------------------------------------

static void on_found(void *context, uint64_t ticket, const struct spot *spots, unsigned count,
                     const char *why) {
    struct herald *session = context;
    struct client_conn *conn = &session->conns[ticket & CONN_SLOT];
    if (conn->tag == ticket && conn->state == CONN_FINDING)
        conn_found(conn, spots, count, why, clock_monotonic_ms());
}

static void on_dial(void *context, unsigned slot, const struct where *where, unsigned skip) {
    struct herald *session = context;
    struct client_conn *conn = &session->conns[slot];
    uint64_t now = clock_monotonic_ms();
    struct spot spot;
    conn_begin(conn, session->max_message, now + session->connect_timeout_ms);
    conn->spot_next = skip;
    if (session->trust) conn_cloak(conn, session->trust, where);
    if (!where->host[0]) {
        conn_fail(conn, "this is not a valid host name and port");
        return;
    }
    if (where_is_numeric(where, &spot)) {
        conn_found(conn, &spot, 1, "", now);
        return;
    }
    if (!session->finder) session->finder = finder_open(session->epoll, FINDER_TAG, on_found, session);
    if (session->finder)
        finder_find(session->finder, where, conn->tag);
    else
        conn_fail(conn, "cannot resolve host names: check /etc/resolv.conf");
}

static unsigned on_dialled(void *context, unsigned slot) {
    const struct herald *session = context;
    const struct client_conn *conn = &session->conns[slot];
    return conn->spot_next < conn->spot_count ? conn->spot_next : 0;
}

static void on_hang_up(void *context, unsigned slot) {
    struct herald *session = context;
    conn_close(&session->conns[slot]);
}

static bool on_say(void *context, unsigned slot, enum command command, bool bare) {
    struct herald *session = context;
    struct buf *out = &session->conns[slot].out;
    struct str secret = session->secret ? str_of(session->secret) : STR(""); // some want it of anonymous, too
    struct str since = {0};
    if (command == COMMAND_LOGIN && !bare && session->tally.since.len > 0)
        since = buf_str(&session->tally.since);
    const struct room_address room = {str_of(session->room_uuid[0] ? session->room_uuid : session->room),
                                      session->direct};
    int status;
    if (command == COMMAND_LOGOUT)
        status = logout_message(out);
    else if (command == COMMAND_LOGIN && (session->room || session->all_rooms))
        status = room_login_message(str_of(session->user), secret, since, room, out);
    else
        status = message_write_login(out, command, str_of(session->user), secret, since);
    // Tabs before the line's end: we know heartbeats, places and, with the third, cursors; the fourth asks for rooms. They mean nothing to servers of others.
    if (!status && command == COMMAND_LOGIN) {
        out->data[out->len - 1] = '\t';
        status = buf_append_text(out, session->plan.settings.rooms ? "\t\t\t\n"
                                      : session->tally.wants       ? "\t\t\n"
                                                                   : "\t\n");
    }
    if (status) session->no_memory = true;
    session->tally.goes_on = since.len > 0;
    return since.len > 0;
}

// Returns true if a keyed message was sent and is not acknowledged yet.
static bool awaits_receipt(const struct herald *session) {
    return session->receipts.first && session->receipts.first->number <= outbox_begun(&session->outbox);
}

static void on_tell(void *context, const struct herald_event *event) {
    struct herald *session = context;
    struct herald_event told = *event;
    struct str user = {0};
    if (told.kind == HERALD_ENDED && told.status == HERALD_UNREACHABLE && awaits_receipt(session))
        told.status = HERALD_UNKNOWN;
    if (told.kind == HERALD_REGISTERED) told.text = session->secret;
    if (told.kind == HERALD_REGISTERED || told.kind == HERALD_LOGGED_IN) user = str_of(session->user);
    if (told.kind == HERALD_LOGGED_IN) resume_point_enter(&session->tally);
    if (session->no_memory || events_add(&session->events, &told, user)) session->no_memory = true;
}

static bool on_unsent(void *context) {
    struct herald *session = context;
    return outbox_unsent(&session->outbox) > 0 || session->receipts.first;
}

static bool on_said(void *context) {
    struct herald *session = context;
    return outbox_doubtful(&session->outbox) > 0 || awaits_receipt(session);
}

static bool on_moves(void *context, unsigned slot) {
    struct herald *session = context;
    return conn_moves(&session->conns[slot]);
}

static uint64_t on_over(void *context, bool redirected) {
    struct herald *session = context;
    uint64_t last = outbox_begun(&session->outbox);
    // A keyed message is not in doubt, because the next connection resends it.
    uint64_t keyed = receipts_count(&session->receipts, last - outbox_doubtful(&session->outbox), last);
    return outbox_over(&session->outbox, redirected) - (session->plan.settings.once ? 0 : keyed);
}

const struct plan_ops session_plan_ops = {
    .dial = on_dial,
    .dialled = on_dialled,
    .hang_up = on_hang_up,
    .say = on_say,
    .tell = on_tell,
    .unsent = on_unsent,
    .said = on_said,
    .moves = on_moves,
    .over = on_over,
};

// --- reading -------------------------------------------------------------------------------------------

// Protocol: a wrong message is answered by INVALID_MESSAGE and a close. The answer is a courtesy: it goes out
// when it can at once.
static void refuse(struct herald *session, unsigned slot, const char *info) {
    struct client_conn *conn = &session->conns[slot];
    struct buf line = {0};
    char why[sizeof(struct err)];
    size_t sent;
    bool between = conn->out.len == 0 && !(is_home(session, slot) && session->outbox.within);
    if (conn->fd >= 0 && between && message_write_info(&line, COMMAND_INVALID_MESSAGE, info) == 0)
        (void)conn_send(conn, buf_str(&line), &sent);
    buf_free(&line);
    (void)snprintf(why, sizeof why, "sent an invalid message: %s", info);
    plan_closed(&session->plan, slot, why, false, clock_monotonic_ms());
}

static bool is_own(const struct herald *session, struct str user) {
    struct login one, own;
    if (str_equal_text(user, session->user)) return true;
    return login_parse(user, &one, NULL) == 0 && login_parse(str_of(session->user), &own, NULL) == 0 &&
           strcmp(one.fold, own.fold) == 0;
}

// Of `count` activities that began at the server `origin`; 0, "": that is not known.
static void tell_missed(struct herald *session, uint64_t count, const char *origin, const char *cursor) {
    char digits[24] = "";
    if (count > 0) (void)snprintf(digits, sizeof digits, "%" PRIu64, count);
    session_tell(session, &(struct herald_event){
                              .kind = HERALD_MISSED,
                              .server = plan_server_at(&session->plan, plan_home(&session->plan))->where.text,
                              .text = digits,
                              .origin = origin,
                              .cursor = cursor});
}

// Whatever the server says may be the first word behind a login, and may move us on.
static void follow(struct herald *session, const struct message *message) {
    int gap = resume_point_follow(&session->tally, message->cursor);
    if (gap < 0) session->no_memory = true;
    if (gap > 0) tell_missed(session, 0, "", "");
}

void session_tell_activity(struct herald *session, const struct message *message,
                           const struct message_run *name, struct herald_event event) {
    buf_truncate(&session->text, 0);
    if (activity_text(session->parser, message, &session->text)) {
        session->no_memory = true;
        return;
    }
    struct str user = activity_user(message);
    bool in_room = message->command != COMMAND_ACTIVITY_BROADCAST;
    if (event.kind == HERALD_ACTIVITY) {
        bool own = outbox_awaits(&session->outbox) && is_own(session, user);
        outbox_heard(&session->outbox, in_room ? OUTBOX_ROOM : OUTBOX_PUBLIC, buf_str(&session->text), own);
    }
    event.json = session->text.data;
    event.json_len = session->text.len;
    event.cursor = message->cursor.ptr; // texts of JSON are terminated
    event.origin = name->id.ptr;
    event.number = name->last;
    event.at_ms = message->at_ms;
    if (in_room) session_describe_room(session, message, &event);
    if (session_add_message(session, message, event, user)) session->no_memory = true;
    if (session->text.cap > SESSION_INPUT) buf_free(&session->text);
}

static void take_activity(struct herald *session, unsigned slot, const struct message *message) {
    if (!is_home(session, slot)) return; // a server may begin before it says LOGIN_SUCCESS; we do not
    follow(session, message);
    if (message->command != COMMAND_ROOM_BROADCAST) resume_point_hear(&session->tally);
    session_tell_activity(session, message, &message->name, (struct herald_event){.kind = HERALD_ACTIVITY});
}

// Members of its cluster, with blanks between them.
static void take_others(struct herald *session, unsigned slot, struct str others) {
    const char *teller = plan_server_at(&session->plan, slot)->where.text;
    while (others.len > 0) {
        const char *blank = memchr(others.ptr, ' ', others.len);
        size_t len = blank ? (size_t)(blank - others.ptr) : others.len;
        struct where where;
        if (where_parse((struct str){others.ptr, len}, &where)) {
            // A server on loopback has shown no key that the other nodes could be held to.
            if (session->conns[slot].cloak && trust_told(session->trust, where.text, teller))
                session->no_memory = true;
            plan_learn(&session->plan, &where);
        }
        others.ptr += blank ? len + 1 : len;
        others.len -= blank ? len + 1 : len;
    }
}

// Where in what the server passes on we are.
static void take_place(struct herald *session, unsigned slot, const struct message *message) {
    take_others(session, slot, message->others);
    uint64_t missed = resume_point_place(&session->tally, message->herald_id, message->sequence);
    if (message->cursor.len > 0)
        session_tell(session, &(struct herald_event){.kind = HERALD_PLACE, .cursor = message->cursor.ptr});
    else if (missed > 0)
        tell_missed(session, missed, "", "");
}

// What is gone from the memory of the servers. The cursor is behind all of it.
static void take_missed(struct herald *session, const struct message *message) {
    const struct message_runs *missed = &message->missed;
    for (size_t i = 0; i + 1 < missed->count; i++)
        tell_missed(session, missed->of[i].last, missed->of[i].id.ptr, "");
    struct message_run last = missed->count > 0 ? missed->of[missed->count - 1] : (struct message_run){0};
    tell_missed(session, last.last, last.id.ptr, message->cursor.ptr);
}

static void take_gone(struct herald *session, const struct message *message) {
    struct herald_event event = {.kind = HERALD_GONE,
                                 .cursor = message->cursor.ptr,
                                 .origin = message->gone.id.ptr,
                                 .number = message->gone.last};
    session_describe_room(session, message, &event);
    session_tell(session, &event);
}

// What a Herald tells its clients beside activities; of later ones it may be something that we do not know. False: it is another
// message of that name.
static bool take_herald(struct herald *session, unsigned slot, const struct message *message) {
    if (message->command != COMMAND_HERALD || !is_home(session, slot)) return false;
    bool place = message->herald_id.len > 0 && message->sequence > 0;
    if (!place && !session->tally.wants) return false;
    bool rooms = session->plan.settings.rooms;
    if (rooms && message->refused.ptr) return session_take_refused(session, message); // it has no cursor
    follow(session, message);
    if (place)
        take_place(session, slot, message);
    else if (rooms && message->missed_rooms)
        session_tell(session,
                     &(struct herald_event){.kind = HERALD_MISSED_ROOMS,
                                            .server = plan_server_at(&session->plan, slot)->where.text,
                                            .cursor = message->cursor.ptr});
    else if (message->missed.of)
        take_missed(session, message);
    else if (message->gone.id.len > 0)
        take_gone(session, message);
    else if (rooms)
        session_take_room_notice(session, message);
    return true;
}

// It comes back: a question of ours that is refused.
static bool take_kept(struct herald *session, unsigned slot, const struct message *message) {
    if (message->command != COMMAND_ACTIVITY_DELETE || !is_home(session, slot)) return false;
    char why[PLAN_TROUBLE_SIZE] = "";
    plan_add_words(why, sizeof why, message->info);
    session_tell(session, &(struct herald_event){.kind = HERALD_KEPT,
                                                 .text = why,
                                                 .origin = message->name.id.ptr,
                                                 .number = message->name.last});
    return true;
}

// What an HTTP server says to a message of ours.
static bool is_http(struct str line) {
    return line.len > 5 && memcmp(line.ptr, "HTTP/", 5) == 0;
}

// A refused publication is no reason to end. False: it is another message, or not known which one is refused.
static bool leave_out(struct herald *session, unsigned slot, const struct message *message) {
    if (!session->leaves_out || message->command != COMMAND_INVALID_MESSAGE || !is_home(session, slot))
        return false;
    struct outbox_line line = outbox_refused(&session->outbox, resume_point_is_told(&session->tally));
    if (line.number == 0 || (session->receipts.first && session->receipts.first->resent)) return false;
    session_tell_left_out(session, line, message->info, (struct str){0});
    outbox_leave_out(&session->outbox);
    plan_again(&session->plan, clock_monotonic_ms());
    return true;
}

// A word of a room that was not asked for, or that names none, would be taken for a public one: it is a wrong message.
static bool is_heard(const struct herald *session, const struct message *message) {
    if (message->command != COMMAND_ROOM_BROADCAST) return message->command == COMMAND_ACTIVITY_BROADCAST;
    struct str room =
        message->to.len == 0 && (session->all_rooms || session->direct) ? message->with : message->to;
    return session->plan.settings.rooms && room.len > 0 && room.ptr[0];
}

static bool take_other(struct herald *session, unsigned slot, const struct message *message) {
    if (!plan_message(&session->plan, slot, message, clock_monotonic_ms())) return false;
    if (message->command == COMMAND_HERALD && is_home(session, slot)) {
        session->server_stores = message->stores;
        session_resend(session, &session->conns[slot].out);
    }
    (void)take_herald(session, slot, message); // the line with the roll lets us in, and is the place, too
    return true;
}

static void take_line(struct herald *session, unsigned slot, struct str line) {
    struct message message;
    struct err err;
    if (str_equal(line, STR("\t")) && is_home(session, slot)) {
        conn_beat(&session->conns[slot], clock_monotonic_ms());
        return;
    }
    if (message_parse(session->parser, line, &message, &err) != 0) {
        if (err.code == ERR_MEMORY)
            session->no_memory = true;
        else if (is_http(line))
            plan_closed(&session->plan, slot, EVENTS_HTTP_PORT, false, clock_monotonic_ms());
        else
            refuse(session, slot, err.text);
    } else if (is_heard(session, &message)) {
        take_activity(session, slot, &message);
    } else if (!take_herald(session, slot, &message) && !take_kept(session, slot, &message) &&
               !leave_out(session, slot, &message) && !take_other(session, slot, &message)) {
        (void)snprintf(err.text, sizeof err.text, "%s is not expected here", command_name(message.command));
        refuse(session, slot, err.text);
    }
    parser_forget(session->parser);
}

void session_take(struct herald *session, unsigned slot, struct str input) {
    struct client_conn *conn = &session->conns[slot];
    uint32_t serial = conn->serial;
    struct str line;
    if (input.len > 0) conn->heard_ms = clock_monotonic_ms();
    while (conn->serial == serial && !session->no_memory) {
        if (events_full(&session->events)) {
            session->backlog = true;
            if (framer_keep(&conn->framer, &input)) session->no_memory = true;
            return;
        }
        switch (framer_next(&conn->framer, &input, &line)) {
        case FRAME_LINE: take_line(session, slot, line); break;
        case FRAME_MORE: return;
        case FRAME_TOO_LONG: refuse(session, slot, "the line is longer than max_message"); return;
        case FRAME_MEMORY: session->no_memory = true; return;
        }
    }
}

static void read_from(struct herald *session, unsigned slot) {
    struct client_conn *conn = &session->conns[slot];
    uint32_t serial = conn->serial;
    for (unsigned i = 0; i < READS_A_STEP && !events_full(&session->events); i++) {
        size_t got;
        bool in_order;
        enum conn_result result = conn_receive(conn, session->input, SESSION_INPUT, &got, &in_order);
        if (result == CONN_BLOCKED) return;
        if (result == CONN_OVER) {
            char why[sizeof conn->why];
            memcpy(why, conn->why, sizeof why);
            in_order = in_order && framer_held(&conn->framer) == 0;
            plan_closed(&session->plan, slot, why, in_order, clock_monotonic_ms());
            return;
        }
        session_take(session, slot, (struct str){session->input, got});
        if (conn->serial != serial || session->no_memory || got < SESSION_INPUT) return;
    }
}

// Lines that waited in the framer until the program had taken its events.
static void resume(struct herald *session) {
    unsigned home = plan_home(&session->plan);
    if (!session->backlog || events_full(&session->events)) return;
    session->backlog = false;
    if (home != PLAN_SLOTS) session_take(session, home, (struct str){0});
}

// --- sending -------------------------------------------------------------------------------------------

static enum conn_result send_publications(struct herald *session, struct client_conn *conn) {
    for (size_t budget = SEND_A_STEP; budget > 0 && outbox_unsent(&session->outbox) > 0;) {
        struct str bytes = outbox_next(&session->outbox);
        size_t sent;
        if (bytes.len > SENT_AT_ONCE) bytes.len = SENT_AT_ONCE;
        if (bytes.len > budget) bytes.len = budget;
        enum conn_result result = conn_send(conn, bytes, &sent);
        outbox_sent(&session->outbox, sent);
        // A server without `stores` sends no acknowledgements.
        if (!session->server_stores) (void)receipts_drop(&session->receipts, outbox_begun(&session->outbox));
        if (!session->look_ms) session->look_ms = clock_monotonic_ms() + LIVENESS_LOOK_MS;
        if (result != CONN_DONE) return result;
        budget -= sent;
    }
    return CONN_DONE;
}

static void flush(struct herald *session, unsigned slot) {
    struct client_conn *conn = &session->conns[slot];
    if (conn->state != CONN_OPEN) return;
    uint32_t serial = conn->serial;
    enum conn_result result = conn_flush(conn);
    if (result == CONN_DONE && session->plan.phase == PLAN_IN && is_home(session, slot)) {
        result = send_publications(session, conn);
        if (result == CONN_DONE && outbox_unsent(&session->outbox) == 0) {
            plan_sent_all(&session->plan, clock_monotonic_ms()); // LOGOUT, perhaps
            result = conn_flush(conn);
        }
    }
    if (result != CONN_OVER) return;
    // It is broken, but what the server said before is still there to be read, and may say why.
    char why[sizeof conn->why];
    memcpy(why, conn->why, sizeof why);
    read_from(session, slot);
    if (conn->serial == serial && !events_full(&session->events))
        plan_closed(&session->plan, slot, why, false, clock_monotonic_ms());
}

void session_arm(struct herald *session) {
    bool full = events_full(&session->events);
    for (unsigned i = 0; i < PLAN_SLOTS; i++) {
        struct client_conn *conn = &session->conns[i];
        if (conn->state != CONN_OPEN) continue;
        bool unsent =
            session->plan.phase == PLAN_IN && is_home(session, i) && outbox_unsent(&session->outbox) > 0;
        conn_want(conn, !full, conn->out.len > 0 || unsent || conn_holds(conn));
    }
}

// --- stepping ------------------------------------------------------------------------------------------

static bool has_news(const struct client_conn *conn) {
    return conn->state == CONN_FAILED || (conn->state == CONN_OPEN && !conn->announced);
}

static void tell_met(struct herald *session, struct client_conn *conn) {
    if (!conn->met[0]) return;
    struct herald_event event = {.kind = HERALD_MET, .server = conn->server.text, .text = conn->met};
    if (events_add(&session->events, &event, (struct str){0})) session->no_memory = true;
    conn->met[0] = '\0';
}

// Tells the plan what has become of connections. True: something has.
static bool sweep(struct herald *session, uint64_t now) {
    bool news = false;
    for (unsigned i = 0; i < PLAN_SLOTS; i++) {
        struct client_conn *conn = &session->conns[i];
        if (conn_is_opening(conn) && now >= conn->deadline) conn_dial_step(conn, false, now);
        if (!has_news(conn)) continue;
        news = true;
        if (conn->state == CONN_FAILED) {
            char why[sizeof conn->why];
            memcpy(why, conn->why, sizeof why);
            plan_closed(&session->plan, i, why, false, now);
        } else {
            conn->announced = true;
            tell_met(session, conn);
            plan_accepted(&session->plan, i, now);
        }
    }
    return news;
}

static void on_ready(struct herald *session, const struct epoll_event *event) {
    if (event->data.u64 & FINDER_TAG) {
        if (session->finder) finder_ready(session->finder, (int)(uint32_t)event->data.u64, event->events);
        return;
    }
    unsigned slot = (unsigned)(event->data.u64 & CONN_SLOT);
    struct client_conn *conn = &session->conns[slot];
    if (conn->tag != event->data.u64) return; // of a connection that was closed a moment ago
    if (conn_is_opening(conn))
        conn_dial_step(conn, true, clock_monotonic_ms());
    else if (conn->state == CONN_OPEN && (event->events & ~(uint32_t)EPOLLOUT))
        read_from(session, slot);
}

static void look(struct herald *session) {
    struct epoll_event ready[MOST_READY];
    int count = epoll_wait(session->epoll, ready, MOST_READY, 0);
    for (int i = 0; i < count && !session->no_memory; i++) on_ready(session, &ready[i]);
    if (session->finder && finder_timeout(session->finder) == 0) finder_due(session->finder);
}

static uint64_t patience(const struct herald *session) {
    unsigned home = plan_home(&session->plan);
    return home != PLAN_SLOTS ? conn_patience(&session->conns[home]) : UINT64_MAX;
}

static void look_after(struct herald *session, uint64_t now) {
    unsigned home = plan_home(&session->plan);
    if (now >= patience(session)) {
        plan_closed(&session->plan, home, "the server stopped sending heartbeats", false, now);
        return;
    }
    if (!session->look_ms || now < session->look_ms) return;
    bool owes = home != PLAN_SLOTS && liveness_owes(session->conns[home].fd);
    session->look_ms = owes ? now + LIVENESS_LOOK_MS : 0;
    if (owes && liveness_gone(session->conns[home].fd, LIVENESS_GONE_MS))
        plan_closed(&session->plan, home, "the server's host no longer responds", false, now);
}

static void work(struct herald *session) {
    resume(session);
    look(session);
    uint64_t now = clock_monotonic_ms();
    while (sweep(session, now) && !events_full(&session->events)) continue;
    if (!events_full(&session->events)) look_after(session, now);
    if (!events_full(&session->events) && now >= plan_due(&session->plan)) plan_tick(&session->plan, now);
    for (unsigned i = 0; i < PLAN_SLOTS; i++) flush(session, i);
}

void session_step(struct herald *session) {
    session->ended_apart = false;
    if (session->plan.phase == PLAN_ENDED) return;
    if (!session->no_memory) work(session);
    if (session->no_memory)
        plan_abort(&session->plan, HERALD_NO_MEMORY, "out of memory");
    else
        session_arm(session);
}

int session_timeout(const struct herald *session) {
    if (session->ended_apart) return 0;
    if (session->plan.phase == PLAN_ENDED || events_full(&session->events)) return -1;
    uint64_t now = clock_monotonic_ms(), due = plan_due(&session->plan);
    if (session->backlog) return 0;
    if (session->look_ms && session->look_ms < due) due = session->look_ms;
    if (patience(session) < due) due = patience(session);
    for (unsigned i = 0; i < PLAN_SLOTS; i++) {
        const struct client_conn *conn = &session->conns[i];
        if (has_news(conn)) return 0;
        if (conn_is_opening(conn) && conn->deadline < due) due = conn->deadline;
    }
    int timeout = session->finder ? finder_timeout(session->finder) : -1;
    if (due == UINT64_MAX) return timeout;
    uint64_t left = due > now ? due - now : 0;
    if (left > INT32_MAX) left = INT32_MAX;
    return timeout >= 0 && (uint64_t)timeout < left ? timeout : (int)left;
}
