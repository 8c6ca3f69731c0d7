// Converts the texts of a bulk export. They must be UTF-8, as the JSON parser guarantees.
#pragma once

#include "base/buf.h"

// Appends the text as part of one line. Each run of whitespace or control characters becomes one space, and so does the
// gap after earlier contents. `out` grows to at most `most` bytes. Returns 1 if the text was cut, 0 if not, or -1.
int text_append_line(struct buf *out, struct str text, size_t most);

// Appends a message's text without its NUL bytes. Codes such as :tada: become emoji, except in code and in links.
// Returns -1 if out of memory.
int text_append_message(struct buf *out, struct str text);
