// Tracks corruption and suspends the clean-ups that it makes fail. See damage.h.
#include "store/damage.h"

#include "base/log.h"
#include "store/internal.h"

#include <pthread.h>
#include <string.h>
#include <utlist.h>

#define SUSPENSION_MS 60000

// --- marking a database --------------------------------------------------------------------------------------

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; // Guards the list and each writer's `damaged`.
static struct store *writers;

void damage_track(struct store *writer) {
    pthread_mutex_lock(&mutex);
    LL_PREPEND2(writers, writer, next_writer);
    pthread_mutex_unlock(&mutex);
}

void damage_untrack(struct store *writer) {
    pthread_mutex_lock(&mutex);
    LL_DELETE2(writers, writer, next_writer);
    pthread_mutex_unlock(&mutex);
}

static struct store *find_writer(const char *directory) {
    struct store *writer = writers;
    while (writer && strcmp(writer->directory, directory) != 0) writer = writer->next_writer;
    return writer;
}

void damage_mark(const char *directory, bool damaged) {
    pthread_mutex_lock(&mutex);
    struct store *writer = find_writer(directory);
    if (writer) writer->damaged = damaged;
    pthread_mutex_unlock(&mutex);
}

bool store_is_damaged(const struct store *store) {
    pthread_mutex_lock(&mutex);
    const struct store *writer = find_writer(store->directory);
    bool damaged = writer && writer->damaged;
    pthread_mutex_unlock(&mutex);
    return damaged;
}

// --- suspending clean-ups ------------------------------------------------------------------------------------

bool cleanup_is_suspended(const struct store *store, enum cleanup which) {
    return store->suspended_until_ms[which] > 0 && store->meta.elapsed_ms < store->suspended_until_ms[which];
}

int cleanup_result(struct store *store, enum cleanup which, int rc) {
    if (rc < 0) store->failed_cleanup = which;
    return rc;
}

bool store_suspend_failed_cleanup(struct store *writer) {
    static const char *const names[CLEANUP_COUNT] = {
        [CLEANUP_ROOMS] = "removing the messages of cleared rooms",
        [CLEANUP_AUTHORS] = "removing the messages of purged authors",
        [CLEANUP_HIDING] = "hiding expired messages",
        [CLEANUP_EXPIRY] = "removing expired messages",
        [CLEANUP_EVICTION] = "keeping the message history within its size limit",
        [CLEANUP_CHANGES] = "trimming the change log",
        [CLEANUP_REQUESTS] = "removing old idempotency keys",
        [CLEANUP_FILES] = "removing expired files",
    };
    enum cleanup which = writer->failed_cleanup;
    writer->failed_cleanup = CLEANUP_NONE;
    if (which == CLEANUP_NONE || !store_is_damaged(writer)) return false;
    if (writer->suspended_until_ms[which] == 0)
        log_error(L_MSG(STORE_DAMAGED ", so a clean-up is skipped: stop heraldd and restore a backup"),
                  L_STR("skipped", names[which]));
    writer->suspended_until_ms[which] = writer->meta.elapsed_ms + SUSPENSION_MS;
    return true;
}

void store_resume_cleanups(struct store *writer) {
    memset(writer->suspended_until_ms, 0, sizeof writer->suspended_until_ms);
}
