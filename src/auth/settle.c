// Making an account of a granted or recorded name:
//
//   lock (SETTLING) ──argon2id on the pool──► propose ──durable──► who waits is answered, the lock is gone
#include "auth/desk_private.h"

#include "auth/audit.h"
#include "base/clock.h"
#include "base/log.h"

#include <stdlib.h>
#include <string.h>

struct settle {
    struct job job; // first: the pool's mail is the settle's
    struct desk *desk;
    struct lock *lock;
    struct secret_digest digest;
    bool hashed, background;
    bool doubted; // the other members did not say what became of it; it was proposed again
    struct proposal proposal;
};

static void settle_end(struct settle *settle, enum outcome result) {
    struct desk *desk = settle->desk;
    if (result == OUTCOME_FAILED || result == OUTCOME_UNKNOWN)
        log_error(L_MSG(result == OUTCOME_FAILED ? "account not stored" : "account may not have been stored"),
                  L_STR("why", settle->proposal.err.text));
    const struct change *change = &settle->proposal.change;
    if (result == OUTCOME_DONE)
        audit(AUDIT_account_made, &(struct audit){.address = change->created_from,
                                                  .login = str_of(change->login.name),
                                                  .uuid = &change->uuid});
    desk->settled(desk, settle->lock, result);
    if (settle->background) desk->settling_ripe = false;
    desk->settling--;
    secret_wipe(&settle->digest, sizeof settle->digest);
    secret_wipe(&settle->proposal.change, sizeof settle->proposal.change);
    free(settle);
}

// An account is known again by the hash, which was made for it.
static bool settle_is_stored(const struct settle *settle) {
    struct account account;
    struct credential credential;
    struct err err;
    const struct change *change = &settle->proposal.change;
    bool stored = store_find(settle->desk->store, change->login.fold, &account, &credential, &err) == 1 &&
                  strcmp(credential.hash, change->secret_hash) == 0;
    secret_wipe(&credential, sizeof credential);
    return stored;
}

// In a cluster it may not be known whether it is done. Then the name stays locked, and its client waits, until it is.
static void settle_proposed(struct proposal *proposal, void *context) {
    (void)context; // the mailbox's
    struct settle *settle = (struct settle *)((char *)proposal - offsetof(struct settle, proposal));
    enum outcome result = proposal->answer.outcome;
    if (result == OUTCOME_UNKNOWN && !settle->desk->stopping) {
        settle->doubted = true;
        propose(settle->desk->proposer, proposal);
        return;
    }
    if (settle->doubted && result == OUTCOME_TAKEN && settle_is_stored(settle)) result = OUTCOME_DONE;
    if (settle->doubted && result == OUTCOME_FAILED) result = OUTCOME_UNKNOWN;
    settle_end(settle, result);
}

static void settle_work(struct job *job) {
    struct settle *settle = (struct settle *)job;
    settle->hashed = secret_hash(&settle->digest, settle->proposal.change.secret_hash) == 0;
}

static void settle_hashed(struct mail *mail, void *context) {
    (void)context; // the mailbox's
    struct settle *settle = (struct settle *)mail;
    if (settle->lock->denied) {
        settle_end(settle, OUTCOME_TAKEN);
        return;
    }
    if (desk_is_private(settle->desk)) {
        settle_end(settle, OUTCOME_FORBIDDEN);
        return;
    }
    if (settle->hashed && !settle->desk->stopping) {
        propose(settle->desk->proposer, &settle->proposal);
        return;
    }
    err_set(&settle->proposal.err, ERR_BUSY,
            settle->hashed ? "the server is stopping" : "out of memory while hashing the password");
    settle_end(settle, OUTCOME_FAILED);
}

void settle_start(struct desk *desk, struct lock *lock, const struct address *from, bool background) {
    bool refused = desk_is_private(desk);
    struct settle *settle = refused ? NULL : calloc(1, sizeof *settle);
    if (settle == NULL) {
        desk->settled(desk, lock, refused ? OUTCOME_FORBIDDEN : OUTCOME_FAILED);
        return;
    }
    settle->desk = desk;
    settle->lock = lock;
    settle->digest = lock->digest;
    settle->background = background;
    struct change *change = &settle->proposal.change;
    change->kind = CHANGE_CREATE;
    change->creator = CREATOR_SELF;
    change->login = lock->login;
    change->at_ms = clock_wall_ms();
    reserve_uuid(lock, change->at_ms, &change->uuid);
    change->secret_key = desk->tree.node->locks.key;
    if (from != NULL) address_format_host(from, change->created_from);
    if (from != NULL) address_format_host(from, change->extension.address);
    settle->proposal.done = settle_proposed;
    settle->job = (struct job){.home = desk->mailbox, .work = settle_work, .mail.deliver = settle_hashed};
    desk->settling++;
    desk->settling_ripe |= background;
    bool submitted =
        background ? pool_submit_background(desk->pool, &settle->job) : pool_submit(desk->pool, &settle->job);
    if (submitted) return;
    err_set(&settle->proposal.err, ERR_BUSY, "too many passwords are waiting to be hashed (hash_queue)");
    settle_end(settle, OUTCOME_FAILED);
}

void settle_ripe(struct desk *desk, uint64_t now_ms) {
    struct lock *lock;
    // Only one password is hashed at a time, and its end brings the next turn. A private server drops all ripe locks.
    while (!desk->settling_ripe && (lock = locks_ripe(&desk->tree.node->locks, now_ms)) != NULL) {
        settle_start(desk, lock, NULL, true);
        if (!desk_is_private(desk)) return;
    }
}
