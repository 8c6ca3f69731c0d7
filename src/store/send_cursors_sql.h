// The table and the SQL statements of send_cursors.c.
#pragma once

#define SEND_CURSORS_MIGRATION                                                                               \
    "CREATE TABLE send_cursors ("                                                                            \
    "  id BLOB NOT NULL PRIMARY KEY CHECK (length(id) = 16),"                                                \
    "  position INTEGER NOT NULL,"                                                                           \
    "  error TEXT NOT NULL DEFAULT '',"                                                                      \
    "  failing_ms INTEGER NOT NULL DEFAULT 0,"                                                               \
    "  skipped INTEGER NOT NULL DEFAULT 0,"                                                                  \
    "  skipped_ms INTEGER NOT NULL DEFAULT 0"                                                                \
    ") STRICT, WITHOUT ROWID;"

#define SEND_CURSOR_STATEMENTS(X)                                                                            \
    X(SEND_CURSOR, true,                                                                                     \
      "SELECT position, error, failing_ms, skipped, skipped_ms FROM send_cursors WHERE id = ?1")             \
    X(SEND_CURSOR_START, false, "INSERT OR REPLACE INTO send_cursors (id, position) VALUES (?1, ?2)")        \
    X(SEND_CURSOR_SAVE, false,                                                                               \
      "UPDATE send_cursors SET position = ?2, error = ?3, failing_ms = ?4, skipped = ?5, skipped_ms = ?6 "   \
      "WHERE id = ?1 AND position <= ?2")                                                                    \
    X(SEND_CURSOR_DELETE, false, "DELETE FROM send_cursors WHERE id = ?1")
