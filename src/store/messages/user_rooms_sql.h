// The tables and SQL statements of user rooms. Only statements.h includes this file.
#pragma once

#define USER_ROOMS_MIGRATION                                                                                 \
    "ALTER TABLE history ADD COLUMN predates_user_rooms INTEGER NOT NULL DEFAULT 0;"                         \
    "UPDATE history SET predates_user_rooms = (SELECT user_version > 0 FROM pragma_user_version);"           \
    "CREATE TABLE user_rooms ("                                                                              \
    "  id INTEGER PRIMARY KEY," /* The revision of its creation, which is also its number in `rooms`. */     \
    "  version INTEGER NOT NULL,"                                                                            \
    "  uuid BLOB NOT NULL UNIQUE CHECK (length(uuid) = 16),"                                                 \
    "  name TEXT NOT NULL,"                                                                                  \
    "  fold TEXT NOT NULL UNIQUE,"                                                                           \
    "  private_since INTEGER NOT NULL,"                                                                      \
    "  archived INTEGER NOT NULL,"                                                                           \
    "  members INTEGER NOT NULL,"                                                                            \
    "  creator INTEGER NOT NULL" /* The account's `created`, or 0. */                                        \
    ") STRICT;"                                                                                              \
    "CREATE INDEX user_rooms_creator ON user_rooms (creator);"                                               \
    "CREATE TABLE user_room_members (" /* Non-members need no row: see struct room_member. */                \
    "  account INTEGER NOT NULL,"                                                                            \
    "  room INTEGER NOT NULL,"                                                                               \
    "  joined INTEGER NOT NULL," /* The revision of joining, or 0 for a former member. */                    \
    "  muted INTEGER NOT NULL,"                                                                              \
    "  moderator INTEGER NOT NULL,"                                                                          \
    "  removed INTEGER NOT NULL,"                                                                            \
    "  PRIMARY KEY (account, room)"                                                                          \
    ") STRICT, WITHOUT ROWID;"                                                                               \
    "CREATE INDEX user_room_members_joined ON user_room_members (room, joined);"                             \
    "CREATE TABLE room_names (" /* The reserved names of renamed and deleted rooms. */                       \
    "  freed INTEGER PRIMARY KEY,"                                                                           \
    "  name TEXT NOT NULL,"                                                                                  \
    "  fold TEXT NOT NULL UNIQUE,"                                                                           \
    "  room INTEGER NOT NULL"                                                                                \
    ") STRICT;"                                                                                              \
    "CREATE INDEX room_names_room ON room_names (room);"

#define TEMPORARY_ROOMS_MIGRATION "ALTER TABLE user_rooms ADD COLUMN temporary INTEGER NOT NULL DEFAULT 0;"

#define ROOM_KIND_MIGRATION "ALTER TABLE user_rooms ADD COLUMN kind INTEGER NOT NULL DEFAULT 0;"

#define USER_ROOMS_DIGEST_QUERIES                                                                            \
    "SELECT predates_user_rooms FROM history", "SELECT * FROM user_rooms ORDER BY id",                       \
        "SELECT * FROM user_room_members ORDER BY account, room", "SELECT * FROM room_names ORDER BY freed"

// The table aliases are `u` for the room and `m` for an account's row of `user_room_members`, which may be missing.
#define USER_ROOM_COLUMNS                                                                                    \
    "u.id, u.version, u.uuid, u.name, u.private_since, u.archived, u.members, u.locks, u.temporary, u.kind "
#define ROOM_MEMBER_COLUMNS "m.joined, m.muted, m.moderator, m.removed, m.locks "
#define ACCOUNT_OF_UUID     "(SELECT created FROM accounts WHERE uuid = ?1) "
#define ROOMS_OF_MEMBER     "FROM user_room_members m CROSS JOIN user_rooms u ON u.id = m.room "
// The position of a member who joins `room` at `revision`. It is that revision, unless a group has added many members at once.
#define NEXT_POSITION(room, revision)                                                                        \
    "max(" revision ", (SELECT ifnull(max(position), 0) + 1 FROM user_room_members WHERE room = " room ")) "
#define POSITION_OF_JOINER "iif(?3, " NEXT_POSITION("?2", "?3") ", 0)"

// The columns of every query for a room (rooms.c), and four more. A removed user counts as muted, because a token can
// post on behalf of a user who is not a member.
#define USER_ROOM_VIEW_COLUMNS                                                                               \
    "u.id, u.uuid, u.name, NULL, u.members, m.joined, m.muted OR m.removed, m.moderator, 0, 0, 1, 0, "       \
    "r.oldest_ms IS NULL, r.lost, max(r.cleared, r.expired), 0, u.private_since > 0, u.archived, "           \
    "u.temporary, u.kind "

#define USER_ROOM_STATEMENTS(X)                                                                              \
    X(USER_ROOM, true, "SELECT " USER_ROOM_COLUMNS "FROM user_rooms u WHERE uuid = ?1")                      \
    X(USER_ROOM_NAMED, true, "SELECT " USER_ROOM_COLUMNS "FROM user_rooms u WHERE fold = ?1")                \
    X(USER_ROOMS, true,                                                                                      \
      "SELECT " USER_ROOM_COLUMNS ", " ROOM_MEMBER_COLUMNS "FROM user_rooms u "                              \
      "LEFT JOIN user_room_members m ON m.room = u.id AND m.account = " ACCOUNT_OF_UUID                      \
      "WHERE u.id > ?2 AND (u.private_since = 0 OR ?4 OR (?5 AND m.joined > 0)) "                            \
      "AND (m.joined > 0 OR NOT EXISTS (SELECT 1 FROM accounts WHERE uuid = ?1 AND guest)) "                 \
      "AND instr(u.fold, ?6) AND NOT iif(u.temporary, ?7, ?8) ORDER BY u.id LIMIT ?3")                       \
    X(USER_ROOMS_OF, true,                                                                                   \
      "SELECT " USER_ROOM_COLUMNS ", " ROOM_MEMBER_COLUMNS ROOMS_OF_MEMBER                                   \
      "WHERE m.account = " ACCOUNT_OF_UUID "AND m.joined > 0 ORDER BY m.room")                               \
    X(USER_ROOM_VIEW, true,                                                                                  \
      "SELECT " USER_ROOM_VIEW_COLUMNS "FROM user_rooms u CROSS JOIN rooms r ON r.id = u.id "                \
      "LEFT JOIN user_room_members m ON m.account = ?1 AND m.room = u.id WHERE u.uuid = ?2")                 \
    X(USER_ROOM_VIEWS, true,                                                                                 \
      "SELECT " USER_ROOM_VIEW_COLUMNS ROOMS_OF_MEMBER "CROSS JOIN rooms r ON r.id = u.id "                  \
      "WHERE m.account = ?1 AND m.joined > 0 AND (?2 OR u.private_since = 0) ORDER BY m.room")               \
    X(USER_ROOM_CREATORS, true,                                                                              \
      "SELECT predates_user_rooms, (SELECT value FROM settings WHERE key = '" ROOM_CREATORS_SETTING "') "    \
      "FROM history")                                                                                        \
    X(USER_ROOM_CREATOR, true,                                                                               \
      "SELECT a.uuid FROM user_rooms u CROSS JOIN accounts a ON a.created = u.creator WHERE u.id = ?1")      \
    X(USER_ROOM_NAMED_BY_ADMIN, true,                                                                        \
      "SELECT 1 FROM user_rooms u WHERE id = ?1 "                                                            \
      "AND (creator = 0 OR (SELECT admin FROM accounts WHERE created = u.creator)) "                         \
      "AND (?2 OR NOT EXISTS (SELECT 1 FROM room_names WHERE room = ?1))")                                   \
    X(USER_ROOM_COUNT, false, "SELECT count(*) FROM user_rooms")                                             \
    X(USER_ROOMS_CREATED, false, "SELECT count(*) FROM user_rooms WHERE creator = ?1")                       \
    X(USER_ROOM_ADD, false,                                                                                  \
      "INSERT INTO user_rooms (id, version, uuid, name, fold, private_since, archived, members, creator, "   \
      "locks, temporary) VALUES (?1, ?1, ?2, ?3, ?4, iif(?5, ?1, 0), ?6, 0, ?7, ?8, ?9) ON CONFLICT DO "     \
      "NOTHING")                                                                                             \
    X(USER_ROOM_ADD_HISTORY, false,                                                                          \
      "INSERT INTO rooms (id, group_uuid, past_all) SELECT id, uuid, 1 FROM user_rooms WHERE id = ?1")       \
    X(USER_ROOM_MODIFY, false,                                                                               \
      "UPDATE user_rooms SET version = ?2, name = coalesce(?3, name), fold = coalesce(?4, fold), "           \
      "private_since = ?5, archived = ?6, locks = ?7 WHERE id = ?1")                                         \
    X(USER_ROOM_SET_KIND, false, "UPDATE user_rooms SET kind = ?2 WHERE id = ?1")                            \
    X(TEMPORARY_ROOM_LOCK, false, "UPDATE user_rooms SET locks = locks | ?2 WHERE uuid = ?1 AND temporary")  \
    X(USER_ROOM_GROW, false, "UPDATE user_rooms SET members = members + ?2 WHERE id = ?1")                   \
    X(USER_ROOM_DELETE, false, "DELETE FROM user_rooms WHERE id = ?1")                                       \
    X(ROOM_MEMBER, true,                                                                                     \
      "SELECT " ROOM_MEMBER_COLUMNS "FROM user_room_members m WHERE account = " ACCOUNT_OF_UUID              \
      "AND room = (SELECT id FROM user_rooms WHERE uuid = ?2)")                                              \
    X(ROOM_MEMBER_JOINED, true,                                                                              \
      "SELECT joined, muted, moderator, 0, position FROM user_room_members WHERE account = ?1 AND room = "   \
      "?2 AND "                                                                                              \
      "joined > 0")                                                                                          \
    X(ROOM_MEMBERS, true,                                                                                    \
      "SELECT " ACCOUNT_COLUMNS "secret_hash IS NOT NULL, joined, muted, moderator, 0, position "            \
      "FROM user_room_members CROSS JOIN accounts ON created = account "                                     \
      "WHERE room = (SELECT id FROM user_rooms WHERE uuid = ?1) AND position > ?2 "                          \
      "AND (NOT ?4 OR muted OR moderator) ORDER BY position LIMIT ?3")                                       \
    X(ROOM_MEMBER_COUNT, false, "SELECT count(*) FROM user_room_members WHERE account = ?1 AND joined > 0")  \
    X(ROOM_MEMBER_PUT, false,                                                                                \
      "INSERT INTO user_room_members (account, room, joined, muted, moderator, removed, locks, of_guest, "   \
      "position) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, " OF_GUEST ", " POSITION_OF_JOINER ") "                 \
      "ON CONFLICT DO UPDATE SET position = iif(joined = ?3, position, excluded.position), joined = ?3, "    \
      "muted = ?4, moderator = ?5, removed = ?6, locks = ?7")                                                \
    X(ROOM_MEMBER_DELETE, false, "DELETE FROM user_room_members WHERE account = ?1 AND room = ?2")           \
    X(ROOM_MEMBERS_OF_ROOM_DELETE, false, "DELETE FROM user_room_members WHERE room = ?1")                   \
    X(ROOM_MEMBERS_OF_ACCOUNT_UNCOUNT, false,                                                                \
      "UPDATE user_rooms SET members = members - 1 "                                                         \
      "WHERE id IN (SELECT room FROM user_room_members WHERE account = ?1 AND joined > 0)")                  \
    X(ROOM_MEMBERS_OF_ACCOUNT_DELETE, false, "DELETE FROM user_room_members WHERE account = ?1")             \
    X(ROOM_NAME_OWNER, true,                                                                                 \
      "SELECT id FROM user_rooms WHERE fold = ?1 UNION ALL SELECT room FROM room_names WHERE fold = ?1")     \
    X(ROOM_NAMES, true, "SELECT freed, name FROM room_names WHERE freed > ?1 ORDER BY freed LIMIT ?2")       \
    X(ROOM_NAME_COUNT, false, "SELECT count(*) FROM room_names WHERE room = ?1")                             \
    X(ROOM_NAME_RESERVE, false,                                                                              \
      "INSERT INTO room_names (freed, name, fold, room) "                                                    \
      "SELECT ?2, name, fold, id FROM user_rooms WHERE id = ?1")                                             \
    X(ROOM_NAMES_OF_ROOM_RELEASE, false, "DELETE FROM room_names WHERE room = ?1")                           \
    X(ROOM_NAME_RELEASE, false, "DELETE FROM room_names WHERE fold = ?1")
