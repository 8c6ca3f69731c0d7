// A message's Markdown as one line of plain text, for notifications and the terminal.
//
//   **Lunch** at `12`, @ann?            ──►   Lunch at 12, @Ann Lee?
//   # [Build 7](https://ci.example/7)   ──►   Build 7 (ci.example)
//   a table                             ──►   Host | State; db1 | down
//
// The marks of lists, tasks, quotes and deleted text stay, because the text could mean something else without them.
// `excerpt` in src/web/chat/chat_format.js has the same rules, and tests/data/excerpts.json has the cases for both.
// Unlike the web UI, this module spells out invisible controls (plain.h).
#pragma once

#include "base/buf.h"

#define EXCERPT_LENGTH 160 // characters, without the ellipsis

// Returns 1 if the user exists, 0 if not, and -1 on failure. With 1, it may append a full name to `out`.
typedef int excerpt_lookup(const struct login *login, struct buf *out, void *context);

// Replaces `out` with the start of a text from a verbatim activity_reader, with full names. The cut never falls within
// the host of a link. Returns -1 if out of memory or if `lookup` fails.
int excerpt_write(struct buf *out, struct str text, excerpt_lookup *lookup, void *context);
// Appends the whole text for a terminal, where users cannot open the original. It therefore keeps usernames, the
// backticks of code, and the whole address of each link. Returns -1 if out of memory.
int excerpt_append_whole(struct buf *out, struct str text);
// Returns the offset at which to cut a line so that at most `end` bytes remain. That is before an address whose host
// would be cut, because the start of bank.example.evil.example would mislead.
size_t excerpt_cut(struct str line, size_t end);
// Keeps at most `length` characters, and replaces the rest with an ellipsis. Returns -1 if out of memory.
int excerpt_shorten(struct buf *text, size_t length);
