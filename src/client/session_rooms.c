// Handles what a server reports about a session's rooms: acknowledgements, refusals, edits and read markers.
#include "client/session.h"

#include "base/clock.h"
#include "client/plan_connect.h"
#include "client/plan_words.h"
#include "wire/value.h"

#include <string.h>

static const char *server_of(struct herald *session) {
    return plan_server_at(&session->plan, plan_home(&session->plan))->where.text;
}

void session_tell(struct herald *session, const struct herald_event *event) {
    if (events_add(&session->events, event, (struct str){0}) != 0) session->no_memory = true;
}

void session_describe_room(struct herald *session, const struct message *message,
                           struct herald_event *event) {
    struct uuid uuid;
    event->room = message->to.ptr; // The parser terminates its strings.
    event->with = message->with.ptr;
    event->room_uuid = message->room_uuid.ptr;
    event->author = message->author.ptr;
    event->id = message->message_id;
    // Reconnect by UUID from now on, so that the subscription survives a rename.
    if (session->room == NULL || !uuid_parse(message->room_uuid, &uuid)) return;
    uuid_format(&uuid, session->room_uuid);
}

int session_add_message(struct herald *session, const struct message *message, struct herald_event event,
                        struct str user) {
    struct buf files = {0};
    int status = session->reports_files && message->attached != NULL &&
                 (value_write(session->parser, message->attached, &files) || buf_append(&files, "", 1));
    event.files = files.data;
    if (status == 0) status = events_add(&session->events, &event, user);
    buf_free(&files);
    return status ? -1 : 0;
}

void session_resend(struct herald *session, struct buf *out) {
    uint64_t last = outbox_begun(&session->outbox);
    session->receipts.resent = 0;
    if (!session->server_stores) { // This server ignores keys, so a resend could be a duplicate.
        session->plan.doubtful += receipts_drop(&session->receipts, last);
        return;
    }
    if (receipts_resend(&session->receipts, last, out) != 0) session->no_memory = true;
    // The echoes of these messages must not confirm later messages with the same content.
    session->outbox.owed[OUTBOX_ROOM] += session->receipts.resent;
}

// Reports the outcome of a published message. This invalidates the message that the parser holds.
static void tell_outcome(struct herald *session, struct herald_event event, struct outbox_line line) {
    struct err err;
    const char *room = line.room.len > 0 ? value_text(value_read(session->parser, line.room, &err)).ptr : "";
    if (room == NULL) {
        session->no_memory = true;
        return;
    }
    event.server = server_of(session);
    event.json = line.activity.ptr;
    event.json_len = line.activity.len;
    event.number = line.number;
    event.room = line.direct ? "" : room;
    event.with = line.direct ? room : "";
    session_tell(session, &event);
}

void session_tell_left_out(struct herald *session, struct outbox_line line, struct str words,
                           struct str code) {
    char why[PLAN_TROUBLE_SIZE] = "", short_code[PLAN_TROUBLE_SIZE] = "";
    struct herald_event event = {.kind = HERALD_LEFT_OUT, .text = why, .code = short_code};
    struct receipt *receipt = receipts_find_number(&session->receipts, line.number);
    plan_add_words(why, sizeof why, words);
    if (code.len > 0) plan_add_words(short_code, sizeof short_code, code);
    if (receipt != NULL) {
        event.key = receipt->key;
        line = outbox_parts(&session->outbox, receipt->line, receipt->number);
    }
    tell_outcome(session, event, line);
    if (receipt != NULL) receipts_remove(&session->receipts, receipt);
}

// Returns the keyed message that a line of the server refers to, or NULL if the session has not sent it.
static struct receipt *find_sent(const struct herald *session, const struct message *message) {
    struct receipt *receipt =
        message->key.len > 0 ? receipts_find_key(&session->receipts, message->key) : NULL;
    uint64_t last_whole = outbox_begun(&session->outbox) - (session->outbox.within ? 1 : 0);
    return receipt != NULL && receipt->number <= last_whole ? receipt : NULL;
}

static void take_stored(struct herald *session, const struct message *message) {
    struct receipt *receipt = find_sent(session, message);
    if (receipt == NULL) return;
    struct herald_event event = {.kind = HERALD_STORED, .id = message->stored, .key = receipt->key};
    tell_outcome(session, event, outbox_parts(&session->outbox, receipt->line, receipt->number));
    outbox_confirm(&session->outbox, receipt->number);
    receipts_remove(&session->receipts, receipt);
}

// Returns true if the message may be stored although the server has refused it.
static bool is_undecided(const struct receipt *receipt, struct str code) {
    return str_equal_text(code, "outcome_unknown") ||
           (receipt->resent && str_equal_text(code, "storage_unavailable"));
}

static void tell_not_edited(struct herald *session, const struct message *message) {
    char why[PLAN_TROUBLE_SIZE] = "";
    plan_add_words(why, sizeof why, message->refused);
    session_tell(session, &(struct herald_event){.kind = HERALD_KEPT,
                                                 .text = why,
                                                 .code = message->code.ptr,
                                                 .origin = message->name.id.ptr,
                                                 .number = message->name.last});
}

bool session_take_refused(struct herald *session, const struct message *message) {
    const struct receipt *receipt = find_sent(session, message);
    if (message->number == 0) { // The request was an edit or a read marker.
        if (session->has_edited && message->name.id.len > 0) tell_not_edited(session, message);
        return session->has_edited;
    }
    if (receipt != NULL && is_undecided(receipt, message->code)) {
        // Reconnecting resends the messages in order, after a delay, and possibly to a node that has quorum.
        plan_closed(&session->plan, plan_home(&session->plan), "the server cannot store messages right now",
                    false, clock_monotonic_ms());
        return true;
    }
    if (receipt != NULL && receipt->resent) {
        session->outbox.left_out = receipt->number;
        session_tell_left_out(session, (struct outbox_line){.number = receipt->number}, message->refused,
                              message->code);
        return true;
    }
    if (message->number <= session->receipts.resent) return false;
    uint64_t nth = message->number - session->receipts.resent;
    struct outbox_line line = outbox_nth(&session->outbox, nth);
    if (line.number == 0) return false;
    session_tell_left_out(session, line, message->refused, message->code);
    outbox_pass(&session->outbox, nth);
    return true;
}

void session_take_room_notice(struct herald *session, const struct message *message) {
    struct herald_event event = {.cursor = message->cursor.ptr};
    if (message->stored > 0 || message->not_stored) {
        take_stored(session, message);
    } else if (session->updates && message->edited.id.len > 0 && message->activity != NULL) {
        event.kind = HERALD_EDITED;
        session_tell_activity(session, message, &message->edited, event);
    } else if (session->updates && message->read > 0) {
        session_describe_room(session, message, &event);
        event.kind = HERALD_MARKED_READ;
        event.id = message->read;
        session_tell(session, &event);
    } else if (session->updates && message->changed.len > 0) {
        event.kind = HERALD_ROOMS_CHANGED;
        session_tell(session, &event);
    }
}
