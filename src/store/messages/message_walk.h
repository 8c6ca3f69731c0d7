// Lists the rows of several rooms in the order of their IDs, for history, searches and subscribers that catch up.
//
// A walk reads IDs only from the indexes of its rooms, so other rooms do not affect its work:
//
//   room 1 ─► filter by author and files ─┐
//   room 2 ─► filter by author and files ─┴─► merge ─► read the row ─► access check ─► callback
//
// A room lists its rows, or its pins, or the candidates of the search index.
// store_messages_in (messages.h) is a walk that runs once.
#pragma once

#include "store/messages/messages.h"

struct message_walk;

// Copies the views. `query` must outlive the walk, which updates it. Returns NULL on error.
struct message_walk *message_walk_open(struct store *store, const struct room_view *views, size_t count,
                                       struct message_query *query, struct err *err);
// Continues until the query has finished, the callback or `should_pause` ends the run, or it has examined `scan_max` rows.
// Returns the number of rows that it has passed to `each`, or -1.
//
// Each run may be in another snapshot. The walk then omits newer IDs, and the caller must check whether the views
// still hold.
int message_walk_run(struct message_walk *walk, message_callback *each, void *context, struct err *err);
// Skips the remaining rows of a room. The callback may call this.
void message_walk_leave(struct message_walk *walk, int64_t room);
void message_walk_close(struct message_walk *walk); // NULL is allowed.

// For searches. Raises a reader's page cache from 2 MiB to 32 MiB.
// SQLite empties it after any write. Returns 0 or -1.
int store_enlarge_cache(struct store *reader, struct err *err);
