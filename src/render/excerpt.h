// The start of a message as a notification shows it: on one line, without formatting marks, and with full names.
//
//   **Lunch** at `12`, @ann?   ──►   Lunch at 12, @Ann Lee?
//
// The marks of lists, quotes and deleted text stay, because the text could mean something else without them.
// `excerpt` in src/web/chat/chat_format.js has the same rules, and tests/data/excerpts.json has the cases for both.
// Unlike the web UI, this module spells out invisible controls (plain.h).
#pragma once

#include "base/buf.h"

#define EXCERPT_LENGTH 160 // characters, without the ellipsis

// Returns 1 if the user exists, 0 if not, and -1 on failure. With 1, it may append a full name to `out`.
typedef int excerpt_lookup(const struct login *login, struct buf *out, void *context);

// Replaces `out` with the excerpt of a text from a verbatim activity_reader. Returns -1 if out of memory or if
// `lookup` fails.
int excerpt_write(struct buf *out, struct str text, excerpt_lookup *lookup, void *context);
// Replaces everything after `length` characters with an ellipsis. Returns -1 if out of memory.
int excerpt_shorten(struct buf *text, size_t length);
