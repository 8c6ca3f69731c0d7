// Making an account of a granted or recorded name:
//
//   lock (SETTLING) ──argon2id on the pool──► propose ──durable──► who waits is answered, the lock is gone
#include "auth/desk_private.h"

#include "auth/audit.h"
#include "auth/policy.h"
#include "base/clock.h"
#include "base/log.h"
#include "store/journal.h"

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
    struct proposal barrier; // It is empty, so it ends once this node has every acknowledged change.
};

static void settle_propose(struct settle *settle);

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
    // Refusing it would lock the user out after a redirect to this server.
    if (result == OUTCOME_DONE && policy_refuse_new_login(&change->login) != NULL)
        log_warn(L_MSG("a federated server has registered a login with a colon"),
                 L_STR("login", change->login.name),
                 L_STR("why", "HTTP Basic cannot carry this login; rename the user if it needs HTTP"));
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
        settle_propose(settle);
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

struct search {
    const struct uuid *uuid;
    const char *fold;
    bool found;
};

static bool search_change(const struct logged *logged, void *context) {
    struct search *search = context;
    struct login login;
    search->found = uuid_equal(&logged->uuid, search->uuid);
    if (search->fold != NULL && logged->kind == CHANGE_CREATE) // An erased account has lost its login.
        search->found |=
            login_parse(logged->login, &login, NULL) != 0 || strcmp(login.fold, search->fold) == 0;
    return !search->found;
}

// Even an erased account leaves its UUID in the change log.
int settle_was_created(struct desk *desk, const struct lock_account *account, const char *fold) {
    struct search search = {.uuid = &account->uuid, .fold = fold};
    int count =
        store_history(desk->store, account->revision, STORE_CHANGES_KEPT, search_change, &search, NULL);
    return count < 0 ? -1 : search.found || count == STORE_CHANGES_KEPT;
}

// Another node may have created the account, which must not return after its deletion. Without a reservation, that node
// has chosen its own UUID.
static void settle_caught_up(struct proposal *barrier, void *context) {
    (void)context;
    struct settle *settle = (struct settle *)((char *)barrier - offsetof(struct settle, barrier));
    const struct lock *lock = settle->lock;
    int created = -1;
    if (barrier->answer.outcome == OUTCOME_DONE && !settle->desk->stopping)
        created = settle_was_created(settle->desk, &lock->account, lock->claim ? NULL : lock->login.fold);
    if (created == 0) {
        propose(settle->desk->proposer, &settle->proposal);
        return;
    }
    err_set(&settle->proposal.err, ERR_BUSY, "this node has no quorum, or cannot read its database");
    settle_end(settle, created < 0                ? OUTCOME_FAILED
                       : settle_is_stored(settle) ? OUTCOME_DONE
                                                  : OUTCOME_TAKEN);
}

static void settle_propose(struct settle *settle) {
    struct desk *desk = settle->desk;
    bool is_shared = !settle->lock->ours && proposer_revision(desk->proposer, NULL) != 0;
    settle->barrier = (struct proposal){.home = desk->mailbox, .done = settle_caught_up};
    propose(desk->proposer, is_shared ? &settle->barrier : &settle->proposal);
}

static void settle_hashed(struct mail *mail, void *context) {
    (void)context; // the mailbox's
    struct settle *settle = (struct settle *)mail;
    if (settle->lock->denied) {
        settle_end(settle, OUTCOME_TAKEN);
        return;
    }
    if (settle->hashed && !settle->desk->stopping) {
        settle_propose(settle);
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
    reserve_uuid(desk, lock);
    change->uuid = lock->account.uuid;
    change->secret_key = lock->account.key;
    memcpy(change->secret_hash, lock->account.hash, sizeof change->secret_hash);
    settle->hashed = change->secret_hash[0] != '\0';
    if (from != NULL) address_format_host(from, change->created_from);
    if (from != NULL) address_format_host(from, change->extension.address);
    settle->proposal.done = settle_proposed;
    settle->job = (struct job){.home = desk->mailbox, .work = settle_work, .mail.deliver = settle_hashed};
    desk->settling++;
    desk->settling_ripe |= background;
    if (settle->hashed) { // The lock was hashed when it was saved.
        mailbox_post(desk->mailbox, &settle->job.mail);
        return;
    }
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
