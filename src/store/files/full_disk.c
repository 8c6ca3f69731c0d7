// Writes or skips the chunks of files. See full_disk.h.
#include "store/files/full_disk.h"

#include "store/files/file_check.h"
#include "store/files/file_volume.h"
#include "store/files/files_private.h"
#include "store/files/missing_files.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define RESERVE (UINT64_C(256) << 20) // or an eighth of a small disk

static witness_finder *finder;
static void *finder_context;

void full_disk_use_witnesses(witness_finder *find, void *context) {
    finder = find;
    finder_context = context;
}

bool full_disk_has_space(const char *directory, uint64_t bytes) {
    char folder[FILE_PATH_SIZE], path[FILE_PATH_SIZE];
    struct stat files, database;
    struct store_room room;
    file_folder_path(directory, folder);
    (void)snprintf(path, sizeof path, "%s/" STORE_FILE, directory);
    bool has_folder = stat(folder, &files) == 0;
    if (!store_room(has_folder ? folder : directory, &room)) return true;
    uint64_t reserve = room.all / 8 < RESERVE ? room.all / 8 : RESERVE;
    // Installing a snapshot takes a copy of the database, and as much again in the write-ahead log.
    if (stat(path, &database) == 0 && (!has_folder || files.st_dev == database.st_dev))
        reserve += 2 * (uint64_t)database.st_size;
    return room.free >= reserve + bytes;
}

int full_disk_is_witness(struct store *reader, const struct uuid *file, const struct store_journal *before,
                         struct err *err) {
    char path[FILE_PATH_SIZE];
    struct store_journal journal;
    struct stored_file row;
    if (store_journal(reader, &journal, err) != 0) return -1;
    if (strcmp(journal.identity, before->identity) != 0 || journal.revision <= before->revision) return 0;
    int found = store_file(reader, file, &row, err);
    if (found != 1) return found < 0 ? -1 : 1;
    file_path(reader->directory, file, path);
    return !missing_files_has(file) && file_volume_latest().state != VOLUME_HUNG &&
           file_length(path) >= row.received;
}

// Returns 1 if the chunk may be skipped, 0 if it must be written, or -1.
static int may_skip(struct store *store, const struct stored_file *file, size_t len, struct err *err) {
    char path[FILE_PATH_SIZE];
    struct store_journal before; // The position advances at the end of the chunk's batch.
    file_path(store->directory, &file->id, path);
    uint64_t length = file_length(path);
    if (length < file->received) return 1;
    // Skipping would leave a file of the right size with wrong bytes, and overwriting takes no space.
    if (length >= file->received + len) return 0;
    return store_journal(store, &before, err) == 0 ? finder(finder_context, &file->id, &before, err) : -1;
}

static int skip(const struct stored_file *file, struct err *err) {
    return missing_files_report(&file->id) ? 0 : err_set(err, ERR_MEMORY, "out of memory");
}

struct chunk_job {
    char directory[FILE_PATH_SIZE];
    struct uuid file;
    uint64_t offset;
    int written, refusal; // the results of file_writer_put
    struct err err;
    size_t len;
    char bytes[];
};

static void write_and_sync(void *context) {
    struct chunk_job *job = context;
    struct file_writer writer = {0};
    const struct str bytes = {job->bytes, job->len};
    job->written = file_writer_put(&writer, job->directory, &job->file, job->offset, bytes, &job->err);
    job->refusal = writer.refusal;
    if (job->written == 1 && file_writer_sync(&writer, job->directory, &job->err) != 0) job->written = -1;
    file_writer_discard(&writer);
}

// Returns what file_writer_put returns, and its `refusal`, which is ETIMEDOUT if the volume hangs. A write that finishes
// later does no harm: no other write reaches the volume before it, and the database does not count its bytes.
static int write_chunk(struct store *store, const struct stored_file *file, struct str bytes, int *refusal,
                       struct err *err) {
    if (!file_volume_is_separate()) {
        int written =
            file_writer_put(&store->file_writer, store->directory, &file->id, file->received, bytes, err);
        *refusal = store->file_writer.refusal;
        return written;
    }
    struct chunk_job *job = malloc(sizeof *job + bytes.len);
    *refusal = 0;
    if (job == NULL) return err_set(err, ERR_MEMORY, "out of memory");
    *job = (struct chunk_job){.file = file->id, .offset = file->received, .len = bytes.len};
    (void)str_copy(str_of(store->directory), job->directory, sizeof job->directory);
    if (bytes.len > 0) memcpy(job->bytes, bytes.ptr, bytes.len);
    if (file_volume_run(write_and_sync, job, err) != 0) {
        *refusal = ETIMEDOUT;
        return -1;
    }
    int written = job->written;
    *refusal = job->refusal;
    if (written < 0 && err != NULL) *err = job->err;
    free(job);
    return written;
}

int full_disk_write_or_skip(struct store *store, const struct stored_file *file, struct str bytes,
                            struct err *err) {
    if (finder != NULL && store_file_volume(store).space.is_down) return skip(file, err);
    bool is_short = finder != NULL && !full_disk_has_space(store->directory, bytes.len);
    int skips = is_short ? may_skip(store, file, bytes.len, err) : 0;
    if (skips == 0) {
        int refusal, written = write_chunk(store, file, bytes, &refusal, err);
        if (written == 1) return 0;
        // The file itself can have the wrong owner, and the volume can begin to hang after its check.
        if (finder != NULL && (refusal == EACCES || refusal == EPERM || refusal == ETIMEDOUT))
            return skip(file, err);
        // A quota or a lack of inodes does not show in the free space.
        bool is_full = written < 0 && finder != NULL && !is_short && file_error_is_full(refusal);
        skips = is_full ? may_skip(store, file, bytes.len, NULL) : written == 0;
    }
    return skips == 1 ? skip(file, err) : -1;
}
