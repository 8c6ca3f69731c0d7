// Decides which of one application's due logouts is sent next. The database is the queue, and memory holds only the
// logouts that have had an attempt. It does no network I/O, and its times are monotonic.
//
//   the sweep ──► SENDING ── 2xx, or the third rejection ──► FINISHED ──► REMOVING ──► forgotten
//                    ├────── 4xx except 404, 408 and 429 ──► REJECTED: sent again after 1 s and 2 s
//                    └────── anything else ────────────────► FAILED: waits for a probe
//
// The *sweep* gives each logout its first attempt, the newest first, so neither a failing logout nor a backlog delays
// a new one. A *probe* repeats one failed logout after the pauses of a webhook (webhook_retry.h), or at once if the
// last probe succeeded. After LOGOUT_FAILURES_DOWN failures in a row the application counts as down, and the sweep
// advances only by probes. An outage therefore costs one request for each pause, however many logouts wait.
// A new logout starts the pauses again.
#pragma once

#include "notify/webhook_retry.h"
#include "store/signin/due_logouts.h"

#define LOGOUT_FAILURES_DOWN 8u
#define LOGOUT_QUEUE_MAX     256u // logouts in memory
#define LOGOUT_FAILED_MAX    32u // Further failed logouts are forgotten, and the next sweep finds them again.

enum logout_state {
    LOGOUT_SENDING,
    LOGOUT_REJECTED,
    LOGOUT_FAILED,
    LOGOUT_FINISHED,
    LOGOUT_REMOVING,
    LOGOUT_STATES
};

struct queued_logout { // Callers read only `key`.
    struct logout_key key;
    enum logout_state state;
    unsigned failures;
    struct webhook_retry rejected;
    uint64_t due_ms; // when a rejected logout is sent again
    struct queued_logout *prev, *next;
};

struct logout_queue { // Callers read only `in_state`.
    struct queued_logout *logouts, *probe;
    unsigned count, in_state[LOGOUT_STATES];
    struct logout_key swept, expired; // the positions of the sweep, and of the search for overdue logouts
    unsigned sweeps;                  // the number of sweeps to finish, including the current one
    struct logout_key toured;         // the position of every other probe, which no new logout rewinds
    bool expiring, tours;
    int64_t newest_ms;
    unsigned failures; // in a row, without those of probes
    struct webhook_retry retry;
    uint64_t failed_ms, probe_ms, quiet_ms; // the last failure; the next probe; the end of a Retry-After
};

void logout_queue_init(struct logout_queue *queue, const struct uuid *app);
void logout_queue_fini(struct logout_queue *queue);
// Reports that further logouts may have become due, with the result of store_next_logout_app.
void logout_queue_refresh(struct logout_queue *queue, int64_t newest_ms);
// Forgets all failures and pauses, so that every logout is sent at once.
void logout_queue_restart(struct logout_queue *queue);

// Returns 1 and a logout to send now, which the caller must settle or forget. Otherwise returns 0, and lowers
// *again_ms if only time is lacking. Returns -1 on error.
int logout_queue_next(struct logout_queue *queue, struct store *store, uint64_t now_ms,
                      struct queued_logout **logout, uint64_t *again_ms, struct err *err);
// Records the result of an attempt. `status` is 0 if no response arrived. WEBHOOK_SKIP means that the logout is given
// up, and WEBHOOK_GONE does not occur.
enum webhook_verdict logout_queue_settle(struct logout_queue *queue, struct queued_logout *logout,
                                         unsigned status, unsigned retry_after_ms, uint64_t now_ms);
void logout_queue_forget(struct logout_queue *queue, struct queued_logout *logout);
// A failed probe gives up all logouts whose week has passed. Returns 1 with the next of them, 0, or -1 on error.
int logout_queue_expire(struct logout_queue *queue, struct store *store, struct logout_key *key,
                        struct err *err);
// Returns whether a logout that has failed or was rejected is still unfinished.
bool logout_queue_is_failing(const struct logout_queue *queue);

// Encodes the keys of finished logouts, as many as fit into the value of one change.
void logout_queue_take_finished(struct logout_queue *queue, struct coder *coder);
// Reports the outcome of that change.
void logout_queue_note_removal(struct logout_queue *queue, bool removed);
