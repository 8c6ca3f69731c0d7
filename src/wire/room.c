// Encodes the protocol messages for rooms. See room.h.
#include "wire/room.h"

#include "wire/json.h"

#include <inttypes.h>

static void put_uuid(struct json_line *line, const char *field, const struct uuid *uuid) {
    char text[UUID_TEXT_SIZE];
    uuid_format(uuid, text);
    json_line_text(line, field, (struct str){text, UUID_TEXT_SIZE - 1});
}

static void put_json(struct json_line *line, const char *field, struct str json) {
    json_line_name(line, field);
    if (line->status == 0) line->status = buf_append_str(line->out, json);
}

// --- to clients --------------------------------------------------------------------------------------------

static void put_room(struct json_line *line, const struct room_event *event) {
    json_line_text(line, event->direct ? "with" : "to", event->room_name);
    put_uuid(line, event->direct ? "peer" : "group", &event->room);
}

static void put_id(struct json_line *line, const char *field, uint64_t id) {
    if (id != 0)
        json_line_number(line, field, id);
    else
        put_json(line, "stored", STR("false"));
}

static void put_annotations(struct json_line *line, const struct room_event *event) {
    if (event->annotations.len == 0) return;
    json_line_raw(line, ",");
    if (line->status == 0) line->status = buf_append_str(line->out, event->annotations);
}

static void put_message(struct json_line *line, const struct room_event *event, const char *id_field,
                        const char *name_field) {
    put_room(line, event);
    put_id(line, id_field, event->id);
    put_uuid(line, "author", &event->author);
    json_line_number(line, "at", event->at_ms);
    json_line_run(line, name_field, &event->name);
    if (event->thread != 0) json_line_number(line, "thread", event->thread);
    if (event->in_room) put_json(line, "in_room", STR("true"));
    put_json(line, "activity", event->activity);
    put_annotations(line, event);
}

// The events that a client must ask for have the same name and the same data over SSE and WebSocket.
static const char *optional_event_name(const struct room_event *event) {
    static const char *const names[] = {[ROOM_EVENT_PRESENCE] = "presence", [ROOM_EVENT_MEMBERS] = "members",
                                        [ROOM_EVENT_UPDATED] = "updated",   [ROOM_EVENT_TYPING] = "typing",
                                        [ROOM_EVENT_DETAILS] = "details",   [ROOM_EVENT_THREAD] = "thread",
                                        [ROOM_EVENT_HABIT] = "habit"};
    return names[event->kind];
}

static void put_optional_event(struct json_line *line, const struct room_event *event) {
    bool has_fields = event->kind == ROOM_EVENT_DETAILS || event->kind == ROOM_EVENT_HABIT;
    json_line_raw(line, "{");
    if (has_fields && uuid_is_nil(&event->room)) {
        if (line->status == 0) line->status = buf_append_str(line->out, event->annotations);
        json_line_raw(line, "}");
        return;
    }
    put_room(line, event);
    if (has_fields) {
        put_annotations(line, event);
    } else if (event->kind == ROOM_EVENT_UPDATED) {
        json_line_number(line, "id", event->id);
        put_annotations(line, event);
    } else if (event->kind == ROOM_EVENT_THREAD) {
        json_line_number(line, "thread", event->thread);
        put_json(line, "following", event->state ? STR("true") : STR("false"));
        json_line_number(line, "read", event->id);
        json_line_number(line, "unread", event->unread);
    } else if (event->kind == ROOM_EVENT_TYPING) {
        put_uuid(line, "author", &event->author);
    } else {
        put_uuid(line, "user", &event->author);
        put_json(line, event->kind == ROOM_EVENT_PRESENCE ? "online" : "joined",
                 event->state ? STR("true") : STR("false"));
    }
    json_line_raw(line, "}");
}

// In a HERALD line, the field `id` is a string that identifies a server, so a message's ID is in `message`.
int room_write_line(struct buf *out, const struct room_event *event, struct str cursor) {
    enum command command = event->kind == ROOM_EVENT_MESSAGE ? COMMAND_ROOM_BROADCAST : COMMAND_HERALD;
    struct json_line line = json_line_begin(out, command_name(command));
    switch (event->kind) {
    case ROOM_EVENT_MESSAGE: put_message(&line, event, "id", "name"); break;
    case ROOM_EVENT_EDITED: put_message(&line, event, "message", "edited"); break;
    case ROOM_EVENT_DELETED:
        json_line_run(&line, "gone", &event->name);
        put_room(&line, event);
        json_line_number(&line, "message", event->id);
        if (event->thread != 0) json_line_number(&line, "thread", event->thread);
        break;
    case ROOM_EVENT_READ:
        json_line_number(&line, "read", event->id);
        put_room(&line, event);
        break;
    case ROOM_EVENT_STORED:
        put_id(&line, "stored", event->id);
        json_line_text(&line, "key", event->key);
        break;
    case ROOM_EVENT_MISSED: json_line_text(&line, "missed", STR("rooms")); break;
    case ROOM_EVENT_CHANGED: json_line_text(&line, "changed", STR("rooms")); break;
    case ROOM_EVENT_HEARTBEAT: put_json(&line, "heartbeat", STR("true")); break;
    case ROOM_EVENT_PRESENCE:
    case ROOM_EVENT_MEMBERS:
    case ROOM_EVENT_UPDATED:
    case ROOM_EVENT_TYPING:
    case ROOM_EVENT_THREAD:
    case ROOM_EVENT_HABIT:
    case ROOM_EVENT_DETAILS:
        json_line_name(&line, optional_event_name(event));
        put_optional_event(&line, event);
        break;
    }
    json_line_text(&line, "cursor", cursor);
    return json_line_end(&line);
}

int room_format_sse(struct buf *out, const struct room_event *event) {
    struct json_line line = {.out = out, .start = out->len};
    switch (event->kind) {
    case ROOM_EVENT_MESSAGE:
    case ROOM_EVENT_EDITED:
        json_line_raw(&line,
                      event->kind == ROOM_EVENT_EDITED ? "event: edited\ndata: {" : "event: room\ndata: {");
        put_message(&line, event, "id", "name");
        json_line_raw(&line, "}\n");
        break;
    case ROOM_EVENT_DELETED:
        json_line_raw(&line, "event: gone\ndata: [");
        if (line.status == 0) line.status = json_write_text(out, event->name.id);
        if (line.status == 0) line.status = buf_printf(out, ",%" PRIu64 "]\n", event->name.last);
        // Clients take all of `data` as the name, and SSE parsers skip fields that they do not know.
        if (line.status == 0 && event->thread != 0)
            line.status = buf_printf(out, "thread: %" PRIu64 "\n", event->thread);
        break;
    case ROOM_EVENT_READ:
        json_line_raw(&line, "event: read\ndata: {");
        put_room(&line, event);
        json_line_number(&line, "read", event->id);
        json_line_raw(&line, "}\n");
        break;
    case ROOM_EVENT_MISSED: json_line_raw(&line, "event: missed\ndata: \"rooms\"\n"); break;
    case ROOM_EVENT_CHANGED: json_line_raw(&line, "event: changed\ndata: \"rooms\"\n"); break;
    case ROOM_EVENT_PRESENCE:
    case ROOM_EVENT_MEMBERS:
    case ROOM_EVENT_UPDATED:
    case ROOM_EVENT_TYPING:
    case ROOM_EVENT_THREAD:
    case ROOM_EVENT_HABIT:
    case ROOM_EVENT_DETAILS:
        json_line_raw(&line, "event: ");
        json_line_raw(&line, optional_event_name(event));
        json_line_raw(&line, "\ndata: ");
        put_optional_event(&line, event);
        json_line_raw(&line, "\n");
        break;
    case ROOM_EVENT_STORED:
    case ROOM_EVENT_HEARTBEAT: break; // An event without data still updates the browser's Last-Event-ID.
    }
    json_line_raw(&line, "\n");
    return line.status;
}

int room_write_refused(struct buf *out, const struct room_refusal *refusal) {
    struct json_line line = json_line_begin(out, command_name(COMMAND_HERALD));
    json_line_text(&line, "refused", str_of(refusal->reason));
    json_line_text(&line, "code", str_of(refusal->code));
    if (refusal->number != 0) json_line_number(&line, "number", refusal->number);
    if (refusal->key.len > 0) json_line_text(&line, "key", refusal->key);
    if (refusal->name.id.len > 0) json_line_run(&line, "name", &refusal->name);
    return json_line_end(&line);
}

// --- between nodes -----------------------------------------------------------------------------------------

int room_write_live(struct buf *out, const struct live_header *header, uint64_t sequence, uint64_t at_ms,
                    struct str activity) {
    struct json_line line = json_line_begin(out, command_name(COMMAND_ROOM_BROADCAST));
    put_uuid(&line, header->direct ? "with" : "to", &header->room);
    put_uuid(&line, "author", &header->author);
    json_line_number(&line, "generation", header->generation);
    json_line_number(&line, "clock", header->clock);
    json_line_number(&line, "run", header->run);
    json_line_number(&line, "sequence", sequence);
    json_line_number(&line, "at", at_ms);
    if (header->typing) put_json(&line, "typing", STR("true"));
    put_json(&line, "activity", activity);
    return json_line_end(&line);
}

bool room_read_live(const struct message *message, struct live_header *header) {
    *header = (struct live_header){.generation = message->generation,
                                   .clock = message->clock,
                                   .run = message->by,
                                   .direct = message->with.ptr != NULL,
                                   .typing = message->typing};
    return message->sequence != 0 && uuid_parse(message->author, &header->author) &&
           uuid_parse(header->direct ? message->with : message->to, &header->room);
}
