// What is typed, as an activity.
#pragma once

#include "base/buf.h"
#include "cli/live/call.h"
#include "wire/value.h"

#include <stdbool.h>
#include <stdint.h>

// Returns the actor of the command's notes. It is NULL with an access token, whose user only the server knows.
const char *note_actor(const struct args *args);

// Returns whether the single message of `herald post` is a note, and not JSON that the user has supplied.
bool note_is_posted(const struct args *args);

// Appends an Activity Streams 2.0 Create of a Note, plain text, by `user` (NULL for no actor). With `now_ms` 0 it has no `published`
// field, so that a repeated command produces the same content. -1: memory is out.
int note_write(struct buf *out, struct str text, const char *user, int64_t now_ms);

// Works like note_write, but invalid UTF-8 is reported and replaced.
int note_write_mended(struct buf *out, struct str text, const char *user, int64_t now_ms);
// Does the same for the arguments from index `first` on.
int note_write_words(struct buf *out, const struct args *args, size_t first, const char *user,
                     int64_t now_ms);

// Adds JSON fields, which may be empty text, to the note at the end of `out`. Returns -1 if out of memory.
int note_add_fields(struct buf *out, struct str fields);
// Adds `attachment` to the note at the end of `out`. `objects` are JSON objects, separated by commas. Returns -1 if
// out of memory.
int note_add_attachments(struct buf *out, struct str objects);
// Adds the fields that outlast an edit to the note at the end of `out`: the message that it answers, and the
// descriptions of its remaining files. `message` is an entry of the history. Returns -1 if out of memory.
int note_add_kept_fields(struct buf *out, struct parser *parser, const struct value *message);

// Appends `text` with U+FFFD for each byte that is no UTF-8. -1: memory is out.
int note_mend(struct buf *out, struct str text);

bool note_is_blank(struct str line); // white space alone is nothing to publish

// Publishes a line, to the room of the arguments if they name one: as it is if it is JSON or meant to be (meant_begins), else, if
// `notes`, as a note of their user. It is not blank. Returns as call_publish does.
int note_publish(struct live_call *call, struct str line, bool notes, struct buf *scratch);

// --- JSON ----------------------------------------------------------------------------------------------
// Whether a line is JSON, or was meant to be, and whether its value goes on in the next one, as jq and others print it.
// By brackets and quotes alone: whether it is right, its reader says.

// What is open behind the lines so far. Zeroed: nothing.
struct meant {
    struct buf open; // a bracket each
    char last;       // character that is not blank
};

// It begins as an object does, or as an array of them. "{x} has left" and "[warning]" are texts.
bool meant_begins(struct str line);
bool meant_take(struct meant *meant, struct str line); // true: the value goes on
// Whether `line` can belong to the value that goes on: what was cut off must not take along all that follows.
bool meant_fits(const struct meant *meant, struct str line);
void meant_reset(struct meant *meant);
