// The changes of a user's unread marks, saved messages, favourites and status (store/messages/habits.h).
//
//   kind          reads
//   MARK          .author, .room and .id of change.message, extension.thread and `credential`. The thread is 0 for the
//                 room's timeline, and the ID is 0 to clear the mark.
//   SAVE, UNSAVE  the same fields as PIN
//   FAVORITE, UNFAVORITE
//                 .author and .room of change.message, and `credential`
//   STATUS_PUT    `uuid`, `credential`, and a struct user_status in `value`. Without `credential`, an admin must ask
//                 for it, and the status must be empty.
//
// All can end with CREDENTIAL or ABSENT. MARK, SAVE and FAVORITE can also end with FULL, and STATUS_PUT with FORBIDDEN.
#pragma once

#include "base/buf.h"

#include <stdint.h>

#define STATUS_CHARACTERS_MAX 100
#define STATUS_TEXT_MAX       (4 * STATUS_CHARACTERS_MAX)

// All zero means that the user has no status. The times are milliseconds since 1970.
struct user_status {
    char text[STATUS_TEXT_MAX + 1];
    int64_t text_until_ms;   // 0 if the text does not expire
    int64_t paused_until_ms; // 0 if notifications are not paused
};

bool user_status_text_is_valid(struct str text);
bool user_status_is_empty(const struct user_status *status);
// Clears the parts that have ended by `now_ms`.
void user_status_expire(struct user_status *status, int64_t now_ms);

// Appends the value of a STATUS_PUT. The text must be valid. Returns -1 if out of memory.
int user_status_encode(const struct user_status *status, struct buf *value);
bool user_status_decode(struct str value, struct user_status *status);

struct change;
struct coder;
// For change.c: encodes or decodes the fields of all these kinds but SAVE and UNSAVE.
void habit_change_code(struct coder *coder, struct change *change);
