// Sends all requests to the upstream provider, on a thread of its own. A process has at most one client.
//
//   upstream_submit ──► queue ──► [discovery, if the cache is old] ──► tokens ──► [userinfo] ──► the job's mailbox
//
// The client also keeps the problem `provider`, which postpones lapses. A visitor chooses the code of a sign-in, so no
// sign-in decides about that problem. Only a *check* does: it fetches the discovery document, and then redeems a
// made-up code to learn whether the provider accepts the client secret. A check runs at startup, after a reload, when
// the cache is old, when a sign-in contradicts the latest check, on request, and repeatedly while checks fail.
//
// Some providers refuse a wrong code before they look at the secret. If a sign-in gets the error invalid_client although
// the check passes, the check therefore repeats its request with a made-up secret. If the provider does not notice that
// either, the sign-in was right, and all checks fail until a sign-in succeeds or the secret changes.
#pragma once

#include "http/upstream/proof.h"

#define UPSTREAM_RUNNING_MAX 32u  // jobs that have a request in progress; a check does not count
#define UPSTREAM_QUEUED_MAX  256u // further jobs
#define UPSTREAM_CODE_MAX    4096 // bytes; the codes of Entra have about 2,000

// --- for the main thread -----------------------------------------------------------------------------------

// Does nothing on a server without a provider. `address` is the option of that name.
int upstream_client_start(const char *address, const char *secret, struct err *err);
// A `secret` of NULL keeps the present one.
void upstream_client_reload(const char *address, const char *secret);
// Fails all jobs without waiting for the provider, and ends the thread. It may be called again.
void upstream_client_stop(void);

// --- checks. Any thread may call these two functions, and they never wait ----------------------------------

struct upstream_check {
    uint64_t begun_ms; // clock_monotonic_ms() at its start, or 0 if no check has finished yet
    bool passed;       // If it is false, the problem `provider` is listed.
};

// Asks for a check that begins after this call. Requests share a check, which takes at most 20 seconds. It first waits
// for a check that is in progress.
void upstream_check_request(void);
struct upstream_check upstream_check_latest(void); // the latest finished check

// --- for the workers ---------------------------------------------------------------------------------------

struct upstream_job {
    struct mail mail; // It is posted to `home` with the result.
    struct mailbox *home;
    struct call *call;
    struct upstream_challenge challenge;
    struct buf code; // If it is empty, the job only waits for the discovery document.

    enum upstream_verdict verdict;
    struct err err;
    struct upstream_user user; // It may be incomplete unless the verdict is UPSTREAM_OK.

    uint64_t queued_ms; // This field and the next two are private to the client.
    struct upstream_job *prev, *next;
};

// Returns false if the queue is full or the server is stopping. Otherwise the job belongs to the client until its mail
// arrives, which takes at most 40 seconds.
bool upstream_submit(struct upstream_job *job);
// Forgets the cached discovery document if it is older than this, so that the next job waits for a check.
void upstream_expire_metadata(uint64_t age_ms);
// Copies the cached discovery document. Returns false if there is none, or if it is older than an hour.
bool upstream_cached_metadata(struct upstream_metadata *metadata);
