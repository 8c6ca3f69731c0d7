// Checks the folder of uploaded files. See file_volume.h.
#include "store/files/file_volume.h"

#include "base/atomic_file.h"
#include "base/clock.h"
#include "net/thread.h"
#include "store/files/files_private.h"
#include "store/files/missing_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define CHECK_MS  1000
#define HUNG_MS   5000
#define TEST_FILE ".write-test"

static atomic_bool is_suspect;

// --- one check. The functions that return an int return an error number, or 0 -------------------------------

static int write_durably(const char *path, struct str bytes) {
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) return errno;
    int errnum = file_write_at(fd, 0, bytes) == 0 && fdatasync(fd) == 0 ? 0 : errno;
    close(fd);
    return errnum == 0 && atomic_file_sync_name(path) != 0 ? errno : errnum;
}

static int test_writing(const char *directory, const char *folder) {
    static char chunk[FILE_CHUNK_MAX];
    char path[FILE_PATH_SIZE];
    (void)snprintf(path, sizeof path, "%s/" FILES_FOLDER "/" TEST_FILE, directory);
    // Unlinking an absent name changes nothing, but it waits for a frozen file system as a write would.
    if (access(folder, R_OK | W_OK | X_OK) != 0 || (unlink(path) != 0 && errno != ENOENT)) return errno;
    if (!atomic_exchange(&is_suspect, false)) return 0;
    int errnum = write_durably(path, (struct str){chunk, sizeof chunk});
    (void)unlink(path);
    if (errnum != 0) file_volume_suspect();
    return errnum;
}

static bool is_absent(const char *path) {
    struct stat entry;
    return lstat(path, &entry) != 0 && errno == ENOENT;
}

static bool is_link_or_bind_mount(const char *folder) {
    struct statx entry;
    return statx(AT_FDCWD, folder, AT_SYMLINK_NOFOLLOW, STATX_TYPE, &entry) == 0 &&
           (S_ISLNK(entry.stx_mode) || (entry.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0);
}

static bool holds_uploads(const char *folder) {
    struct uuid id;
    DIR *listing = opendir(folder);
    if (listing == NULL) return false;
    bool has_any = file_folder_next(listing, &id) == 1;
    closedir(listing);
    return has_any;
}

static bool lacks_inodes(const char *folder) {
    struct statvfs disk;
    return statvfs(folder, &disk) == 0 && disk.f_files > 0 && disk.f_favail == 0;
}

// The files of a folder that has been moved away or replaced are missing. Pass 0 if there is no folder.
static void note_folder(uint64_t inode) {
    static atomic_uint_fast64_t latest;
    uint64_t previous = atomic_exchange(&latest, inode);
    if (previous != 0 && previous != inode) missing_files_request_scan();
}

// Also sets the fields of `volume` other than `state` and `space`.
static enum volume_state find_state(const char *directory, struct file_volume *volume) {
    char folder[FILE_PATH_SIZE], mark[FILE_PATH_SIZE], record[FILE_PATH_SIZE];
    struct stat files = {0}, data;
    struct store_room database;
    file_folder_path(directory, folder);
    (void)snprintf(mark, sizeof mark, "%s/" FILES_FOLDER "/" FILE_VOLUME_MARK, directory);
    (void)snprintf(record, sizeof record, "%s/" FILE_VOLUME_RECORD, directory);
    bool is_separate =
        stat(folder, &files) == 0 && stat(directory, &data) == 0 && files.st_dev != data.st_dev;
    bool is_volume = is_separate || is_link_or_bind_mount(folder);
    bool has_record = access(record, F_OK) == 0, has_mark = !is_absent(mark), has_folder = !is_absent(folder);
    volume->is_plain = !is_volume;
    note_folder(files.st_ino);
    if (has_record && !has_mark && !(is_volume && holds_uploads(folder))) return VOLUME_UNMOUNTED;
    (void)store_room(has_folder ? folder : directory, &volume->disk);
    if (!has_folder) { // The first upload creates it.
        atomic_store(&is_suspect, false);
        return VOLUME_USABLE;
    }
    volume->is_fuller = is_separate && store_room(directory, &database) && volume->disk.free < database.free;
    volume->errnum = test_writing(directory, folder);
    if (volume->errnum == 0 && lacks_inodes(folder)) volume->errnum = ENOSPC;
    if (volume->errnum != 0 && !file_error_is_transient(volume->errnum))
        return file_error_is_full(volume->errnum) ? VOLUME_FULL : VOLUME_UNWRITABLE;
    if (is_volume && !has_mark) has_mark = write_durably(mark, STR("")) == 0;
    if (is_volume && has_mark && !has_record) (void)write_durably(record, STR(""));
    return VOLUME_USABLE;
}

static void set_state(struct file_volume *volume, enum volume_state state) {
    volume->state = state;
    if (state != VOLUME_USABLE)
        volume->space = (struct file_space){.is_known = true, .is_down = state != VOLUME_FULL};
}

static struct file_volume inspect(const char *directory) {
    struct file_volume volume = {.space = file_space_measure(directory)};
    set_state(&volume, find_state(directory, &volume));
    return volume;
}

// --- the thread ----------------------------------------------------------------------------------------------

struct volume_job {
    void (*work)(void *data); // NULL if there is no job
    void *data;
    bool has_begun, is_abandoned;
};

static struct {
    char directory[FILE_PATH_SIZE - 64];
    pthread_t thread;
    pthread_mutex_t mutex; // It guards the remaining fields, and is never held during I/O.
    pthread_cond_t changed;
    bool is_running;
    uint64_t requested, served; // the number of requests, and of those that `latest` has followed
    uint64_t began_ms;          // of the running check or job, or 0
    struct volume_job job;
    struct file_volume latest;
} watch = {.mutex = PTHREAD_MUTEX_INITIALIZER};

// The watch thread calls these two with the mutex, and they release it meanwhile.
static void run_check(void) {
    uint64_t requested = watch.requested;
    bool was_down = watch.latest.space.is_down;
    pthread_mutex_unlock(&watch.mutex);
    const struct file_volume volume = inspect(watch.directory);
    if (was_down && !volume.space.is_down) missing_files_request_scan(); // It may be another volume.
    pthread_mutex_lock(&watch.mutex);
    watch.latest = volume;
    watch.served = requested;
}

static void run_job(void) {
    const struct volume_job job = watch.job;
    watch.job.has_begun = true;
    pthread_mutex_unlock(&watch.mutex);
    job.work(job.data);
    pthread_mutex_lock(&watch.mutex);
    if (watch.job.is_abandoned) free(job.data);
    watch.job = (struct volume_job){0};
}

static void *watch_thread(void *context) {
    (void)context;
    pthread_mutex_lock(&watch.mutex);
    while (watch.is_running) {
        watch.began_ms = clock_monotonic_ms();
        (watch.job.work != NULL ? run_job : run_check)();
        watch.began_ms = 0;
        pthread_cond_broadcast(&watch.changed);
        if (watch.is_running && watch.requested == watch.served && watch.job.work == NULL)
            (void)thread_cond_wait(&watch.changed, &watch.mutex, CHECK_MS);
    }
    pthread_mutex_unlock(&watch.mutex);
    return NULL;
}

int file_volume_watch(const char *directory, struct err *err) {
    file_volume_suspect(); // A failing disk or a quota shows only in a write.
    pthread_mutex_lock(&watch.mutex);
    (void)str_copy(str_of(directory), watch.directory, sizeof watch.directory);
    thread_cond_init(&watch.changed);
    int errnum = thread_start(&watch.thread, "file volume", watch_thread, NULL);
    watch.is_running = errnum == 0;
    pthread_mutex_unlock(&watch.mutex);
    return errnum == 0 ? 0 : err_system(err, errnum, "cannot start the thread that checks the folder files");
}

void file_volume_unwatch(void) {
    pthread_mutex_lock(&watch.mutex);
    bool was_running = watch.is_running;
    watch.is_running = false;
    if (was_running) pthread_cond_broadcast(&watch.changed);
    pthread_mutex_unlock(&watch.mutex);
    if (was_running) (void)thread_join_or_abandon(watch.thread, 1);
}

static bool is_hung(void) {
    return watch.began_ms != 0 && clock_monotonic_ms() - watch.began_ms >= HUNG_MS;
}

struct file_volume file_volume_latest(void) {
    pthread_mutex_lock(&watch.mutex);
    struct file_volume volume = watch.latest;
    if (is_hung()) set_state(&volume, VOLUME_HUNG);
    pthread_mutex_unlock(&watch.mutex);
    return volume;
}

struct file_volume file_volume_check(const char *directory) {
    pthread_mutex_lock(&watch.mutex);
    bool has_thread = watch.is_running;
    uint64_t request = ++watch.requested;
    if (has_thread) pthread_cond_broadcast(&watch.changed);
    while (watch.is_running && watch.served < request && !is_hung())
        (void)thread_cond_wait(&watch.changed, &watch.mutex, CHECK_MS / 10);
    pthread_mutex_unlock(&watch.mutex);
    return has_thread ? file_volume_latest() : inspect(directory);
}

bool file_volume_is_separate(void) {
    pthread_mutex_lock(&watch.mutex);
    bool is_separate = watch.is_running && !watch.latest.is_plain;
    pthread_mutex_unlock(&watch.mutex);
    return is_separate;
}

int file_volume_run(void (*work)(void *job), void *job, struct err *err) {
    if (!file_volume_is_separate()) {
        work(job);
        return 0;
    }
    pthread_mutex_lock(&watch.mutex);
    bool is_accepted = watch.job.work == NULL; // An abandoned job may still be running.
    if (is_accepted) watch.job = (struct volume_job){.work = work, .data = job};
    pthread_cond_broadcast(&watch.changed);
    while (is_accepted && watch.job.work != NULL && !is_hung())
        (void)thread_cond_wait(&watch.changed, &watch.mutex, CHECK_MS / 10);
    bool is_done = is_accepted && watch.job.work == NULL, is_running = is_accepted && watch.job.has_begun;
    if (is_running)
        watch.job.is_abandoned = true;
    else if (is_accepted)
        watch.job = (struct volume_job){0};
    pthread_mutex_unlock(&watch.mutex);
    if (is_done) return 0;
    if (!is_running) free(job);
    return err_set(err, ERR_STORAGE, "the folder " FILES_FOLDER " does not respond");
}

struct file_volume store_file_volume(const struct store *store) {
    // Each chunk needs a check, and a hand-over is slow on a busy machine. A plain folder hangs only with the database.
    const struct file_volume latest = file_volume_latest();
    if (latest.is_plain && latest.state == VOLUME_USABLE) return inspect(store->directory);
    return file_volume_check(store->directory);
}

void file_volume_suspect(void) {
    atomic_store(&is_suspect, true);
}

void file_volume_describe(const struct file_volume *volume, const char *subject, struct err *err) {
    if (volume->state == VOLUME_HUNG)
        (void)err_set(err, ERR_STORAGE, "%s does not respond", subject);
    else if (volume->state == VOLUME_UNMOUNTED)
        (void)err_set(err, ERR_STORAGE, "%s is not mounted", subject);
    else
        (void)err_system(err, volume->errnum, "%s cannot be written", subject);
}
