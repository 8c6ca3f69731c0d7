// Makes the registration locks of other servers survive a restart (rule 10 of tree/locks.h).
//
//   recorded lock ──argon2id in the background──► lock_file ──restart──► reloaded lock
//
// The server allows a lock at once, and hashes afterwards. It hashes one password at a time, and only while no sign-in
// waits, so a flood of locks delays a sign-in by at most one hash. The fast digest never reaches the disk. A reloaded lock
// therefore needs the hash pool to check the password of a login (desk.c) or of a denial.
#include "auth/desk_private.h"

#include "auth/lock_file.h"
#include "base/log.h"
#include "base/password.h"
#include "tree/lock_saving.h"

#include <stdlib.h>
#include <string.h>

// A hash or a check on the pool. The lock can end meanwhile, so the job finds it again by its login and serial number.
struct lock_job {
    struct job job; // It is first, so that the job's mail is also this struct.
    struct desk *desk;
    struct login login;
    uint64_t serial;
    struct secret_digest digest;
    char hash[SECRET_HASH_SIZE];
    bool succeeded;
};

static struct locks *locks_of(const struct desk *desk) {
    return &desk->tree.node->locks;
}

// --- jobs --------------------------------------------------------------------------------------------------

static void work(struct job *job) {
    struct lock_job *one = (struct lock_job *)job;
    one->succeeded = one->serial == LOCK_RELOADED ? secret_verify(one->hash, &one->digest) == 1
                                                  : secret_hash(&one->digest, one->hash) == 0;
}

static void free_job(struct lock_job *job) {
    secret_wipe(job, sizeof *job);
    free(job);
}

static void on_done(struct mail *mail, void *context) {
    (void)context;
    struct lock_job *job = (struct lock_job *)mail;
    struct desk *desk = job->desk;
    struct lock *lock = job->succeeded && !desk->ended ? locks_find(locks_of(desk), job->login.fold) : NULL;
    bool is_same = lock != NULL && lock->serial == job->serial;
    if (is_same && lock->serial == LOCK_RELOADED) {
        locks_cancel(locks_of(desk), lock);
    } else if (is_same) {
        memcpy(lock->account.hash, job->hash, sizeof job->hash);
        reserve_uuid(desk, lock);
        lock_file_add(desk->lock_file, lock);
    }
    desk->lock_jobs--;
    free_job(job);
}

static void submit(struct desk *desk, const struct lock *lock, const struct secret_digest *digest) {
    struct lock_job *job = calloc(1, sizeof *job);
    if (job == NULL) return;
    *job = (struct lock_job){.job = {.home = desk->mailbox, .work = work, .mail.deliver = on_done},
                             .desk = desk,
                             .login = lock->login,
                             .serial = lock->serial,
                             .digest = *digest};
    memcpy(job->hash, lock->account.hash, sizeof job->hash);
    if (pool_submit_background(desk->pool, &job->job))
        desk->lock_jobs++;
    else
        free_job(job);
}

static void check_denial(void *context, struct lock *lock, struct str secret) {
    struct secret_digest digest;
    if (lock->denials == LOCK_DENIALS_MAX) return;
    lock->denials++;
    password_digest(&lock->account.key, secret, &digest);
    submit(context, lock, &digest);
    secret_wipe(&digest, sizeof digest);
}

static void remove_record(void *context, struct lock *lock) {
    const struct desk *desk = context;
    lock_file_remove(desk->lock_file, lock);
}

// --- saving ------------------------------------------------------------------------------------------------

static bool may_hash(const struct desk *desk) {
    return !desk->stopping || loop_now(desk->loop) < desk->stopped_ms + LOCK_STOP_MS;
}

void lock_save_turn(struct desk *desk) {
    const struct lock *lock = locks_unsaved(locks_of(desk));
    if (lock != NULL && desk->lock_jobs == 0 && may_hash(desk) && !desk_is_private(desk))
        submit(desk, lock, &lock->digest);
    lock_file_turn(desk->lock_file);
}

bool desk_is_saving(const struct desk *desk) {
    return (desk->lock_jobs > 0 && may_hash(desk)) || lock_file_is_busy(desk->lock_file);
}

void lock_save_end(struct desk *desk) {
    if (desk->tree.node == NULL) return;
    lock_file_end(desk->lock_file);
    size_t lost = 0;
    for (const struct lock *lock = locks_of(desk)->table; lock != NULL; lock = lock->hh.next)
        lost += !lock->ours && lock->has_secret && !lock_file_holds(desk->lock_file, lock);
    if (lost > 0 && !desk_is_private(desk))
        log_warn(L_MSG("pending registrations lost"), L_UINT("count", lost),
                 L_STR("why", "the server stopped before it could save them"),
                 L_STR("cure", "add the users who cannot log in here with herald user add"));
}

// --- reloading ---------------------------------------------------------------------------------------------

// A lock is also dropped if the database cannot be read, so that no deleted account returns.
static struct lock *reload(void *context, const struct login *login, const struct lock_account *account) {
    struct desk *desk = context;
    if (settle_was_created(desk, account, NULL) != 0) return NULL;
    struct lock *lock = locks_reload(locks_of(desk), login, account, loop_now(desk->loop));
    if (lock != NULL) reserve_resume(desk, lock);
    return lock;
}

void lock_save_start(struct desk *desk) {
    struct locks *locks = locks_of(desk);
    locks->saver =
        (struct locks_saver){.remove = remove_record, .check_denial = check_denial, .context = desk};
    lock_file_load(desk->lock_file, reload, desk);
    if (locks->table != NULL)
        log_info(L_MSG("pending registrations reloaded"), L_UINT("count", HASH_COUNT(locks->table)));
}

struct lock *lock_save_find_reloaded(struct desk *desk, const struct request *request) {
    struct lock *lock = locks_find(locks_of(desk), request->login.fold);
    return lock != NULL && lock->serial == LOCK_RELOADED && desk_admits_locks(desk, request) ? lock : NULL;
}
