// Gives a test a copy of an empty database. Creating a database runs every migration, which takes longer than
// most tests do.
#pragma once

#include "base/atomic_file.h"
#include "store/store.h"

#include "scratch.h"

static inline int empty_database_read(struct buf *contents) {
    struct scratch scratch;
    char path[128];
    if (scratch_make(&scratch) != 0) return -1;
    int result = -1;
    struct store *store = store_open_writer(scratch.directory, NULL);
    if (store) {
        store_close(store);
        result = atomic_file_read(scratch_file(&scratch, STORE_FILE, path), false, contents, NULL);
    }
    scratch_remove(&scratch);
    return result;
}

// Works like scratch_make, and also creates the data directory with an empty database. All copies in one process
// have the same epoch. Returns -1 on failure.
static inline int scratch_make_with_database(struct scratch *scratch) {
    static struct buf contents;
    char path[128];
    if (contents.len == 0 && empty_database_read(&contents) != 0) return -1;
    if (scratch_make(scratch) != 0 || mkdir(scratch->directory, 0700) != 0) return -1;
    return atomic_file_write(scratch_file(scratch, STORE_FILE, path), 0600, buf_str(&contents), NULL);
}
