// Cleans the names and topics of a bulk export. They must be UTF-8, as the JSON parser guarantees.
#pragma once

#include "base/buf.h"

// Appends the text as part of one line. Each run of whitespace or control characters becomes one space, and so does the
// gap after earlier contents. `out` grows to at most `most` bytes. Returns 1 if the text was cut, 0 if not, or -1.
int text_append_line(struct buf *out, struct str text, size_t most);
