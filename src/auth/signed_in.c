// The in-memory sessions, in order of creation. The list is empty unless a write to the database has failed.
// See signed_in.h.
#include "auth/signed_in.h"

#include "auth/blocked.h"
#include "base/atomic_file.h"
#include "base/clock.h"
#include "base/log.h"
#include "store/signin/user_credentials.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <utlist.h>

#define WRITE_RETRY_MS 1000
#define RESERVED       500 // sign-outs that fit into the file on a full disk; it grows while there is space

struct held {
    struct secret_digest secret;
    bool over;    // signed out, although the database may still have the session
    bool stored;  // The signed-out session came from the database, not from this list.
    bool written; // The sign-out has reached the database. Older snapshots may still have the session.
    struct stored_session session;
    uint64_t credential; // the account's credential version at sign-in
    uint64_t enabled;    // the account's `enabled` at sign-in
    struct uuid passkey; // the passkey that signed in, or nil
    struct held *prev, *next;
};

struct record { // an unwritten sign-out in the file; a nil ID ends the list
    struct uuid id;
    struct secret_digest secret;
};

struct signed_in {
    pthread_mutex_t mutex;
    struct held *held;
    unsigned count;
    _Atomic uint64_t sign_outs;
    uint64_t writes_from_ms; // the monotonic time before which no write of a sign-out begins
    int fd;                  // the file, or -1
    size_t recorded;         // the number of sign-outs in the file
};

struct signed_in *signed_in_open(void) {
    struct signed_in *all = calloc(1, sizeof *all);
    if (all == NULL) return NULL;
    pthread_mutex_init(&all->mutex, NULL);
    all->fd = -1;
    return all;
}

static void drop(struct signed_in *all, struct held *held) {
    DL_DELETE(all->held, held);
    all->count--;
    free(held);
}

void signed_in_close(struct signed_in *all) {
    if (all == NULL) return;
    while (all->held != NULL) drop(all, all->held);
    if (all->fd >= 0) close(all->fd);
    pthread_mutex_destroy(&all->mutex);
    free(all);
}

static struct held *find(struct signed_in *all, const struct secret_digest *secret) {
    struct held *held;
    DL_FOREACH(all->held, held)
    if (secret_equal(&held->secret, secret, sizeof *secret)) return held;
    return NULL;
}

static bool look(struct signed_in *all, const struct secret_digest *secret, struct held *copy) {
    pthread_mutex_lock(&all->mutex);
    const struct held *held = find(all, secret);
    if (held != NULL) *copy = *held;
    pthread_mutex_unlock(&all->mutex);
    return held != NULL;
}

static bool is_past(const struct stored_session *session, int64_t now_ms) {
    return now_ms >= session_ends_at(session);
}

// Treats the removal of a second factor as the database does for its own sessions. Returns 1 if the session
// continues, 0 if it has ended, and -1 on error.
static int follow_factor(const struct held *held, struct store *store, struct stored_session *session,
                         struct err *err) {
    if (session->factors & FACTOR_PASSKEY) return store_credential(store, &held->passkey, NULL, err);
    int has_totp = session->factors & FACTORS_CODE ? store_totp(store, &session->account, NULL, err) : 0;
    if (has_totp == 0) session->factors &= ~(unsigned)FACTORS_CODE;
    return has_totp < 0 ? -1 : 1;
}

// Enabling an account again does not revive its sessions.
static bool is_revoked(const struct held *held, const struct account *account) {
    return account_is_blocked(account) || account->enabled != held->enabled ||
           account->credential_version != held->credential;
}

int signed_in_find(struct signed_in *all, struct store *store, const struct secret_digest *secret,
                   int64_t now_ms, struct stored_session *session, struct account *account, struct err *err) {
    struct held held;
    bool here = look(all, secret, &held);
    if (here && held.over) return 0;
    int found = here ? store_find_uuid(store, &held.session.account, account, NULL, err)
                     : store_find_session(store, secret, session, account, err);
    if (found <= 0) return found;
    if (here) *session = held.session;
    if (here ? is_revoked(&held, account) : account_is_blocked(account)) return 0;
    if (is_past(session, now_ms)) return 0;
    return here ? follow_factor(&held, store, session, err) : 1;
}

// Entries are evicted in this order. Evicting an entry of the last rank makes a signed-out cookie valid again.
enum rank { RANK_ENDED, RANK_NOT_KEPT, RANK_KEPT, RANK_SIGN_OUT };

static enum rank rank_of(const struct held *held, int64_t now_ms) {
    if (held->over) return held->stored && !held->written ? RANK_SIGN_OUT : RANK_ENDED;
    if (is_past(&held->session, now_ms)) return RANK_ENDED;
    return held->session.kept ? RANK_KEPT : RANK_NOT_KEPT;
}

// Evicts the oldest entry of the lowest rank: among the account's entries at the per-account limit, or else among
// all entries at the total limit. The database already limits an account's entries of RANK_SIGN_OUT.
static void make_room(struct signed_in *all, const struct held *added) {
    struct held *held, *lowest = NULL, *lowest_own = NULL;
    int64_t now_ms = added->session.made_ms;
    unsigned own = 0;
    DL_FOREACH(all->held, held) {
        enum rank rank = rank_of(held, now_ms);
        if (lowest == NULL || rank < rank_of(lowest, now_ms)) lowest = held;
        if (rank == RANK_SIGN_OUT || !uuid_equal(&held->session.account, &added->session.account)) continue;
        if (own++ == 0 || rank < rank_of(lowest_own, now_ms)) lowest_own = held;
    }
    if (own >= ACCOUNT_SESSIONS_MOST && !added->stored)
        drop(all, lowest_own);
    else if (all->count == SIGNED_IN_HELD)
        drop(all, lowest);
}

// Overwrites the file in place, because a full disk has no space for a new one. It does not sync, so that a failing
// disk cannot stall the workers.
static void save(struct signed_in *all) {
    struct record *records = all->fd >= 0 ? calloc(all->count + all->recorded + 1, sizeof *records) : NULL;
    const struct held *held;
    size_t count = 0;
    if (records == NULL) return;
    DL_FOREACH(all->held, held)
    if (held->over && !held->written) records[count++] = (struct record){held->session.id, held->secret};
    size_t size = (count > all->recorded ? count + 1 : all->recorded) * sizeof *records;
    if (pwrite(all->fd, records, size, 0) != (ssize_t)size)
        log_warn(L_MSG("cannot write the file sign_outs, so a restart would undo the pending sign-outs"));
    all->recorded = count;
    free(records);
}

static int hold(struct signed_in *all, const struct held *what) {
    struct held *held = malloc(sizeof *held);
    if (held == NULL) return -1;
    *held = *what;
    pthread_mutex_lock(&all->mutex);
    struct held *before = find(all, &what->secret);
    held->stored = held->over && (before == NULL || before->stored);
    if (before != NULL) drop(all, before);
    make_room(all, held);
    DL_APPEND(all->held, held);
    all->count++;
    if (held->over) atomic_fetch_add(&all->sign_outs, 1);
    if (held->over) save(all);
    pthread_mutex_unlock(&all->mutex);
    return 0;
}

int signed_in_hold(struct signed_in *all, const struct change *change, uint64_t enabled, int64_t lasts_ms) {
    struct held held = {.secret = change->token,
                        .credential = change->credential,
                        .enabled = enabled,
                        .passkey = change->signin.passkey};
    held.session = (struct stored_session){.id = change->uuid,
                                           .kind = change->session,
                                           .account = change->member,
                                           .made_ms = change->at_ms,
                                           .lasts_ms = lasts_ms,
                                           .used_ms = change->at_ms,
                                           .kept = change->signin.kept,
                                           .factors = change->signin.factors};
    memcpy(held.session.client, change->label, sizeof held.session.client);
    memcpy(held.session.address, change->created_from, sizeof held.session.address);
    return hold(all, &held);
}

int signed_in_leave(struct signed_in *all, const struct secret_digest *secret,
                    const struct stored_session *session) {
    return hold(all, &(struct held){.secret = *secret, .over = true, .session = *session});
}

int signed_in_load(struct signed_in *all, const char *directory) {
    char path[ATOMIC_FILE_PATH];
    struct record record;
    int rc = 0;
    (void)snprintf(path, sizeof path, "%s/sign_outs", directory);
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0 || posix_fallocate(fd, 0, RESERVED * sizeof record) != 0)
        log_warn(L_MSG("cannot reserve disk space for pending sign-outs"), L_STR("path", path));
    while (rc == 0 && read(fd, &record, sizeof record) == sizeof record && !uuid_is_nil(&record.id))
        rc = signed_in_leave(all, &record.secret, &(struct stored_session){.id = record.id});
    all->fd = fd;
    all->recorded = all->count;
    return rc;
}

bool signed_in_has_left(struct signed_in *all, const struct uuid *id) {
    const struct held *held;
    bool left = false;
    pthread_mutex_lock(&all->mutex);
    DL_FOREACH(all->held, held) left |= held->over && uuid_equal(&held->session.id, id);
    pthread_mutex_unlock(&all->mutex);
    return left;
}

uint64_t signed_in_sign_outs(struct signed_in *all) {
    return atomic_load(&all->sign_outs);
}

// This includes sign-outs of in-memory sessions, because a sign-in with an unknown outcome may have been stored.
static const struct held *first_unwritten(const struct signed_in *all) {
    const struct held *held = all->held;
    while (held != NULL && (!held->over || held->written)) held = held->next;
    return held;
}

bool signed_in_has_unwritten(struct signed_in *all) {
    pthread_mutex_lock(&all->mutex);
    bool found = first_unwritten(all) != NULL;
    pthread_mutex_unlock(&all->mutex);
    return found;
}

bool signed_in_begin_write(struct signed_in *all, struct uuid *id) {
    pthread_mutex_lock(&all->mutex);
    const struct held *held = clock_monotonic_ms() >= all->writes_from_ms ? first_unwritten(all) : NULL;
    if (held != NULL) {
        *id = held->session.id;
        all->writes_from_ms = UINT64_MAX;
    }
    pthread_mutex_unlock(&all->mutex);
    return held != NULL;
}

void signed_in_finish_write(struct signed_in *all, const struct uuid *id, bool written) {
    struct held *held;
    pthread_mutex_lock(&all->mutex);
    all->writes_from_ms = written ? 0 : clock_monotonic_ms() + WRITE_RETRY_MS;
    DL_FOREACH(all->held, held) held->written |= written && uuid_equal(&held->session.id, id);
    if (first_unwritten(all) == NULL) save(all);
    pthread_mutex_unlock(&all->mutex);
}

void signed_in_shorten(struct signed_in *all, struct store *store) {
    struct session_lifetimes lifetimes;
    struct held *held;
    if (store_lifetimes(store, &lifetimes, NULL) != 0) return;
    pthread_mutex_lock(&all->mutex);
    DL_FOREACH(all->held, held) {
        int64_t allowed_ms = lifetime_at_sign_in(&lifetimes, held->session.kept);
        if (held->session.lasts_ms > allowed_ms) held->session.lasts_ms = allowed_ms;
    }
    pthread_mutex_unlock(&all->mutex);
}

bool signed_in_is_empty(struct signed_in *all) {
    pthread_mutex_lock(&all->mutex);
    bool empty = all->count == 0;
    pthread_mutex_unlock(&all->mutex);
    return empty;
}

// --- all sessions of an account ----------------------------------------------------------------------------

struct listing {
    int64_t now_ms;
    bool (*each)(const struct stored_session *session, void *context);
    void *context;
    bool over;
};

static bool give(const struct stored_session *session, void *context) {
    struct listing *listing = context;
    if (session->kind == SESSION_BROWSER && !is_past(session, listing->now_ms))
        listing->over = !listing->each(session, listing->context);
    return !listing->over;
}

static bool is_of(const struct held *held, const struct uuid *account) {
    return !held->over && memcmp(&held->session.account, account, sizeof *account) == 0;
}

int signed_in_each(struct signed_in *all, struct store *store, const struct uuid *account, int64_t now_ms,
                   bool (*each)(const struct stored_session *session, void *context), void *context,
                   struct err *err) {
    struct listing listing = {.now_ms = now_ms, .each = each, .context = context};
    const struct held *held;
    struct account owner;
    int found = store_find_uuid(store, account, &owner, NULL, err);
    if (found != 1) return found;
    if (store_sessions(store, account, give, &listing, err) < 0) return -1;
    pthread_mutex_lock(&all->mutex);
    DL_FOREACH(all->held, held)
    if (!listing.over && is_of(held, account) && !is_revoked(held, &owner))
        (void)give(&held->session, &listing);
    pthread_mutex_unlock(&all->mutex);
    return 0;
}

bool signed_in_end(struct signed_in *all, const struct uuid *account, const struct uuid *id,
                   const struct uuid *spared) {
    struct held *held, *next;
    bool ended = false;
    pthread_mutex_lock(&all->mutex);
    DL_FOREACH_SAFE(all->held, held, next) {
        const struct uuid *its = &held->session.id;
        if (!is_of(held, account) ||
            (id != NULL ? memcmp(its, id, sizeof *its) != 0 : memcmp(its, spared, sizeof *its) == 0))
            continue;
        drop(all, held);
        ended = true;
    }
    pthread_mutex_unlock(&all->mutex);
    return ended;
}
