// Follows the stored messages at a distance of five seconds, and selects the devices to notify.
//
//   IDs ──────────────┬────────── due ──────────┬──────── younger than 5 s ────────►
//                 `position`                 `due_id`
//
// The table of messages is the only queue, so waiting costs no memory, and a restart loses nothing. If a due message
// concerns a user, the push shows the conversation's newest such message, which may be younger. Ages come from this
// node's monotonic clock, so a wrong wall clock cannot hold back the messages.
//
// Only `position` is saved. Even after a clean restart, a younger message that a push has already shown is therefore
// sent again, unless the user has read it.
#pragma once

#include "notify/push_message.h"
#include "store/signin/push_subscriptions.h"

#define PUSH_DELAY_MS 5000u
#define PUSH_SLOT_MS  250u // Messages that arrive within this time become due together.

struct push_selector { // It starts as zeros, except for `position`.
    uint64_t position; // The messages up to this ID have been examined.
    uint64_t due_id;
    struct push_slot {
        uint64_t last_id, due_ms;
    } slots[PUSH_DELAY_MS / PUSH_SLOT_MS + 2]; // the oldest first
    size_t slot_count;
};

// Notes the highest message ID at the monotonic time `now_ms`.
void push_selector_advance(struct push_selector *selector, uint64_t last_id, uint64_t now_ms);
// Returns the time at which push_select has work, which may have passed, or UINT64_MAX.
uint64_t push_selector_due_ms(const struct push_selector *selector);

struct push_offer {
    const struct push_subscription *subscription;
    int64_t room;
    uint64_t due_id,
        newest_id;         // Of the messages that concern the user, the newest due one and the newest of all.
    uint64_t resume;       // A selector that starts at this position makes the offer again.
    uint64_t conversation; // as in struct push_message
};
typedef void push_offer_callback(const struct push_offer *offer, void *context);

// Examines one page of due messages, and moves the position over it. `store` must hold a snapshot. After -1, the
// position is unchanged, and some offers may be made again.
int push_select(struct push_selector *selector, struct store *store, struct push_reader *reader,
                int64_t wall_ms, push_offer_callback *callback, void *context, struct err *err);
