// Turns rows of the message history and of the change log into webhook events. See webhook_events.h.
#include "notify/webhook_events.h"

#include "auth/identity_json.h"
#include "base/clock.h"
#include "store/journal.h"
#include "store/messages/message_json.h"
#include "wire/webhook.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>

#define SCAN_ROWS 256u

struct reading {
    struct store *store;
    struct webhook_search *search;
    struct webhook_event *event;
    struct buf *body;
    struct err *err;
    uint64_t lost; // The search stops after this position, where a gap ends. It is UINT64_MAX without a gap.
    int found;     // the result of webhook_event_next
    union {
        struct room_view room;
        uint64_t epoch;
    };
};

// --- the body ------------------------------------------------------------------------------------------------

static struct json_writer begin_body(struct reading *reading, const char *type) {
    int64_t at_ms = reading->event->at_ms;
    reading->event->type = type;
    buf_truncate(reading->body, 0);
    struct json_writer json = json_begin(reading->body);
    json_put_text(&json, "type", type);
    json_put_time(&json, "timestamp", at_ms != 0 ? at_ms : clock_wall_ms());
    json_begin_object(&json, "data");
    return json;
}

static int end_body(struct reading *reading, struct json_writer *json) {
    json_end_object(json);
    return json_end(json) == 0 ? 1 : err_set(reading->err, ERR_MEMORY, "out of memory");
}

// `skipped` is the ID of the message whose event was given up, or 0 if events are no longer stored.
static int write_missed(struct reading *reading, uint64_t position, uint64_t skipped) {
    *reading->event = (struct webhook_event){.position = position};
    struct json_writer json = begin_body(reading, "missed");
    json_put_text(&json, "reason", skipped != 0 ? "skipped" : "removed");
    if (skipped != 0) json_put_int(&json, "id", (int64_t)skipped);
    if (!uuid_is_nil(&reading->search->room)) json_put_uuid(&json, "group", &reading->search->room);
    return end_body(reading, &json);
}

// Ends a search that found no row with an event.
static int report_gap(struct reading *reading) {
    bool reached = reading->search->finished && reading->lost != UINT64_MAX;
    return reached ? write_missed(reading, reading->lost, 0) : 0;
}

// --- messages ------------------------------------------------------------------------------------------------

struct message_reading {
    struct reading *reading;
    const char *type;
    uint64_t target; // the ID of the message to which the event's notice refers, or 0
};

// Returns NULL for a row that causes no event.
static const char *message_type_of(const struct stored_message *row) {
    if (row->kind == MESSAGE_POSTED && !row->imported && !webhook_wrote_activity(row->body))
        return "message.created";
    if (row->kind == MESSAGE_EDIT_NOTICE) return "message.edited";
    return row->kind == MESSAGE_DELETE_NOTICE ? "message.deleted" : NULL;
}

static bool write_message(const struct stored_message *message, void *context) {
    const struct message_reading *messages = context;
    struct reading *reading = messages->reading;
    struct json_writer json = begin_body(reading, messages->type);
    reading->found =
        message_write_fields(reading->store, &json, message, &reading->room, NULL, reading->err) == 0
            ? end_body(reading, &json)
            : -1;
    return false;
}

static bool take_message(const struct stored_message *row, void *context) {
    struct message_reading *messages = context;
    struct reading *reading = messages->reading;
    if (row->id > reading->lost) return false;
    messages->type = message_type_of(row);
    if (messages->type == NULL) {
        reading->search->position = row->id;
        return true;
    }
    if (row->id == reading->search->skipped) {
        reading->found = write_missed(reading, row->id, row->message);
        return false;
    }
    *reading->event = (struct webhook_event){.position = row->id, .at_ms = row->at_ms, .may_skip = true};
    if (row->message != row->id) messages->target = row->message;
    return write_message(row, messages);
}

// The position passes only the room's own rows, so that the traffic of other rooms causes no writes of the cursor.
static int next_message_event(struct reading *reading) {
    struct webhook_search *search = reading->search;
    struct message_reading messages = {.reading = reading};
    struct message_query query = {.position = search->position, .kinds = UINT_MAX, .scan_max = SCAN_ROWS};
    int exists = store_whole_room(reading->store, &search->room, &reading->room, reading->err);
    if (exists < 0) return -1;
    uint64_t lost = exists ? reading->room.lost : MESSAGE_ID_MAX; // A deleted room ends with one gap.
    reading->lost = lost > search->position ? lost : UINT64_MAX;
    if (exists && store_messages_in(reading->store, &reading->room, 1, &query, take_message, &messages,
                                    reading->err) < 0)
        return -1;
    // A notice has its own time, so the message's row is preferred if it still exists.
    if (reading->found == 1 && messages.target != 0 &&
        store_message(reading->store, STR(""), messages.target, write_message, &messages, reading->err) < 0)
        return -1;
    if (reading->found != 0) return reading->found;
    search->finished = !exists || query.finished || query.position >= reading->lost;
    if (!search->finished) search->position = query.position;
    return report_gap(reading);
}

// --- accounts ------------------------------------------------------------------------------------------------

// Returns NULL for a change that causes no event. General's memberships only record moderators and muted users.
static const char *account_type_of(const struct logged *logged) {
    static const char *const types[UINT8_MAX + 1] = {
        [CHANGE_CREATE] = "account.create",
        [CHANGE_MODIFY] = "account.modify",
        [CHANGE_DELETE] = "account.delete",
        [CHANGE_MEMBER_ADD] = "account.member_add",
        [CHANGE_MEMBER_REMOVE] = "account.member_remove",
        [CHANGE_GROUP_DELETE] = "account.group_delete",
    };
    return room_is_general(&logged->group) ? NULL : types[(uint8_t)logged->kind];
}

// Writes the account as an admin sees it now, or null if it has been deleted.
static int write_identity(struct reading *reading, struct json_writer *json, const struct uuid *uuid) {
    struct account account;
    struct buf text = {0};
    int found = store_find_uuid(reading->store, uuid, &account, NULL, reading->err);
    if (found == 1)
        json->failed |=
            identity_json_write(&text, reading->store, &account, (struct identity_more){.own = true}) != 0;
    json_put_raw(json, "identity", found == 1 ? buf_str(&text) : STR("null"));
    buf_free(&text);
    return found < 0 ? -1 : 0;
}

static bool take_change(const struct logged *logged, void *context) {
    struct reading *reading = context;
    const char *type = account_type_of(logged);
    reading->search->finished = logged->clock > reading->lost;
    if (reading->search->finished) return false;
    if (type == NULL) {
        reading->search->position = logged->clock;
        return true;
    }
    *reading->event = (struct webhook_event){.position = logged->clock, .at_ms = logged->at_ms};
    struct json_writer json = begin_body(reading, type);
    json.failed |= change_write_fields(reading->body, reading->epoch, logged, true) != 0;
    json.follows = true;
    const struct uuid *account = change_is_of_group(logged->kind) ? &logged->member : &logged->uuid;
    bool failed = !uuid_is_nil(account) && write_identity(reading, &json, account) != 0;
    reading->found = failed ? -1 : end_body(reading, &json);
    return false;
}

// The log is complete after meta.changes_after. Earlier rows have been trimmed, or belong to an earlier epoch, at whose
// end changes may have been lost.
static int next_account_event(struct reading *reading) {
    struct webhook_search *search = reading->search;
    struct store_meta meta;
    if (store_meta(reading->store, &meta, reading->err) != 0) return -1;
    reading->epoch = meta.epoch;
    reading->lost = meta.changes_after > search->position ? meta.changes_after : UINT64_MAX;
    int count =
        store_history(reading->store, search->position, SCAN_ROWS, take_change, reading, reading->err);
    if (count < 0 || reading->found != 0) return count < 0 ? -1 : reading->found;
    search->finished |= count < (int)SCAN_ROWS;
    return report_gap(reading);
}

// --- both ----------------------------------------------------------------------------------------------------

int webhook_event_next(struct store *store, struct webhook_search *search, struct webhook_event *event,
                       struct buf *body, struct err *err) {
    struct reading reading = {.store = store, .search = search, .event = event, .body = body, .err = err};
    search->finished = false;
    return uuid_is_nil(&search->room) ? next_account_event(&reading) : next_message_event(&reading);
}

// A restored database can use a position again, but hardly at the same time.
void webhook_event_id(const struct uuid *webhook, const struct webhook_event *event,
                      char id[WEBHOOK_ID_SIZE]) {
    char uuid[UUID_TEXT_SIZE];
    uuid_format(webhook, uuid);
    (void)snprintf(id, WEBHOOK_ID_SIZE, "msg_%s_%" PRIx64 "_%" PRIx64, uuid, event->position,
                   (uint64_t)event->at_ms);
}
