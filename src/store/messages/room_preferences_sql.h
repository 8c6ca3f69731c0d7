// The tables and SQL statements of room_preferences.c. Only statements.h includes this file.
#pragma once

// A removed topic keeps its row, so that a merge can tell when it was removed.
#define PREFERENCES_MIGRATION                                                                                \
    "CREATE TABLE topics ("                                                                                  \
    "  room BLOB NOT NULL PRIMARY KEY CHECK (length(room) = 16),"                                            \
    "  topic TEXT NOT NULL,"                                                                                 \
    "  version INTEGER NOT NULL"                                                                             \
    ") STRICT, WITHOUT ROWID;"                                                                               \
    "CREATE TABLE notify_levels ("                                                                           \
    "  account BLOB NOT NULL CHECK (length(account) = 16),"                                                  \
    "  room BLOB NOT NULL CHECK (length(room) = 16),"                                                        \
    "  direct INTEGER NOT NULL,"                                                                             \
    "  level INTEGER NOT NULL,"                                                                              \
    "  PRIMARY KEY (account, room, direct)"                                                                  \
    ") STRICT, WITHOUT ROWID;"                                                                               \
    "CREATE INDEX notify_levels_room ON notify_levels (room, direct, level);"                                \
    "CREATE TABLE blocks ("                                                                                  \
    "  account BLOB NOT NULL CHECK (length(account) = 16),"                                                  \
    "  blocked BLOB NOT NULL CHECK (length(blocked) = 16),"                                                  \
    "  PRIMARY KEY (account, blocked)"                                                                       \
    ") STRICT, WITHOUT ROWID;"                                                                               \
    "CREATE INDEX blocks_blocked ON blocks (blocked);"

#define NOTIFY_DEFAULTS_MIGRATION                                                                            \
    "CREATE TABLE notify_defaults ("                                                                         \
    "  room BLOB NOT NULL PRIMARY KEY CHECK (length(room) = 16),"                                            \
    "  level INTEGER NOT NULL,"                                                                              \
    "  version INTEGER NOT NULL"                                                                             \
    ") STRICT, WITHOUT ROWID;"

#define PREFERENCES_DIGEST_QUERIES                                                                           \
    "SELECT * FROM topics ORDER BY room", "SELECT * FROM notify_levels ORDER BY account, room, direct",      \
        "SELECT * FROM blocks ORDER BY account, blocked", "SELECT * FROM notify_defaults ORDER BY room"

#define PREFERENCE_STATEMENTS(X)                                                                             \
    X(TOPIC, true, "SELECT topic, version FROM topics WHERE room = ?1")                                      \
    X(TOPIC_PUT, false, "INSERT OR REPLACE INTO topics (room, topic, version) VALUES (?1, ?2, ?3)")          \
    X(TOPIC_DELETE, false, "DELETE FROM topics WHERE room = ?1")                                             \
    X(ROOM_NOTIFY, true, "SELECT level, version FROM notify_defaults WHERE room = ?1")                       \
    X(ROOM_NOTIFY_PUT, false, "INSERT OR REPLACE INTO notify_defaults VALUES (?1, ?2, ?3)")                  \
    X(ROOM_NOTIFY_DELETE, false, "DELETE FROM notify_defaults WHERE room = ?1")                              \
    X(NOTIFY_LEVEL, true,                                                                                    \
      "SELECT level FROM notify_levels WHERE account = ?1 AND room = ?2 AND direct = ?3")                    \
    X(NOTIFY_LEVEL_COUNT, false, "SELECT count(*) FROM notify_levels WHERE account = ?1")                    \
    X(NOTIFY_LEVEL_PUT, false,                                                                               \
      "INSERT OR REPLACE INTO notify_levels (account, room, direct, level) VALUES (?1, ?2, ?3, ?4)")         \
    X(NOTIFY_LEVEL_DELETE, false,                                                                            \
      "DELETE FROM notify_levels WHERE account = ?1 AND room = ?2 AND direct = ?3")                          \
    X(NOTIFY_LEVELS_OF_ROOM_DELETE, false, "DELETE FROM notify_levels WHERE room = ?1 AND direct = 0")       \
    X(NOTIFY_LEVELS_OF_ACCOUNT_DELETE, false,                                                                \
      "DELETE FROM notify_levels WHERE account = ?1 OR (room = ?1 AND direct = 1)")                          \
    X(BLOCK, true, "SELECT 1 FROM blocks WHERE account = ?1 AND blocked = ?2")                               \
    X(BLOCKED, true, "SELECT 1 FROM blocks WHERE blocked = ?1 LIMIT 1")                                      \
    X(BLOCKS, true,                                                                                          \
      "SELECT " ACCOUNT_ROW "WHERE uuid IN (SELECT blocked FROM blocks WHERE account = ?1) ORDER BY fold")   \
    X(BLOCK_COUNT, false, "SELECT count(*) FROM blocks WHERE account = ?1")                                  \
    X(BLOCK_ADD, false, "INSERT INTO blocks (account, blocked) VALUES (?1, ?2)")                             \
    X(BLOCK_REMOVE, false, "DELETE FROM blocks WHERE account = ?1 AND blocked = ?2")                         \
    X(BLOCKS_OF_ACCOUNT_DELETE, false, "DELETE FROM blocks WHERE account = ?1 OR blocked = ?1")
