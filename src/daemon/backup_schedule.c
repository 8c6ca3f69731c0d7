// Runs scheduled backups on their own thread. See backup_schedule.h.
#include "daemon/backup_schedule.h"

#include "auth/audit.h"
#include "base/atomic_file.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/problem_list.h"
#include "cluster/members/member.h"
#include "net/loop.h"
#include "net/thread.h"
#include "store/backup/backup_space.h"
#include "store/backup/backup_volume.h"
#include "store/backup/image.h"
#include "store/backup/old_copies.h"
#include "store/damage.h"
#include "store/store.h"
#include "stream/links/server_id.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LOOK_MS        2000 // between checks of the directory
#define STARTING_MS    100  // between checks whether a cluster node has caught up
#define EMPTY_MS       500  // between checks whether the database has an account
#define RETRY_FIRST_MS 1000u
#define RETRY_MOST_MS  600000u
#define CLOCK_SLACK_MS 60000 // A backup that is dated no further in the future counts as just made.
// A backup is late if it takes longer than backup_every, within these bounds.
#define LATE_LEAST_MS 10000u
#define LATE_MOST_MS  3600000u
#define CLOSE_S       2
#define SWEEP_MS      3600000 // between searches for old copies

struct backup_schedule {
    // Constant.
    char data[CONFIG_PATH_MAX + 1], default_folder[CONFIG_PATH_MAX + 16];
    struct proposer *proposer; // The thread uses these two only under the mutex, and not once it is stopping.
    struct member *member;
    // Only for the main thread.
    struct timer *timer;
    pthread_t thread;
    bool threaded;
    unsigned seen_progress;
    uint64_t seen_ms; // monotonic time at which the progress last changed, or no backup held files

    atomic_bool cancel; // The running backup is no longer wanted.
    atomic_bool stop;   // The running backup must end, because it is cancelled or has stalled.
    struct backup_watch watch;
    pthread_mutex_t mutex;
    pthread_cond_t changed;
    // Guarded by the mutex.
    struct config_backup options;
    char name[sizeof((struct config *)NULL)->name];
    bool reloaded, stopping, failing;
    uint64_t progress_ms; // monotonic time at which the thread last finished a round
    int64_t last_ms, next_ms;
    uint64_t failures;
};

// The thread's own state. Its deadlines are in elapsed_ms.
struct round {
    struct config_backup options;
    char name[sizeof((struct config *)NULL)->name];
    struct backup_series series;
    int64_t last_ms;  // wall clock time of the last backup, or 0 if there is none
    int64_t made_ms;  // elapsed time of the last backup
    int64_t swept_ms; // wall clock time of the last search for old copies, or 0 if another is due
    int64_t retry_ms;
    unsigned backoff_ms;
    bool anchored;      // `last_ms` and `made_ms` are valid for this series
    bool has_surplus;   // Some backups on the data disk can give way.
    bool failed;        // An attempt has failed in this round.
    bool empty;         // The first backup is due, but the database has no accounts.
    bool lacked_space;  // This process took the last backup, and had no space for some files.
    bool inspected;     // `health` is current.
    bool may_add_extra; // No backup was written since the start or the last reload.
    struct backup_health health;
    struct err rotation_error; // of the last backup
    const char *remedy;        // NULL while all is well
    char text[BACKUP_REMEDY_SIZE];
    struct err err;
};

// Unlike the monotonic clock, this one also runs while the machine is suspended.
static int64_t elapsed_ms(void) {
    struct timespec now;
    (void)clock_gettime(CLOCK_BOOTTIME, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

// --- one round, without the mutex --------------------------------------------------------------------------

static int64_t due_ms(const struct round *round) {
    return round->anchored && round->last_ms != 0 ? round->made_ms + (int64_t)round->options.every_ms : 0;
}

static bool lacks_files(const struct round *round) {
    return round->health.newest != BACKUP_COMPLETE && round->options.files != BACKUP_FILES_NO;
}

// Returns the time until the next attempt, which is 0 or negative if it is due.
static int64_t remaining_ms(const struct round *round) {
    int64_t at_ms = round->may_add_extra && round->inspected && lacks_files(round) ? 0 : due_ms(round);
    return (at_ms > round->retry_ms ? at_ms : round->retry_ms) - elapsed_ms();
}

#define RETRY_ADVICE "; then reload the server, or wait up to ten minutes for the next attempt"

static const char *remedy_for(enum err_code code) {
    if (code == ERR_LIMIT)
        return "free some disk space, delete old backups and lower backup_keep, or set backup_dir to another "
               "disk" RETRY_ADVICE;
    if (code == ERR_INVALID)
        return "check the disks of the data directory and of backup_dir" RETRY_ADVICE "; if the database is "
               "damaged, herald status gives the remedy";
    return "check the disks and the permissions of backup_dir and the data directory" RETRY_ADVICE;
}

static void fail(struct round *round) {
    uint64_t most = round->options.every_ms < RETRY_MOST_MS ? round->options.every_ms : RETRY_MOST_MS;
    round->backoff_ms = clock_backoff(round->backoff_ms, RETRY_FIRST_MS, (unsigned)most);
    round->retry_ms = elapsed_ms() + round->backoff_ms;
    round->remedy = remedy_for(round->err.code);
    round->failed = true;
}

static int anchor(const char *data, struct round *round) {
    int64_t now_ms = clock_wall_ms();
    char place[SERVER_PLACE_SIZE] = "";
    (void)server_id_place(data, place);
    if (backup_files_node(data, place, round->series.node, &round->err) != 0 ||
        backup_files_latest(&round->series, now_ms + CLOCK_SLACK_MS, &round->last_ms, &round->err) != 0)
        return -1;
    round->made_ms = elapsed_ms() - (round->last_ms < now_ms ? now_ms - round->last_ms : 0);
    round->anchored = true;
    round->swept_ms = 0;
    round->inspected = false;
    return 0;
}

// Sets round->empty, because after the loss of the data directory, a backup of the new database would look like the
// best one to restore. A backup of another epoch would not count for the schedule, and so be repeated without end.
// If the database cannot be read, the backup reports that. *bytes gets the size of a snapshot, or 0 if none can be taken.
static int check_database(const char *data, struct round *round, uint64_t *bytes) {
    struct store_meta meta;
    struct image_space space;
    struct err err;
    struct store *store = store_open_reader(data, &err);
    bool readable = store != NULL && store_meta(store, &meta, &err) == 0;
    *bytes = readable && !store_is_damaged(store) && store_image_space(store, &space)
                 ? space.database - space.unused
                 : 0;
    store_close(store);
    round->empty = readable && meta.accounts == 0 && round->last_ms == 0;
    if (!readable || round->empty || meta.epoch == round->series.epoch) return 0;
    return err_set(&round->err, ERR_SYSTEM,
                   "the data directory now holds another database; see the problem writes");
}

static struct backup_disk disk_of(struct backup_schedule *schedule, const struct round *round) {
    return (struct backup_disk){
        .request = {.directory = schedule->data, .stop = &schedule->stop, .watch = &schedule->watch},
        .current = round->anchored ? &round->series : NULL,
        .epoch = round->series.epoch,
        .is_empty = round->empty};
}

static int back_up(struct backup_schedule *schedule, struct round *round) {
    struct backup_added added;
    char path[sizeof round->options.directory + BACKUP_NAME_SIZE];
    int64_t began_ms = elapsed_ms();
    const struct backup_order order = {.data = schedule->data,
                                       .name = round->name,
                                       .at_ms = clock_wall_ms(),
                                       .keep = round->options.keep,
                                       .files = round->options.files != BACKUP_FILES_NO,
                                       .shared = round->options.files == BACKUP_FILES_SHARED,
                                       .stop = &schedule->stop,
                                       .watch = &schedule->watch,
                                       .is_extra = began_ms < due_ms(round)};
    uint64_t bytes;
    if (check_database(schedule->data, round, &bytes) != 0) return -1;
    if (round->empty) return 0;
    const struct backup_disk disk = disk_of(schedule, round);
    (void)backup_space_count(&disk);
    if (!order.is_extra && store_image_is_on_disk(schedule->data, round->options.directory))
        (void)backup_space_free(&disk, bytes + bytes / 64); // The margin covers a list of shared copies.
    round->swept_ms = 0;
    if (backup_files_add(&round->series, &order, &added, &round->err) != 0) {
        if (!atomic_load(&schedule->stop)) return -1;
        return err_set(&round->err, ERR_SYSTEM, "the backup was aborted, because it stalled for ten minutes");
    }
    round->lacked_space = added.backup.lacks_space;
    round->may_add_extra = false;
    round->inspected = false;
    if (!round->lacked_space) backups_warn_of_missing(&added.backup.files);
    if (added.name[0] == '\0') {
        log_warn(L_MSG("discarded the new backup, because it also lacks files"),
                 L_STR("cure", "fix the problems that herald status reports, and reload the server"));
        return 0;
    }
    round->rotation_error = added.rotation_error;
    round->last_ms = order.at_ms / 1000 * 1000; // as in the file's name
    round->made_ms = began_ms;
    (void)snprintf(path, sizeof path, "%s/%s", round->options.directory, added.name);
    audit(AUDIT_backup_made,
          &(struct audit){.via = "schedule",
                          .details = {L_UINT("bytes", added.backup.bytes), L_STR("key", "no"),
                                      L_STR("file", path), L_UINT("deleted", added.deleted)}});
    return 0;
}

// Returns NULL if the directory is usable, and otherwise the remedy.
static const char *check_directory(const struct backup_schedule *schedule, struct round *round) {
    const char *directory = round->options.directory;
    if (strcmp(directory, schedule->default_folder) == 0 && access(directory, F_OK) != 0 &&
        atomic_file_directory(directory, &round->err) != 0)
        return "check the disk and the permissions of the data directory, or set backup_dir to another disk";
    const char *remedy = backup_files_check(directory, schedule->data, round->text, &round->err);
    return remedy ? remedy : backup_volume_check(directory, schedule->data, &round->err);
}

static void run_round(struct backup_schedule *schedule, struct round *round) {
    const char *remedy = check_directory(schedule, round);
    round->failed = round->empty = false;
    if (remedy) {
        round->failed = round->remedy == NULL;
        round->remedy = remedy;
        round->anchored = false; // The directory may return with other contents.
        round->retry_ms = 0;
        return;
    }
    if (elapsed_ms() < round->retry_ms) return;
    if ((!round->anchored && anchor(schedule->data, round) != 0) ||
        (remaining_ms(round) <= 0 && back_up(schedule, round) != 0) ||
        (!round->inspected && backup_files_health(&round->series, &round->health, &round->err) != 0)) {
        fail(round);
        return;
    }
    round->inspected = true;
    round->remedy = NULL;
    round->backoff_ms = 0;
}

// Deletes old copies whose time is over, and backups whose space is needed.
static void clean_up(struct backup_schedule *schedule, struct round *round) {
    const struct backup_disk disk = disk_of(schedule, round);
    const int64_t now_ms = clock_wall_ms();
    if (round->swept_ms == 0 || llabs(now_ms - round->swept_ms) >= SWEEP_MS) {
        old_copies_sweep(schedule->data, round->options.directory[0] ? &round->series : NULL, now_ms);
        round->has_surplus = backup_space_count(&disk) > 0;
        round->swept_ms = now_ms;
    }
    if (backup_space_free(&disk, 0)) round->inspected = false;
}

// --- the thread, with the mutex ----------------------------------------------------------------------------

static void take_options(struct backup_schedule *schedule, struct round *round) {
    if (atomic_exchange(&schedule->cancel, false)) *round = (struct round){0};
    round->options = schedule->options;
    round->series.directory = round->options.directory;
    memcpy(round->name, schedule->name, sizeof round->name);
    round->retry_ms = 0;
    round->backoff_ms = 0;
    round->inspected = false;
    round->may_add_extra = true;
    round->swept_ms = 0;
    schedule->reloaded = false;
}

static void report_health(const struct round *round) {
    char cause[LISTED_TEXT_SIZE], remedy[LISTED_TEXT_SIZE];
    const struct backup_health *health = &round->health;
    if (lacks_files(round)) {
        (void)snprintf(cause, sizeof cause, "the last backup omits %s uploaded files%s",
                       health->newest == BACKUP_INCOMPLETE ? "some" : "the",
                       round->lacked_space ? ", because disk space is short" : "");
        (void)snprintf(
            remedy, sizeof remedy,
            "%sfree some disk space, lower backup_keep, %sor set backup_dir to another disk; then reload the "
            "server to take a new backup",
            round->lacked_space
                ? ""
                : "keep your earlier backups until the next complete backup; repair any missing files that "
                  "herald status reports; if the files did not fit, ",
            round->options.files == BACKUP_FILES_SHARED ? "" : "use backup_files = shared, ");
        problem_list_set(LISTED_BACKUP, cause, remedy);
    } else if (health->lost_copies > 0) {
        (void)snprintf(cause, sizeof cause,
                       "%" PRIu64 " %s missing or damaged in the folder " BACKUP_FOLDER_PREFIX "%s-%" PRIu64
                       " of backup_dir",
                       health->lost_copies, health->lost_copies == 1 ? "file is" : "files are",
                       round->series.node, round->series.epoch);
        problem_list_set(
            LISTED_BACKUP, cause,
            "check the disk of backup_dir; each backup replaces the files that the server still has; get the "
            "others from your copy of backup_dir and reload the server, or wait until rotation has deleted "
            "the backups that need them");
    } else if (health->unreadable[0] != '\0') {
        (void)snprintf(cause, sizeof cause,
                       "the backup %s is unreadable, so rotation deletes no shared files",
                       health->unreadable);
        problem_list_set(LISTED_BACKUP, cause,
                         "give that backup to the user that runs heraldd (chown), or replace or delete it if "
                         "it is damaged; then reload the server");
    } else if (round->rotation_error.text[0] != '\0') {
        problem_list_set(LISTED_BACKUP, round->rotation_error.text,
                         "check the disk and the permissions of backup_dir; the next backup tries again to "
                         "verify and delete older shared files");
    } else {
        problem_list_clear(LISTED_BACKUP);
    }
}

static void report(struct backup_schedule *schedule, const struct round *round) {
    int64_t remaining = remaining_ms(round), next_ms = clock_wall_ms() + (remaining > 0 ? remaining : 0);
    // The two clocks are not read at the same instant, which must not make the reported time flicker.
    if (llabs(next_ms - schedule->next_ms) > 100) schedule->next_ms = next_ms;
    if (round->empty) schedule->next_ms = 0;
    schedule->last_ms = round->last_ms;
    schedule->failures += round->failed;
    schedule->failing = round->remedy != NULL;
    schedule->progress_ms = clock_monotonic_ms();
    if (round->remedy)
        problem_list_set(LISTED_BACKUP, round->err.text, round->remedy);
    else
        report_health(round);
}

static void pause_for(struct backup_schedule *schedule, int64_t ms) {
    if (!schedule->reloaded && !schedule->stopping)
        (void)thread_cond_wait(&schedule->changed, &schedule->mutex, (uint64_t)ms);
}

// Returns the length of the pause that follows.
static int64_t take_turn(struct backup_schedule *schedule, struct round *round) {
    if (schedule->reloaded) take_options(schedule, round);
    const bool is_on = round->options.directory[0] != '\0';
    if (member_is_starting(schedule->member)) return STARTING_MS; // Its database may be outdated.
    uint64_t epoch = proposer_epoch(schedule->proposer);
    if (epoch != round->series.epoch) round->anchored = false;
    round->series.epoch = epoch;
    atomic_store(&schedule->stop, false);
    pthread_mutex_unlock(&schedule->mutex);
    if (is_on) run_round(schedule, round);
    if (!atomic_load(&schedule->cancel)) clean_up(schedule, round);
    pthread_mutex_lock(&schedule->mutex);
    if (atomic_load(&schedule->cancel)) return 0;
    if (!is_on) return round->has_surplus ? LOOK_MS : SWEEP_MS;
    report(schedule, round);
    if (round->empty) return EMPTY_MS;
    int64_t remaining = remaining_ms(round);
    if (remaining <= 0) return round->remedy ? RETRY_FIRST_MS : 0;
    return remaining < LOOK_MS ? remaining : LOOK_MS;
}

static void *run(void *context) {
    struct backup_schedule *schedule = context;
    struct round round = {0};
    pthread_mutex_lock(&schedule->mutex);
    while (!schedule->stopping) pause_for(schedule, take_turn(schedule, &round));
    pthread_mutex_unlock(&schedule->mutex);
    return NULL;
}

// --- the main thread ---------------------------------------------------------------------------------------

static void abort_if_stalled(struct backup_schedule *schedule) {
    unsigned progress = atomic_load(&schedule->watch.progress);
    uint64_t now_ms = clock_monotonic_ms();
    if (progress != schedule->seen_progress || !atomic_load(&schedule->watch.holds_files))
        schedule->seen_ms = now_ms;
    schedule->seen_progress = progress;
    if (now_ms - schedule->seen_ms < BACKUP_STALL_MS) return;
    atomic_store(&schedule->stop, true);
    backup_watch_release(&schedule->watch);
}

// A thread that waits for a disk cannot report that itself.
static void check_progress(void *context) {
    struct backup_schedule *schedule = context;
    char cause[LISTED_TEXT_SIZE];
    abort_if_stalled(schedule);
    pthread_mutex_lock(&schedule->mutex);
    uint64_t every_ms = schedule->options.every_ms, waited_ms = clock_monotonic_ms() - schedule->progress_ms;
    uint64_t most_ms = every_ms < LATE_LEAST_MS  ? LATE_LEAST_MS
                       : every_ms > LATE_MOST_MS ? LATE_MOST_MS
                                                 : every_ms;
    if (waited_ms > most_ms + LOOK_MS && !schedule->failing && !schedule->stopping) {
        (void)snprintf(cause, sizeof cause, "the backup has not finished after %llu s",
                       (unsigned long long)waited_ms / 1000);
        problem_list_set(LISTED_BACKUP, cause,
                         member_is_starting(schedule->member)
                             ? "this node must first catch up with its cluster: check herald cluster status"
                             : "check that the disk or network mount of backup_dir responds; if it does not "
                               "come back, change backup_dir and restart the server, because a stuck backup "
                               "makes the write-ahead log grow");
    }
    pthread_mutex_unlock(&schedule->mutex);
}

struct backup_schedule *backup_schedule_open(const struct serving *on, struct member *member,
                                             struct err *err) {
    struct backup_schedule *schedule = calloc(1, sizeof *schedule);
    if (!schedule) {
        (void)err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    (void)str_copy(str_of(on->directory), schedule->data, sizeof schedule->data);
    (void)snprintf(schedule->default_folder, sizeof schedule->default_folder, "%s/" BACKUP_DEFAULT_FOLDER,
                   schedule->data);
    schedule->proposer = on->proposer;
    schedule->member = member;
    pthread_mutex_init(&schedule->mutex, NULL);
    thread_cond_init(&schedule->changed);
    schedule->timer = timer_open(on->loop, check_progress, schedule, err);
    if (schedule->timer) return schedule;
    backup_schedule_close(schedule);
    return NULL;
}

static void start(struct backup_schedule *schedule) {
    struct err err;
    int errnum = schedule->threaded ? 0 : thread_start(&schedule->thread, "backup", run, schedule);
    schedule->threaded = errnum == 0;
    if (schedule->threaded) {
        schedule->seen_ms = clock_monotonic_ms();
        timer_start(schedule->timer, LOOK_MS, LOOK_MS);
        return;
    }
    (void)err_system(&err, errnum, "cannot start the backup thread");
    problem_list_set(LISTED_BACKUP, err.text, "raise the limit on threads or memory, and reload the server");
}

void backup_schedule_configure(struct backup_schedule *schedule, const struct config *config) {
    bool is_on = config->backup.directory[0] != '\0';
    pthread_mutex_lock(&schedule->mutex);
    if (strcmp(schedule->options.directory, config->backup.directory) != 0) {
        atomic_store(&schedule->cancel, true);
        atomic_store(&schedule->stop, true);
        schedule->failing = false;
        schedule->progress_ms = clock_monotonic_ms();
        schedule->last_ms = 0;
        schedule->next_ms = clock_wall_ms();
    }
    schedule->options = config->backup;
    memcpy(schedule->name, config->name, sizeof schedule->name);
    schedule->reloaded = true;
    if (!is_on) problem_list_clear(LISTED_BACKUP);
    pthread_cond_signal(&schedule->changed);
    pthread_mutex_unlock(&schedule->mutex);
    start(schedule);
    if (!is_on) timer_stop(schedule->timer);
}

void backup_schedule_stop(struct backup_schedule *schedule) {
    if (!schedule) return;
    pthread_mutex_lock(&schedule->mutex);
    schedule->stopping = true;
    atomic_store(&schedule->cancel, true);
    atomic_store(&schedule->stop, true);
    pthread_cond_signal(&schedule->changed);
    pthread_mutex_unlock(&schedule->mutex);
}

void backup_schedule_close(struct backup_schedule *schedule) {
    if (!schedule) return;
    backup_schedule_stop(schedule);
    timer_close(schedule->timer);
    if (schedule->threaded && !thread_join_or_abandon(schedule->thread, CLOSE_S)) {
        log_warn(L_MSG("stopping without waiting for the disk of backup_dir"));
        return; // The thread keeps `schedule` until the process ends.
    }
    pthread_cond_destroy(&schedule->changed);
    pthread_mutex_destroy(&schedule->mutex);
    free(schedule);
}

bool backup_schedule_status(void *context, struct backup_status *status) {
    struct backup_schedule *schedule = context;
    pthread_mutex_lock(&schedule->mutex);
    (void)str_copy(str_of(schedule->options.directory), status->directory, sizeof status->directory);
    status->every_ms = schedule->options.every_ms;
    status->last_ms = schedule->last_ms;
    status->next_ms = schedule->next_ms;
    status->failures = schedule->failures;
    pthread_mutex_unlock(&schedule->mutex);
    return status->directory[0] != '\0';
}
