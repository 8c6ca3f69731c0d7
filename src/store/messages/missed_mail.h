// The replicated state of e-mails about missed messages: each user's switch, and the user's latest e-mail.
// wire/missed_change.h describes the changes, and notify/missed.h the sender.
//
// A day is the last 24 hours, as it is for the quotas of most mail providers. A user gets one e-mail in that time, and
// with the flag `after_visit` another after each visit to the chat. Applying MISSED_MAIL checks every limit, so
// two coordinators cannot exceed one. Changing a constant of this file therefore needs a new batch level.
//
// Lookups return 1 if found, 0 if not, and -1 on error. The other functions return 0 or -1.
#pragma once

#include "store/store.h"
#include "wire/missed_change.h"

#define MISSED_DAY_MS         INT64_C(86400000)
#define MISSED_UNANSWERED_MAX 3u
#define MISSED_RESERVE_SHARE  4u // Only direct messages may use the last quarter of the limit.

struct missed_site {
    uint64_t limit; // e-mails a day; 0 turns them off
    // As in struct room_view. These exclude the messages from before a restore and before e-mails were turned on.
    uint64_t floor, since;
    uint64_t sent, dropped; // in the last day
};
int store_missed_limit(struct store *store, uint64_t *limit, struct err *err);
int store_missed_site(struct store *store, int64_t now_ms, struct missed_site *site, struct err *err);
bool missed_site_has_room(const struct missed_site *site, bool direct);

struct missed_user {
    bool reachable; // The account is enabled, and has a verified address.
    bool turned_off;
    uint64_t covered;              // The messages up to this ID cause no further e-mail.
    int64_t mailed_ms, dropped_ms; // Unix times, or 0
    uint64_t unanswered;           // the e-mails since the user last read a message in any room or thread
    struct uuid token;             // It is nil before the first e-mail, and never changes.
};
// Finds every account, even if it has never had an e-mail.
int store_missed_user(struct store *store, const struct uuid *account, struct missed_user *user,
                      struct err *err);
// Returns whether the user gets e-mails, apart from the limit of one a day.
bool missed_user_is_subscribed(const struct missed_user *user);
// A time that is more than a day ahead came from a wrong clock, and must not hold back e-mails until then.
bool missed_is_within_day(int64_t at_ms, int64_t now_ms);
int store_missed_token_owner(struct store *store, const struct uuid *token, struct uuid *account,
                             struct err *err);

// These two append UUIDs, for a room that is not direct: the members with a verified address of the room with this
// room_view.number, and the accounts that chose the notification level `all`.
int store_missed_members(struct store *store, int64_t room, struct buf *accounts, struct err *err);
int store_missed_wanting_all(struct store *store, const struct uuid *room, struct buf *accounts,
                             struct err *err);

// --- in the writer's transaction -----------------------------------------------------------------------------

enum outcome apply_missed_switch(struct store *store, const struct change *change, struct answer *answer,
                                 struct err *err);
enum outcome apply_missed_mail(struct store *store, const struct change *change, struct answer *answer,
                               struct err *err);
enum outcome apply_missed_drop(struct store *store, const struct change *change, struct answer *answer,
                               struct err *err);
// Call it when a thread's marker advances. The markers of rooms need no call.
int missed_note_visit(struct store *store, const struct uuid *account, struct err *err);
// Keeps the messages of a restored backup from causing e-mails.
int missed_skip_restored(struct store *store, struct err *err);
// Call it before the setting is written. If e-mails are already on, missed_site.since then keeps its value.
int missed_keep_waiting(struct store *store, struct err *err);
