// Finds the room messages, edits and deletions that only an abandoned database has (conflicts.h), and turns them
// into changes for the cluster's database. Messages bypass the change log, so this module compares the tables:
//
//   find the newest message that both databases have ──► repeat the later bulk deletions ──► import the later rows
//
// merge_files.h adds the files of those rows, and repeats the deletions of single files.
//
// Rules:
//  1. The changes are idempotent, so an interrupted merge starts over.
//  2. A deletion wins over the message and its edits, and a later edit wins over an earlier one.
//  3. Nobody can read a merged message who could not read it on the side that accepted it.
//  4. A message that is older than its room's age limit is left out, because the cluster may have expired it.
//  5. A reply follows its root, which has another ID if its own was taken, or if both sides accepted its key.
//  6. Users' saves, unread marks and reactions follow a merged message. Those on shared messages stay as the cluster has
//     them, like favourites. Their rows have no revision, so an addition on one side looks like a removal on the other.
#pragma once

#include "store/store.h"

struct message_merge;
// `had` and `has` are readers of the abandoned database and of the cluster's, and are borrowed. `shared` is the
// last database revision that they have in common. Merge the groups and their members first. Returns NULL if
// out of memory. `data` is the data directory, which is borrowed too. If it is NULL, files are left out.
struct message_merge *message_merge_open(struct store *had, struct store *has, const char *data,
                                         uint64_t shared, int64_t now_us);
void message_merge_close(struct message_merge *merge); // accepts NULL

// Receives a change, whose value is valid only during the call. Returning false ends the step after it.
typedef bool merge_emit(const struct change *change, void *context);
// Examines a bounded number of rows, and passes the resulting changes to `emit`. They must have their results
// before the next step. Returns 1 if there is more to do, 0 at the end, and -1 on error.
int message_merge_step(struct message_merge *merge, merge_emit *emit, void *context, struct err *err);
// Call it if the cluster was too busy for a FILE_ADD or FILE_WRITE. The next step then repeats the change.
void message_merge_repeat_upload(struct message_merge *merge);
// Returns the number of files that were left out so far, because they are missing or damaged.
uint64_t message_merge_lost_files(const struct message_merge *merge);

// Counts the messages that only the database in the directory `abandoned` has, as far as a short search finds
// them. `data` is the directory of the cluster's database. Returns 0 or -1.
int message_merge_count(const char *abandoned, const char *data, uint64_t *count, struct err *err);
