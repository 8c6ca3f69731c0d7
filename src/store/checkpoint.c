// Checkpoints and scrubs. See checkpoint.h.
#include "store/checkpoint.h"

#include "base/log.h"
#include "base/uninitialized.h"
#include "store/internal.h"

#include <assert.h>
#include <string.h>

// A scrub waits this long for the short reads of a busy server, which would otherwise overlap for ever.
#define SCRUB_WAIT_MS 10

// --- zeroing the unused middle of pages --------------------------------------------------------------------
// The file format: https://sqlite.org/fileformat2.html#b_tree_pages
//
//   header │ a 2-byte pointer for each cell │ unused │ cells

#define PAGE_SIZE_MIN 512
#define PAGE_SIZE_MAX 65536
enum { INDEX_INTERIOR = 2, TABLE_INTERIOR = 5, INDEX_LEAF = 10, TABLE_LEAF = 13 }; // a page's first byte

// A checkpoint writes only whole pages, and no other kind of page starts with one of those bytes:
//
//   page 1                       starts with "SQLite", and holds only the schema
//   overflow, freelist trunk     start with a big-endian page number, whose first byte is 0 or 1 below 2^25 pages
//   pointer map                  can start with 2 or 5, but exists only with auto_vacuum, which Herald never turns on
//   freelist leaf, lock byte     can start with anything, but SQLite never uses their contents
#define FIRST_BYTE_IS_TYPE                                                                                   \
    "SELECT page_count < 0x02000000 AND auto_vacuum = 0 FROM pragma_page_count, pragma_auto_vacuum"

enum { FIRST_FREEBLOCK_AT = 1, CELL_COUNT_AT = 3, CELLS_START_AT = 5 }; // fields of a b-tree page's header

static int read_u16(const uint8_t *bytes) {
    return bytes[0] << 8 | bytes[1];
}

// Returns false unless this is a b-tree page with an unused middle. The reserved bytes follow the cells. If a cell or
// a free block lies in the middle, the header is damaged, and zeroing would destroy rows that can still be read.
static bool find_unused(const uint8_t *page, int len, int *start, int *end) {
    bool leaf = page[0] == INDEX_LEAF || page[0] == TABLE_LEAF;
    if (!leaf && page[0] != INDEX_INTERIOR && page[0] != TABLE_INTERIOR) return false;
    int header = leaf ? 8 : 12, freeblock = read_u16(page + FIRST_FREEBLOCK_AT);
    *start = header + 2 * read_u16(page + CELL_COUNT_AT);
    *end = read_u16(page + CELLS_START_AT);
    if (*end == 0) *end = PAGE_SIZE_MAX;
    if (*start >= *end || *end > len || (freeblock != 0 && freeblock < *end)) return false;
    for (int at = header; at < *start; at += 2)
        if (read_u16(page + at) < *end) return false;
    return true;
}

// `methods` must be the first field, because write_zeroed finds the struct through it.
struct zeroing {
    sqlite3_io_methods methods;
    const sqlite3_io_methods *original;
};

// The write-ahead log keeps the page until the checkpoint has succeeded, so a partial write is repaired as usual.
static int write_zeroed(sqlite3_file *file, const void *bytes, int len, sqlite3_int64 offset) {
    const sqlite3_io_methods *original = ((const struct zeroing *)file->pMethods)->original;
    UNINITIALIZED uint8_t copy[PAGE_SIZE_MAX];
    int start, end;
    bool is_page = len >= PAGE_SIZE_MIN && len <= PAGE_SIZE_MAX && offset % len == 0;
    if (!is_page || !find_unused(bytes, len, &start, &end)) return original->xWrite(file, bytes, len, offset);
    memcpy(copy, bytes, (size_t)len);
    memset(copy + start, 0, (size_t)(end - start));
    return original->xWrite(file, copy, len, offset);
}

static int run_checkpoint(struct store *store, int mode, int *frames, int *copied) {
    sqlite3_file *file = NULL;
    int64_t can_zero = 0;
    (void)store_ask(store, FIRST_BYTE_IS_TYPE, &can_zero, NULL);
    (void)sqlite3_file_control(store->db, NULL, SQLITE_FCNTL_FILE_POINTER, (void *)&file);
    if (!can_zero || file == NULL || file->pMethods == NULL)
        return sqlite3_wal_checkpoint_v2(store->db, NULL, mode, frames, copied);
    struct zeroing zeroing = {.methods = *file->pMethods, .original = file->pMethods};
    zeroing.methods.xWrite = write_zeroed;
    file->pMethods = &zeroing.methods;
    int rc = sqlite3_wal_checkpoint_v2(store->db, NULL, mode, frames, copied);
    file->pMethods = zeroing.original;
    return rc;
}

// --- checkpoints -------------------------------------------------------------------------------------------

int checkpoint_passive(struct store *store, bool *complete) {
    int frames = 0, copied = 0;
    int rc = run_checkpoint(store, SQLITE_CHECKPOINT_PASSIVE, &frames, &copied);
    *complete = rc == SQLITE_OK && copied >= frames;
    return rc;
}

int store_checkpoint(struct store *store, uint64_t over, struct err *err) {
    bool complete;
    assert(store->writer && sqlite3_get_autocommit(store->db));
    if (store->wal_bytes <= over) return 0;
    int rc = checkpoint_passive(store, &complete);
    return rc == SQLITE_OK ? 0 : store_refused(store, rc, err);
}

static int truncate_wal(struct store *store, int wait_ms) {
    (void)sqlite3_busy_timeout(store->db, wait_ms);
    int rc = run_checkpoint(store, SQLITE_CHECKPOINT_TRUNCATE, NULL, NULL);
    (void)sqlite3_busy_timeout(store->db, WRITER_PATIENCE_MS);
    if (rc == SQLITE_IOERR_FSYNC) store->doubted = true; // See store_sync.
    if (rc != SQLITE_OK) return rc;
    // The cached pages were not zeroed, and their next change would write the removed text to the log again.
    if (store->scrub.wanted) (void)sqlite3_db_release_memory(store->db);
    store->scrub = (struct scrub){0};
    store->wal_bytes = 0;
    store->doubted = false;
    return SQLITE_OK;
}

bool store_truncate_wal(struct store *store) {
    return truncate_wal(store, 0) == SQLITE_OK;
}

uint64_t store_scrub(struct store *store, uint64_t now_ms) {
    struct scrub *scrub = &store->scrub;
    struct err err;
    if (!scrub->wanted) return UINT64_MAX;
    if (scrub->due_ms == 0) scrub->due_ms = now_ms + SCRUB_DELAY_MS;
    if (now_ms < scrub->due_ms) return scrub->due_ms;
    // An admin who rescues deleted files copies the database and its log one after the other.
    int rc = disk_lost_files(store) ? SQLITE_BUSY : truncate_wal(store, SCRUB_WAIT_MS);
    if (rc == SQLITE_OK) return UINT64_MAX;
    if ((rc & 0xff) != SQLITE_BUSY && !scrub->warned) {
        (void)store_refused(store, rc, &err);
        log_warn(L_MSG("cannot remove deleted text from the database files yet"), L_STR("why", err.text));
        scrub->warned = true;
    }
    return scrub->due_ms = now_ms + SCRUB_RETRY_MS;
}

// --- watching the writer -----------------------------------------------------------------------------------

static int note_commit(void *context, sqlite3 *db, const char *name, int pages) {
    struct store *store = context;
    (void)db, (void)name;
    store->wal_bytes = (uint64_t)pages * 4096; // This omits the header of 24 bytes that each page has.
    return SQLITE_OK;
}

// Returns true for the tables that ticks and new messages update. None has a user's text, and the search index
// loses an entry only together with a change to its message.
static bool is_bookkeeping(const char *table) {
    static const char *const names[] = {"meta",    "history",    "usage",           "rooms",
                                        "journal", "signatures", "signatures_until"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (strcmp(table, names[i]) == 0) return true;
    return false;
}

// SQLite reports neither the rows that a REPLACE deletes nor those of tables WITHOUT ROWID, so every entry in the
// change log counts as a removal too.
static void note_row(void *context, int operation, const char *database, const char *table,
                     sqlite3_int64 id) {
    struct scrub *scrub = context;
    (void)database, (void)id;
    if (scrub->wanted) return;
    scrub->wanted = operation == SQLITE_INSERT ? strcmp(table, "changes") == 0 : !is_bookkeeping(table);
}

void checkpoint_init(struct store *store) {
    if (store->wal_bytes > 0) store->scrub = (struct scrub){.wanted = true, .due_ms = 1};
    (void)sqlite3_wal_hook(store->db, note_commit, store);
    (void)sqlite3_update_hook(store->db, note_row, &store->scrub);
}
