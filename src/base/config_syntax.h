// The lines and values of herald.conf. The server validates the whole file, and `herald` looks up one option.
//
//   data = "/srv/disk # 1"   # ours
//          └─ quoted ────┘   └ comment
#pragma once

#include "base/buf.h"
#include "base/text.h"

// Like text_line, but a line may end with LF, CR LF or CR.
bool config_take_line(struct str *text, struct str *line);
// Advances *text past the next line that sets `key`, or returns false. *written still has its quotes and comment.
bool config_take_option(struct str *text, const char *key, struct str *written);

// Removes the quotes and the comment of a value in place. Returns true if a comment ended an unquoted value.
bool config_unquote(char *text);
// Appends `value`, in quotes if config_unquote would otherwise change it. Returns -1 if out of memory.
int config_quote(struct buf *out, struct str value);
