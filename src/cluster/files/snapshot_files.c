// Gets the files that a snapshot names. See snapshot_files.h.
#include "cluster/files/snapshot_files.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/startup_step.h"
#include "store/backup/image.h"
#include "store/files/file_volume.h"
#include "store/files/full_disk.h"
#include "store/files/missing_files.h"
#include "store/files/snapshot_rows.h"

#include <errno.h>
#include <stdio.h>
#include <time.h>

#define PROGRESS_MS    5000
#define SENDER_WAIT_MS 30000 // It covers a restart of the sender.
#define SENDER_POLL_MS 200

struct staged {
    struct uuid id;
    bool displaces; // The local copy has other bytes, which no other node may have.
};

struct run {
    const struct snapshot_files *how;
    struct staging staging;
    struct store *snapshot, *local; // `local` is NULL if the old database cannot be opened.
    struct buf staged;              // struct staged
    struct buf *skipped;            // struct uuid
    uint64_t checked_bytes, total_bytes, log_ms;
};

static void log_progress(struct run *run, uint64_t bytes) {
    run->log_ms = clock_monotonic_ms() + PROGRESS_MS;
    log_info(L_MSG("file download progress"), L_UINT("checked_bytes", bytes),
             L_UINT("total_bytes", run->total_bytes),
             L_UINT("fetched_files", run->staged.len / sizeof(struct staged)),
             L_UINT("skipped_files", run->skipped->len / sizeof(struct uuid)));
}

static bool may_continue(void *context, uint64_t bytes) {
    struct run *run = context;
    startup_step_set_progress("downloading files", run->checked_bytes + bytes, run->total_bytes);
    if (clock_monotonic_ms() >= run->log_ms) log_progress(run, run->checked_bytes + bytes);
    return !run->how->is_stopping(run->how->context);
}

// --- one file ------------------------------------------------------------------------------------------------

static enum file_state check_local(struct run *run, const struct stored_file *file, struct err *err) {
    char path[FILE_PATH_SIZE];
    struct stored_file old;
    file_path(run->staging.directory, &file->id, path);
    bool is_unchanged = run->local != NULL && store_file(run->local, &file->id, &old, NULL) == 1 &&
                        old.received == file->received && old.crc == file->crc;
    if (is_unchanged && !missing_files_has(&file->id) && file_length(path) >= file->received)
        return FILE_INTACT;
    return file_check(path, file, (struct file_progress){may_continue, run}, err);
}

// Returns like file_fetch, but 0 only if the sender has responded.
static int fetch_patiently(struct run *run, const struct stored_file *file, struct err *err) {
    const struct timespec pause = {.tv_nsec = SENDER_POLL_MS * 1000000L};
    struct file_peer *sender = &run->how->peers->nodes[0];
    for (uint64_t end_ms = 0;; sender->retry_ms = 0) {
        int rc =
            file_fetch(run->how->peers, run->staging, file, (struct file_progress){may_continue, run}, err);
        if (rc != 0 || !sender->is_down) return rc;
        if (end_ms == 0) end_ms = clock_monotonic_ms() + SENDER_WAIT_MS;
        if (clock_monotonic_ms() >= end_ms)
            return err_set(err, ERR_BUSY, "%s sent a snapshot, but does not send the files that it names",
                           sender->address);
        (void)clock_nanosleep(CLOCK_MONOTONIC, 0, &pause, NULL);
    }
}

// Returns 1 if the file is staged, 0 if it is skipped, or -1.
static int stage(struct run *run, const struct stored_file *file, struct err *err) {
    char path[FILE_PATH_SIZE];
    staged_path(run->staging, &file->id, path);
    enum file_state state = file_check(path, file, (struct file_progress){may_continue, run}, err);
    if (state == FILE_INTACT || state == FILE_UNKNOWN) return state == FILE_INTACT ? 1 : -1;
    // The installation writes the snapshot to the write-ahead log and to the database.
    uint64_t needed = file->received + 2 * file_length(run->how->snapshot);
    if (!full_disk_has_space(run->staging.directory, needed)) return 0;
    int rc = fetch_patiently(run, file, err);
    return rc < 0 && err->code == ERR_LIMIT ? 0 : rc;
}

static int get_file(struct run *run, const struct stored_file *file, struct err *err) {
    if (!may_continue(run, 0)) return err_set(err, ERR_BUSY, "this server is stopping");
    if (file->received == 0) return 0;
    const struct file_volume volume = file_volume_check(run->staging.directory);
    enum file_state local = volume.state == VOLUME_HUNG ? FILE_LACKING : check_local(run, file, err);
    if (local == FILE_INTACT || local == FILE_UNKNOWN) return local == FILE_INTACT ? 0 : -1;
    const struct staged staged = {file->id, .displaces = local == FILE_DIFFERS && !run->how->continues};
    int rc = volume.space.is_down ? 0 : stage(run, file, err);
    if (rc < 0) return -1;
    rc = rc == 1 ? buf_append(&run->staged, &staged, sizeof staged)
                 : buf_append(run->skipped, &file->id, sizeof file->id);
    return rc == 0 ? 0 : err_set(err, ERR_MEMORY, "out of memory");
}

// --- all files -----------------------------------------------------------------------------------------------

// The snapshot is not migrated yet, so store_history_state could miss a column.
static int add_up_sizes(struct run *run, struct err *err) {
    struct stored_file file = {0};
    int more;
    while ((more = store_next_file(run->snapshot, &file, err)) == 1) run->total_bytes += file.size;
    return more;
}

static int get_all(struct run *run, struct err *err) {
    struct stored_file file = {0};
    int more;
    if (add_up_sizes(run, err) != 0) return -1;
    while ((more = store_next_file(run->snapshot, &file, err)) == 1) {
        if (get_file(run, &file, err) != 0) return -1;
        run->checked_bytes += file.size;
    }
    if (more == 0 && run->total_bytes > 0) log_progress(run, run->checked_bytes);
    return more;
}

// Under a random ID, the copy is kept like any other file that the database does not name.
static int set_aside(const char *directory, const struct uuid *id, struct err *err) {
    char from[FILE_PATH_SIZE], to[FILE_PATH_SIZE], names[2][UUID_TEXT_SIZE];
    struct uuid fresh;
    uuid_random(&fresh);
    file_path(directory, id, from);
    file_path(directory, &fresh, to);
    if (rename(from, to) != 0) return errno == ENOENT ? 0 : err_system(err, errno, "cannot rename %s", from);
    uuid_format(id, names[0]);
    uuid_format(&fresh, names[1]);
    log_warn(L_MSG("kept the differing local copy of a file under a new ID"), L_STR("id", names[0]),
             L_STR("new_id", names[1]));
    return 0;
}

static int install_all(const struct run *run, struct err *err) {
    const struct staged *files = (const struct staged *)run->staged.data;
    size_t count = run->staged.len / sizeof *files;
    if (count == 0 && file_volume_check(run->staging.directory).space.is_down) return 0;
    for (size_t i = 0; i < count; i++) {
        if (files[i].displaces && set_aside(run->staging.directory, &files[i].id, err) != 0) return -1;
        if (staged_install(run->staging, &files[i].id, err) != 0) return -1;
        missing_files_forget(&files[i].id);
    }
    staged_clear(run->staging); // The rest was fetched for an earlier snapshot, and has been deleted since.
    return count > 0 ? staged_sync(run->staging, err) : 0;
}

int snapshot_files_fetch(const struct snapshot_files *how, struct buf *skipped, struct err *err) {
    struct run run = {.how = how, .staging = {how->directory, STAGING_SNAPSHOT}, .skipped = skipped};
    struct store_image image;
    if (store_image_describe(how->snapshot, &image, err) != 0) return -1;
    if (image.schema < SNAPSHOT_ROWS_SCHEMA) return 0;
    run.snapshot = snapshot_rows_open(how->snapshot, err);
    if (run.snapshot == NULL) return -1;
    run.local = store_open_reader(how->directory, NULL);
    int rc = get_all(&run, err);
    if (rc == 0 && run.local != NULL)
        rc = snapshot_rows_add_deletions(run.snapshot, run.local, how->continues, err);
    if (rc == 0) rc = install_all(&run, err);
    store_close(run.local);
    store_close(run.snapshot);
    buf_free(&run.staged);
    return rc;
}

void snapshot_files_end(const struct buf *skipped) {
    const struct uuid *ids = (const struct uuid *)skipped->data;
    for (size_t i = 0; i < skipped->len / sizeof *ids; i++) (void)missing_files_report(&ids[i]);
    missing_files_request_scan();
}
