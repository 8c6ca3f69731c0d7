// One copy of the roll: what is proposed here goes into the order, and what comes out of the order is applied, made
// durable and answered. A step function: time is an argument, and nothing waits, so that a test can drive several
// through a day of faults in a second. The storage thread is its rim (propose.c).
//
//   replica_take ──► batch ──► order ──► replica_step: apply all that has come, commit once ──► answered
//
// Rules:
//  1. Who proposed is answered when the change is applied here and on the disk: alone on ours, in a cluster on those of
//     a majority, which have it before it comes here. Ours follows within a second, or at once when disks are counted.
//  2. After FATE_MS without an outcome: FAILED, if it is certain that the change is in no order; else UNKNOWN, and the
//     order goes on trying.
//  3. What is ordered and cannot be applied (a full disk) is tried again, and never skipped. Meanwhile nothing is
//     taken: it is refused before anybody could order it.
//  4. A batch that needs a newer Herald, or is of a form that this one does not know, stops the replica: without it, it
//     would no longer be a copy.
#pragma once

#include "cluster/order.h"
#include "cluster/propose.h"
#include "store/journal.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define REPLICA_FATE_MS  5000u
#define REPLICA_AGAIN_MS 100u
// Without a batch of one's own an empty one tells the time: as long as requests age, and as names are reserved.
#define REPLICA_TICK_MS  60000u
#define REPLICA_SYNC_MS  1000u // in a cluster, after a change
#define REPLICA_TOCK_MS  1000u
#define REPLICA_TOGETHER 64 // batches of others in one commit
#define COPIES_MEMBERS   32 // others who are listened to

// How many members have a change on their disks. Each says in its batches how far it is, and at once when somebody wants
// to know:
//
//   a mark that wants copies ──► a batch that asks ──► the others apply it, and say so in an empty one ──► counted
struct copies {
    struct {
        char member[STORE_MEMBER_SIZE];
        uint64_t revision; // durable there
    } heard[COPIES_MEMBERS];
    size_t count;
    uint64_t own;             // durable here
    uint64_t asked;           // somebody else wants to know when that revision is
    uint64_t said;            // how far we said that we are
    struct proposal *waiting; // marks that had their turn, oldest first
};

struct watches;

struct replica {
    struct store *store;                  // owned
    struct order *order;                  // owned
    struct watches *watches;              // owned
    _Atomic uint64_t clock, epoch, ended; // durable: proposer_clock, ...
    _Atomic uint64_t revision;            // of the journal, applied here; 0: alone
    _Atomic uint64_t synced;              // the same, on our disk
    _Atomic uint64_t batches, bytes;      // applied since it was opened
    // The roll as it was when each member was to digest it (recover_compare.h): for another thread, which exchanges it for NULL.
    _Atomic(struct store *) moment;
    atomic_bool compares;   // that moment is to be named, by the next batch
    atomic_bool keeps_time; // its batches tell how much time has passed: a server alone, or the coordinator
    // Of whoever steps it:
    uint64_t ticked_ms; // said until
    bool kept_time;     // at the last look
    uint64_t tick_ms;   // after so long it is said again; UINT64_MAX: there is nothing that ages
    uint8_t process[BATCH_PROCESS];
    uint64_t number;       // of batches
    struct batch *waiting; // ours, oldest first, whose proposals are not answered
    struct copies copies;
    unsigned together; // batches in one commit, at most
    uint64_t sync_ms;  // when the disk is to have what was applied; 0: it has
    bool unsynced;     // it refused
    bool failing;      // the last transaction failed
    uint64_t again_ms; // when to try it again; 0: not by itself
    atomic_bool needs_image;
    atomic_bool current; // it has been as far as the others since it was opened; at once, when it is alone
    bool greeted;
    atomic_bool over; // the order itself is over: another one is needed
    bool stopped;
    bool renounced; // it needs an image because what is here was wrong
    char why[240];  // what is wrong; stays when it is right again
};

// Takes the store and the order. -1: `err` says why, and they are the caller's still.
int replica_init(struct replica *replica, struct store *store, struct order *order, uint64_t now_ms,
                 struct err *err);
void replica_fini(struct replica *replica); // nobody is answered any more

bool replica_ready(const struct replica *replica);          // does it take proposals now?
const char *replica_trouble(const struct replica *replica); // what is wrong; empty: nothing that is known
// A list, at most what a batch holds (order_batch.h); none at all is a batch that only tells the time. -1: memory is out,
// and they are the caller's still.
int replica_take(struct replica *replica, struct proposal *first, uint64_t now_ms);
// Returns those who are answered now. *again_ms: when to step again without news; UINT64_MAX: never.
struct proposal *replica_step(struct replica *replica, uint64_t now_ms, uint64_t *again_ms);

// Nothing more will come: those who wait hear that their outcome is not known.
struct proposal *replica_give_up(struct replica *replica);

// What is here is given up, for that reason: an image takes its place, and until then nothing is applied.
void replica_renounce(struct replica *replica, const char *why);
// When needs_image, or at any time: becomes the roll of the image, and goes on behind it. -1: as before.
int replica_take_image(struct replica *replica, const char *path, struct err *err);

// Goes on in another order, which it takes; give up first. `prepare` (may be NULL) may change the roll before, by the
// writer's store. -1: as before, and the order is the caller's still.
typedef int replica_prepare(void *context, struct store *store, struct err *err);
int replica_change_order(struct replica *replica, struct order *order, replica_prepare *prepare,
                         void *context, struct err *err);
// All that is applied is on our disk when this returns 0.
int replica_sync(struct replica *replica, struct err *err);
