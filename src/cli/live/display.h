// Activities as a person reads them: one line each, for `herald follow`, `herald chat` and the course's form.
//
//   07:15:02 alice: The north gate opens at six
//   07:15:09 bo (Chen 陈): [Add] Image "The breakwater at dawn" to "Pictures of the coast"
//
// Rules, also in herald(1) and in the tests:
//   1. First stands who posted it, by the server's word (authenticated_user); in parentheses, if another, the
//      actor that the activity names.
//   2. Of a Note or a Question, or when one is created or posted, the text is shown; of one that is sensitive
//      its warning, and […]; of one without a text what is attached.
//   3. Of all else its type or verb, in brackets, then what it is about: object, origin, location, target,
//      instrument, text, choices. Of events of GitHub: render/activity.h.
//   4. What says nothing of this is shown as its JSON, or with a type as its fields (wire/activity_fields.h).
//   5. When it was published is told if that was not about when it was said.
//   6. Whatever is not plain text is made so (render/plain.h), and Markdown loses its marks (render/excerpt.h).
#pragma once

#include "base/buf.h"
#include "base/text.h"

#include <stdbool.h>
#include <stdint.h>

struct display;

// language: as in the variable LANG ("de_DE.UTF-8"), NULL for none. NULL: memory is out.
struct display *display_open(const char *language);
void display_close(struct display *display);

struct shown {
    struct str who, what; // plain; until the next call
};

// 0, or -1: memory is out. json: the activity (if it is not JSON, it is shown as text). user: who posted it, said_ms: when.
int display_activity(struct display *display, struct str json, struct str user, int64_t said_ms,
                     struct shown *shown);

// Appends the whole line, without its newline. It begins with when it was said, in the reader's zone; of another day than `now_ms`
// with the date. At most `columns` wide (0: as long as it is), so that no single activity floods a screen. colours: with the
// terminal's colours.
int display_line(const struct shown *shown, int64_t said_ms, int64_t now_ms, size_t columns, bool colours,
                 struct buf *out);

// Appends " [file NAME, SIZE, ID]" for each entry of `files`, a message's JSON array, which may be empty text, and
// " [deleted file NAME]" for each other file that the activity `json` describes. It leaves `struct shown` valid.
// Returns -1 if out of memory.
int display_files(struct display *display, struct str json, struct str files, struct buf *out);

#define DISPLAY_TIME 32
// "07:15:02", as at the beginning of a line; "": that year has no date.
void display_time(int64_t said_ms, int64_t now_ms, char text[DISPLAY_TIME]);

// What the environment says of the reader's language; NULL: nothing.
const char *display_language(void);
// True when colours are welcome: NO_COLOR is not set (or empty) and TERM is not dumb.
bool display_colours(void);
