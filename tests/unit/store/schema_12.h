// Returns a database to schema 12. Unlike earlier_schemas.h, it asks the database which tables came later.
#pragma once

#include "earlier_schemas.h"

// Drops the tables and triggers that were created after `attributes`, and the columns that came with them. The caller
// then sets an earlier user_version, and reopens the database.
static inline void undo_migrations_after_12(struct store *store) {
    sqlite3_stmt *query;
    undo_migrations_after_14(store);
    assert_int_equal(sqlite3_prepare_v2(store->db,
                                        "SELECT group_concat(format('DROP %s %s', type, name), ';') "
                                        "FROM sqlite_schema WHERE type IN ('table', 'trigger') AND rowid > "
                                        "(SELECT rowid FROM sqlite_schema WHERE name = 'attributes')",
                                        -1, &query, NULL),
                     SQLITE_OK);
    assert_int_equal(sqlite3_step(query), SQLITE_ROW);
    char *drops = strdup((const char *)sqlite3_column_text(query, 0));
    assert_int_equal(sqlite3_finalize(query), SQLITE_OK);
    assert_int_equal(store_exec(store, drops, NULL), 0);
    assert_int_equal(
        store_exec(store,
                   "ALTER TABLE history DROP COLUMN predates_user_rooms;"
                   "ALTER TABLE history DROP COLUMN files; ALTER TABLE history DROP COLUMN file_bytes;"
                   "ALTER TABLE accounts DROP COLUMN bot; ALTER TABLE requests DROP COLUMN bot",
                   NULL),
        0);
    free(drops);
}
