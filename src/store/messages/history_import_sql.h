// The tables and SQL statements of history_import.c. Only statements.h includes this file.
#pragma once

// Release 0.7.0 kept the end of the import as a row of `send_cursors`, and an author's name only in the messages.
#define FORMER_IMPORT_CURSOR "FROM send_cursors WHERE id = x'696d706f727400000000000000000000'"

// The digest leaves out `imported_authors`, because a node that migrates later lacks the authors whose messages have
// expired meanwhile. No change reads that table.
#define HISTORY_IMPORT_MIGRATION                                                                             \
    "ALTER TABLE history ADD COLUMN import_end INTEGER;" /* NULL means that there was no import. */          \
    "UPDATE history SET import_end = (SELECT position " FORMER_IMPORT_CURSOR ");"                            \
    "DELETE " FORMER_IMPORT_CURSOR ";"                                                                       \
    "CREATE TABLE imported_authors ("                                                                        \
    "  uuid BLOB NOT NULL PRIMARY KEY CHECK (length(uuid) = 16),"                                            \
    "  name TEXT NOT NULL"                                                                                   \
    ") STRICT, WITHOUT ROWID;"                                                                               \
    "WITH found_authors (uuid, body) AS MATERIALIZED (SELECT uuid, "                                         \
    "  (SELECT CAST(body AS TEXT) FROM messages m WHERE m.author = u.author AND m.id <= import_end "         \
    "   AND m.imported AND m.kind = 1 ORDER BY m.id LIMIT 1) "                                               \
    "  FROM history CROSS JOIN usage u WHERE import_end NOTNULL AND u.author < 0 "                           \
    "  AND u.author NOT IN (SELECT author FROM purges WHERE room IS NULL) "                                  \
    "  AND EXISTS (SELECT 1 FROM rooms WHERE a = u.uuid OR b = u.uuid)) "                                    \
    "INSERT OR IGNORE INTO imported_authors SELECT uuid, name FROM "                                         \
    "(SELECT uuid, iif(json_valid(body), body ->> 'authenticated_user', NULL) AS name FROM found_authors) "  \
    "WHERE name GLOB '* (imported)';"

#define HISTORY_IMPORT_STATEMENTS(X)                                                                         \
    X(IMPORT_END, true, "SELECT import_end FROM history WHERE import_end NOTNULL")                           \
    X(IMPORT_END_SET, false, "UPDATE history SET import_end = ?1")                                           \
    X(IMPORTED_AUTHOR, true, "SELECT name FROM imported_authors WHERE uuid = ?1")                            \
    X(IMPORTED_AUTHOR_ADD, false, "INSERT OR IGNORE INTO imported_authors (uuid, name) VALUES (?1, ?2)")     \
    X(IMPORTED_AUTHOR_DELETE, false, "DELETE FROM imported_authors WHERE uuid = ?1")
