// Database snapshots. See image.h.
#include "store/backup/image.h"

#include "base/clock.h"
#include "store/backup/backup_space.h"
#include "store/damage.h"
#include "store/files/file_bytes.h"
#include "store/files/file_volume.h"
#include "store/internal.h"
#include "store/messages/message_index.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATIENCE_MS 5000
// SQLite VM steps between progress checks. A row takes a few steps and is at most 1 MiB.
#define LOOK_EACH 200
#define MIB       (UINT64_C(1) << 20)
// Milliseconds between space checks for a lasting snapshot, whose disk may be across a network.
#define LASTING_LOOK_MS 2

// Converts an SQLite error to `err` (through store_refused) for a plain SQLite connection that has no struct
// store.
static int refused(sqlite3 *db, const char *path, int rc, struct err *err) {
    struct store of = {.db = db, .directory = (char *)path};
    return store_refused(&of, rc, err);
}

static int open_file(const char *path, int flags, sqlite3 **db, struct err *err) {
    int rc = sqlite3_open_v2(path, db, flags | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE, NULL);
    if (rc == SQLITE_OK) rc = sqlite3_busy_timeout(*db, PATIENCE_MS);
    return rc == SQLITE_OK ? 0 : refused(*db, path, rc, err);
}

// --- creating a snapshot -----------------------------------------------------------------------------------

struct making {
    const char *directory, *path;
    const atomic_bool *stop;
    bool lasting;
    atomic_uint *progress; // of a lasting snapshot
    uint64_t leaves;       // the free space that the disk of `directory` must keep
    uint64_t reserve;      // the uploads' reserve, if it applies to the disk of `path`
    uint64_t look_ms;
    // The snapshot is using up the disk space reserved for other writers.
    bool crowds;
};

// Returns the disk space that a snapshot must leave for other writers.
static uint64_t reserve_of(const struct store_room *room) {
    return room->all / 8 < STORE_IMAGE_LEAVES ? room->all / 8 : STORE_IMAGE_LEAVES;
}

// Estimates the size of a snapshot. `unused` gets the size of the database's free pages, and may be NULL.
static int measure(struct store *store, uint64_t *bytes, uint64_t *unused, struct err *err) {
    int64_t pages, free_pages, page_size;
    if (store_ask(store, "PRAGMA page_count", &pages, err) != 0 ||
        store_ask(store, "PRAGMA freelist_count", &free_pages, err) != 0 ||
        store_ask(store, "PRAGMA page_size", &page_size, err) != 0)
        return -1;
    *bytes = pages > free_pages ? (uint64_t)((pages - free_pages) * page_size) : 0;
    if (unused != NULL) *unused = (uint64_t)(free_pages * page_size);
    return 0;
}

bool store_image_space(struct store *store, struct image_space *space) {
    struct store_room room;
    uint64_t bytes, unused;
    if (measure(store, &bytes, &unused, NULL) != 0) return false;
    *space = (struct image_space){.database = bytes + unused, .unused = unused};
    if (!store_room(store->directory, &room)) return false;
    space->free = backup_space_add_surplus(room.free, reserve_of(&room));
    space->needed = bytes + reserve_of(&room);
    return true;
}

static bool has_space(struct store *store, uint64_t growth) {
    struct image_space space;
    struct store_disk disk;
    // The growth is written three times: to the write-ahead log, the database and the snapshot. Every batch of messages asks,
    // and the size of the files is a cheap upper bound of the snapshot's.
    store_disk(store, &disk);
    if (disk.free >= disk.roll + STORE_IMAGE_LEAVES + 3 * growth) return true;
    return !store_image_space(store, &space) || space.free >= space.needed + 3 * growth;
}

// A deletion fills the write-ahead log, and no later write would empty it while messages are refused.
bool store_image_fits(struct store *store, uint64_t growth) {
    return has_space(store, growth) ||
           (store->wal_bytes > 0 && store_truncate_wal(store) && has_space(store, growth));
}

static int look_around(void *context) {
    struct making *making = context;
    struct store_room room;
    if (making->lasting) {
        atomic_fetch_add(making->progress, 1);
        if (clock_monotonic_ms() < making->look_ms) return 0;
        making->look_ms = clock_monotonic_ms() + LASTING_LOOK_MS;
    }
    if (store_room(making->path, &room) && (room.free < reserve_of(&room) || room.free < making->reserve))
        making->crowds = true;
    if (making->leaves > 0 && store_room(making->directory, &room) && room.free < making->leaves)
        making->crowds = true;
    return making->crowds || (making->stop && atomic_load_explicit(making->stop, memory_order_relaxed));
}

static int vacuum_into(sqlite3 *db, struct making *making, struct err *err) {
    sqlite3_stmt *statement = NULL;
    sqlite3_progress_handler(db, LOOK_EACH, look_around, making);
    int rc = sqlite3_prepare_v2(db, "VACUUM INTO ?1", -1, &statement, NULL);
    if (rc == SQLITE_OK) rc = sqlite3_bind_text(statement, 1, making->path, -1, SQLITE_STATIC);
    if (rc == SQLITE_OK) rc = sqlite3_step(statement);
    (void)sqlite3_finalize(statement);
    if (making->lasting && (making->crowds || (rc & 0xff) == SQLITE_FULL))
        return err_set(err, ERR_LIMIT, "disk space ran short while the backup was being written");
    if (making->crowds)
        return err_set(err, ERR_STORAGE, "the disk is full: free some space for a copy of the database (%s)",
                       making->path);
    if (rc == SQLITE_INTERRUPT)
        return err_set(err, ERR_BUSY, "the database copy was cancelled (%s)", making->path);
    bool source_failed = (rc & 0xff) == SQLITE_CORRUPT || (rc & 0xff) == SQLITE_NOTADB;
    return rc == SQLITE_DONE ? 0 : refused(db, source_failed ? making->directory : making->path, rc, err);
}

static int make(struct making *making, struct err *err) {
    const char *path = making->path;
    sqlite3 *db = NULL;
    char *from = sqlite3_mprintf("%s/%s", making->directory, STORE_FILE);
    // Create the file here with mode 0600, so that other users can never read it. SQLite accepts an empty
    // file as the target.
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        sqlite3_free(from);
        return err_system(err, errno, "cannot create %s", path);
    }
    close(fd);
    int rc =
        from ? open_file(from, SQLITE_OPEN_READONLY, &db, err) : err_set(err, ERR_MEMORY, "out of memory");
    if (rc == 0) rc = vacuum_into(db, making, err);
    if (rc != 0) (void)unlink(path);
    (void)sqlite3_close(db);
    sqlite3_free(from);
    return rc;
}

int store_image_make(const char *directory, const char *path, const atomic_bool *stop, struct err *err) {
    return make(&(struct making){.directory = directory, .path = path, .stop = stop}, err);
}

static bool is_same_device(const char *one, const char *other) {
    struct stat x, y;
    return stat(one, &x) == 0 && stat(other, &y) == 0 && x.st_dev == y.st_dev;
}

// Btrfs subvolumes, ZFS datasets and a container's overlay have device numbers of their own, but report the free
// space that they share.
static bool shares_space(const char *directory, const char *path, const struct store_room *target) {
    struct store_room room;
    return is_same_device(directory, path) ||
           (store_room(directory, &room) &&
            (room.free > target->free ? room.free - target->free : target->free - room.free) < MIB / 4);
}

// Any two full disks seem to share their space.
bool store_image_is_on_disk(const char *directory, const char *path) {
    struct store_room target;
    return is_same_device(directory, path) ||
           (store_room(path, &target) && target.free > 2 * STORE_IMAGE_LEAVES &&
            shares_space(directory, path, &target));
}

// Returns the uploads' reserve if it applies to the disk of `path`, and otherwise 0.
static uint64_t upload_reserve(const char *directory, const char *path, const struct store_room *target) {
    char name[FILE_PATH_SIZE];
    struct stat database;
    struct file_space empty = {.is_known = true};
    file_folder_path(directory, name);
    if (!shares_space(directory, path, target) &&
        (file_volume_latest().space.is_down || !is_same_device(name, path)))
        return 0;
    (void)snprintf(name, sizeof name, "%s/" STORE_FILE, directory);
    if (stat(name, &database) == 0) empty.database = (uint64_t)database.st_size;
    return (uint64_t)-file_space_spare(&empty);
}

static int plan_space(struct making *making, uint64_t bytes, struct err *err) {
    struct store_room data, target;
    char parent[4200];
    const char *slash = strrchr(making->path, '/');
    (void)snprintf(parent, sizeof parent, "%.*s.", slash ? (int)(slash + 1 - making->path) : 0, making->path);
    if (!store_room(making->directory, &data)) data = (struct store_room){0};
    uint64_t leaves = bytes + bytes / 8 + 2 * reserve_of(&data);
    // The write-ahead log grows while a snapshot is read, so watch the data disk even if it is not the target.
    // If that disk is already short of space, a backup to another disk is all the more important.
    making->leaves = data.free >= leaves ? leaves : 0;
    if (!store_room(parent, &target)) return 0;
    making->reserve = upload_reserve(making->directory, parent, &target);
    uint64_t reserve = making->reserve > 0 ? making->reserve : reserve_of(&target);
    if (target.free >= bytes + reserve) return 0;
    return err_set(err, ERR_LIMIT,
                   "too little disk space: a backup needs %" PRIu64 " MiB and must leave %" PRIu64
                   " MiB%s, but %" PRIu64 " MiB are free",
                   (bytes + MIB - 1) / MIB, (reserve + MIB - 1) / MIB,
                   making->reserve > 0 ? " for messages and uploads on the same disk" : "",
                   target.free / MIB);
}

int64_t store_image_spare(const char *directory, const char *path) {
    struct store_room target;
    if (!store_room(path, &target) || target.free > INT64_MAX) return INT64_MAX;
    const uint64_t reserve = upload_reserve(directory, path, &target);
    return (int64_t)target.free - (int64_t)(reserve > 0 ? reserve : reserve_of(&target));
}

int store_image_make_lasting(const char *directory, const char *path, const atomic_bool *stop,
                             atomic_uint *progress, struct err *err) {
    struct making making = {
        .directory = directory, .path = path, .stop = stop, .lasting = true, .progress = progress};
    uint64_t bytes;
    struct store *reader = store_open_reader(directory, err);
    if (!reader) return -1;
    int rc = store_is_damaged(reader) ? -1 : measure(reader, &bytes, NULL, err);
    if (rc == 0) rc = plan_space(&making, bytes, err);
    if (rc == 0) rc = make(&making, err);
    if (rc != 0 && store_is_damaged(reader))
        (void)err_set(err, ERR_INVALID, STORE_DAMAGED ", so it is not backed up and all backups are kept");
    store_close(reader);
    return rc;
}

// --- installing a snapshot ---------------------------------------------------------------------------------

// Reads a snapshot's database revision and its position in the replicated log. A snapshot with an older
// schema has no such position.
static int look(struct store *image, int64_t version, struct store_image *found, struct err *err) {
    int64_t clock = 0, revision = 0;
    sqlite3_stmt *statement = NULL;
    *found = (struct store_image){.schema = version};
    if (store_ask(image, "SELECT clock FROM meta", &clock, err) != 0) return -1;
    found->clock = (uint64_t)clock;
    if (version < 3) return 0;
    if (store_ask(image, "SELECT revision FROM journal", &revision, err) != 0) return -1;
    found->journal.revision = (uint64_t)revision;
    int rc = sqlite3_prepare_v2(image->db, "SELECT identity FROM journal", -1, &statement, NULL);
    struct row row = {.store = image, .statement = statement, .rc = rc};
    bool read = row_next(&row, err) == 1 &&
                row_text(&row, 0, found->journal.identity, sizeof found->journal.identity);
    (void)sqlite3_finalize(statement);
    return read ? 0 : store_refused(image, SQLITE_CORRUPT, err);
}

static int inspect(const char *path, bool all_pages, struct store_image *found, struct err *err) {
    struct store image = {.directory = (char *)path, .lock = -1};
    int64_t version;
    int rc = open_file(path, SQLITE_OPEN_READONLY, &image.db, err);
    image.writer = true; // accept an older schema; installing migrates it
    if (rc == 0) rc = schema_check(&image, &version, err);
    if (rc == 0 && version == 0) rc = store_refused(&image, SQLITE_NOTADB, err);
    if (rc == 0 && all_pages) rc = store_check_pages(&image, NULL, err);
    if (rc == 0) rc = look(&image, version, found, err);
    (void)sqlite3_close(image.db);
    return rc;
}

int store_image_check(const char *path, struct store_image *found, struct err *err) {
    return inspect(path, true, found, err);
}

int store_image_describe(const char *path, struct store_image *found, struct err *err) {
    return inspect(path, false, found, err);
}

static int copy_pages(struct store *store, sqlite3 *image, struct err *err) {
    sqlite3_backup *backup = sqlite3_backup_init(store->db, "main", image, "main");
    if (!backup) return store_refused(store, sqlite3_errcode(store->db), err);
    store->scrub.wanted = true;
    store->unlinking.is_current = false;
    // With this flag, SQLite does not read the old header, which may be damaged too.
    (void)sqlite3_db_config(store->db, SQLITE_DBCONFIG_RESET_DATABASE, (int)store_is_damaged(store), NULL);
    int rc = sqlite3_backup_step(backup, -1); // copies all pages in one transaction
    (void)sqlite3_db_config(store->db, SQLITE_DBCONFIG_RESET_DATABASE, 0, NULL);
    int end = sqlite3_backup_finish(backup);
    if (rc == SQLITE_DONE) rc = end;
    return rc == SQLITE_OK ? 0 : store_refused(store, rc, err);
}

int store_image_take(struct store *store, const char *path, struct err *err) {
    sqlite3 *image = NULL;
    int64_t version;
    struct store_meta meta;
    struct store_image found;
    if (store_image_describe(path, &found, err) != 0 ||
        open_file(path, SQLITE_OPEN_READONLY, &image, err) != 0) {
        (void)sqlite3_close(image);
        return -1;
    }
    int rc = copy_pages(store, image, err);
    (void)sqlite3_close(image);
    if (rc != 0 || schema_check(store, &version, err) != 0 || schema_migrate(store, version, err) != 0 ||
        meta_read(store, &meta, err) != 0)
        return -1;
    damage_mark(store->directory, false);
    store_index_check_again(store);
    if (store->cache) cache_clear(store->cache, meta.clock);
    return 0;
}
