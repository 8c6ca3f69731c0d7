// The order and the retries of one application's logouts. See logout_queue.h.
#include "notify/logout_queue.h"

#include <stdlib.h>
#include <utlist.h>

// Probes prefer logouts with fewer failures. From this number on, they take turns.
#define FAILURES_COUNTED 3u

// --- the logouts in memory -----------------------------------------------------------------------------------

static void set_state(struct logout_queue *queue, struct queued_logout *logout, enum logout_state state) {
    queue->in_state[logout->state]--;
    queue->in_state[state]++;
    logout->state = state;
}

static struct queued_logout *find(const struct logout_queue *queue, const struct logout_key *key) {
    struct queued_logout *each = queue->logouts;
    while (each != NULL && memcmp(&each->key, key, sizeof *key) != 0) each = each->next;
    return each;
}

// Returns NULL if memory runs out.
static struct queued_logout *add(struct logout_queue *queue, const struct logout_key *key, struct err *err) {
    struct queued_logout *logout = malloc(sizeof *logout);
    if (logout == NULL) {
        err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    *logout = (struct queued_logout){.key = *key, .state = LOGOUT_SENDING};
    DL_APPEND(queue->logouts, logout);
    queue->count++;
    queue->in_state[LOGOUT_SENDING]++;
    return logout;
}

// A sweep that has begun may have passed the place of a logout that it must find.
static void sweep_again(struct logout_queue *queue) {
    queue->sweeps = queue->swept.at_ms == INT64_MAX ? 1 : 2;
}

void logout_queue_forget(struct logout_queue *queue, struct queued_logout *logout) {
    if (logout->state != LOGOUT_REMOVING) sweep_again(queue);
    if (queue->probe == logout) queue->probe = NULL;
    queue->count--;
    queue->in_state[logout->state]--;
    DL_DELETE(queue->logouts, logout);
    free(logout);
}

// Forgets the first logouts in a state until at most `kept` remain.
static void trim(struct logout_queue *queue, enum logout_state state, unsigned kept) {
    struct queued_logout *each, *next;
    DL_FOREACH_SAFE(queue->logouts, each, next) {
        if (each->state == state && queue->in_state[state] > kept) logout_queue_forget(queue, each);
    }
}

void logout_queue_init(struct logout_queue *queue, const struct uuid *app) {
    *queue =
        (struct logout_queue){.swept = {.app = *app, .at_ms = INT64_MAX}, .expired.app = *app, .sweeps = 1};
    queue->toured = queue->swept;
}

void logout_queue_fini(struct logout_queue *queue) {
    struct queued_logout *each, *next;
    DL_FOREACH_SAFE(queue->logouts, each, next) free(each);
}

void logout_queue_refresh(struct logout_queue *queue, int64_t newest_ms) {
    bool has_new = newest_ms > queue->newest_ms;
    if (has_new) queue->swept.at_ms = INT64_MAX;
    // The application may be back, or may fail only for the older logouts, so the current pause becomes the first one.
    if (has_new && queue->failures >= LOGOUT_FAILURES_DOWN) {
        queue->probe_ms = queue->failed_ms + WEBHOOK_PAUSE_FIRST_MS;
        queue->retry.pause_ms = WEBHOOK_PAUSE_FIRST_MS;
        queue->tours = false;
    }
    queue->newest_ms = newest_ms;
    sweep_again(queue);
}

void logout_queue_restart(struct logout_queue *queue) {
    trim(queue, LOGOUT_REJECTED, 0);
    trim(queue, LOGOUT_FAILED, 0);
    queue->failures = 0;
    queue->retry = (struct webhook_retry){0};
    queue->probe_ms = queue->quiet_ms = 0;
    queue->expiring = false;
}

// --- the next attempt ----------------------------------------------------------------------------------------

static bool has_come(uint64_t due_ms, uint64_t now_ms, uint64_t *again_ms) {
    if (due_ms > now_ms && due_ms < *again_ms) *again_ms = due_ms;
    return due_ms <= now_ms;
}

// Advances a position to the next logout that is not in memory, and adds it. At the end, rewinds it and returns 0.
static int take_next(struct logout_queue *queue, struct store *store, struct logout_key *position,
                     struct queued_logout **logout, struct err *err) {
    int found;
    while ((found = store_next_due_logout(store, position, err)) == 1) {
        if (find(queue, position) != NULL) continue;
        *logout = add(queue, position, err);
        return *logout != NULL ? 1 : -1;
    }
    if (found == 0) position->at_ms = INT64_MAX;
    return found;
}

static int sweep(struct logout_queue *queue, struct store *store, struct queued_logout **logout,
                 struct err *err) {
    for (; queue->sweeps > 0 && queue->count < LOGOUT_QUEUE_MAX; queue->sweeps--) {
        int found = take_next(queue, store, &queue->swept, logout, err);
        if (found != 0) return found;
    }
    return 0;
}

// Chooses the probe of an application that counts as down. It may fail only for one user with many sessions, so every
// other probe moves the sweep on to the next user. The others tour all logouts, so that each gets an attempt.
static int choose_probe(struct logout_queue *queue, struct store *store, struct queued_logout **logout,
                        struct err *err) {
    bool tours = queue->tours && queue->count < LOGOUT_QUEUE_MAX;
    queue->tours = !queue->tours;
    if (tours) return take_next(queue, store, &queue->toured, logout, err);
    queue->swept.sid = (struct uuid){0};
    sweep_again(queue);
    return sweep(queue, store, logout, err);
}

// Chooses a rejected or a failed logout. Its row may have been deleted or replaced since its last attempt.
static int repeat(struct logout_queue *queue, struct store *store, enum logout_state state, uint64_t now_ms,
                  struct queued_logout **logout, uint64_t *again_ms, struct err *err) {
    while (queue->in_state[state] > 0) {
        struct queued_logout *best = NULL, *each;
        DL_FOREACH(queue->logouts, each) {
            if (each->state != state || !has_come(each->due_ms, now_ms, again_ms)) continue;
            if (best == NULL || each->failures < best->failures) best = each;
        }
        if (best == NULL) break;
        int due = store_logout_is_due(store, &best->key, err);
        if (due < 0) return -1;
        if (due == 1) {
            set_state(queue, best, LOGOUT_SENDING);
            *logout = best;
            return 1;
        }
        logout_queue_forget(queue, best);
    }
    return 0;
}

int logout_queue_next(struct logout_queue *queue, struct store *store, uint64_t now_ms,
                      struct queued_logout **logout, uint64_t *again_ms, struct err *err) {
    bool down = queue->failures >= LOGOUT_FAILURES_DOWN;
    if (!has_come(queue->quiet_ms, now_ms, again_ms)) return 0;
    int found = repeat(queue, store, LOGOUT_REJECTED, now_ms, logout, again_ms, err);
    if (found == 0 && !down) found = sweep(queue, store, logout, err);
    if (found != 0 || queue->probe != NULL || !has_come(queue->probe_ms, now_ms, again_ms)) return found;
    if (down) found = choose_probe(queue, store, logout, err);
    if (found == 0) found = repeat(queue, store, LOGOUT_FAILED, now_ms, logout, again_ms, err);
    if (found == 1) queue->probe = *logout;
    return found;
}

// --- results -------------------------------------------------------------------------------------------------

static void note_failure(struct logout_queue *queue, struct queued_logout *logout, bool probed,
                         uint64_t now_ms) {
    if (!probed) {
        queue->failures++;
        queue->retry = (struct webhook_retry){0};
    } else if (!queue->expiring) {
        queue->expiring = true;
        queue->expired.at_ms = INT64_MIN;
    }
    (void)webhook_retry_judge(&queue->retry, 0, false);
    queue->failed_ms = now_ms;
    queue->probe_ms = now_ms + queue->retry.pause_ms;
    if (logout->failures < FAILURES_COUNTED) logout->failures++;
    set_state(queue, logout, LOGOUT_FAILED);
    DL_DELETE(queue->logouts, logout);
    DL_APPEND(queue->logouts, logout);
    trim(queue, LOGOUT_FAILED, LOGOUT_FAILED_MAX);
}

// A rejection also shows that the application is up.
static void note_answer(struct logout_queue *queue, bool probed, uint64_t now_ms) {
    queue->failures = 0;
    if (probed) queue->retry = (struct webhook_retry){0};
    if (queue->probe_ms > now_ms + WEBHOOK_PAUSE_FIRST_MS) queue->probe_ms = now_ms + WEBHOOK_PAUSE_FIRST_MS;
}

// A proxy such as Traefik responds with 404 while it has no route to the application, and so does a mistyped URL.
static bool is_rejection(unsigned status) {
    return status / 100 == 4 && status != 404 && status != 408 && status != 429;
}

enum webhook_verdict logout_queue_settle(struct logout_queue *queue, struct queued_logout *logout,
                                         unsigned status, unsigned retry_after_ms, uint64_t now_ms) {
    bool probed = queue->probe == logout, rejected = is_rejection(status);
    if (probed) queue->probe = NULL;
    if (status / 100 != 2 && !rejected) {
        if (retry_after_ms > 0 && now_ms + retry_after_ms > queue->quiet_ms)
            queue->quiet_ms = now_ms + retry_after_ms;
        note_failure(queue, logout, probed, now_ms);
        return WEBHOOK_RETRY;
    }
    note_answer(queue, probed, now_ms);
    enum webhook_verdict verdict = webhook_retry_judge(&logout->rejected, rejected ? 400 : status, true);
    logout->due_ms = now_ms + logout->rejected.pause_ms;
    set_state(queue, logout, verdict == WEBHOOK_RETRY ? LOGOUT_REJECTED : LOGOUT_FINISHED);
    return verdict;
}

int logout_queue_expire(struct logout_queue *queue, struct store *store, struct logout_key *key,
                        struct err *err) {
    while (queue->expiring && queue->count < LOGOUT_QUEUE_MAX) {
        int found = store_next_overdue_logout(store, &queue->expired, err);
        queue->expiring = found == 1;
        if (found != 1) return found;
        struct queued_logout *logout = find(queue, &queue->expired);
        if (logout != NULL && logout->state != LOGOUT_FAILED) continue;
        if (logout == NULL) logout = add(queue, &queue->expired, err);
        if (logout == NULL) return -1;
        set_state(queue, logout, LOGOUT_FINISHED);
        *key = logout->key;
        return 1;
    }
    return 0;
}

bool logout_queue_is_failing(const struct logout_queue *queue) {
    for (const struct queued_logout *each = queue->logouts; each != NULL; each = each->next)
        if (each->state < LOGOUT_FINISHED && each->failures + each->rejected.rejections > 0) return true;
    return false;
}

// --- removal -------------------------------------------------------------------------------------------------

void logout_queue_take_finished(struct logout_queue *queue, struct coder *coder) {
    for (struct queued_logout *each = queue->logouts; each != NULL; each = each->next) {
        if (each->state != LOGOUT_FINISHED || coder->out->len + LOGOUT_KEY_BYTES > CHANGE_VALUE_MAX) continue;
        logout_key_code(coder, &each->key);
        set_state(queue, each, LOGOUT_REMOVING);
    }
}

void logout_queue_note_removal(struct logout_queue *queue, bool removed) {
    if (removed) trim(queue, LOGOUT_REMOVING, 0);
    for (struct queued_logout *each = queue->logouts; each != NULL; each = each->next)
        if (each->state == LOGOUT_REMOVING) set_state(queue, each, LOGOUT_FINISHED);
}
