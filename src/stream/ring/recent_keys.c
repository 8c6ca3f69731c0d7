// The idempotency keys of recent public messages. See recent_keys.h.
#include "stream/ring/recent_keys.h"

#include <pthread.h>
#include <stdlib.h>

// If memory runs out while the table grows, the new element has hh.tbl == NULL.
#define HASH_NONFATAL_OOM          1
#define uthash_nonfatal_oom(entry) ((void)(entry))
#include <uthash.h>

struct recent_key {
    struct secret_digest id;
    uint64_t content;  // a hash of the message
    uint64_t sequence; // 0 while the message is being published
    uint64_t expires_ms;
    UT_hash_handle hh;
};

struct recent_keys {
    struct secret_key id_key; // Both keys are random, so that clients cannot choose colliding hashes.
    struct secret_table_key content_key;
    pthread_mutex_t lock;
    struct recent_key *table; // The first element is the oldest.
};

struct recent_keys *recent_keys_open(void) {
    struct recent_keys *keys = calloc(1, sizeof *keys);
    if (keys == NULL) return NULL;
    secret_random(&keys->id_key, sizeof keys->id_key);
    secret_random(&keys->content_key, sizeof keys->content_key);
    pthread_mutex_init(&keys->lock, NULL);
    return keys;
}

static void forget(struct recent_keys *keys, struct recent_key *entry) {
    HASH_DEL(keys->table, entry); // NOLINT(clang-analyzer-unix.Malloc): the analyzer cannot follow uthash.
    free(entry);
}

void recent_keys_close(struct recent_keys *keys) {
    if (keys == NULL) return;
    while (keys->table != NULL) forget(keys, keys->table); // NOLINT(clang-analyzer-unix.Malloc)
    pthread_mutex_destroy(&keys->lock);
    free(keys);
}

static enum key_status add(struct recent_keys *keys, const struct recent_key *key) {
    struct recent_key *entry = malloc(sizeof *entry);
    if (entry == NULL) return KEY_NO_MEMORY;
    *entry = *key;
    if (HASH_COUNT(keys->table) == RECENT_KEYS_MAX) forget(keys, keys->table);
    HASH_ADD(hh, keys->table, id, sizeof entry->id, entry); // NOLINT(clang-analyzer-unix.Malloc)
    if (entry->hh.tbl != NULL) return KEY_NEW;
    free(entry);
    return KEY_NO_MEMORY;
}

enum key_status recent_keys_claim(struct recent_keys *keys, const struct uuid *account, struct str key,
                                  struct str content, uint64_t now_ms, struct key_claim *claim) {
    struct recent_key *found, wanted = {.content = secret_table_hash(&keys->content_key, content),
                                        .expires_ms = now_ms + RECENT_KEYS_MS};
    secret_digest2(&keys->id_key, (struct str){(const char *)account, sizeof *account}, key, &wanted.id);
    pthread_mutex_lock(&keys->lock);
    // NOLINTNEXTLINE(clang-analyzer-unix.Malloc)
    while (keys->table != NULL && keys->table->expires_ms <= now_ms) forget(keys, keys->table);
    HASH_FIND(hh, keys->table, &wanted.id, sizeof wanted.id, found);
    *claim = (struct key_claim){.id = wanted.id, .sequence = found != NULL ? found->sequence : 0};
    enum key_status status = found == NULL                      ? add(keys, &wanted)
                             : found->content != wanted.content ? KEY_REUSED
                             : found->sequence == 0             ? KEY_PENDING
                                                                : KEY_PUBLISHED;
    pthread_mutex_unlock(&keys->lock);
    return status;
}

void recent_keys_finish(struct recent_keys *keys, const struct key_claim *claim, uint64_t sequence) {
    struct recent_key *found;
    pthread_mutex_lock(&keys->lock);
    HASH_FIND(hh, keys->table, &claim->id, sizeof claim->id, found);
    if (found != NULL && sequence != 0)
        found->sequence = sequence;
    else if (found != NULL)
        forget(keys, found);
    pthread_mutex_unlock(&keys->lock);
}
