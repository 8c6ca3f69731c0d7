// Registration locks (seed 004, LOCK_*; server-protocol.md, "Registration locks"). A pure core.
//
// A name that is not an account yet has at most one lock here:
//
//     our REGISTER ──► ASKING ──all allowed──► SETTLING ──► an account, or gone
//                        └── denied, or timed out ──► gone
//     LOCK_REQUEST ──► RECORDED ──first LOGIN, or the window ends──► SETTLING
//                        └── LOCK_DENIED with its secret ──► gone
//
// Rules:
//  1. A request is denied when the name is an account or has a lock here, whatever the secret. It goes no further then,
//     and only who asked is told: some servers hear nothing any more after a denial. Otherwise it is recorded, passed on to
//     the other links, and allowed to who asked: some close when a permission comes that they do not want. The denial of
//     another goes to all, for they undo what they recorded.
//  2. A REGISTER succeeds when every server known at its start has allowed it: those that sign their answer
//     are counted once each, unsigned answers by number, for servers behind the link that they came by. A server
//     forgotten meanwhile is no longer waited for; one that came meanwhile is not, and its signed answer does not
//     stand for another's.
//  3. One denial with name and secret ends it. So does register_timeout, which tells the others LOCK_DENIED.
//  4. LOCK_DENIED with name and secret removes a RECORDED lock; never one that was used to log in, never an account.
//  5. One lock message per (command, name, secret, server) per link and window; repeats are dropped. LOCK_ALLOWED
//     without a signature may come once per server reached through the link. A denial ends the window early,
//     so that a refused name can be asked for again.
//  6. Names that our login rules do not allow cannot clash: allowed, not recorded.
//  7. A lock without a secret (a peer leaves it out) only reserves the name for the window.
//  8. Who is excused is asked like the others, and its denial counts, but its permission is not waited for. The
//     owner is told of every permission, and whose a REGISTER has waited for in vain. It also learns of a denial that
//     can only have come from an excused server. A denial of our SETTLING lock sets `denied`.
//  9. Where accounts are shared with other servers the name is first reserved among those (ops->reserve): until that is
//     answered, a REGISTER asks nobody, and no request is passed on or allowed.
// 10. The owner hashes the password of each RECORDED lock (locks_unsaved) and saves the lock. After a restart, it reloads
//     the lock for another window. A reloaded lock has no digest, so the owner checks the passwords of its logins and denials.
#pragma once

#include "base/secret.h"
#include "base/text.h"
#include "base/uuid.h"
#include "tree/peers.h"
#include "wire/message.h"

#include <stdbool.h>
#include <stdint.h>
#include <uthash.h>

#define LOCKS_MAX          65536u  // names with a lock here; beyond it requests are denied
#define LOCKS_MAX_PER_LINK 32768u  // recorded on behalf of one link: a flood leaves room for the others
#define LOCKS_MAX_SEEN     65536u  // (name, secret) pairs remembered for rule 5; the oldest make room
#define LOCKS_MAX_MARKS    524288u // messages remembered for them, likewise
#define LOCKS_MAX_HASTY    64u // latest registrations that were granted without an excused server's answer

enum lock_state { LOCK_ASKING, LOCK_RECORDED, LOCK_SETTLING };

struct lock_expected {        // one server that a REGISTER waits for
    char id[PEER_ID_MAX + 1]; // empty: a neighbour that has not announced itself
    uint32_t link;
    bool excused;  // rule 8
    bool answered; // it has signed, or is gone
    bool covered;  // an unsigned answer by its link stands for it
};

struct lock_answer { // LOCK_ALLOWED
    struct str username, secret, server;
    struct str signer; // of one that is passed on: whom to name to those that want a name
    uint32_t from;     // the link that it came by; 0: it is ours
    unsigned nth;      // of the unsigned ones that came by it, from 1
};

// What rule 10 saves besides the login. The owner fills in all fields except `key`.
struct lock_account {
    struct uuid uuid;  // nil until it is chosen
    uint64_t revision; // The account did not exist up to this database revision.
    struct secret_key key;
    char hash[SECRET_HASH_SIZE]; // empty until it is computed
};

#define LOCK_RELOADED 0u // the serial number of every reloaded lock

struct lock {
    struct login login;
    struct lock_account account;
    uint64_t serial;  // counts the locks of this process from 1
    uint32_t slot;    // The owner sets this to any other value than 0 when it saves the lock.
    unsigned denials; // The owner counts the denials that it has checked.
    enum lock_state state;
    bool ours;                   // from a REGISTER here
    bool denied;                 // A server denied it while it was SETTLING, so the owner must not store it.
    bool has_secret;             // rule 7
    struct secret_digest digest; // of the secret, under locks->key: what becomes the credential
    struct buf secret;           // ours: the secret itself, to be sent again in LOCK_DENIED; wiped
    struct buf username; // RECORDED while rule 9 holds it back: as it was asked for; then with `secret`
    uint64_t deadline_ms;
    uint32_t link; // RECORDED: where it came from
    struct lock_expected *expected;
    size_t expected_count;
    void *request;            // ours: the owner's
    void *waiting;            // the owner's: logins that wait for SETTLING to end
    void *claim;              // the owner's, by ops->reserve; NULL: there is none
    struct lock *prev, *next; // in locks->asking or locks->recorded, by deadline
    UT_hash_handle hh;        // by login.fold
};

enum lock_outcome {
    LOCK_GRANTED,
    LOCK_REFUSED,
    LOCK_TIMED_OUT,
    LOCK_PENDING, // rule 9: another of those who share our accounts has it reserved
};

struct locks_ops {
    // Send LOCK_REQUEST or LOCK_DENIED to every link but `except` (0: to all).
    void (*broadcast)(void *context, enum command command, struct str username, struct str secret,
                      uint32_t except);
    // To one that asked.
    void (*deny)(void *context, uint32_t link, struct str username, struct str secret);
    void (*allow)(void *context, uint32_t link, const struct lock_answer *answer);
    struct str (*signer)(void *context, const struct lock_answer *answer); // see lock_answer
    void (*allowed)(void *context, const struct lock_answer *answer);      // rule 8
    void (*unanswered)(void *context, const struct lock_expected *server); // likewise
    void (*excused_denied)(void *context, uint32_t link);                  // likewise
    bool (*is_account)(void *context, const char *fold);
    size_t (*servers_through)(void *context, uint32_t link);
    // Rule 9. True: it has set lock->claim, and calls locks_reserved later. False, or NULL: nothing needs to be reserved.
    bool (*reserve)(void *context, struct lock *lock);
    // The lock goes: ends its claim, which an account may have come of (used).
    void (*release)(void *context, struct lock *lock, bool used);
    // Our REGISTER is decided. GRANTED: the lock is SETTLING, make it an account and call locks_settled.
    // Otherwise it is gone after this call.
    void (*decided)(void *context, struct lock *lock, enum lock_outcome outcome);
};

// The callbacks of rule 10, which the owner sets before it saves or reloads a lock.
struct locks_saver {
    void (*remove)(void *context, struct lock *lock); // A saved lock ends. locks_fini does not call this.
    // Calls locks_cancel later if `secret` is the password of the reloaded lock.
    void (*check_denial)(void *context, struct lock *lock, struct str secret);
    void *context;
};

struct locks {
    struct lock *table, *asking, *recorded;
    struct lock *unsaved; // No earlier lock in `recorded` needs a hash.
    uint64_t serial;      // of the latest lock
    struct locks_saver saver;
    struct lock_seen *seen, *seen_oldest;
    size_t marks;                                // of all of `seen`
    struct lock_quota *quotas;                   // RECORDED locks by link
    struct secret_digest hasty[LOCKS_MAX_HASTY]; // a ring of their logins and secrets, for late denials
    size_t hasty_next;
    struct secret_key key; // the process's
    uint64_t register_timeout_ms, window_ms;
    struct str own_id; // signs our answers
    const struct locks_ops *ops;
    void *context;
};

void locks_init(struct locks *locks, const struct secret_key *key, struct str own_id,
                const struct locks_ops *ops, void *context);
void locks_fini(struct locks *locks); // wipes
void locks_set_times(struct locks *locks, uint64_t register_timeout_ms, uint64_t window_ms);

// A client wants to register. `expected` is copied. On LOCKS_OK the outcome comes through ops->decided,
// perhaps before this returns (when nobody is expected). Otherwise nothing was kept.
enum locks_result { LOCKS_OK, LOCKS_TAKEN, LOCKS_FULL };
enum locks_result locks_register(struct locks *locks, const struct login *login, struct str secret,
                                 void *request, const struct lock_expected *expected, size_t count,
                                 uint64_t now_ms);

// Rule 9: what ops->reserve has begun for a lock that is still there has ended. GRANTED, REFUSED or PENDING.
void locks_reserved(struct locks *locks, struct lock *lock, enum lock_outcome outcome);

// LOCK_REQUEST, LOCK_ALLOWED or LOCK_DENIED from a link.
void locks_message(struct locks *locks, uint32_t link, const struct message *message, uint64_t now_ms);

// A server was forgotten, a neighbour's link went down or announced itself: see rule 2.
void locks_server_gone(struct locks *locks, struct str id);
void locks_link_gone(struct locks *locks, uint32_t link);

// A LOGIN for a name that is not an account.
enum lock_login {
    LOCK_LOGIN_UNKNOWN, // no such lock, or not this secret
    LOCK_LOGIN_FIRST,   // right: the lock is SETTLING now; make it an account, then let in who waits
    LOCK_LOGIN_WAIT,    // right, and on its way already
};
enum lock_login locks_login(struct locks *locks, const char *fold, struct str secret, struct lock **lock);

// The account was made, or could not be: the lock is gone.
void locks_settled(struct locks *locks, struct lock *lock);
// Making the account failed for want of storage: a recorded lock goes back to be tried again; ours is gone,
// and the other servers are told so.
void locks_unsettled(struct locks *locks, struct lock *lock, uint64_t now_ms);

// Timeouts, and forgetting. The window's end of a recorded lock is not handled here but by locks_ripe.
// UINT64_MAX: we are stopping, all time out.
void locks_tick(struct locks *locks, uint64_t now_ms);
uint64_t locks_deadline(const struct locks *locks); // of locks_tick or locks_ripe; UINT64_MAX: nothing waits
// The next recorded lock whose window has ended, now SETTLING; NULL: none. Those of rule 7 are dropped.
struct lock *locks_ripe(struct locks *locks, uint64_t now_ms);
