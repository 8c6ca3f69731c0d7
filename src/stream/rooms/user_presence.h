// Which users are online: those with a room subscription at any node of the cluster. Presence is never stored,
// so a crashed node leaves nobody online.
//
// A node knows its own users. When a client asks, the node requests the other nodes' users, and then reuses their
// responses for PRESENCE_CACHE_MS. Requests and responses travel through the live ring buffer, which carries each
// of them to every node once. They have no author, and the request's random ID in place of a room:
//
//   request    {"request":true}
//   response   {"online":"UUID UUID ..."}  ...  {"online":"UUID ...","last":true}
#pragma once

#include "net/loop.h"
#include "stream/rooms/live_ring.h"

#include <pthread.h>

#define PRESENCE_CACHE_MS 5000u
#define PRESENCE_WAIT_MS  1000u // The users of a node that takes longer to respond count as offline.

// A client's request that waits for the other nodes.
struct presence_wait {
    struct mail mail; // This must be the first field.
    struct mailbox *home;
    struct mail *done; // It is posted to `home` when user_presence_is_online is up to date.
    struct presence_wait *next;
};

struct user_presence {
    pthread_mutex_t lock; // It guards the next two fields. The others belong to the main thread.
    struct online_user *users;
    uint64_t round; // the number of completed requests

    struct live_ring *live;
    unsigned other_nodes; // the other nodes that are online and can respond
    struct uuid request;  // the outstanding request, or nil
    unsigned responses;
    uint64_t due_ms; // The outstanding request ends, or the responses expire, at this time.
    struct presence_wait *waiting;
};

void user_presence_init(struct user_presence *presence, struct live_ring *live);
void user_presence_fini(
    struct user_presence *presence); // Releases the waiting clients. Accepts a zeroed struct.

// --- any thread --------------------------------------------------------------------------------------------

// Counts one of the account's subscriptions at this node. Returns -1 if out of memory.
int user_presence_enter(struct user_presence *presence, const struct uuid *account);
void user_presence_leave(struct user_presence *presence, const struct uuid *account);
bool user_presence_is_online(struct user_presence *presence, const struct uuid *account);

// --- the main thread ---------------------------------------------------------------------------------------

// Asks the other nodes unless their responses are cached, and releases `wait` afterwards.
void user_presence_refresh(struct user_presence *presence, struct presence_wait *wait, uint64_t now_ms);
// Takes a ROOM_BROADCAST that has arrived from another node, and ignores it unless it is about presence.
void user_presence_receive(struct user_presence *presence, const struct message *message, uint64_t now_ms);
// Ends a request that has timed out. Returns when to call it again, or UINT64_MAX.
uint64_t user_presence_tick(struct user_presence *presence, uint64_t now_ms);
