// Tracks corruption and suspends the clean-ups that it makes fail. See damage.h.
#include "store/damage.h"

#include "base/atomic_file.h"
#include "base/log.h"
#include "base/startup_step.h"
#include "store/backup/image.h"
#include "store/internal.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <utlist.h>

#define SUSPENSION_MS 60000
#define RECORD        "%s/damaged"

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

int store_check_essentials(struct store *writer, struct err *err) {
    struct store_meta meta;
    int64_t faults;
    if (store_check_schema(writer, err) != 0 || store_meta(writer, &meta, err) != 0 ||
        store_ask(writer,
                  "SELECT count(*) FROM sqlite_schema s, pragma_quick_check(s.name) "
                  "WHERE s.name IN ('meta', 'journal', 'slots') AND quick_check <> 'ok'",
                  &faults, err) != 0)
        return -1;
    return faults == 0 ? 0 : store_refused(writer, SQLITE_CORRUPT, err);
}

void store_record_damage(const struct store *store) {
    char path[FILE_PATH_SIZE];
    (void)snprintf(path, sizeof path, RECORD, store->directory);
    if (store_is_damaged(store) && access(path, F_OK) != 0)
        (void)atomic_file_write(path, 0600, STR(""), NULL);
}

void store_recall_damage(const char *directory) {
    char path[FILE_PATH_SIZE];
    struct err err;
    (void)snprintf(path, sizeof path, RECORD, directory);
    if (access(path, F_OK) != 0) return;
    startup_step_set("checking the database, which was damaged before");
    struct store *reader = store_open_reader(directory, &err);
    if (reader != NULL && store_check_integrity(reader, NULL, &err) == 0) (void)unlink(path);
    store_close(reader);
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
        [CLEANUP_SIGNUPS] = "removing expired sign-up requests",
        [CLEANUP_ACCOUNT_HISTORY] = "removing expired events of accounts",
        [CLEANUP_LOGOUTS] = "removing expired sessions of applications",
        [CLEANUP_ENDED_SESSIONS] = "removing old records of ended sessions",
        [CLEANUP_FOLLOWS] = "adding followers to old threads",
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
