// The tables and SQL statements behind wire/moderation_change.h. Only statements.h includes this file.
#pragma once

// `locks` holds LOCK_... bits. `pinner` is the `created` of the account that set a pin, -1 for an admin, or 0 if unknown.
// In `room_joins`, NULL replaces the UUID of a deleted account.
#define MODERATION_MIGRATION                                                                                 \
    "ALTER TABLE user_rooms ADD COLUMN locks INTEGER NOT NULL DEFAULT 0;"                                    \
    "ALTER TABLE user_room_members ADD COLUMN locks INTEGER NOT NULL DEFAULT 0;"                             \
    "ALTER TABLE membership ADD COLUMN locks INTEGER NOT NULL DEFAULT 0;"                                    \
    "ALTER TABLE annotations ADD COLUMN pinner INTEGER NOT NULL DEFAULT 0;"                                  \
    "CREATE TABLE general ("                                                                                 \
    "  id INTEGER PRIMARY KEY CHECK (id = 0),"                                                               \
    "  speakers BLOB CHECK (length(speakers) = 16),"                                                         \
    "  version INTEGER NOT NULL,"                                                                            \
    "  modified_ms INTEGER NOT NULL"                                                                         \
    ") STRICT;"                                                                                              \
    "INSERT INTO general VALUES (0, NULL, 0, 0);"                                                            \
    "CREATE TABLE room_joins ("                                                                              \
    "  revision INTEGER PRIMARY KEY,"                                                                        \
    "  room INTEGER NOT NULL,"                                                                               \
    "  account BLOB CHECK (length(account) = 16),"                                                           \
    "  added_by BLOB CHECK (length(added_by) = 16),"                                                         \
    "  kind INTEGER NOT NULL,"                                                                               \
    "  at_ms INTEGER NOT NULL"                                                                               \
    ") STRICT;"                                                                                              \
    "CREATE INDEX room_joins_room ON room_joins (room);"                                                     \
    "CREATE INDEX room_joins_account ON room_joins (account, room);"                                         \
    "CREATE INDEX room_joins_added_by ON room_joins (added_by);"

#define MODERATION_DIGEST_QUERIES "SELECT * FROM general", "SELECT * FROM room_joins ORDER BY revision"

#define MODERATION_STATEMENTS(X)                                                                             \
    X(GENERAL, true,                                                                                         \
      "SELECT group_uuid, '" GENERAL_NAME "', speakers, 0, modified_ms, 0, version, "                        \
      "(" GENERAL_SIZE_SELECT "), live_only, past_all, max_age_ms "                                          \
      "FROM general JOIN rooms USING (id) WHERE id = 0")                                                     \
    X(GENERAL_MODIFY, false,                                                                                 \
      "UPDATE general SET speakers = ?1, version = ?2, modified_ms = ?3 WHERE id = 0")                       \
    X(MESSAGE_ROOM_LOCKS, false,                                                                             \
      "SELECT locks FROM user_rooms WHERE id = (SELECT room FROM messages WHERE id = ?1)")                   \
    X(USAGE_START, false,                                                                                    \
      "INSERT OR IGNORE INTO usage (author, bytes, uuid) SELECT created, 0, uuid FROM accounts "             \
      "WHERE created = ?1")                                                                                  \
    X(ROOM_JOINS, true,                                                                                      \
      "SELECT revision, account, added_by, kind, at_ms FROM room_joins WHERE room = ?1 AND revision < ?2 "   \
      "AND (?3 IS NULL OR account = ?3 OR (NOT (SELECT guest FROM accounts WHERE uuid = ?3) AND (added_by "  \
      "= ?3 "                                                                                                \
      "OR kind = 1 "                                                                                         \
      "OR (kind = 3 AND (SELECT admin FROM accounts WHERE uuid = account))))) "                              \
      "ORDER BY revision DESC LIMIT ?4")                                                                     \
    X(ROOM_JOIN_EXISTS, true, "SELECT 1 FROM room_joins WHERE account = ?1 AND room = ?2 AND at_ms = ?3")    \
    X(ROOM_JOIN_ADD, false,                                                                                  \
      "INSERT INTO room_joins (revision, room, account, added_by, kind, at_ms) "                             \
      "VALUES (?1, ?2, ?3, (SELECT uuid FROM accounts WHERE uuid = ?4), ?5, ?6)")                            \
    X(ROOM_JOINS_TRIM, false,                                                                                \
      "DELETE FROM room_joins WHERE revision IN (SELECT revision FROM room_joins "                           \
      "WHERE account IS ?1 AND room = ?2 ORDER BY revision DESC LIMIT -1 OFFSET ?3)")                        \
    X(ROOM_JOINS_OF_ROOM_DELETE, false, "DELETE FROM room_joins WHERE room = ?1")                            \
    X(ROOM_JOINS_ANONYMIZE, false,                                                                           \
      "UPDATE room_joins SET account = nullif(account, ?1), added_by = nullif(added_by, ?1) "                \
      "WHERE account = ?1 OR added_by = ?1")
