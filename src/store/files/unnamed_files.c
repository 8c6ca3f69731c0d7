// Removes the files that the database does not name. See unnamed_files.h.
#include "store/files/unnamed_files.h"

#include "base/atomic_file.h"
#include "base/clock.h"
#include "base/log.h"
#include "store/files/files_private.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define RECORD "unnamed_files"
// A wait that began before 2026 began with a clock that had not been set yet.
#define EARLIEST_MS INT64_C(1767225600000)

struct sweep {
    struct store *reader;
    const atomic_bool *stop;
    char record[FILE_PATH_SIZE];
    struct buf ids; // of the unnamed files, each a struct uuid
    uint64_t checksum;
};

// Returns 1, 0 or -1. The folder is checked last, because a deleted file loses its bytes before its last row.
static int is_unnamed(struct store *reader, const struct uuid *id, char path[FILE_PATH_SIZE],
                      struct err *err) {
    struct stat entry;
    struct row row = ROW_BEGIN(reader, STATEMENT_FILE_IS_KNOWN, AS_ID(id));
    int known = row_next(&row, err);
    row_end(&row);
    if (known != 0) return known < 0 ? -1 : 0;
    file_path(reader->directory, id, path);
    return lstat(path, &entry) == 0 && S_ISREG(entry.st_mode);
}

static int note_entry(struct sweep *sweep, const struct uuid *id, struct err *err) {
    char path[FILE_PATH_SIZE];
    if (atomic_load(sweep->stop)) return err_set(err, ERR_BUSY, "this server is stopping");
    int unnamed = is_unnamed(sweep->reader, id, path, err);
    if (unnamed != 1) return unnamed;
    // A sum does not depend on the order of the entries.
    sweep->checksum += file_crc_add(0, (struct str){(const char *)id->bytes, sizeof id->bytes});
    return buf_append(&sweep->ids, id, sizeof *id) == 0 ? 0 : err_set(err, ERR_MEMORY, "out of memory");
}

static int find_all(struct sweep *sweep, struct err *err) {
    char path[FILE_PATH_SIZE];
    struct store_meta meta;
    struct uuid id;
    int rc = 0, more;
    if (store_meta(sweep->reader, &meta, err) != 0) return -1;
    sweep->checksum = meta.epoch;
    file_folder_path(sweep->reader->directory, path);
    DIR *folder = opendir(path);
    if (folder == NULL) return errno == ENOENT ? 0 : err_system(err, errno, "cannot read %s", path);
    while (rc == 0 && (more = file_folder_next(folder, &id)) != 0)
        rc = more < 0 ? err_system(err, errno, "cannot read %s", path) : note_entry(sweep, &id, err);
    closedir(folder);
    return rc;
}

// Returns false if no wait for these files has begun.
static bool read_record(const struct sweep *sweep, int64_t *since_ms) {
    const size_t time_len = CLOCK_RFC3339_SIZE - 1;
    char rest[32];
    struct buf text = {0};
    (void)snprintf(rest, sizeof rest, " %" PRIu64 "\n", sweep->checksum);
    bool is_valid = atomic_file_read(sweep->record, false, &text, NULL) == 0 && text.len > time_len &&
                    clock_parse((struct str){text.data, time_len}, since_ms) &&
                    str_equal_text((struct str){text.data + time_len, text.len - time_len}, rest);
    buf_free(&text);
    return is_valid;
}

static int begin_wait(const struct sweep *sweep, int64_t now_ms, struct err *err) {
    char time[CLOCK_RFC3339_SIZE], text[64];
    clock_rfc3339(now_ms + UNNAMED_FILES_MS, time);
    log_warn(L_MSG("the folder files has files that the database does not name; they are kept for 30 days, "
                   "in case this is the wrong database"),
             L_UINT("files", sweep->ids.len / sizeof(struct uuid)), L_STR("until", time));
    clock_rfc3339(now_ms, time);
    (void)snprintf(text, sizeof text, "%s %" PRIu64 "\n", time, sweep->checksum);
    return atomic_file_write(sweep->record, 0600, str_of(text), err) == 0 ? 1 : -1;
}

static int remove_all(const struct sweep *sweep, struct err *err) {
    const struct uuid *ids = (const struct uuid *)sweep->ids.data;
    size_t count = sweep->ids.len / sizeof *ids;
    char path[FILE_PATH_SIZE];
    for (size_t i = 0; i < count; i++) {
        if (file_unlink_is_held() || atomic_load(sweep->stop)) return 1;
        int unnamed = is_unnamed(sweep->reader, &ids[i], path, err); // A merge may have added it since.
        if (unnamed < 0) return -1;
        if (unnamed == 1 && unlink(path) != 0) return err_system(err, errno, "cannot remove %s", path);
    }
    log_info(L_MSG("removed files that were orphaned for 30 days"), L_UINT("files", count));
    return 0;
}

bool unnamed_files_wait_is_valid(int64_t since_ms, int64_t now_ms) {
    return since_ms >= EARLIEST_MS && since_ms <= now_ms;
}

int unnamed_files_sweep(struct store *reader, int64_t now_ms, const atomic_bool *stop, struct err *err) {
    struct sweep sweep = {.reader = reader, .stop = stop};
    int64_t since_ms;
    (void)snprintf(sweep.record, sizeof sweep.record, "%s/" RECORD, reader->directory);
    int rc = find_all(&sweep, err);
    if (rc == 0 && sweep.ids.len > 0) {
        if (!read_record(&sweep, &since_ms) || !unnamed_files_wait_is_valid(since_ms, now_ms))
            rc = begin_wait(&sweep, now_ms, err);
        else
            rc = now_ms - since_ms < UNNAMED_FILES_MS ? 1 : remove_all(&sweep, err);
    }
    if (rc == 0) (void)unlink(sweep.record);
    buf_free(&sweep.ids);
    return rc;
}
