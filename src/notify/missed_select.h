// Finds the users who have missed a message, in *rounds*.
//
//   read the due messages ──► examine the candidates of each conversation ──► sort the users by priority
//
// The position is only in memory. Each user's row says which messages are covered (store/messages/missed_mail.h), so
// examining a message again is harmless. A new selector starts two days back. It also goes back when users who had to
// wait can get an e-mail again. Waiting messages therefore need no queue and no writes, and a restart loses none.
#pragma once

#include "notify/push_message.h"
#include "store/messages/missed_mail.h"

#define MISSED_DELAY_MS   (15 * INT64_C(60000))
#define MISSED_AGE_MAX_MS (2 * MISSED_DAY_MS) // An older message causes no e-mail.

struct missed_candidate {
    struct uuid account;
    uint64_t cause; // the ID of an unread message
    bool direct;    // See missed_is_direct.
    bool has_signed_in;
    bool links_room; // The message is in `room`, which is neither direct nor private.
    struct uuid room;
    enum { MISSED_IN_TIMELINE, MISSED_IN_FOLLOWED_THREAD, MISSED_IN_OTHER_THREAD } place;
    bool after_visit; // The user has had the day's e-mail, and has read a message since.
    // The user may have a direct message from their day of waiting, which a planned round has yet to find. A drop would
    // cover that message too.
    bool awaits_rewind;
    int64_t mailed_ms;
};

struct push;
struct missed_selector { // It starts as zeros, except for `push`.
    struct push *push;
    enum { MISSED_RESTING, MISSED_READING, MISSED_EXAMINING, MISSED_SELECTED } phase;
    uint64_t position; // The messages up to this ID have been read. With 0, the next round goes back.

    struct push_reader reader;

    // The remaining fields are private. All times are Unix times, or 0.
    int64_t started_ms, rewound_ms, rewind_ms;
    struct missed_site site; // at the start of the round
    struct buf messages;     // an array of struct push_message
    size_t bytes;
    bool was_full;               // The latest round left due messages, so the next round starts at once.
    size_t room_start, room_end; // the messages of the current conversation
    struct buf accounts;         // the UUIDs of its remaining candidates
    struct missed_entry *entries;
};

// Returns 1 for a direct conversation, also of several users (participants.h), 0 for another room, and -1 on error.
int missed_is_direct(struct store *store, const struct uuid *account, const struct room_view *view,
                     struct err *err);

// Does one small piece of work, in any phase but MISSED_SELECTED. The phase stays MISSED_RESTING until a round is due.
// `store` must hold a snapshot. After -1, call missed_selector_abandon.
int missed_select(struct missed_selector *selector, struct store *store, int64_t now_ms, struct err *err);
// Ends the round and frees its memory. The next round goes back.
void missed_selector_abandon(struct missed_selector *selector);

// In MISSED_SELECTED, returns the first candidate, and otherwise NULL. Users with a direct message come first, then
// those who have ever signed in, and then those whose last e-mail is oldest.
const struct missed_candidate *missed_selector_first(const struct missed_selector *selector);
void missed_selector_remove_first(struct missed_selector *selector); // The last removal ends the round.
// Fills `user`, and checks that the first candidate has still missed its message. Returns 1, 0 or -1.
int missed_selector_confirm(struct missed_selector *selector, struct store *store, struct missed_user *user,
                            struct err *err);
