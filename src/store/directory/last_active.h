// The day on which each account was last used. It changes neither the database revision nor the account's version.
//
// Rules:
//  1. The recording begins with the first LAST_ACTIVE, or the first change with `extension.recorded`. A migration
//     cannot begin it, because nodes migrate at different times. In a new database, the first account begins it.
//  2. A new browser session or grant is a use. LAST_ACTIVE reports all other uses.
//  3. A use never lowers an account's day, so changes may be late or repeated. It counts at most as its change's day.
//  4. As an exception, a use replaces its account's day if that lies in the future, where a fast clock has put it. Other
//     accounts keep such days, because a slow clock would otherwise make everybody look inactive.
#pragma once

#include "store/store.h"
#include "wire/last_active_change.h"

#define DAY_TEXT_SIZE 11 // "2026-12-31" and the terminator

// Days count from 1970, in UTC.
struct last_active {
    bool is_known;     // A use of the account has been recorded.
    bool is_older;     // The account is older than the recording, so it may have had unrecorded uses.
    int64_t day;       // of the last use, if it is known
    int64_t start_day; // when the recording began, or today if it has not begun
};

// A day of use in the future is reported as it is, so that an admin notices the wrong clock. Returns 0 or -1.
int store_last_active(struct store *store, const struct account *account, int64_t now_ms,
                      struct last_active *last, struct err *err);
void day_format(int64_t day, char text[DAY_TEXT_SIZE]);

// These three functions return 1 for yes, 0 for no, and -1 on error.
// Returns whether the account exists, and the use would change its day.
int store_use_is_news(struct store *store, const struct account_use *use, int64_t now_ms, struct err *err);
// Gets the last use of the next account that has one. *position starts at 0.
int store_next_use(struct store *store, uint64_t *position, struct account_use *use, struct err *err);
// Returns whether there are accounts, but the recording has not begun. An empty LAST_ACTIVE begins it.
int store_last_active_needs_start(struct store *store, struct err *err);

// The remaining functions run in the writer's transaction. The first two return 0 or -1.

// Applies rules 1 and 2 to a successful change, before the revision advances.
int last_active_follow(struct store *store, const struct change *change, struct err *err);
int last_active_drop(struct store *store, uint64_t account, struct err *err);
enum outcome apply_last_active(struct store *store, const struct change *change, struct answer *answer,
                               struct err *err);
