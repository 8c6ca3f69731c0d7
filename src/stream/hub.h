// What the event loops of one stream share: the reel, the balance, each other's wakes.
//
// Four things in it are touched by several threads: the reels (their own rules), the balance
// (hub->balance_lock, held for a few lookups and never during I/O), who else is in the cluster
// (hub->company_lock, held for a copy) and the atomic counters. Everything else
// is set before the threads start.
#pragma once

#include "base/secret.h"
#include "cluster/log/propose.h"
#include "net/loop.h"
#include "stream/clients/closing.h"
#include "stream/clients/subscriber.h"
#include "stream/links/cluster_nodes.h"
#include "stream/ring/known.h"
#include "stream/ring/recent_keys.h"
#include "stream/ring/reel.h"
#include "stream/rooms/catch_up.h"
#include "stream/rooms/user_presence.h"
#include "stream/settings.h"
#include "tree/balance.h"

#include <pthread.h>
#include <stdatomic.h>

struct desk;
struct tls_links;

#define HUB_ROLL_SIZE 72

// A shard, as the other loops see it.
struct hub_shard {
    unsigned participant; // in the reel
    struct wake *wake;
    atomic_uint listeners;        // clients that hear the reel
    atomic_uint behind;           // of them those whose sockets take no more, as of a moment ago
    _Atomic reel_pos slowest;     // if there are any: how far the last of them is
    atomic_uint_fast64_t owes_us; // when something was appended that has not been sent; 0: there is nothing
};

struct hub_counters {
    atomic_uint_fast64_t activities, deliveries;
    atomic_uint_fast64_t closed[CLOSE_COUNT]; // by reason
};

struct hub {
    struct reel *reel;
    struct known known;              // what was heard, for those who go on by cursors
    char reel_id[SECRET_TOKEN_SIZE]; // whose count of frames it is: another one at each start
    struct str server_id;            // the origin in the names of this server's public messages
    struct recent_keys *recent_keys; // the idempotency keys of public messages
    struct live_ring live;           // room messages that are not stored
    struct user_presence presence;
    struct catch_up_reader catch_up; // reads stored room messages for subscribers that are behind
    char roll
        [HUB_ROLL_SIZE]; // which one this is, for who asks for rooms: the cluster's name, or the server's; under company_lock
    const char *directory; // where it is
    struct proposer *proposer;
    struct desk *desk;                // decides logins and registrations
    char company[CLUSTER_NODES_SIZE]; // cluster_nodes.h; under company_lock
    pthread_mutex_t company_lock;
    struct balance *balance;
    struct peer_accounts acquaint; // which accounts other servers know; under balance_lock, too
    pthread_mutex_t balance_lock;
    struct secret_key key;       // of digests that live as long as the process
    struct tls_links *tls_links; // has its own lock
    struct mailbox *core_mailbox;
    struct wake *core_wake;
    // Where mails to the core thread go (mail.deliver), which have the stream as context.
    void (*client_gone)(struct mail *mail, void *stream); // clients, when their shard is done with them
    void (*adopt)(struct mail *mail, void *stream);       // adoptions: servers
    atomic_uint_fast64_t told; // the last round of clients sent away that may go (balance.h)
    atomic_bool open;      // clients are let in: what was said before we started is here (tree/node_resume.c)
    atomic_bool logins;    // LOGIN is answered: `open` is set, and stream_hold_logins does not hold it back
    atomic_bool clustered; // The cluster has other nodes, online or not.
    atomic_uint links;     // that are up: the core thread hears the reel
    atomic_uint_fast64_t quorum_lost_ms; // the monotonic time since which this node lacks quorum, or 0
    unsigned shard_count;
    struct hub_shard **shards;
    struct hub_counters counters;
};

// The reel has grown: wake every loop that has readers, but `participant`'s own. Once per batch.
void hub_wake_readers(struct hub *hub, unsigned participant);

// Who hears what is said here: clients and links.
unsigned hub_audience(const struct hub *hub);

void hub_count_closed(struct hub *hub, enum close_reason reason);

// What is said to who listens with a cursor, as a line; `hub` only counts for a PLACE. -1: memory is out.
int hub_say(struct hub *hub, struct buf *out, const struct subscriber_thing *thing);
// Where a client begins to hear: the number of the next frame, or its cursor. -1: memory is out.
int hub_say_place(struct hub *hub, struct buf *out, uint64_t next, struct str cursor, bool rooms);
