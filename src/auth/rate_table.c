// Sliding-window counters by ID. See rate_table.h.
#include "auth/rate_table.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

#define OUT_OF_MEMORY_WAIT_MS 1000u

struct rate_entry {
    struct uuid id;
    unsigned count, capacity;
    UT_hash_handle hh;
    struct rate_entry *prev, *next;
    uint64_t *until_ms; // when each event stops counting, oldest first
};

struct rate_table {
    pthread_mutex_t mutex;
    unsigned limit;
    uint64_t window_ms;
    struct rate_entry *by_id;
    struct rate_entry *by_age; // ordered by the latest event, oldest first
};

struct rate_table *rate_table_open(unsigned limit, uint64_t window_ms) {
    assert(limit > 0);
    struct rate_table *table = calloc(1, sizeof *table);
    if (table == NULL) return NULL;
    pthread_mutex_init(&table->mutex, NULL);
    table->limit = limit;
    table->window_ms = window_ms;
    return table;
}

static void drop(struct rate_table *table, struct rate_entry *entry) {
    assert(table->by_id != NULL);
    HASH_DEL(table->by_id, entry);
    DL_DELETE(table->by_age, entry);
    free(entry->until_ms);
    free(entry);
}

void rate_table_close(struct rate_table *table) {
    if (table == NULL) return;
    while (table->by_age != NULL) drop(table, table->by_age);
    pthread_mutex_destroy(&table->mutex);
    free(table);
}

static struct rate_entry *find(const struct rate_table *table, const struct uuid *id) {
    struct rate_entry *entry;
    HASH_FIND(hh, table->by_id, id, sizeof *id, entry);
    return entry;
}

static void expire(struct rate_entry *entry, uint64_t now_ms) {
    unsigned expired = 0;
    while (expired < entry->count && entry->until_ms[expired] <= now_ms) expired++;
    entry->count -= expired;
    if (expired > 0)
        memmove(entry->until_ms, entry->until_ms + expired, entry->count * sizeof *entry->until_ms);
}

// Most IDs stay far below the limit, so their arrays start small. Returns false if out of memory.
static bool grow(struct rate_entry *entry) {
    unsigned capacity = entry->capacity * 2 + 1;
    uint64_t *until_ms = realloc(entry->until_ms, capacity * sizeof *until_ms);
    if (until_ms == NULL) return false;
    entry->until_ms = until_ms;
    entry->capacity = capacity;
    return true;
}

// Also frees the entries that no longer count. Returns NULL if out of memory.
static struct rate_entry *add(struct rate_table *table, const struct uuid *id, uint64_t now_ms) {
    while (table->by_age != NULL) {
        expire(table->by_age, now_ms);
        if (table->by_age->count > 0 && HASH_COUNT(table->by_id) < RATE_TABLE_IDS) break;
        drop(table, table->by_age);
    }
    struct rate_entry *entry = calloc(1, sizeof *entry);
    if (entry == NULL) return NULL;
    entry->id = *id;
    HASH_ADD(hh, table->by_id, id, sizeof entry->id, entry);
    if (entry->hh.tbl == NULL) {
        free(entry);
        return NULL;
    }
    DL_APPEND(table->by_age, entry);
    return entry;
}

static uint64_t take(struct rate_table *table, const struct uuid *id, uint64_t now_ms) {
    struct rate_entry *entry = find(table, id);
    if (entry == NULL) entry = add(table, id, now_ms);
    if (entry == NULL) return OUT_OF_MEMORY_WAIT_MS;
    expire(entry, now_ms);
    if (entry->count == entry->capacity && !grow(entry)) return OUT_OF_MEMORY_WAIT_MS;
    if (entry->count == table->limit) return entry->until_ms[0] - now_ms;
    entry->until_ms[entry->count++] = now_ms + table->window_ms;
    DL_DELETE(table->by_age, entry);
    DL_APPEND(table->by_age, entry);
    return 0;
}

uint64_t rate_table_take(struct rate_table *table, const struct uuid *id, uint64_t now_ms) {
    pthread_mutex_lock(&table->mutex);
    uint64_t wait_ms = take(table, id, now_ms);
    pthread_mutex_unlock(&table->mutex);
    return wait_ms;
}

void rate_table_refund(struct rate_table *table, const struct uuid *id) {
    pthread_mutex_lock(&table->mutex);
    struct rate_entry *entry = find(table, id);
    if (entry != NULL && entry->count > 0) entry->count--;
    if (entry != NULL && entry->count == 0) drop(table, entry);
    pthread_mutex_unlock(&table->mutex);
}
