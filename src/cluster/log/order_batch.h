// A batch is a list of proposals whose changes are ordered, applied and committed together. Its encoding is:
//
//   format | level | process | number | elapsed | durable | flags | length, change | length, change | ...
//
// Only a cluster encodes batches; a single server applies the changes directly from the proposals. Each
// change carries its own format number (wire/change.h), and a node that meets an unknown number stops
// applying (order_replica.h). Any change in the meaning of the bytes needs a new number.
// tests/unit/cluster/batch.c checks the encoding against recorded bytes.
#pragma once

#include "base/buf.h"
#include "cluster/log/propose.h"

#include <stdbool.h>
#include <stdint.h>

#define BATCH_CHANGES 512            // maximum account changes in a batch
#define BATCH_BYTES   (1280u * 1024) // maximum size; etcd accepts 1.5 MiB
#define BATCH_LEVEL   28             // highest feature level that this node can apply
#define BATCH_PROCESS 16             // bytes of the process ID, which is random for each start

struct batch {
    struct proposal *first; // proposals in order; NULL if none is waiting
    struct buf bytes;       // the encoding; empty on a single server
    uint64_t since_ms;      // when the batch was created
    bool unsure;            // an attempt to write this batch may have reached the log
    bool greets;            // the node's first batch: once it is applied, the node has caught up
    bool told;              // its proposals have already been reported as "outcome unknown"
    bool reads;             // It has only barriers, and is never written to the log (order.h).
    bool placed;            // With `reads`: `revision` is known.
    unsigned slot;          // the etcd key to which it is written, at `version`
    uint64_t version;
    uint32_t elapsed_ms;       // as in its header
    bool removes;              // as in its header
    uint64_t revision;         // its position in the log
    struct batch *prev, *next; // the replica's list of batches with waiting proposals
    struct batch *link;        // list of batches that were delivered, or skipped by a snapshot
};

// Returns true if the proposal (write request) carries no change. Such a proposal is a barrier ("mark"),
// which completes once everything submitted before it has been applied.
bool proposal_is_mark(const struct proposal *proposal);
// Returns an upper bound on the proposal's encoded size.
size_t batch_room(const struct proposal *proposal);
// Returns true if the list has a barrier (a proposal without a change) that waits for other nodes to sync.
bool batch_asks(const struct proposal *first);
// Returns true if the list is not empty and has only barriers that need no reports from other nodes.
bool batch_only_reads(const struct proposal *first);

// The feature level that a node needs in order to apply a change:
//   1  the original changes
//   2  rehashed passwords, name reservations and moved accounts
//   3  epochs that start inside the log
//   4  groups, sessions and everything else for which change_is_later is true
//   5  changes with the `strict` flag
//   6  stored room messages and single sign-on
//   7  changes with the `revised` flag, and admin tokens with scopes
//   8  the creator of a new account, and the setting herald.private
//   9  expired messages are hidden, and batches of their own remove rows (order_ticks.h). Every batch has this
//      level once all nodes support it.
//  10  applications with forward authentication, claim rules and the other extended settings; user attributes;
//      short app passwords;
//      password hashes for which imported_hash_is_recent is true
//  11  user rooms, topics, notification levels, blocks, reactions, pins, typing, bots, webhooks and Web Push
//  12  files, messages that have files, avatars and the logo
//  13  session lifetimes that follow the settings, and extensions of sessions
//  14  protected sites that admit app passwords, and app passwords for one application
//  15  the `revised` flag on the deletion of an account, and cursors with postponed updates
//  16  moderation in which admins prevail, and the erasure of a user
//  17  sign-up links
//  18  Unix accounts and groups, applications for Linux logins, and SSH keys
//  19  sign-up requests expire by elapsed time. Every batch has this level once all nodes support it.
//  20  the extension of a change, and the history and last activity of accounts
//  21  back-channel logout, the expiry of accounts and admin tokens, and the erasure of conversations
//  22  the default notification level of a room, and e-mails about missed messages and sign-ups
//  23  replies in threads
//  24  ended sessions and grants that are remembered for a merge, and the fitness of nodes in elections
//  25  a logout for every end of access, and sign-ins that share a history entry across days. Every batch has this
//      level once all nodes support it.
//  26  followed threads, and replies in a room's timeline. Every batch has this level once all nodes support it.
//  27  applications that are limited to rooms, the default notification level `none`, and temporary rooms
//  28  the record of deleted accounts, and of former logins while no application exists
#define BATCH_STRICT         5
#define BATCH_MESSAGES       6
#define BATCH_REVISED        7
#define BATCH_PRIVACY        8
#define BATCH_REMOVALS       9
#define BATCH_INTEGRATIONS   10
#define BATCH_COLLABORATION  11
#define BATCH_FILES          12
#define BATCH_LIFETIMES      13
#define BATCH_SITE_PASSWORDS 14
#define BATCH_FEWER_UPDATES  15
#define BATCH_MODERATION     16
#define BATCH_JOINING        17
#define BATCH_UNIX           18
#define BATCH_SIGNUP_AGEING  19
#define BATCH_HISTORY        20
#define BATCH_LEAVERS        21
#define BATCH_NOTIFICATIONS  22
#define BATCH_THREADS        23
#define BATCH_SESSION_ENDS   24
#define BATCH_FITNESS        24
#define BATCH_ENDED_ACCESS   25
#define BATCH_FOLLOWING      26
#define BATCH_PROGRAM_ROOMS  27
#define BATCH_FORMER_LOGINS  28
uint8_t batch_revised_level(enum change_kind kind); // the level from which this kind can have `revised`
uint8_t batch_level_of(enum change_kind kind);      // the lowest feature level that can apply this kind
uint8_t batch_level_for(const struct change *change);
// Returns the value of moderation.enforced for a change that is proposed while every node has `level`.
bool batch_enforces_moderation(const struct change *change, uint8_t level);
// Sets the flags that select the newest rules that every node knows at `level`. While an older node is present, the
// change keeps its earlier encoding and effect on every node.
void batch_choose_rules(struct change *change, uint8_t level);
// Sets the flags that the storage thread decides for each attempt, because a starting node queues changes before it
// knows any level.
void batch_choose_latest_rules(struct change *change, uint8_t level, bool in_cluster);
uint8_t batch_level(const struct proposal *first); // the feature level that the whole list needs

struct batch_header {
    uint8_t level;
    uint8_t process[BATCH_PROCESS];
    uint64_t number;
    uint32_t elapsed_ms; // time since the previous batch of the node that advances cluster time
    uint64_t durable;    // revision up to which the sending node has synced its disk
    bool asks;           // other nodes must report when they have synced this batch
    bool compares;       // every node hashes its database after this batch (recover_compare.h)
    bool removes;        // every node runs store_remove_rows; it needs BATCH_REMOVALS
};
// Returns -1 if out of memory.
int batch_encode(struct batch *batch, const struct batch_header *header);
// Parses the header and sets `rest` to the bytes after it. Returns 0 on success, 1 if the format or level is
// newer than this Herald, and -1 if the format is unknown.
int batch_open(struct str bytes, struct batch_header *header, struct str *rest);
// Decodes the next change into `change`. Returns 1 on success and 0 at the end. Returns -1 for an invalid
// change in a known format, and skips it; every node rejects it alike, so this is not a failure of the
// replica. Returns -2 for an unknown format.
int batch_next(struct str *rest, struct change *change);
void batch_free(struct batch *batch); // also wipes the encoded bytes
