// A connection's subscription to rooms. It extends a subscriber of the public stream (clients/subscriber.h),
// which sends the subscription's events after the public messages that preceded them.
//
//   feed.c: new rows and live messages ──┐
//                                        ├──► the subscription's queue ──► the subscriber's socket
//   catch_up.c: older rows ──────────────┘
//
// A subscription that is up to date gets its rows from the worker's feed. A subscription that resumes from a
// cursor, or whose queue is full, reads pages of rows in a thread pool until it is up to date again.
//
// Everything here runs on the connection's worker thread.
#pragma once

#include "store/messages/rooms.h"
#include "stream/clients/subscriber.h"

struct room_feed;
struct room_subscription;

// The events that a client gets only on request. member_events.h produces ROOM_WANTS_MEMBER_EVENTS.
enum {
    ROOM_WANTS_PRESENCE = 1,
    ROOM_WANTS_MEMBERS = 2,
    ROOM_WANTS_UPDATED = 4,
    ROOM_WANTS_TYPING = 8,
    ROOM_WANTS_DETAILS = 16, // It is set together with the first two, and turns their events into `details`.
    ROOM_WANTS_THREADS = 32,
    ROOM_WANTS_HABITS = 64,
    ROOM_WANTS_SAVED =
        128, // It is set together with the previous one if the credentials cover saved messages.
};
#define ROOM_WANTS_MEMBER_EVENTS (ROOM_WANTS_PRESENCE | ROOM_WANTS_MEMBERS | ROOM_WANTS_DETAILS)

struct room_selection {
    enum room_scope scope;
    // If one of these has a non-NULL pointer, it selects a single room, and the public stream is left out.
    struct str to, with;
    bool no_direct;  // The credentials cover neither direct messages nor private user rooms.
    bool admin;      // The credentials have the rights of an admin.
    bool guest;      // The user gets neither General nor the public stream.
    unsigned events; // ROOM_WANTS_...
};

enum subscribe_result {
    SUBSCRIBE_DONE,
    SUBSCRIBE_NO_ROOM, // The selected room does not exist, or the account cannot read it.
    SUBSCRIBE_FAILED,  // Memory ran out, or the database cannot be read.
};

// Creates a subscription that starts where ask->since or ask->last says, and stores it in ask->rooms. The
// subscriber that is then created from `ask` owns it, even if creating the subscriber fails. `account` is nil
// for an anonymous client, and was authenticated at database revision `as_of`.
enum subscribe_result room_subscription_open(struct room_feed *feed, struct subscriber_ask *ask,
                                             const struct room_selection *selection,
                                             const struct uuid *account, uint64_t as_of);
// Returns NULL if `subscriber` is NULL or did not ask for rooms.
struct room_subscription *room_subscription_of(const struct subscriber *subscriber);
// Continues with the rooms of another account, after a second LOGIN. Returns -1 on failure.
int room_subscription_switch(struct room_subscription *subscription, const struct uuid *account,
                             uint64_t as_of);

// The remaining functions accept NULL.

// Discards the queued events and delivers no more. Later cursors keep the position of the last event sent.
void room_subscription_stop(struct room_subscription *subscription);
// Queues an event that carries only a cursor, if the position has moved since the last cursor.
void room_subscription_heartbeat(struct room_subscription *subscription);
// Returns whether the connection should be closed because this node lacks quorum. The other nodes may be storing
// messages that it cannot deliver, and a proxy chooses another node only for a new connection.
bool room_subscription_is_stranded(const struct room_subscription *subscription, uint64_t now_ms);

// Tells the subscription whether its connection has published messages whose results it has not been sent
// yet, and the ID in the latest result, or 0. Clients take the broadcast of their own message as proof that
// the earlier ones were accepted, so it must not overtake a refusal.
void room_subscription_published(struct room_subscription *subscription, bool outstanding, uint64_t id);
// Queues the acknowledgement of a message with an idempotency key. `id` is 0 if the message is not stored.
void room_subscription_acknowledge(struct room_subscription *subscription, struct str key, uint64_t id);
// Returns whether acknowledgements or the user's own messages are still waiting to be sent.
bool room_subscription_owes(struct room_subscription *subscription);
