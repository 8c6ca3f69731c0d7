// The memory that the bodies of all requests share. See body_budget.h.
#define HASH_NONFATAL_OOM          1
#define uthash_nonfatal_oom(entry) ((void)(entry))
#include "http/proto/body_budget.h"

#include <pthread.h>
#include <stdlib.h>
#include <uthash.h>

struct body_holder { // a client address that holds memory
    struct address_key key;
    size_t bytes;
    UT_hash_handle hh;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; // guards the following, and every holder
static struct body_holder *holders;
static size_t total;

// Returns NULL if out of memory.
static struct body_holder *holder_add(const struct address_key *key) {
    struct body_holder *holder = calloc(1, sizeof *holder);
    if (holder == NULL) return NULL;
    holder->key = *key;
    HASH_ADD(hh, holders, key, sizeof holder->key, holder);
    if (holder->hh.tbl != NULL) return holder;
    free(holder);
    return NULL;
}

bool body_charge_raise(struct body_charge *charge, const struct address *client, size_t size, bool is_upload,
                       size_t max_message) {
    if (size <= BODY_FREE + charge->bytes) return true;
    size_t more = size - BODY_FREE - charge->bytes;
    size_t budget = max_message > BODY_BUDGET_MIN / 4 ? max_message * 4 : BODY_BUDGET_MIN;
    if (is_upload) budget /= 2;
    struct address_key key = address_key(client);
    struct body_holder *holder = charge->holder;
    pthread_mutex_lock(&lock);
    if (holder == NULL) HASH_FIND(hh, holders, &key, sizeof key, holder);
    size_t held = (holder != NULL ? holder->bytes : 0) + more;
    bool fits = total + more + held <= budget;
    if (fits && holder == NULL) holder = holder_add(&key);
    fits = fits && holder != NULL;
    if (fits) {
        holder->bytes = held;
        total += more;
        *charge = (struct body_charge){.holder = holder, .bytes = charge->bytes + more};
    }
    pthread_mutex_unlock(&lock);
    return fits;
}

void body_charge_release(struct body_charge *charge) {
    struct body_holder *holder = charge->holder;
    if (holder == NULL) return;
    pthread_mutex_lock(&lock);
    total -= charge->bytes;
    holder->bytes -= charge->bytes;
    if (holder->bytes == 0) {
        HASH_DEL(holders, holder);
        free(holder);
    }
    pthread_mutex_unlock(&lock);
    *charge = (struct body_charge){0};
}
