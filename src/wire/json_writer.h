// Writes JSON directly into a buffer, with commas and escaping. It allocates nothing else.
//
//   struct json_writer json = json_begin(&out);    {
//   json_put_text(&json, "login", "alice");          "login":"alice",
//   json_begin_array(&json, "groups");               "groups":[
//   json_put_text(&json, NULL, "staff");               "staff"
//   json_end_array(&json);                           ]
//   if (json_end(&json) != 0) ...                  }
//
// `name` is the field's name inside an object, and NULL inside an array. It is not escaped, so it must not
// come from a user. Strings must be valid UTF-8. Running out of memory is reported once, by json_end.
#pragma once

#include "base/buf.h"
#include "base/uuid.h"

struct json_writer {
    struct buf *out;
    size_t start; // the length of `out` before the first byte was written
    bool follows; // The current object or array already has an element.
    bool failed;
};

// Starts an object at the end of `out`.
struct json_writer json_begin(struct buf *out);
// Closes that object. Returns -1 if memory ran out at any point, and `out` is then as it was before.
int json_end(struct json_writer *json);

void json_begin_object(struct json_writer *json, const char *name);
void json_end_object(struct json_writer *json);
void json_begin_array(struct json_writer *json, const char *name);
void json_end_array(struct json_writer *json);

void json_put_str(struct json_writer *json, const char *name, struct str value);
void json_put_text(struct json_writer *json, const char *name, const char *value); // NULL writes null.
void json_put_int(struct json_writer *json, const char *name, int64_t value);
void json_put_bool(struct json_writer *json, const char *name, bool value);
void json_put_uuid(struct json_writer *json, const char *name, const struct uuid *value);
void json_put_time(struct json_writer *json, const char *name, int64_t wall_ms); // in RFC 3339 format
// Writes a value that already is valid JSON.
void json_put_raw(struct json_writer *json, const char *name, struct str value);
// Writes the space-separated `words` as an array of strings.
void json_put_words(struct json_writer *json, const char *name, const char *words);
