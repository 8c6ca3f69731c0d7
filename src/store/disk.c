// Disk usage and syncing of the data directory. See disk.h.
#include "store/disk.h"

#include "store/internal.h"

#include <stdio.h>
#include <sys/stat.h>

void store_disk(const struct store *store, struct store_disk *disk) {
    static const char *const files[] = {STORE_FILE, STORE_FILE "-wal"};
    struct store_room room;
    *disk = (struct store_disk){0};
    if (store_room(store->directory, &room)) disk->all = room.all, disk->free = room.free;
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        char path[4200];
        struct stat stat_of;
        (void)snprintf(path, sizeof path, "%s/%s", store->directory, files[i]);
        if (stat(path, &stat_of) == 0) disk->roll += (uint64_t)stat_of.st_size;
    }
}

int store_sync_each(struct store *store, bool each, struct err *err) {
    return store_exec(store, each ? "PRAGMA synchronous = FULL" : "PRAGMA synchronous = NORMAL", err);
}

// Runs an SQLite checkpoint, which writes all pages of the write-ahead log again, into the database file.
// This is needed after a failed sync, because the kernel may have dropped the unwritten pages and still
// report the next sync as successful.
static int bring_home(struct store *store, struct err *err) {
    int frames, home;
    int rc = sqlite3_wal_checkpoint_v2(store->db, NULL, SQLITE_CHECKPOINT_PASSIVE, &frames, &home);
    if (rc != SQLITE_OK) return store_refused(store, rc, err);
    if (home < frames) return err_set(err, ERR_BUSY, "cannot checkpoint the database while it is being read");
    store->doubted = false;
    return 0;
}

int store_sync(struct store *store, struct err *err) {
    sqlite3_file *log = NULL;
    if (store->doubted) return bring_home(store, err);
    int rc = sqlite3_file_control(store->db, NULL, SQLITE_FCNTL_JOURNAL_POINTER, (void *)&log);
    if (rc == SQLITE_OK && log && log->pMethods) rc = log->pMethods->xSync(log, SQLITE_SYNC_NORMAL);
    store->doubted = rc != SQLITE_OK;
    return rc == SQLITE_OK ? 0 : store_refused(store, rc, err);
}
