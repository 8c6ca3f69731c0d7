// A streaming JSON writer. See json_writer.h.
#include "wire/json_writer.h"

#include "base/clock.h"
#include "wire/json.h"

#include <string.h>

static void append(struct json_writer *json, const char *text) {
    if (buf_append_text(json->out, text) != 0) json->failed = true;
}

static void begin_value(struct json_writer *json, const char *name) {
    if (json->follows) append(json, ",");
    json->follows = true;
    if (name == NULL) return;
    append(json, "\"");
    append(json, name);
    append(json, "\":");
}

static void open_bracket(struct json_writer *json, const char *name, const char *bracket) {
    begin_value(json, name);
    append(json, bracket);
    json->follows = false;
}

static void close_bracket(struct json_writer *json, const char *bracket) {
    append(json, bracket);
    json->follows = true;
}

struct json_writer json_begin(struct buf *out) {
    struct json_writer json = {.out = out, .start = out->len};
    json_begin_object(&json, NULL);
    return json;
}

int json_end(struct json_writer *json) {
    json_end_object(json);
    if (!json->failed) return 0;
    buf_truncate(json->out, json->start);
    return -1;
}

void json_begin_object(struct json_writer *json, const char *name) {
    open_bracket(json, name, "{");
}

void json_end_object(struct json_writer *json) {
    close_bracket(json, "}");
}

void json_begin_array(struct json_writer *json, const char *name) {
    open_bracket(json, name, "[");
}

void json_end_array(struct json_writer *json) {
    close_bracket(json, "]");
}

void json_put_raw(struct json_writer *json, const char *name, struct str value) {
    begin_value(json, name);
    if (buf_append_str(json->out, value) != 0) json->failed = true;
}

void json_put_str(struct json_writer *json, const char *name, struct str value) {
    begin_value(json, name);
    if (json_write_text(json->out, value) != 0) json->failed = true;
}

void json_put_text(struct json_writer *json, const char *name, const char *value) {
    if (value == NULL)
        json_put_raw(json, name, STR("null"));
    else
        json_put_str(json, name, str_of(value));
}

void json_put_int(struct json_writer *json, const char *name, int64_t value) {
    json_put_raw(json, name, value < 0 ? STR("-") : STR(""));
    if (buf_append_u64(json->out, value < 0 ? 0 - (uint64_t)value : (uint64_t)value) != 0)
        json->failed = true;
}

void json_put_bool(struct json_writer *json, const char *name, bool value) {
    json_put_raw(json, name, value ? STR("true") : STR("false"));
}

void json_put_uuid(struct json_writer *json, const char *name, const struct uuid *value) {
    char text[UUID_TEXT_SIZE];
    uuid_format(value, text);
    json_put_text(json, name, text);
}

void json_put_time(struct json_writer *json, const char *name, int64_t wall_ms) {
    char text[CLOCK_RFC3339_SIZE];
    clock_rfc3339(wall_ms, text);
    json_put_text(json, name, text);
}

void json_put_words(struct json_writer *json, const char *name, const char *words) {
    json_begin_array(json, name);
    while (*words != '\0') {
        size_t len = strcspn(words, " ");
        if (len > 0) json_put_str(json, NULL, (struct str){words, len});
        words += len + (words[len] == ' ');
    }
    json_end_array(json);
}
