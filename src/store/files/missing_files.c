// The list of missing and damaged files. See missing_files.h.
#include "store/files/missing_files.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

struct entry {
    struct missing_file file;
    UT_hash_handle hh;
};

static pthread_mutex_t mutex =
    PTHREAD_MUTEX_INITIALIZER; // It guards every change of the following variables.
static struct entry *entries;
static _Atomic uint64_t count; // While it is 0, a lookup takes no lock.
static bool wants_scan;
static void (*listener)(void *context);
static void *listener_context;

static struct entry *find(const struct uuid *id) {
    struct entry *entry;
    HASH_FIND(hh, entries, id, sizeof *id, entry);
    return entry;
}

static bool add(const struct uuid *id) {
    struct entry *entry = calloc(1, sizeof *entry);
    if (entry == NULL) return false;
    entry->file.id = *id;
    HASH_ADD(hh, entries, file.id, sizeof *id, entry);
    if (entry->hh.tbl == NULL) {
        free(entry);
        return false;
    }
    atomic_fetch_add(&count, 1);
    if (listener != NULL) listener(listener_context);
    return true;
}

static void drop(struct entry *entry) {
    HASH_DEL(entries, entry);
    free(entry);
    atomic_fetch_sub(&count, 1);
}

bool missing_files_report(const struct uuid *id) {
    pthread_mutex_lock(&mutex);
    bool is_listed = find(id) != NULL || add(id);
    pthread_mutex_unlock(&mutex);
    return is_listed;
}

bool missing_files_has(const struct uuid *id) {
    if (atomic_load(&count) == 0) return false;
    pthread_mutex_lock(&mutex);
    bool is_listed = find(id) != NULL;
    pthread_mutex_unlock(&mutex);
    return is_listed;
}

uint64_t missing_files_count(struct missing_file *oldest) {
    pthread_mutex_lock(&mutex);
    uint64_t listed = atomic_load(&count);
    if (entries != NULL && oldest != NULL) *oldest = entries->file;
    pthread_mutex_unlock(&mutex);
    return listed;
}

void missing_files_forget(const struct uuid *id) {
    pthread_mutex_lock(&mutex);
    struct entry *entry = find(id);
    if (entry != NULL) drop(entry);
    pthread_mutex_unlock(&mutex);
}

void missing_files_request_scan(void) {
    pthread_mutex_lock(&mutex);
    wants_scan = true;
    if (listener != NULL) listener(listener_context);
    pthread_mutex_unlock(&mutex);
}

int missing_files_copy(struct buf *copies) {
    int rc = 0;
    pthread_mutex_lock(&mutex);
    for (const struct entry *entry = entries; entry != NULL && rc == 0; entry = entry->hh.next)
        rc = buf_append(copies, &entry->file, sizeof entry->file);
    pthread_mutex_unlock(&mutex);
    return rc;
}

void missing_files_update(const struct missing_file *file) {
    pthread_mutex_lock(&mutex);
    struct entry *entry = find(&file->id);
    if (entry != NULL) entry->file = *file;
    pthread_mutex_unlock(&mutex);
}

bool missing_files_take_scan_request(void) {
    pthread_mutex_lock(&mutex);
    bool wanted = wants_scan;
    wants_scan = false;
    pthread_mutex_unlock(&mutex);
    return wanted;
}

void missing_files_listen(void (*notify)(void *context), void *context) {
    pthread_mutex_lock(&mutex);
    listener = notify;
    listener_context = context;
    while (notify == NULL && entries != NULL) drop(entries);
    pthread_mutex_unlock(&mutex);
}
