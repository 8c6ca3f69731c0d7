// The state that the files of the authenticator share. The sections below name those files.
#pragma once

#include "auth/desk.h"
#include "auth/throttle.h"
#include "auth/verified.h"

#include "cluster/log/propose.h"

#include <stdatomic.h>
#include <stddef.h>

struct desk {
    struct loop *loop;
    struct mailbox *mailbox; // the owner's: its context is not ours
    struct timer *timer;     // for who is held back
    uint64_t wakes_ms;       // when it fires; UINT64_MAX: not
    struct proposer *proposer;
    struct desk_settings settings;
    struct desk_tree tree;
    struct store *store; // a reader
    struct pool *pool;
    struct throttle *throttle;
    struct throttle *shared_throttle; // for requests with shared_address
    struct verified *verified;
    struct active_users *active;
    struct rate_table *logged; // the sign-ins that have been logged today
    struct request *held;      // by the throttle, until a time
    struct request *queued;  // by the throttle, until one of their address that is being verified is decided
    struct request *resting; // found wrong, and not to be told yet
    size_t held_count;       // of all three
    size_t jobs;             // verifications on the pool
    size_t settling;         // accounts being made
    size_t registering;      // REGISTERs not answered yet
    size_t reserving;        // names being reserved or released
    size_t catching_up;      // logins that may be right at another member
    size_t renewing;         // hashes of others that are being replaced
    uint64_t slowest_ms;     // that one of them has taken to verify
    bool settling_ripe;      // one of them in the background
    struct lock_file *lock_file;
    size_t lock_jobs;    // hashes and checks of lock_save.c on the pool
    uint64_t stopped_ms; // when `stopping` was set
    bool stopping;
    bool ended;                                      // nothing is proposed any more
    atomic_uint_fast64_t succeeded, failed, delayed; // logins
    // settle.c has made an account of the lock's name, or not: who waits is answered, and the lock ends.
    void (*settled)(struct desk *desk, struct lock *lock, enum outcome result);
};

static inline struct request *job_request(struct job *job) {
    return (struct request *)((char *)job - offsetof(struct request, job));
}

// A private server creates no account for a registration, even for one that a federated server has accepted.
static inline bool desk_is_private(const struct desk *desk) {
    return desk->settings.is_private;
}

// Neither an application nor a private server admits a login that is only reserved.
static inline bool desk_admits_locks(const struct desk *desk, const struct request *request) {
    return !request->directory && !desk_is_private(desk);
}

// --- desk.c
// Both return the request to the thread that made it.
void desk_answer(struct request *request, enum verdict verdict, const char *user, const char *info);
void desk_busy(struct request *request);

// --- register.c
void desk_register(struct desk *desk, struct request *request);
// Responds after the attempt to store the account.
void desk_register_done(struct desk *desk, struct request *request, enum outcome result);

// --- login_lookup.c
void desk_resolve(struct desk *desk, struct request *request);
// Loads the account of request->login. Returns 1 if found, 0 if not, and -1 after it has logged an error.
int desk_look_up(struct desk *desk, struct request *request);
// Replaces request->credential with that of a waiting sign-up, if a browser signs in with a login that only the sign-up has.
void desk_look_up_signup(struct desk *desk, struct request *request);
// Returns true, with the account loaded, if the request presents a valid app password.
bool desk_has_app_password(struct desk *desk, struct request *request);
// Returns whether the account's sign-ins may offset the failures of their address (throttle_credit).
bool desk_earns_credit(struct desk *desk, const struct account *account);

// --- uses.c
int uses_open(struct desk *desk, struct err *err); // Call uses_close also after a failure.
void uses_close(struct desk *desk);
void uses_note_login(struct desk *desk, const struct request *request); // The login has succeeded.

// --- verify.c
void verify_work(struct job *job); // on the pool: fills `verified`, `worked`, `renewed`, `foreign_ms`
// How long it waits to be told that it was wrong.
uint64_t verify_rest(struct desk *desk, const struct request *request);
void verify_renew(struct desk *desk,
                  const struct request *request); // it was right: replaces a hash of others'

// --- reserve.c
// Chooses the UUID of the lock's account, unless the lock already has one.
void reserve_uuid(struct desk *desk, struct lock *lock);
// Lets a reloaded lock release the reservation that it had before the restart.
void reserve_resume(struct desk *desk, struct lock *lock);

// --- lock_save.c
#define LOCK_STOP_MS 5000u // how long a stopping server continues to hash
// One reloaded lock has this many denials checked, so that a federated server cannot guess its password or occupy the pool.
#define LOCK_DENIALS_MAX 8u
void lock_save_start(struct desk *desk); // Reloads the saved locks.
void lock_save_turn(struct desk *desk);  // Starts the next hash and the next write.
void lock_save_end(struct desk *desk);   // Logs how many locks are not saved.
// Returns the reloaded lock that the request may log in with, or NULL.
struct lock *lock_save_find_reloaded(struct desk *desk, const struct request *request);

// --- settle.c
// Hashes and proposes. `from`: the client it is for; NULL: nobody is there.
void settle_start(struct desk *desk, struct lock *lock, const struct address *from, bool background);
// Returns 1 if an account with the lock's UUID exists or may have been deleted, 0 if not, and -1 on a database error.
// Unless `fold` is NULL, any later account that has or may have had this login counts too.
int settle_was_created(struct desk *desk, const struct lock_account *account, const char *fold);
void settle_ripe(struct desk *desk, uint64_t now_ms); // the next name whose window has ended
