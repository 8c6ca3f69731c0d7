// Reads a stream of messages in the format of Server-Sent Events. See event_stream.h.
#include "cli/live/event_stream.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define LINE_MAX_BYTES (65u << 20) // enough for the largest max_message

static uint64_t number_of(const struct value *value) {
    uint64_t number;
    return text_parse_u64(value_text(value), &number) ? number : 0;
}

// The parser terminates its strings.
static const char *string_of(const struct value *value) {
    return value_kind(value) == VALUE_TEXT ? value_text(value).ptr : "";
}

static void read_name(const struct value *name, struct herald_event *event) {
    struct value_walk parts = value_walk(name);
    event->origin = string_of(value_next(&parts));
    event->number = number_of(value_next(&parts));
}

int event_stream_describe(struct parser *parser, const struct value *message, struct buf *activity,
                          struct herald_event *event) {
    const struct value *content = value_member(message, "activity"), *files = value_member(message, "files");
    bool direct = value_member(message, "with") != NULL;
    buf_truncate(activity, 0);
    if (content == NULL || value_write(parser, content, activity) != 0) return -1;
    event->json_len = activity->len;
    if ((files != NULL && value_write(parser, files, activity) != 0) || buf_append(activity, "", 1) != 0)
        return -1;
    event->json = activity->data;
    event->files = activity->data + event->json_len;
    event->user = string_of(value_member(content, "authenticated_user"));
    event->room = string_of(value_member(message, "to"));
    event->with = string_of(value_member(message, "with"));
    event->room_uuid = string_of(value_member(message, direct ? "peer" : "group"));
    event->author = string_of(value_member(message, "author"));
    event->id = number_of(value_member(message, "id"));
    event->at_ms = number_of(value_member(message, "at"));
    read_name(value_member(message, "name"), event);
    return 0;
}

static uint64_t count_missed(const struct value *servers) {
    struct value_walk walk = value_walk(servers);
    uint64_t count = 0;
    for (const struct value *server; (server = value_next(&walk)) != NULL;)
        count += number_of(value_member(server, "count"));
    return count;
}

static int dispatch(struct event_stream *stream) {
    struct herald_event event = {.kind = HERALD_PLACE, .cursor = stream->cursor};
    struct err err;
    char digits[24] = "";
    bool edited = strcmp(stream->name, "edited") == 0;
    bool is_message = edited || stream->name[0] == '\0' || strcmp(stream->name, "room") == 0;
    const struct value *data = value_read(stream->parser, buf_str(&stream->data), &err);
    if (is_message && stream->data.len > 0) {
        event.kind = edited ? HERALD_EDITED : HERALD_ACTIVITY;
        if (event_stream_describe(stream->parser, data, &stream->activity, &event) != 0) return -1;
    } else if (strcmp(stream->name, "gone") == 0) {
        event.kind = HERALD_GONE;
        read_name(data, &event);
    } else if (strcmp(stream->name, "missed") == 0) {
        uint64_t count = count_missed(data);
        event.kind = value_kind(data) == VALUE_ARRAY ? HERALD_MISSED : HERALD_MISSED_ROOMS;
        if (count > 0) (void)snprintf(digits, sizeof digits, "%" PRIu64, count);
        event.text = digits;
    }
    if (event.kind != HERALD_PLACE || stream->cursor[0] != '\0') stream->take(stream->context, &event);
    stream->cursor[0] = stream->name[0] = '\0';
    buf_truncate(&stream->data, 0);
    return 0;
}

static bool is_field(struct str line, const char *prefix, struct str *value) {
    size_t len = strlen(prefix);
    if (line.len < len || memcmp(line.ptr, prefix, len) != 0) return false;
    *value = (struct str){line.ptr + len, line.len - len};
    return true;
}

// A cursor is sent back in a header, so it must not contain control characters.
static bool is_printable(struct str text) {
    for (size_t i = 0; i < text.len; i++)
        if (text.ptr[i] <= ' ' || text.ptr[i] > '~') return false;
    return true;
}

// Herald writes the data of an event on one line.
static int take_line(struct event_stream *stream, struct str line) {
    struct str value;
    if (line.len == 0) return dispatch(stream);
    if (is_field(line, "id: ", &value))
        return is_printable(value) && str_copy(value, stream->cursor, sizeof stream->cursor) ? 0 : -1;
    if (is_field(line, "event: ", &value) && !str_copy(value, stream->name, sizeof stream->name))
        (void)str_copy(STR("unknown"), stream->name, sizeof stream->name);
    if (!is_field(line, "data: ", &value)) return 0;
    buf_truncate(&stream->data, 0);
    return buf_append_str(&stream->data, value);
}

int event_stream_read(struct event_stream *stream, struct str bytes) {
    struct str line;
    enum frame_result result;
    while ((result = framer_next(&stream->framer, &bytes, &line)) == FRAME_LINE)
        if (take_line(stream, line) != 0) return -1;
    return result == FRAME_MORE ? 0 : -1;
}

void event_stream_reset(struct event_stream *stream) {
    framer_fini(&stream->framer);
    framer_init(&stream->framer, LINE_MAX_BYTES);
    stream->cursor[0] = stream->name[0] = '\0';
    buf_free(&stream->data);
    buf_free(&stream->activity);
}
