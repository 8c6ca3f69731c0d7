// Limits the event `updated` to one a second for each message, on one worker. The first update notice of a message is
// sent at once. Later notices are postponed until the second is over, and only the latest of them is sent.
//
// Other rows overtake a postponed notice. A cursor therefore also says how far the subscriber's updates lag behind its
// position (room_cursor.h), and any node can read the missing notices from the database.
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define UPDATE_INTERVAL_MS 1000u
// If more messages change within one interval, the updates of the additional messages are sent at once.
#define THROTTLED_MESSAGES_MAX 4096u

struct update_throttle {                 // Zero it before use.
    struct throttled_message *messages;  // a hash table, in the order in which the intervals end
    struct throttled_message *postponed; // a list, in the order of the first postponed notices
    struct throttled_message *sending;   // The notice of this message is with the callback.
    uint64_t due_ms;                     // the time to call update_throttle_release, or 0
};

// Forgets all messages and their postponed notices. The throttle stays usable.
void update_throttle_clear(struct update_throttle *throttle);

// Takes a message's update notice. Returns false if the caller must send it now. Notices must come in the order of
// their IDs.
bool update_throttle_postpone(struct update_throttle *throttle, uint64_t message, uint64_t notice,
                              uint64_t now_ms);

enum update_release {
    UPDATE_SENT,     // The message's next interval begins.
    UPDATE_OBSOLETE, // The notice has been deleted or replaced. The message's next notice is sent at once.
    UPDATE_RETRY,    // The notice stays postponed, and update_throttle_release returns.
};
// Ends the intervals that are over, and passes their postponed notices to `send`.
void update_throttle_release(struct update_throttle *throttle, uint64_t now_ms,
                             enum update_release (*send)(uint64_t notice, void *context), void *context);

// Returns the highest ID, up to `id`, that precedes every postponed notice. During a call of `send`, its notice counts
// as postponed unless `after_sending` is set.
uint64_t update_throttle_sent_through(const struct update_throttle *throttle, uint64_t id,
                                      bool after_sending);
