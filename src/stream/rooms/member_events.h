// The events `presence`, `members` and `details`, for the subscriptions of one worker that have asked for them (watchers).
//
// Changes of presence come from user_presence.h, and changes of membership from the database's change log. Both
// are read at most once in MEMBER_EVENTS_INTERVAL_MS. A watcher gets a limited number of events from each read.
// In place of further events it gets one `changed`, and then reloads the member lists that it shows. A reload is
// expensive, so a watcher's next `changed` waits until MEMBER_CHANGED_INTERVAL_MS have passed.
//
// `details` replaces the other two events for a client that must not reload anything after an ordinary change. It
// carries the new entry of a member list or the new topic (room_details.h), and has `missed` in place of `changed`.
#pragma once

#include <stdint.h>

#define MEMBER_EVENTS_INTERVAL_MS  500u
#define MEMBER_CHANGED_INTERVAL_MS 5000u
#define MEMBER_EVENTS_MAX          50u // events for one watcher from one read, per second of a presence round's pause
#define MEMBER_CHANGES_MAX         1024u // entries of the change log for one read
// `details` reports no presence in larger rooms, where the events would grow with the square of the size.
#define DETAILS_PRESENCE_MEMBERS_MAX 200u

struct room_feed;
struct room_subscription;

struct member_events {
    struct room_subscription *watchers;
    uint64_t generation, clock; // The change log has been read up to this revision.
    uint64_t presence_serial;   // See user_presence_changes.
    uint64_t next_ms;           // the earliest time of the next read
    uint64_t changed_ms;        // The first postponed `changed` is due at this time, or it is 0.
    uint64_t due_ms;            // member_events_read has work at this time, or it is 0.
};

// Call these for a subscription whose `events` is not 0, when it joins and leaves the feed.
void member_events_watch(struct room_subscription *subscription);
void member_events_unwatch(struct room_subscription *subscription);
// Queues the events that are due.
void member_events_read(struct room_feed *feed);
