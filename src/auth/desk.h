// The desk: who is it, may it, how often? For whatever asks, on the core thread.
//
//   LOGIN     throttle ──► a lock here? ──► account ──► verified lately? ──► argon2id on the pool ──► answer
//   REGISTER  throttle ──► locks on all servers ──► argon2id on the pool ──► propose ──► answer
//
// A name recorded by a lock becomes an account (settling: argon2id, propose) at its first login, or in the
// background when the window ends, one at a time. Until then, lock_save.c keeps it on the disk.
#pragma once

#include "auth/request.h"
#include "net/loop.h"
#include "tree/node.h"

struct desk_settings {
    unsigned hash_threads;
    size_t hash_queue;    // logins and registrations that may wait to be hashed
    uint64_t verified_ms; // how long a verified secret need not be hashed again; 0: never remembered
    size_t verified_entries;
    unsigned registers_per_minute; // per address; 0: no limit
    unsigned login_failures;       // per address and name, and ten times as many per address, before delays
    uint64_t login_delay_ms;       // the first delay; doubles with each further failure
    uint64_t login_delay_max_ms;
    unsigned password_min; // characters in a new password
    bool is_private;       // The server lacks the option `open`.
};

// The servers with which names are shared.
struct desk_tree {
    struct node *node;
    // Brings the record of the accounts that they know up to date with the database. The desk calls this before a lock
    // settles, and before it admits a client that can be redirected.
    void (*follow)(void *context);
    void *context;
};

struct desk;
struct proposer;

// `mailbox`, on `loop`, is where the proposer answers, too. `directory` holds the store.
struct desk *desk_open(struct loop *loop, struct mailbox *mailbox, struct proposer *proposer,
                       const char *directory, const struct desk_settings *settings, struct err *err);
void desk_join(struct desk *desk, const struct desk_tree *tree); // before anybody asks
// All but hash_* and verified_entries.
void desk_reload(struct desk *desk, const struct desk_settings *settings);
void desk_stop(struct desk *desk);       // refuse what comes from now on
bool desk_idle(const struct desk *desk); // nothing is being hashed or proposed
// Nothing is hashed or proposed any more. Who still waits is answered as soon as `mailbox` is drained, once the proposer is
// closed. NULL is fine.
void desk_end(struct desk *desk);
void desk_close(struct desk *desk); // after whoever may ask; NULL is fine

// --- any thread -------------------------------------------------------------------------------------------

// Has a request decided. `answered` gets it back on home's thread, exactly once and never before this returns, and frees it.
void desk_ask(struct desk *desk, struct request *request, struct mailbox *home,
              void (*answered)(struct request *request), void *asker);
bool desk_hash(struct desk *desk,
               struct job *job); // false: too many wait (hash_queue); the job stays the caller's

struct desk_gauges { // of all kinds of logins; delayed: also who was told to wait
    uint64_t succeeded, failed, delayed, hash_waiting;
};
void desk_gauges(const struct desk *desk, struct desk_gauges *gauges);

// --- for the tree, on the core thread ---------------------------------------------------------------------
// Saves new locks, and settles those whose window has ended. Call this in each turn, also after desk_stop.
void desk_turn(struct desk *desk, uint64_t now_ms);
// Returns whether locks are still being saved. Hashing ends five seconds after desk_stop.
bool desk_is_saving(const struct desk *desk);
struct store *desk_store(struct desk *desk); // the main thread's reader of the database
// As node_ops has them.
bool desk_is_account(struct desk *desk, const char *fold); // A verified e-mail address counts, too.
void desk_decided(struct desk *desk, struct lock *lock, enum lock_outcome outcome);
bool desk_reserve(struct desk *desk, struct lock *lock); // reserve.c
void desk_release(struct desk *desk, struct lock *lock, bool used);
