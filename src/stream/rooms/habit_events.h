// Writes the fields of the event `habit`, which tells a user's other devices of a mark, a saved message or a status.
#pragma once

#include "store/messages/habits.h"

// Appends the event's fields as a JSON object, and gets the user's view of its room unless it is about a status.
// Returns 1, or 0 if the user cannot read the room any more, or -1.
int habit_event_write(struct buf *out, struct store *store, const struct changed_habit *habit,
                      struct room_view *view, struct err *err);
