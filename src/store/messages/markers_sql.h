// The SQL statements of read markers. Only statements.h includes this file.
#pragma once

// JOINED_AT returns the revision of joining, and whether somebody else has added the member.
// MESSAGES_SINCE_JOINING returns NULL for a row whose revision says nothing about its position: a notice has the revision
// of its message, and a merged message can have any revision. An import from the ring buffer has an origin, and has kept
// its revision.
// `reads.replies` is the marker for all replies in threads. It is NULL unless it is below the marker of the room.
#define MARKER_STATEMENTS(X)                                                                                 \
    X(JOINED_AT, true,                                                                                       \
      "SELECT joined, 1 FROM membership WHERE account = ?1 AND grp = ?2 UNION ALL "                          \
      "SELECT joined, EXISTS (SELECT 1 FROM room_joins WHERE revision = joined AND kind <> 1) "              \
      "FROM user_room_members WHERE account = ?1 AND room = ?2")                                             \
    X(MESSAGES_SINCE_JOINING, true,                                                                          \
      "SELECT id, CASE WHEN clock >= ?4 THEN 1 WHEN kind = 1 AND (NOT imported OR origin NOTNULL) THEN 0 "   \
      "END FROM messages WHERE room = ?1 AND id > ?2 AND id <= ?3 ORDER BY id")                              \
    X(MARKER, true, "SELECT id FROM reads WHERE account = ?1 AND room = ?2")                                 \
    X(MARKER_OF_REPLIES, true, "SELECT coalesce(replies, id) FROM reads WHERE account = ?1 AND room = ?2")   \
    X(MARKERS_AFTER, true,                                                                                   \
      "SELECT uuid, coalesce(r.group_uuid, iif(a = uuid, b, a)), r.id < 0, reads.id, serial FROM reads "     \
      "CROSS JOIN accounts ON created = account CROSS JOIN rooms r ON r.id = room "                          \
      "WHERE serial > ?1 ORDER BY serial LIMIT ?2")                                                          \
    X(MARKER_ADVANCE, false,                                                                                 \
      "INSERT INTO reads (account, room, id, serial) VALUES (?1, ?2, ?3, ?4) "                               \
      "ON CONFLICT (account, room) DO UPDATE SET id = max(id, ?3), replies = iif(?3 < id, ?3, NULL), "       \
      "serial = ?4 WHERE coalesce(replies, id) < ?3")                                                        \
    X(MARKER_ADVANCE_TIMELINE, false,                                                                        \
      "INSERT INTO reads (account, room, id, serial, replies) VALUES (?1, ?2, ?3, ?4, 0) "                   \
      "ON CONFLICT (account, room) DO UPDATE SET id = ?3, replies = coalesce(replies, id), serial = ?4 "     \
      "WHERE id < ?3")                                                                                       \
    X(MARKERS_OF_ACCOUNT_DELETE, false, "DELETE FROM reads WHERE account = ?1")                              \
    X(MARKERS_OF_ROOM_DELETE, false, "DELETE FROM reads WHERE room = ?1")
