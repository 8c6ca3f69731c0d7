// The files of a downloaded snapshot. See snapshot_rows.h.
#include "store/files/snapshot_rows.h"

#include "store/files/files_private.h"

#include <stdlib.h>
#include <string.h>

#define PAGE 256

struct store *snapshot_rows_open(const char *path, struct err *err) {
    const int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE;
    struct store *snapshot = calloc(1, sizeof *snapshot);
    char *name = strdup(path);
    if (snapshot == NULL || name == NULL) {
        free(snapshot);
        free(name);
        (void)err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    snapshot->directory = name;
    snapshot->lock = -1;
    snapshot->writer = true;
    damage_track(snapshot);
    int rc = sqlite3_open_v2(path, &snapshot->db, flags, NULL);
    if (rc != SQLITE_OK) (void)store_refused(snapshot, rc, err);
    // A snapshot is downloaded again after any failure, so it needs no journal on disk.
    if (rc == SQLITE_OK &&
        store_exec(snapshot, "PRAGMA journal_mode = MEMORY; PRAGMA synchronous = OFF", err) == 0)
        return snapshot;
    store_close(snapshot);
    return NULL;
}

static int delete_unless_named(struct store *snapshot, const struct uuid *id, struct err *err) {
    struct stored_file file;
    int found = store_file(snapshot, id, &file, err);
    if (found != 0) return found < 0 ? -1 : 0;
    return STORE_RUN(snapshot, STATEMENT_DELETED_FILE_ADD, err, AS_ID(id));
}

static int add_pending(struct store *snapshot, struct store *local, struct err *err) {
    struct uuid ids[PAGE], after = {0};
    for (int count; (count = deleted_files_list(local, &after, ids, PAGE, NULL)) > 0; after = ids[count - 1])
        for (int i = 0; i < count; i++)
            if (delete_unless_named(snapshot, &ids[i], err) != 0) return -1;
    return 0;
}

// Returns false if the database lacks the message. A deleted message keeps its row.
static bool find_time(struct store *store, uint64_t message, int64_t *at_ms) {
    struct row row = ROW_BEGIN(store, STATEMENT_FILE_MESSAGE_TIME, AS_NATURAL(message));
    return row_take_number(&row, at_ms, NULL) == 1;
}

// A database that has the file's message has had the file too.
static bool has_message_of(struct store *snapshot, struct store *local, const struct stored_file *file) {
    int64_t here_ms, there_ms;
    return file->role == FILE_ATTACHED && find_time(snapshot, file->message, &there_ms) &&
           find_time(local, file->message, &here_ms) && here_ms == there_ms;
}

static int add_named(struct store *snapshot, struct store *local, bool continues, struct err *err) {
    struct stored_file file = {0};
    while (store_next_file(local, &file, NULL) == 1)
        if ((continues || has_message_of(snapshot, local, &file)) &&
            delete_unless_named(snapshot, &file.id, err) != 0)
            return -1;
    return 0;
}

int snapshot_rows_add_deletions(struct store *snapshot, struct store *local, bool continues,
                                struct err *err) {
    if (store_exec(snapshot, "BEGIN", err) != 0 || add_pending(snapshot, local, err) != 0 ||
        add_named(snapshot, local, continues, err) != 0)
        return -1;
    return store_exec(snapshot, "COMMIT", err);
}
