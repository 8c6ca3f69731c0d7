// The source of room events for the subscribers of one worker. After each commit, the feed reads the new rows of
// all rooms once, in the same snapshot as the memberships. It finds each row's subscribers by its room, and
// appends the row to their queues (subscription.h). Messages from the live ring buffer take the same path.
//
// A worker without signed-in room subscribers reads nothing.
#pragma once

#include "cluster/log/propose.h"
#include "stream/rooms/catch_up.h"
#include "stream/rooms/member_events.h"
#include "stream/rooms/rooms_seats.h"
#include "stream/rooms/subscription.h"
#include "stream/rooms/update_throttle.h"
#include "stream/rooms/user_presence.h"
#include "stream/settings.h"

// A live message from another node waits this long for the database revision at which it was published.
#define LIVE_CLOCK_WAIT_MS 5000u

struct room_feed {
    // The owner sets these fields and seats.directory, and zeroes the others.
    struct listeners *listeners;
    struct proposer *proposer;
    struct live_ring *live;
    struct user_presence *presence;
    struct catch_up_reader *catch_up;
    struct mailbox *mailbox;
    const struct stream_settings *settings;
    const atomic_bool *clustered;               // See struct hub.
    const atomic_uint_fast64_t *quorum_lost_ms; // See struct hub.
    uint64_t told; // The worker has stopped the subscriptions that were revoked up to this database revision.

    struct seats seats;
    struct room_subscription *all; // those with an account
    struct room_subscription *due; // those whose subscribers have to be notified
    unsigned opened;               // counts the subscriptions
    struct member_events member_events;
    struct update_throttle updates;
    // How far the database has been read:
    uint64_t commits, read_told; // proposer_commits and `told` at the last read
    uint64_t generation, id, markers, follows, habits, changes;
    bool general;   // herald.general is on.
    bool has_files; // The server had a file at the last read.
    bool backlog;   // The last read stopped before the end.
    bool full;      // A queue should be sent before it grows further.
    size_t queued;  // bytes of the feed's deliveries that are still referenced
    reel_pos public_head;
    // How far the live ring buffer has been read:
    reel_pos live_position;
    uint64_t due_ms;               // The next live message stops waiting at this time, or it is 0.
    uint64_t overdue_clock;        // Live messages that need this revision or a later one no longer wait.
    char cursor[ROOM_CURSOR_SIZE]; // The text of `formatted`. Most subscribers ask for the same one.
    struct room_position formatted;
};

void room_feed_fini(struct room_feed *feed); // No subscription may be left.

// Queues new events, and calls the `more` function of the subscribers that have some. Call it in every iteration
// of the event loop, and send to those subscribers afterwards.
void room_feed_deliver(struct room_feed *feed);
// Returns whether room_feed_deliver should be called again without waiting for a notification.
bool room_feed_has_work(const struct room_feed *feed);
// Takes a notification from proposer_watch, and stops the subscriptions that it revokes.
void room_feed_told(struct room_feed *feed, uint64_t clock, const struct ended *ended);
