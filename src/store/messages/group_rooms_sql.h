// The tables and SQL statements of the user rooms that groups name. Only statements.h includes this file.
#pragma once

// Many members can now join a room in one revision, so its member list is sorted and paginated by `position`.
#define GROUP_ROOMS_MIGRATION                                                                                \
    "CREATE TABLE group_rooms ("                                                                             \
    "  grp INTEGER NOT NULL,"                                                                                \
    "  room INTEGER NOT NULL,"                                                                               \
    "  PRIMARY KEY (grp, room)"                                                                              \
    ") STRICT, WITHOUT ROWID;"                                                                               \
    "CREATE INDEX group_rooms_room ON group_rooms (room);"                                                   \
    "DROP INDEX user_room_members_joined;"                                                                   \
    "ALTER TABLE user_room_members ADD COLUMN position INTEGER NOT NULL DEFAULT 0;"                          \
    "UPDATE user_room_members SET position = joined;"                                                        \
    "CREATE INDEX user_room_members_position ON user_room_members (room, position, joined);"

#define GROUP_ROOMS_DIGEST_QUERIES "SELECT * FROM group_rooms ORDER BY grp, room"

#define ROOMS_OF_GROUP "FROM group_rooms g CROSS JOIN user_rooms u ON u.id = g.room "

// In GROUP_JOIN_NEXT, ?4 is the kind of change with which a single user joins, and ?5 is the one that creates a room.
#define GROUP_ROOM_STATEMENTS(X)                                                                             \
    X(GROUP_ROOMS, true,                                                                                     \
      "SELECT " USER_ROOM_COLUMNS ", NULL, 0, 0, 0, 0 " ROOMS_OF_GROUP                                       \
      "WHERE g.grp = (SELECT created FROM groups WHERE uuid = ?1) ORDER BY u.fold")                          \
    X(GROUP_ROOMS_TO_JOIN, false,                                                                            \
      "SELECT u.uuid, u.id, u.members, " NEXT_POSITION("u.id", "?2") ROOMS_OF_GROUP                          \
      "WHERE g.grp = ?1 ORDER BY g.room")                                                                    \
    X(GROUP_JOINERS, false,                                                                                  \
      "SELECT account, (SELECT count(*) FROM user_room_members m WHERE m.account = g.account AND "           \
      "m.joined > 0) FROM membership g WHERE grp = ?1 AND joined >= ?2 AND NOT of_guest ORDER BY joined")    \
    X(GROUP_JOIN, false,                                                                                     \
      "INSERT OR IGNORE INTO user_room_members (account, room, joined, position, muted, moderator, "         \
      "removed) VALUES (?1, ?2, ?3, ?4, 0, 0, 0)")                                                           \
    X(GROUP_JOIN_NEXT, true,                                                                                 \
      "SELECT m.account, m.room, a.uuid, u.uuid FROM user_room_members m "                                   \
      "CROSS JOIN changes c ON c.clock = m.joined CROSS JOIN accounts a ON a.created = m.account "           \
      "CROSS JOIN user_rooms u ON u.id = m.room WHERE (m.account, m.room) > (?1, ?2) AND m.joined > ?3 "     \
      "AND c.kind NOT IN (?4, ?5) ORDER BY m.account, m.room LIMIT 1")                                       \
    X(GROUP_ROOM_ADD, false, "INSERT OR IGNORE INTO group_rooms (grp, room) VALUES (?1, ?2)")                \
    X(GROUP_ROOM_EXISTS, false, "SELECT 1 FROM group_rooms WHERE room = ?1")                                 \
    X(GROUP_ROOMS_OF_GROUP_DELETE, false, "DELETE FROM group_rooms WHERE grp = ?1")                          \
    X(GROUP_ROOMS_OF_ROOM_DELETE, false, "DELETE FROM group_rooms WHERE room = ?1")
