// The memory that the unfinished input of all connections shares. See input_budget.h.
#define HASH_NONFATAL_OOM          1
#define uthash_nonfatal_oom(entry) ((void)(entry))
#include "serve/input_budget.h"

#include "base/log.h"

#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <uthash.h>
#include <utlist.h>

#define WARNING_INTERVAL_MS 60000u

struct input_holder { // a client address that holds memory
    struct address_key key;
    size_t input_bytes[2]; // unauthenticated and authenticated
    size_t body_bytes;
    UT_hash_handle hh;
};

struct charge_list {
    struct input_charge *oldest; // ordered by the time of the last input
    atomic_size_t bytes;         // input_read_size reads this without the lock.
};

static atomic_size_t budget = INPUT_BUDGET_MIN;
// The lock guards the following, every holder, every owner's list, and every charge that has bytes.
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct input_holder *holders;
static struct input_holder other_addresses; // stands in for a holder that cannot be allocated
static struct charge_list authenticated_input, unauthenticated_input;
static size_t body_bytes;
static uint64_t evictions, next_warning_ms;

void input_budget_configure(size_t max_message) {
    budget = max_message > INPUT_BUDGET_MIN / 4 ? max_message * 4 : INPUT_BUDGET_MIN;
}

static size_t total_bytes(void) {
    return authenticated_input.bytes + unauthenticated_input.bytes;
}

static size_t unauthenticated_budget(void) {
    return budget / 4;
}

size_t input_read_size(bool authenticated, size_t most) {
    bool scarce = total_bytes() > budget / 2 ||
                  (!authenticated && unauthenticated_input.bytes > unauthenticated_budget() / 2);
    return scarce ? INPUT_FREE : most;
}

// --- addresses --------------------------------------------------------------------------------------------

// Finds or adds the holder.
static struct input_holder *holder_of(const struct address *client) {
    struct address_key key = address_key(client);
    struct input_holder *holder;
    HASH_FIND(hh, holders, &key, sizeof key, holder);
    if (holder != NULL) return holder;
    holder = calloc(1, sizeof *holder);
    if (holder == NULL) return &other_addresses;
    holder->key = key;
    HASH_ADD(hh, holders, key, sizeof holder->key, holder);
    if (holder->hh.tbl != NULL) return holder;
    free(holder);
    return &other_addresses;
}

static void holder_free_if_empty(struct input_holder *holder) {
    if (holder == NULL || holder == &other_addresses) return;
    if (holder->input_bytes[0] + holder->input_bytes[1] + holder->body_bytes > 0) return;
    HASH_DEL(holders, holder);
    free(holder);
}

// --- charges ----------------------------------------------------------------------------------------------

static struct charge_list *list_of(const struct input_charge *charge) {
    return charge->authenticated ? &authenticated_input : &unauthenticated_input;
}

static size_t *address_bytes(const struct input_charge *charge) {
    return &charge->holder->input_bytes[charge->authenticated];
}

static void subtract_bytes(const struct input_charge *charge) {
    list_of(charge)->bytes -= charge->bytes;
    *address_bytes(charge) -= charge->bytes;
}

static void remove_from_budget(struct input_charge *charge) {
    subtract_bytes(charge);
    DL_DELETE(list_of(charge)->oldest, charge);
    holder_free_if_empty(charge->holder);
    charge->holder = NULL;
}

static void record(struct input_charge *charge, size_t bytes, const struct address *client,
                   bool authenticated, uint64_t now_ms) {
    struct input_holder *previous = charge->holder;
    bool listed = previous != NULL,
         moves = !listed || charge->received || authenticated != charge->authenticated;
    if (listed) subtract_bytes(charge);
    if (listed && moves) DL_DELETE(list_of(charge)->oldest, charge);
    charge->bytes = bytes;
    charge->authenticated = authenticated;
    charge->holder = holder_of(client);
    list_of(charge)->bytes += bytes;
    *address_bytes(charge) += bytes;
    holder_free_if_empty(previous);
    if (!moves) return;
    charge->received_ms = now_ms;
    DL_APPEND(list_of(charge)->oldest, charge);
}

static struct input_charge *oldest_except(const struct charge_list *list, const struct input_charge *spared) {
    return list->oldest == spared ? spared->next : list->oldest;
}

// Returns the oldest charge of the list that must shrink. Returns NULL if the budget is kept, or if only `spared`
// exceeds it.
static struct input_charge *oldest_over_budget(const struct input_charge *spared) {
    struct input_charge *unauthenticated = oldest_except(&unauthenticated_input, spared);
    struct input_charge *authenticated = oldest_except(&authenticated_input, spared);
    if (!spared->authenticated && unauthenticated != NULL &&
        unauthenticated_input.bytes > unauthenticated_budget())
        return unauthenticated;
    if (total_bytes() <= budget) return NULL;
    if (authenticated == NULL) return unauthenticated;
    return unauthenticated != NULL && unauthenticated->received_ms <= authenticated->received_ms
               ? unauthenticated
               : authenticated;
}

static struct input_charge *next_to_evict(const struct input_charge *spared, uint64_t now_ms) {
    struct input_charge *chosen = oldest_over_budget(spared);
    if (chosen == NULL || chosen->received_ms + INPUT_STALLED_MS <= now_ms) return chosen;
    for (struct input_charge *other = chosen->next; other != NULL; other = other->next)
        if (other != spared && *address_bytes(other) > *address_bytes(chosen)) chosen = other;
    return chosen;
}

// Returns the number of evictions since the start if it is time to log it, and otherwise 0.
static uint64_t evict_others(const struct input_charge *spared, uint64_t now_ms) {
    uint64_t before = evictions;
    for (struct input_charge *charge; (charge = next_to_evict(spared, now_ms)) != NULL; evictions++) {
        remove_from_budget(charge);
        charge->evicted = true;
        DL_APPEND(charge->owner->evicted, charge);
        wake_send(charge->owner->wake);
    }
    if (evictions == before || now_ms < next_warning_ms) return 0;
    next_warning_ms = now_ms + WARNING_INTERVAL_MS;
    return evictions;
}

void input_charge_update(struct input_charge *charge, struct input_owner *owner, size_t bytes,
                         const struct address *client, bool authenticated, uint64_t now_ms) {
    if (bytes <= INPUT_FREE) {
        input_charge_release(charge);
        return;
    }
    if (bytes == charge->bytes && !charge->received && charge->authenticated == authenticated) return;
    uint64_t closed = 0;
    pthread_mutex_lock(&lock);
    if (!charge->evicted) {
        charge->owner = owner;
        record(charge, bytes, client, authenticated, now_ms);
        closed = evict_others(charge, now_ms);
    }
    pthread_mutex_unlock(&lock);
    charge->received = false;
    if (closed > 0)
        log_warn(L_MSG("closing stalled connections because unfinished input has used up its memory"),
                 L_UINT("closed", closed),
                 L_STR("hint", "if this continues, lower connections_per_address or block the senders"));
}

void input_charge_release(struct input_charge *charge) {
    if (charge->bytes == 0) return;
    pthread_mutex_lock(&lock);
    if (charge->evicted)
        DL_DELETE(charge->owner->evicted, charge);
    else
        remove_from_budget(charge);
    pthread_mutex_unlock(&lock);
    *charge = (struct input_charge){0};
}

// --- owners -----------------------------------------------------------------------------------------------

static void on_evictions(void *context) {
    struct input_owner *owner = context;
    for (;;) {
        pthread_mutex_lock(&lock);
        struct input_charge *charge = owner->evicted;
        pthread_mutex_unlock(&lock);
        if (charge == NULL) return;
        input_charge_release(charge);
        owner->evict(charge);
    }
}

int input_owner_init(struct input_owner *owner, struct loop *loop,
                     void (*evict)(struct input_charge *charge)) {
    struct err err;
    *owner = (struct input_owner){.evict = evict, .wake = wake_open(loop, on_evictions, owner, &err)};
    return owner->wake != NULL ? 0 : -1;
}

void input_owner_fini(struct input_owner *owner) {
    assert(owner->evicted == NULL);
    wake_close(owner->wake);
    owner->wake = NULL;
}

// --- HTTP bodies ------------------------------------------------------------------------------------------

bool body_share_raise(struct body_share *share, const struct address *client, size_t size, bool is_upload) {
    if (size <= BODY_FREE + share->bytes) return true;
    size_t more = size - BODY_FREE - share->bytes, limit = is_upload ? budget / 2 : budget;
    pthread_mutex_lock(&lock);
    struct input_holder *holder = share->holder != NULL ? share->holder : holder_of(client);
    bool fits = (body_bytes + more) + (holder->body_bytes + more) <= limit;
    if (fits) {
        holder->body_bytes += more;
        body_bytes += more;
        *share = (struct body_share){.holder = holder, .bytes = share->bytes + more};
    }
    holder_free_if_empty(holder);
    pthread_mutex_unlock(&lock);
    return fits;
}

void body_share_release(struct body_share *share) {
    if (share->holder == NULL) return;
    pthread_mutex_lock(&lock);
    body_bytes -= share->bytes;
    share->holder->body_bytes -= share->bytes;
    holder_free_if_empty(share->holder);
    pthread_mutex_unlock(&lock);
    *share = (struct body_share){0};
}
