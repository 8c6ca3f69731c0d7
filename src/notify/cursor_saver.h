// The sender's cursors that are newer in memory than in the database. It does no I/O.
//
//   cursor_saver_set ──► unsaved ── cursor_saver_take ──► proposed ── cursor_saver_settle ──► forgotten, or unsaved again
#pragma once

#include "wire/send_cursor.h"

struct cursor_saver { // It starts as zeros.
    struct unsaved_cursor *cursors;
};

// Records the new value of a cursor. Returns -1 if memory runs out.
int cursor_saver_set(struct cursor_saver *saver, const struct send_cursor *cursor);
// Returns the recorded value of a cursor, or NULL if the database has its latest value.
const struct send_cursor *cursor_saver_find(const struct cursor_saver *saver, const struct uuid *id);
// Appends the recorded cursors to `value`, as many as fit into one change. Returns -1 if memory runs out.
int cursor_saver_take(struct cursor_saver *saver, struct buf *value);
// Reports the outcome of the change with the cursors that were taken last.
void cursor_saver_settle(struct cursor_saver *saver, bool saved);
void cursor_saver_fini(struct cursor_saver *saver); // Forgets all cursors. The saver stays usable.
