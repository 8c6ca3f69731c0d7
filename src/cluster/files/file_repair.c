// The repair thread. See file_repair.h.
#include "cluster/files/file_repair.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/log_backoff.h"
#include "net/thread.h"
#include "store/files/damaged_files.h"
#include "store/files/file_volume.h"
#include "store/files/full_disk.h"
#include "store/files/missing_files.h"
#include "store/files/unnamed_files.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#define ROUND_MS       1000 // between two rounds over the missing files, plus a second for every 10,000 of them
#define FETCH_FIRST_MS 1000 // between the first two attempts to fetch a file; the pause then doubles
#define FETCH_MOST_MS  300000
#define SWEEP_MS       (6 * 3600 * UINT64_C(1000)) // between two looks at the unnamed files
#define RETRY_MS       10000
#define LOGGED_MAX     100 // files that one round names in the log

struct file_repair {
    char directory[FILE_PATH_SIZE];
    struct proposer *proposer;
    file_peers_finder *find_peers;
    void *context;
    pthread_t thread;
    struct store *reader; // NULL between two turns
    struct log_backoff warnings;
    struct buf saved; // see damaged_files.h

    pthread_mutex_t mutex;
    pthread_cond_t changed;
    bool has_news; // A file was reported, or a scan was requested.
    atomic_bool stop;
};

static bool may_continue(void *context, uint64_t bytes) {
    struct file_repair *repair = context;
    (void)bytes;
    return !atomic_load(&repair->stop);
}

static void warn(struct file_repair *repair, const char *message, const struct err *err) {
    if (!atomic_load(&repair->stop) && log_backoff_is(&repair->warnings, message, "", clock_monotonic_ms()))
        log_warn(L_MSG(message), L_STR("why", err->text));
}

// --- scanning ------------------------------------------------------------------------------------------------

static int find_missing(struct file_repair *repair, struct store *reader, struct err *err) {
    struct stored_file file = {0}, again;
    char path[FILE_PATH_SIZE];
    int more = 0;
    while (!atomic_load(&repair->stop) && (more = store_next_file(reader, &file, err)) == 1) {
        file_path(repair->directory, &file.id, path);
        bool is_there = file.received == 0 || (file_length(path) >= file.received && access(path, R_OK) == 0);
        // The second lookup passes over a file that has just been deleted and unlinked.
        if (is_there || store_file(reader, &file.id, &again, NULL) == 0) continue;
        if (!missing_files_report(&file.id)) return err_set(err, ERR_MEMORY, "out of memory");
    }
    return more < 0 ? -1 : 0;
}

// Opening a reader costs more than most scans, so the steps of one turn share it.
static struct store *turn_reader(struct file_repair *repair, struct err *err) {
    if (repair->reader == NULL) repair->reader = store_open_reader(repair->directory, err);
    return repair->reader;
}

// Returns the monotonic time of the next scan, or UINT64_MAX.
static uint64_t scan(struct file_repair *repair) {
    struct err err;
    struct store *reader = turn_reader(repair, &err);
    int rc = reader != NULL ? find_missing(repair, reader, &err) : -1;
    if (rc < 0) warn(repair, "cannot look for missing files", &err);
    return rc == 0 ? UINT64_MAX : clock_monotonic_ms() + RETRY_MS;
}

// Returns the monotonic time of the next look at the unnamed files, or UINT64_MAX.
static uint64_t sweep(struct file_repair *repair) {
    struct err err;
    // Until a node has caught up, its folder can have files that the rest of the log will name.
    if (!proposer_is_current(repair->proposer) || proposer_needs_image(repair->proposer) ||
        file_volume_latest().space.is_down)
        return clock_monotonic_ms() + ROUND_MS;
    struct store *reader = turn_reader(repair, &err);
    int rc = reader != NULL ? unnamed_files_sweep(reader, clock_wall_ms(), &repair->stop, &err) : -1;
    if (rc < 0) warn(repair, "cannot look for unnamed files", &err);
    return rc == 0 ? UINT64_MAX : clock_monotonic_ms() + (rc < 0 ? RETRY_MS : SWEEP_MS);
}

// --- repairing -----------------------------------------------------------------------------------------------

struct round {
    struct file_repair *repair;
    struct store *reader;
    struct file_peers peers;
    uint64_t confirmed, fetched, found; // files that turned out to be missing, were fetched, and are back
};

struct verified {
    const struct stored_file *file;
    bool is_staged;
};

static int end_repair(void *context, struct store *writer, struct err *err) {
    const struct verified *verified = context;
    return staged_end_repair(writer, verified->file, verified->is_staged, err);
}

// Returns 1 if the file has been repaired, 0 if not, or -1.
static int fetch(struct round *round, const struct stored_file *file, struct err *err) {
    struct file_repair *repair = round->repair;
    const struct staging staging = {repair->directory, STAGING_REPAIR};
    int rc = file_fetch(&round->peers, staging, file, (struct file_progress){may_continue, repair}, err);
    if (rc == 1) rc = proposer_with_writer(repair->proposer, end_repair, &(struct verified){file, true}, err);
    round->fetched += rc == 1;
    return rc;
}

// Returns 1 if the local copy is intact, 0 if not, or -1.
static int check_again(struct round *round, struct missing_file *entry, const struct stored_file *file,
                       const char *path, struct err *err) {
    struct file_repair *repair = round->repair;
    char id[UUID_TEXT_SIZE];
    enum file_state state = file_check(path, file, (struct file_progress){may_continue, repair}, err);
    if (state == FILE_UNKNOWN) return -1;
    if (state == FILE_INTACT) {
        int rc = proposer_with_writer(repair->proposer, end_repair, &(struct verified){file, false}, err);
        round->found += rc == 1 && entry->is_confirmed;
        return rc < 0 ? -1 : 1;
    }
    uuid_format(&file->id, id);
    if (!entry->is_confirmed && round->confirmed++ < LOGGED_MAX)
        log_warn(L_MSG("a file is missing or damaged"), L_STR("id", id),
                 L_STR("fault", state == FILE_DIFFERS ? "wrong checksum" : "absent, short or unreadable"));
    entry->is_confirmed = true;
    entry->errnum = access(path, R_OK) == 0 ? 0 : errno;
    return 0;
}

static int repair_one(struct round *round, struct missing_file *entry, struct err *err) {
    char path[FILE_PATH_SIZE];
    struct stored_file file = {.id = entry->id};
    int rc = store_file(round->reader, &entry->id, &file, err);
    if (rc < 0) return -1;
    // Only the writer can tell a deleted file from one that an open transaction adds.
    if (rc == 0)
        return proposer_with_writer(round->repair->proposer, end_repair, &(struct verified){&file, false},
                                    err);
    file_path(round->repair->directory, &file.id, path);
    struct file_stamp stamp = file_stamp_at(path);
    bool is_due = clock_monotonic_ms() >= entry->fetch_ms;
    // The pause between fetches must not grow while nothing can be stored.
    is_due &= file_volume_latest().state == VOLUME_USABLE;
    if (!is_due && entry->is_confirmed && file_stamp_equal(&stamp, &entry->stamp)) return 0;
    rc = check_again(round, entry, &file, path, err);
    if (rc != 0) return rc;
    entry->stamp = stamp;
    if (!is_due) return 0;
    if (round->peers.count > 0 && !full_disk_has_space(round->repair->directory, file.received))
        rc = err_set(err, ERR_LIMIT, "the disk has too little free space");
    else
        rc = fetch(round, &file, err);
    entry->pause_ms = clock_backoff(entry->pause_ms, FETCH_FIRST_MS, FETCH_MOST_MS);
    entry->fetch_ms = clock_monotonic_ms() + entry->pause_ms;
    return rc;
}

static void run_round(struct file_repair *repair) {
    struct round round = {.repair = repair};
    struct buf copies = {0};
    struct err err;
    round.reader = turn_reader(repair, &err);
    if (round.reader == NULL) warn(repair, "cannot repair a file", &err);
    if (round.reader == NULL || missing_files_copy(&copies) != 0) goto out;
    if (repair->find_peers != NULL) repair->find_peers(repair->context, &round.peers);
    struct missing_file *entries = (struct missing_file *)copies.data;
    for (size_t i = 0; i < copies.len / sizeof *entries && !atomic_load(&repair->stop); i++) {
        if (repair_one(&round, &entries[i], &err) < 0) warn(repair, "cannot repair a file", &err);
        missing_files_update(&entries[i]);
    }
    if (round.fetched + round.found > 0)
        log_info(L_MSG("repaired missing or damaged files"), L_UINT("fetched", round.fetched),
                 L_UINT("found_intact", round.found), L_UINT("remaining", missing_files_count(NULL)));
    staged_clear((struct staging){repair->directory, STAGING_REPAIR});
    file_peers_fini(&round.peers);
out:
    buf_free(&copies);
}

// --- the thread ----------------------------------------------------------------------------------------------

static void notify(void *context) {
    struct file_repair *repair = context;
    pthread_mutex_lock(&repair->mutex);
    repair->has_news = true;
    pthread_cond_signal(&repair->changed);
    pthread_mutex_unlock(&repair->mutex);
}

// Waits until a monotonic time, which may be UINT64_MAX. With `for_news`, news ends the wait early.
static void wait_until(struct file_repair *repair, uint64_t until_ms, bool for_news) {
    pthread_mutex_lock(&repair->mutex);
    while (!atomic_load(&repair->stop) && !(for_news && repair->has_news)) {
        uint64_t now_ms = clock_monotonic_ms();
        if (now_ms >= until_ms) break;
        if (until_ms == UINT64_MAX)
            pthread_cond_wait(&repair->changed, &repair->mutex);
        else
            (void)thread_cond_wait(&repair->changed, &repair->mutex, until_ms - now_ms);
    }
    repair->has_news = false;
    pthread_mutex_unlock(&repair->mutex);
}

static void *repair_thread(void *context) {
    struct file_repair *repair = context;
    uint64_t scan_ms = 0, sweep_ms = 0;
    struct err err;
    while (!atomic_load(&repair->stop)) {
        if (file_volume_check(repair->directory).state == VOLUME_HUNG) {
            wait_until(repair, clock_monotonic_ms() + ROUND_MS, false);
            continue;
        }
        if (scan_ms == 0) staged_clear((struct staging){repair->directory, STAGING_REPAIR});
        if (missing_files_take_scan_request()) scan_ms = sweep_ms = 0;
        if (clock_monotonic_ms() >= scan_ms) scan_ms = scan(repair);
        if (clock_monotonic_ms() >= sweep_ms) sweep_ms = sweep(repair);
        if (missing_files_count(NULL) > 0) run_round(repair);
        store_close(repair->reader);
        repair->reader = NULL;
        if (damaged_files_save(repair->directory, &repair->saved, &err) != 0)
            warn(repair, "cannot record the damaged files", &err);
        uint64_t count = missing_files_count(NULL), due_ms = scan_ms < sweep_ms ? scan_ms : sweep_ms;
        wait_until(repair, count > 0 ? clock_monotonic_ms() + ROUND_MS + count / 10 : due_ms, count == 0);
    }
    return NULL;
}

static void free_repair(struct file_repair *repair) {
    missing_files_listen(NULL, NULL);
    buf_free(&repair->saved);
    pthread_cond_destroy(&repair->changed);
    pthread_mutex_destroy(&repair->mutex);
    free(repair);
}

struct file_repair *file_repair_open(const char *directory, struct proposer *proposer,
                                     file_peers_finder *find_peers, void *context, struct err *err) {
    struct file_repair *repair = malloc(sizeof *repair);
    if (repair == NULL) {
        (void)err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    *repair = (struct file_repair){.proposer = proposer, .find_peers = find_peers, .context = context};
    (void)str_copy(str_of(directory), repair->directory, sizeof repair->directory);
    pthread_mutex_init(&repair->mutex, NULL);
    thread_cond_init(&repair->changed);
    damaged_files_load(directory, &repair->saved);
    missing_files_listen(notify, repair);
    int errnum = thread_start(&repair->thread, "file repair", repair_thread, repair);
    if (errnum == 0) return repair;
    (void)err_system(err, errnum, "cannot start the thread that repairs files");
    free_repair(repair);
    return NULL;
}

void file_repair_close(struct file_repair *repair) {
    if (repair == NULL) return;
    atomic_store(&repair->stop, true);
    notify(repair);
    (void)pthread_join(repair->thread, NULL);
    free_repair(repair);
}
