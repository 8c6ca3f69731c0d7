// The stream's core thread, as its parts (door, trunk) see each other.
#pragma once

#include "auth/desk.h"
#include "cluster/log/propose.h"
#include "serve/conn_limits.h"
#include "serve/workers.h"
#include "stream/clients/door.h"
#include "stream/clients/shard.h"
#include "stream/hub.h"
#include "stream/links/peer_cache.h"
#include "stream/links/trunk.h"
#include "stream/say.h"
#include "stream/stream.h"
#include "tree/node.h"

struct stream {
    struct loop *loop;
    struct stream_settings settings;
    struct proposer *proposer;
    struct conn_limits *visitors;
    struct desk *desk;
    struct mailbox *mailbox;
    struct wake *wake;
    struct timer *timer;
    struct hub hub;
    struct shard *shards; // hub.shard_count of them
    unsigned shards_open;
    char id[PEER_ID_MAX + 1];
    uint16_t port; // of the first listening address; constant after stream_open
    bool node_ready;
    bool holds_logins; // see stream_hold_logins
    bool linked;       // to another Herald since the start
    struct node node;
    struct peer_cache peer_cache;
    const char *directory; // of the roll
    bool stopped;          // nothing is proposed any more
    struct trunk *trunk;
    struct tls_context *visitor; // for links with members; NULL: there are none yet. Not owned
    struct tls_tunnel *pipes;    // of the links that were dialled
    struct door *door;
    uint64_t announced_load;
    uint64_t orphan_ms; // since when this server has lacked its parent, or 0

    // draining
    bool draining;
    unsigned shards_draining;
    struct mail *drain_mails;
    uint64_t drain_until_ms;
    void (*drained)(void *context);
    void *drained_context;
};

// Lists the problem `parent` once this server has lacked its parent for a while, or clears it (links/tree_status.c).
void stream_check_parent(struct stream *stream, uint64_t now_ms);
