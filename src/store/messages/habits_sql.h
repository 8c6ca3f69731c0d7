// The tables and the statements behind habits.h. statements.h includes this file.
#pragma once

// `habit_changes` tells the workers which events to send, also after a row was deleted. `serial` is the value of
// history.markers. Each new row removes those that are older than a minute.
#define HABITS_MIGRATION                                                                                     \
    "ALTER TABLE reads ADD COLUMN marked INTEGER;"                                                           \
    "ALTER TABLE follows ADD COLUMN marked INTEGER;"                                                         \
    "CREATE TABLE saved ("                                                                                   \
    "  account BLOB NOT NULL,"                                                                               \
    "  message INTEGER NOT NULL,"                                                                            \
    "  room INTEGER NOT NULL,"                                                                               \
    "  PRIMARY KEY (account, message)"                                                                       \
    ") STRICT, WITHOUT ROWID;"                                                                               \
    "CREATE INDEX saved_room ON saved (account, room, message);"                                             \
    "CREATE TABLE statuses ("                                                                                \
    "  account BLOB PRIMARY KEY,"                                                                            \
    "  text TEXT NOT NULL,"                                                                                  \
    "  text_until_ms INTEGER NOT NULL,"                                                                      \
    "  paused_until_ms INTEGER NOT NULL"                                                                     \
    ") STRICT, WITHOUT ROWID;"                                                                               \
    "CREATE TABLE habit_changes ("                                                                           \
    "  serial INTEGER PRIMARY KEY,"                                                                          \
    "  at_ms INTEGER NOT NULL,"                                                                              \
    "  kind INTEGER NOT NULL,"                                                                               \
    "  account BLOB NOT NULL,"                                                                               \
    "  room BLOB NOT NULL,"                                                                                  \
    "  direct INTEGER NOT NULL,"                                                                             \
    "  id INTEGER NOT NULL"                                                                                  \
    ") STRICT;"                                                                                              \
    "CREATE INDEX habit_changes_account ON habit_changes (account);"                                         \
    "CREATE INDEX habit_changes_room ON habit_changes (room);"

#define FAVORITES_MIGRATION                                                                                  \
    "CREATE TABLE favorites ("                                                                               \
    "  account BLOB NOT NULL,"                                                                               \
    "  room BLOB NOT NULL,"                                                                                  \
    "  direct INTEGER NOT NULL,"                                                                             \
    "  PRIMARY KEY (account, direct, room)"                                                                  \
    ") STRICT, WITHOUT ROWID;"                                                                               \
    "CREATE INDEX favorites_room ON favorites (room, direct);"

#define HABITS_DIGEST_QUERIES                                                                                \
    "SELECT * FROM saved ORDER BY account, message", "SELECT * FROM statuses ORDER BY account",              \
        "SELECT * FROM habit_changes ORDER BY serial",                                                       \
        "SELECT * FROM favorites ORDER BY account, direct, room"

#define HABIT_STATEMENTS(X)                                                                                  \
    X(ROOM_MARK, true,                                                                                       \
      "SELECT marked, account FROM reads WHERE account = (SELECT created FROM accounts WHERE uuid = ?1) "    \
      "AND room = ?2 AND marked NOTNULL")                                                                    \
    X(ROOM_MARK_PUT, false,                                                                                  \
      "INSERT INTO reads (account, room, id, serial, marked) VALUES (?1, ?2, 0, 0, ?3) "                     \
      "ON CONFLICT (account, room) DO UPDATE SET marked = ?3 WHERE marked IS NOT ?3")                        \
    X(ROOM_MARK_CLEAR, false,                                                                                \
      "UPDATE reads SET marked = NULL WHERE account = ?1 AND room = ?2 AND marked NOTNULL")                  \
    X(THREAD_MARK_PUT, false,                                                                                \
      "UPDATE follows SET marked = nullif(?4, 0) " OF_THREAD                                                 \
      "AND account = ?3 AND marked IS NOT nullif(?4, 0)")                                                    \
    X(IS_IN_TIMELINE, false, "SELECT 1 FROM messages WHERE id = ?1 AND (thread IS NULL OR in_room)")         \
    X(SAVED, true, "SELECT 1 FROM saved WHERE account = ?1 AND message = ?2")                                \
    X(SAVED_AFTER, true,                                                                                     \
      "SELECT message FROM saved INDEXED BY saved_room "                                                     \
      "WHERE account = ?4 AND room = ?1 AND message > ?2 AND message < ?3 ORDER BY message LIMIT 1")         \
    X(SAVED_BEFORE, true,                                                                                    \
      "SELECT message FROM saved INDEXED BY saved_room "                                                     \
      "WHERE account = ?4 AND room = ?1 AND message > ?2 AND message < ?3 ORDER BY message DESC LIMIT 1")    \
    X(SAVED_NEXT, false,                                                                                     \
      "SELECT message FROM saved WHERE account = ?1 AND message > ?2 ORDER BY message LIMIT 1")              \
    X(SAVED_COUNT, false, "SELECT count(*) FROM saved WHERE account = ?1")                                   \
    X(SAVED_ADD, false, "INSERT INTO saved VALUES (?1, ?2, ?3)")                                             \
    X(SAVED_DELETE, false, "DELETE FROM saved WHERE account = ?1 AND message = ?2")                          \
    X(SAVED_OF_ACCOUNT_DELETE, false, "DELETE FROM saved WHERE account = ?1")                                \
    X(FAVORITE, true, "SELECT 1 FROM favorites WHERE account = ?1 AND room = ?2 AND direct = ?3")            \
    X(FAVORITE_PEERS, true, "SELECT room FROM favorites WHERE account = ?1 AND direct = 1")                  \
    X(FAVORITE_COUNT, false, "SELECT count(*) FROM favorites WHERE account = ?1")                            \
    X(FAVORITE_ADD, false, "INSERT INTO favorites VALUES (?1, ?2, ?3)")                                      \
    X(FAVORITE_DELETE, false, "DELETE FROM favorites WHERE account = ?1 AND room = ?2 AND direct = ?3")      \
    X(FAVORITES_OF_ROOM_DELETE, false, "DELETE FROM favorites WHERE room = ?1 AND direct = 0")               \
    X(FAVORITES_OF_ACCOUNT_DELETE, false,                                                                    \
      "DELETE FROM favorites WHERE account = ?1 OR (room = ?1 AND direct = 1)")                              \
    X(USER_STATUS, true, "SELECT text, text_until_ms, paused_until_ms FROM statuses WHERE account = ?1")     \
    X(USER_STATUS_PUT, false, "INSERT OR REPLACE INTO statuses VALUES (?1, ?2, ?3, ?4)")                     \
    X(USER_STATUS_DELETE, false, "DELETE FROM statuses WHERE account = ?1")                                  \
    X(MESSAGE_HABITS, true,                                                                                  \
      "SELECT ?2, account, message, 0, '', 0 FROM saved WHERE message > ?1 UNION ALL "                       \
      "SELECT ?3, uuid, marked, 0, '', 0 FROM reads JOIN accounts ON created = account WHERE marked > ?1 "   \
      "UNION ALL SELECT ?3, uuid, marked, 1, '', 0 FROM follows JOIN accounts ON created = account "         \
      "WHERE marked > ?1 UNION ALL SELECT ?4, uuid, message, 0, emoji, serial FROM reactions "               \
      "JOIN accounts ON created = account WHERE message > ?1 ORDER BY 6")                                    \
    X(HABIT_CHANGES_AFTER, true,                                                                             \
      "SELECT serial, kind, account, room, direct, id FROM habit_changes WHERE serial > ?1 ORDER BY serial") \
    X(HABIT_CHANGE_ADD, false, "INSERT INTO habit_changes VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)")              \
    X(HABIT_CHANGES_TRIM, false,                                                                             \
      "DELETE FROM habit_changes WHERE serial < "                                                            \
      "(SELECT serial FROM habit_changes WHERE at_ms BETWEEN ?1 - 60000 AND ?1 + 60000 ORDER BY serial "     \
      "LIMIT 1)")                                                                                            \
    X(HABIT_CHANGES_OF_ACCOUNT_DELETE, false, "DELETE FROM habit_changes WHERE account = ?1 OR room = ?1")
