// Unlinks the bytes of deleted files. See file_unlink.h.
#include "store/files/file_unlink.h"

#include "base/atomic_file.h"
#include "base/clock.h"
#include "base/log.h"
#include "store/files/file_volume.h"
#include "store/files/files_private.h"
#include "store/files/missing_files.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define STEP_FILES 256
#define STEP_MS    20   // Unlinking a large file takes time, so a step can end early.
#define PASS_MS    1000 // between two passes over the table, so that frequent deletions share their syncs
#define RETRY_MS   5000

static atomic_uint holds;

void file_unlink_hold(void) {
    atomic_fetch_add(&holds, 1);
}

void file_unlink_release(void) {
    atomic_fetch_sub(&holds, 1);
}

bool file_unlink_is_held(void) {
    return atomic_load(&holds) > 0;
}

int deleted_files_list(struct store *store, const struct uuid *after, struct uuid *ids, unsigned limit,
                       struct err *err) {
    int count = 0, found;
    struct row row = ROW_BEGIN(store, STATEMENT_DELETED_FILES, AS_ID(after), AS_NATURAL(limit));
    while ((found = row_next(&row, err)) == 1) {
        if (row_bytes(&row, 0, ids[count++].bytes, sizeof ids->bytes)) continue;
        found = row_damaged(&row, err);
        break;
    }
    row_end(&row);
    return found < 0 ? -1 : count;
}

static void note_failure(struct unlinking *unlinking, const struct err *err) {
    if (!unlinking->has_warned) log_warn(L_MSG("cannot unlink deleted files yet"), L_STR("why", err->text));
    unlinking->has_warned = unlinking->has_failed = true;
}

struct unlink_job {
    char directory[FILE_PATH_SIZE];
    struct uuid ids[STEP_FILES];
    int count;                            // The work lowers it to the number of files that it has tried.
    int errnums[STEP_FILES], sync_errnum; // 0 for a success
};

static void unlink_and_sync(void *context) {
    struct unlink_job *job = context;
    char path[FILE_PATH_SIZE];
    uint64_t end_ms = clock_monotonic_ms() + STEP_MS;
    int tried = 0;
    do {
        file_path(job->directory, &job->ids[tried], path);
        job->errnums[tried++] = unlink(path) == 0 || errno == ENOENT ? 0 : errno;
    } while (tried < job->count && clock_monotonic_ms() < end_ms);
    job->count = tried;
    job->sync_errnum = atomic_file_sync_name(path) == 0 || errno == ENOENT ? 0 : errno;
}

// A file that cannot be unlinked keeps its row for the next pass, and does not hold up the others.
static int drop_rows(struct store *store, const struct unlink_job *job, struct err *err) {
    char path[FILE_PATH_SIZE];
    for (int i = 0; i < job->count; i++) {
        store->unlinking.after = job->ids[i];
        missing_files_forget(&job->ids[i]);
        if (job->errnums[i] != 0) {
            file_path(store->directory, &job->ids[i], path);
            (void)err_system(err, job->errnums[i], "cannot remove %s", path);
            note_failure(&store->unlinking, err);
        } else if (STORE_RUN(store, STATEMENT_DELETED_FILE_DROP, err, AS_ID(&job->ids[i])) != 0) {
            return -1;
        }
    }
    if (job->sync_errnum == 0) return 0;
    return err_system(err, job->sync_errnum, "cannot sync %s/" FILES_FOLDER, store->directory);
}

static int unlink_files(struct store *store, const struct uuid *ids, int count, struct err *err) {
    struct unlink_job *job = calloc(1, sizeof *job);
    if (job == NULL) return err_set(err, ERR_MEMORY, "out of memory");
    (void)str_copy(str_of(store->directory), job->directory, sizeof job->directory);
    memcpy(job->ids, ids, (size_t)count * sizeof *ids);
    job->count = count;
    if (file_volume_run(unlink_and_sync, job, err) != 0) return -1;
    int rc = drop_rows(store, job, err);
    free(job);
    return rc;
}

// Returns 1 if the pass continues, 0 at its end, or -1.
static int continue_pass(struct store *store, struct err *err) {
    struct uuid ids[STEP_FILES];
    int count = deleted_files_list(store, &store->unlinking.after, ids, STEP_FILES, err);
    if (count <= 0) return count;
    // Without its volume, a file would seem to be gone already, and its bytes would stay.
    const struct file_volume volume = store_file_volume(store);
    if (volume.space.is_down) {
        file_volume_describe(&volume, "the folder " FILES_FOLDER, err);
        return -1;
    }
    // A cluster node commits without a sync, and a power failure would bring back a file that has no bytes.
    if (store_sync(store, err) != 0 || store_begin(store, err) != 0) return -1;
    if (unlink_files(store, ids, count, err) == 0) return store_commit(store, err) == 0 ? 1 : -1;
    store_rollback(store);
    return -1;
}

uint64_t file_unlink_step(struct store *writer) {
    struct unlinking *unlinking = &writer->unlinking;
    struct err err;
    bool begins = uuid_is_nil(&unlinking->after);
    if (begins && unlinking->is_current) return UINT64_MAX;
    uint64_t began_ms = clock_monotonic_ms();
    if (began_ms < unlinking->due_ms) return unlinking->due_ms;
    if (file_unlink_is_held() || store_unsettled(writer)) return unlinking->due_ms = began_ms + PASS_MS;
    if (begins) unlinking->is_current = true, unlinking->has_failed = false;
    int more = continue_pass(writer, &err);
    uint64_t now_ms = clock_monotonic_ms();
    // A pause as long as the step leaves half of the thread's time to other writes.
    if (more > 0) return unlinking->due_ms = now_ms + (now_ms - began_ms);
    if (more < 0) note_failure(unlinking, &err);
    unlinking->after = (struct uuid){0};
    unlinking->has_warned = unlinking->has_failed;
    unlinking->is_current &= !unlinking->has_failed;
    unlinking->due_ms = now_ms + (unlinking->has_failed ? RETRY_MS : PASS_MS);
    return unlinking->is_current ? UINT64_MAX : unlinking->due_ms;
}
