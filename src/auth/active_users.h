// Remembers which accounts this node has served, and writes their last activity (store/directory/last_active.h).
//
//   any thread: a use ──► the table ──► main thread, hourly: drop what the database knows ──► LAST_ACTIVE
//
// The table has only the uses since the last flush, so a restored or replaced database needs no special care. Uses
// stay in it after a failed write. A crash loses them.
#pragma once

#include "cluster/log/propose.h"

#define ACTIVE_USERS_FLUSH_MS 3600000
#define ACTIVE_USERS_RETRY_MS 60000
// Each account takes about 100 bytes. The table is flushed early when it is half full, and a full one takes no more.
#define ACTIVE_USERS_MAX 262144u

struct active_users;

// `store` is a reader of the thread of `home`, which also calls the functions up to active_users_close. All times are
// wall clock times. Returns NULL if out of memory.
struct active_users *active_users_open(struct proposer *proposer, struct store *store, struct mailbox *home,
                                       int64_t now_ms);
void active_users_tick(struct active_users *users, int64_t now_ms); // Call it once a second.
// Proposes all remaining uses, without waiting for the results. No tick may follow.
void active_users_finish(struct active_users *users, int64_t now_ms);
void active_users_close(struct active_users *users); // All results must have been delivered. NULL is fine.

// Any thread may call the remaining functions.

// Records a use. It ignores the nil UUID, and never waits for the database.
void active_users_note(struct active_users *users, const struct uuid *account, int64_t now_ms);
// Returns true, and updates *day, if the last tick saw another day. The caller then notes its open connections.
bool active_users_has_new_day(const struct active_users *users, int64_t *day);
