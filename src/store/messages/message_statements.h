// The prepared SQL statements of rooms and their messages. statements.h includes this file.
#pragma once

// Every query for a room returns these columns (rooms.c). The table aliases are `m` for the account's
// membership and `r` for the room. Either row may be missing, and its columns then read as 0.
#define ROOM_VIEW_COLUMNS                                                                                    \
    "max(m.joined, m.restarted), m.muted, m.moderator, m.after_id, r.live_only, r.past_all, r.max_age_ms, "  \
    "r.oldest_ms IS NULL, r.lost, max(r.cleared, r.expired), r.imported_clock "
#define GROUP_ROOM_COLUMNS "g.created, g.uuid, g.name, g.speakers, g.members, " ROOM_VIEW_COLUMNS
#define DIRECT_ROOM_SELECT                                                                                   \
    "SELECT r.id, iif(a = ?1, b, a), login, NULL, 2, 0, 0, 0, 0, 0, 1, 0, oldest_ms IS NULL, lost, "         \
    "max(cleared, expired), 0 "                                                                              \
    "FROM rooms r LEFT JOIN accounts ON uuid = iif(a = ?1, b, a) "

// Counts the accounts that meet EVERYBODY, from the indexes of the others.
#define GENERAL_SIZE_SELECT                                                                                  \
    "SELECT accounts - (SELECT count(*) FROM accounts WHERE disabled) + " LAPSED_COUNT " - "                 \
    "(SELECT count(*) FROM accounts INDEXED BY accounts_guest WHERE guest AND " NOT_SHUT ") FROM meta"

// This condition is true for a row that an unfinished bulk deletion will remove.
#define MESSAGE_IS_PURGED                                                                                    \
    "EXISTS (SELECT 1 FROM purges p WHERE p.author = m.author AND p.progress IS NOT NULL "                   \
    "AND m.id <= p.until AND (p.room IS NULL OR p.room = m.room))"

// An edit notice (kind 4) has no body of its own, so that replaced or deleted text does not stay behind. It
// gets the message's body only until a later edit supersedes it, or the message expires.
#define MESSAGE_SELECT                                                                                       \
    "SELECT m.id, m.kind, m.imported, m.target, m.origin, m.number, m.room, r.group_uuid, r.a, r.b, "        \
    "u.uuid, "                                                                                               \
    "m.clock, r.past_all, m.at_ms, m.edited_ms, m.key, m.fingerprint, "                                      \
    "CASE WHEN m.kind = 4 THEN (SELECT t.body FROM messages t WHERE t.id = m.target AND t.room = m.room "    \
    "AND t.author = m.author AND t.edited_ms = m.edited_ms AND t.id > r.expired) "                           \
    "ELSE m.body END, m.id <= r.cleared OR m.id <= r.expired OR " MESSAGE_IS_PURGED                          \
    ", m.thread, m.in_room, "                                                                                \
    "CASE WHEN m.kind = 4 THEN (SELECT t.mentioned_groups FROM messages t WHERE t.id = m.target) "           \
    "ELSE m.mentioned_groups END "                                                                           \
    "FROM messages m CROSS JOIN rooms r ON r.id = m.room CROSS JOIN usage u ON u.author = m.author "

// These select the IDs of room ?1 between ?2 and ?3 from the room's index (message_walk.c).
#define IDS_OF_ROOM "SELECT id FROM messages m WHERE room = ?1 AND id > ?2 AND id < ?3 "
#define FILTERED_IDS                                                                                         \
    IDS_OF_ROOM                                                                                              \
    "AND +author BETWEEN ?4 AND ?5 AND (NOT ?6 OR EXISTS (SELECT 1 FROM files WHERE message = m.id)) "

// Unread counts use these columns, of which the last says whether the row is a readable message (markers.c).
#define UNREAD_SELECT "SELECT id, author, kind = 1 AND clock >= ?3 AND NOT " MESSAGE_IS_PURGED " "

// Retention selects the rows to remove with these columns (retention.c).
#define REMOVAL_SELECT "SELECT id, room, author, kind, elapsed_ms, length(body) FROM messages "

// Counts the messages that users can read, and their files (retention_count.c).
#define LOSS_SELECT      "SELECT count(*), coalesce(sum((SELECT count(*) FROM files WHERE message = m.id)), 0) "
#define LOSS_IS_READABLE "m.id > max(r.cleared, r.expired) AND m.kind = 1 AND NOT " MESSAGE_IS_PURGED

// The key of the search index's block that covers ID ?2 of room ?1 (message_index.c).
#define BLOCK_FIRST "(SELECT max(first) FROM signatures WHERE room = ?1 AND first <= ?2)"

#define MESSAGE_STATEMENTS(X)                                                                                \
    X(HISTORY, true,                                                                                         \
      "SELECT last_id, generation_began, row_count, bytes, stored, evicted, markers, upgraded, "             \
      "hides_expired, expired_rows, files, file_bytes, predates_user_rooms, backfill, keeps_all FROM "       \
      "history")                                                                                             \
    X(HISTORY_KEEP, false,                                                                                   \
      "UPDATE history SET last_id = ?1, generation_began = ?2, row_count = ?3, bytes = ?4, stored = ?5, "    \
      "evicted = ?6, markers = ?7, hides_expired = ?8, expired_rows = ?9, files = ?10, file_bytes = ?11, "   \
      "backfill = ?12, keeps_all = ?13")                                                                     \
    X(ROOM_SETTINGS, true,                                                                                   \
      "SELECT key, value FROM settings WHERE key BETWEEN 'herald.direct' AND 'herald.public_stream'")        \
    X(ROOM_USER, true,                                                                                       \
      "SELECT created, credential_version, guest FROM accounts WHERE uuid = ?1 AND NOT disabled")            \
    X(ROOM_OF_GROUP, true,                                                                                   \
      "SELECT " GROUP_ROOM_COLUMNS "FROM groups g "                                                          \
      "LEFT JOIN membership m ON m.account = ?1 AND m.grp = g.created "                                      \
      "LEFT JOIN rooms r ON r.id = g.created WHERE g.uuid = ?2")                                             \
    X(ROOMS_OF_GROUPS, true,                                                                                 \
      "SELECT " GROUP_ROOM_COLUMNS "FROM membership m CROSS JOIN groups g ON g.created = m.grp "             \
      "LEFT JOIN rooms r ON r.id = g.created WHERE m.account = ?1 ORDER BY m.grp")                           \
    X(ROOM_GENERAL, true,                                                                                    \
      "SELECT 0, r.group_uuid, '" GENERAL_ALIAS "', (SELECT speakers FROM general WHERE id = 0), "           \
      "(SELECT accounts FROM meta), " ROOM_VIEW_COLUMNS                                                      \
      "FROM rooms r LEFT JOIN membership m ON m.account = ?1 AND m.grp = 0 WHERE r.id = 0")                  \
    X(ROOM_DIRECT, true, DIRECT_ROOM_SELECT "WHERE (a = ?1 AND b = ?2) OR (a = ?2 AND b = ?1)")              \
    X(ROOMS_DIRECT, true, DIRECT_ROOM_SELECT "WHERE a = ?1 OR b = ?1 ORDER BY +r.id")                        \
    X(ROOMS_STARTED, false, "SELECT count(*), (SELECT min(id) FROM rooms) FROM rooms WHERE a = ?1")          \
    X(ROOMS_SHARED, true,                                                                                    \
      "SELECT 1 FROM membership x CROSS JOIN membership y ON y.account = ?2 AND y.grp = x.grp "              \
      "WHERE x.account = ?1 AND x.grp > 0 LIMIT 1")                                                          \
    X(ROOMS_LOST, true, "SELECT id, group_uuid, a, b, lost FROM rooms WHERE lost > ?1 ORDER BY lost")        \
    X(ROOM_USE, false,                                                                                       \
      "INSERT INTO rooms (id, group_uuid, a, b, past_all, oldest_ms) VALUES (?1, ?2, ?3, ?4, ?1 < 0, ?5) "   \
      "ON CONFLICT (id) DO UPDATE SET oldest_ms = min(coalesce(oldest_ms, ?5), ?5)")                         \
    X(ROOM_OPTIONS, false,                                                                                   \
      "INSERT INTO rooms (id, group_uuid, live_only, past_all, max_age_ms) VALUES (?1, ?2, ?3, ?4, ?5) "     \
      "ON CONFLICT (id) DO UPDATE SET live_only = ?3, past_all = ?4, max_age_ms = ?5")                       \
    X(ROOM_LOSE, false, "UPDATE rooms SET lost = ?2 WHERE id = ?1 AND lost < ?2")                            \
    X(ROOM_IMPORTED, false,                                                                                  \
      "UPDATE rooms SET lost = ?2, imported_clock = max(imported_clock, ?3) WHERE id = ?1")                  \
    X(ROOM_OLDEST, false, "UPDATE rooms SET oldest_ms = ?2 WHERE id = ?1")                                   \
    X(ROOM_CLEAR, false, "UPDATE rooms SET cleared = max(cleared, ?2), clearing = 1 WHERE id = ?1")          \
    X(ROOM_CLEARING, false, "SELECT id, cleared FROM rooms WHERE clearing ORDER BY id LIMIT 1")              \
    X(ROOM_CLEARED, false, "UPDATE rooms SET clearing = 0 WHERE id = ?1")                                    \
    X(ROOM_DELETE, false, "DELETE FROM rooms WHERE id = ?1")                                                 \
    X(ROOM_DUE_OWN, true,                                                                                    \
      "SELECT id, oldest_ms + max_age_ms, max_age_ms FROM rooms "                                            \
      "WHERE max_age_ms > 0 AND oldest_ms IS NOT NULL ORDER BY oldest_ms + max_age_ms, id LIMIT 1")          \
    X(ROOM_DUE_DEFAULT, true,                                                                                \
      "SELECT id, oldest_ms + ?1, ?1 FROM rooms "                                                            \
      "WHERE max_age_ms = 0 AND oldest_ms IS NOT NULL ORDER BY oldest_ms, id LIMIT 1")                       \
    X(ROOM_COUNT_EXPIRING, false,                                                                            \
      "SELECT count(*) FROM messages WHERE room = ?1 AND id > (SELECT expired FROM rooms WHERE id = ?1) "    \
      "AND id <= ?2")                                                                                        \
    X(ROOM_EXPIRE, false,                                                                                    \
      "UPDATE rooms SET expired = max(expired, ?2), "                                                        \
      "next_removal = (SELECT min(id) FROM messages WHERE room = ?1 AND id <= max(expired, ?2)), "           \
      "lost = max(lost, coalesce((SELECT id FROM messages WHERE room = ?1 AND id > expired AND id <= ?2 "    \
      "AND kind <> 2 ORDER BY id DESC LIMIT 1), 0)), "                                                       \
      "oldest_ms = (SELECT max(elapsed_ms, ?3 + 1) FROM messages WHERE room = ?1 AND id > max(expired, ?2) " \
      "ORDER BY id LIMIT 1) WHERE id = ?1")                                                                  \
    X(ROOMS_EXPIRED, false,                                                                                  \
      "SELECT id, next_removal, expired FROM rooms WHERE next_removal IS NOT NULL ORDER BY next_removal")    \
    X(ROOMS_EXPIRED_ADVANCE, false,                                                                          \
      "UPDATE rooms SET next_removal = (SELECT min(m.id) FROM messages m WHERE m.room = rooms.id "           \
      "AND m.id <= expired) WHERE next_removal <= ?1")                                                       \
    X(MEMBER_RESTART, false, "UPDATE membership SET after_id = ?2, restarted = ?3 WHERE account = ?1")       \
    X(GENERAL_SIZE, true, GENERAL_SIZE_SELECT)                                                               \
    X(GENERAL_MEMBERS, true,                                                                                 \
      "SELECT " ACCOUNT_COLUMNS "secret_hash IS NOT NULL, created, muted, moderator, 0 FROM accounts "       \
      "LEFT JOIN membership ON account = created AND grp = 0 "                                               \
      "WHERE ?1 IS NOT NULL AND created > ?2 AND " EVERYBODY "ORDER BY created LIMIT ?3")                    \
    X(MEMBERS_FLAGGED, true,                                                                                 \
      "SELECT " ACCOUNT_COLUMNS                                                                              \
      "secret_hash IS NOT NULL, joined, muted, moderator, restarted FROM membership "                        \
      "CROSS JOIN accounts ON created = account WHERE grp = (SELECT created FROM groups WHERE uuid = ?1 "    \
      "UNION ALL "                                                                                           \
      "SELECT id FROM rooms WHERE id = 0 AND group_uuid = ?1) AND joined > ?2 AND (muted OR moderator) "     \
      "AND (grp > 0 OR NOT guest) ORDER BY joined LIMIT ?3")                                                 \
    X(MESSAGE, true, MESSAGE_SELECT "WHERE m.id = ?1")                                                       \
    X(MESSAGES, true, MESSAGE_SELECT "WHERE m.id > ?1 AND m.id <= ?2 ORDER BY m.id")                         \
    X(MESSAGE_NAMED, true, "SELECT id FROM messages WHERE origin = ?1 AND number = ?2 AND target IS NULL")   \
    X(MESSAGE_KEYED, true, "SELECT id, fingerprint FROM messages WHERE key = ?1")                            \
    X(MESSAGES_AFTER, true, IDS_OF_ROOM "ORDER BY id")                                                       \
    X(MESSAGES_BEFORE, true, IDS_OF_ROOM "ORDER BY id DESC")                                                 \
    X(DISTANT_AFTER, true, IDS_OF_ROOM "ORDER BY id LIMIT 1 OFFSET ?4")                                      \
    X(DISTANT_BEFORE, true, IDS_OF_ROOM "ORDER BY id DESC LIMIT 1 OFFSET ?4")                                \
    X(FILTERED_AFTER, true, FILTERED_IDS "ORDER BY id")                                                      \
    X(FILTERED_BEFORE, true, FILTERED_IDS "ORDER BY id DESC")                                                \
    X(AUTHOR_NUMBERS, true,                                                                                  \
      "SELECT min(author), max(author) FROM (SELECT author FROM usage WHERE uuid = ?1 "                      \
      "UNION ALL SELECT created FROM accounts WHERE uuid = ?1)")                                             \
    X(MESSAGE_NEXT_AGE, true, "SELECT elapsed_ms, id FROM messages WHERE id > ?1 ORDER BY id LIMIT 1")       \
    X(MESSAGE_AFTER_EXPIRED, false,                                                                          \
      "SELECT id FROM messages WHERE id >= (SELECT min(next_removal) FROM rooms "                            \
      "WHERE next_removal IS NOT NULL) ORDER BY id LIMIT 1 OFFSET ?1")                                       \
    X(MESSAGE_IDS, false, "SELECT id FROM messages WHERE room = ?1 AND id <= ?2 ORDER BY id")                \
    X(MESSAGES_NEWEST, true, UNREAD_SELECT "FROM messages m WHERE room = ?1 AND id > ?2 ORDER BY id DESC")   \
    X(MESSAGE_ADD, false,                                                                                    \
      "INSERT INTO messages (id, room, author, kind, imported, clock, at_ms, elapsed_ms, edited_ms, "        \
      "origin, number, key, fingerprint, body, thread, in_room, mentioned_groups) "                          \
      "VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)")                                          \
    X(MESSAGE_NOTICE, false,                                                                                 \
      "INSERT INTO messages (id, room, author, kind, imported, clock, at_ms, elapsed_ms, edited_ms, "        \
      "target, origin, number, body, thread, in_room) SELECT ?2, room, author, ?3, 0, clock, ?4, ?5, "       \
      "iif(?3 = 4, edited_ms, 0), id, origin, number, ?6, thread, in_room FROM messages WHERE id = ?1")      \
    X(MESSAGES_RESTAMP, false,                                                                               \
      "UPDATE messages SET elapsed_ms = ?2 WHERE id > coalesce("                                             \
      "(SELECT id FROM messages WHERE elapsed_ms < ?1 ORDER BY id DESC LIMIT 1), 0)")                        \
    X(MESSAGE_EDIT, false,                                                                                   \
      "UPDATE messages SET body = ?2, edited_ms = ?3, mentioned_groups = ?4 WHERE id = ?1")                  \
    X(MESSAGE_ERASE, false,                                                                                  \
      "UPDATE messages SET kind = 2, body = NULL, fingerprint = NULL, mentioned_groups = NULL WHERE id = "   \
      "?1")                                                                                                  \
    X(MESSAGE_REMOVE, false, "DELETE FROM messages WHERE id = ?1")                                           \
    X(MESSAGES_REMOVE, false, "DELETE FROM messages WHERE id BETWEEN ?1 AND ?2")                             \
    X(REMOVALS_FROM, false, REMOVAL_SELECT "WHERE id >= ?1 ORDER BY id")                                     \
    X(REMOVALS_OF_ROOM, false, REMOVAL_SELECT "WHERE room = ?1 AND id > ?2 AND id <= ?3 ORDER BY id")        \
    X(REMOVALS_OF_AUTHOR, true, REMOVAL_SELECT "WHERE author = ?1 AND id > ?2 AND id <= ?3 ORDER BY id")     \
    X(INDEX_BOUNDARY, true, "SELECT id FROM signatures_until WHERE format = ?1")                             \
    X(INDEX_BOUNDARY_SET, false, "UPDATE signatures_until SET format = ?1, id = ?2")                         \
    X(INDEX_SOURCE, false,                                                                                   \
      "SELECT id, room, kind, body, mentioned_groups NOTNULL FROM messages WHERE id > ?1 ORDER BY id")       \
    X(INDEX_LAGS, true, "SELECT id FROM messages WHERE id > ?1 ORDER BY id LIMIT 1 OFFSET ?2")               \
    X(INDEX_BLOCK, false,                                                                                    \
      "SELECT (SELECT min(first) FROM signatures WHERE room = ?1 AND first > ?2), s.rowid, entries "         \
      "FROM (SELECT 1) LEFT JOIN signatures s ON room = ?1 AND first = " BLOCK_FIRST)                        \
    X(INDEX_BLOCK_ADD, false, "INSERT INTO signatures (entries, room, first) VALUES (?1, ?2, ?3)")           \
    X(INDEX_BLOCK_SET, false, "UPDATE signatures SET entries = ?1 WHERE rowid = ?2")                         \
    X(INDEX_BLOCK_DELETE, false, "DELETE FROM signatures WHERE rowid = ?1")                                  \
    X(INDEX_CLEAR, false, "DELETE FROM signatures WHERE rowid IN (SELECT rowid FROM signatures LIMIT ?1)")   \
    X(INDEX_BEFORE, true,                                                                                    \
      "SELECT first, entries FROM signatures WHERE room = ?1 AND first < ?2 ORDER BY first DESC")            \
    X(INDEX_AFTER, true,                                                                                     \
      "SELECT first, entries FROM signatures WHERE room = ?1 AND first >= coalesce(" BLOCK_FIRST ", 0) "     \
      "ORDER BY first")                                                                                      \
    X(USAGE_ADD, false, "INSERT INTO usage (author, bytes, uuid) VALUES (?1, ?2, ?3)")                       \
    X(USAGE_CHANGE, false, "UPDATE usage SET bytes = bytes + ?2 WHERE author = ?1")                          \
    X(USAGE_CHANGE_BY_MESSAGE, false,                                                                        \
      "UPDATE usage SET bytes = bytes + ?2 WHERE author = (SELECT author FROM messages WHERE id = ?1)")      \
    X(USAGE_AUTHOR, false,                                                                                   \
      "SELECT coalesce((SELECT created FROM accounts WHERE uuid = ?1), "                                     \
      "(SELECT max(author) FROM usage WHERE uuid = ?1), min(coalesce((SELECT min(author) FROM usage), 0), "  \
      "0) - 1)")                                                                                             \
    X(USAGE_LARGEST, false, "SELECT author FROM usage ORDER BY bytes DESC, author DESC LIMIT 1")             \
    X(USAGE_RANKED, true,                                                                                    \
      "SELECT uuid, bytes FROM usage ORDER BY bytes DESC, author DESC LIMIT 1 OFFSET ?1")                    \
    X(USAGE_ALL, true, "SELECT author, bytes FROM usage ORDER BY bytes DESC, author DESC")                   \
    X(USAGE_ABOVE, true,                                                                                     \
      "SELECT login, bytes FROM usage INDEXED BY usage_bytes CROSS JOIN accounts ON created = author "       \
      "WHERE bytes >= ?1 AND NOT disabled ORDER BY bytes DESC")                                              \
    X(USAGE_OF_ACCOUNT, true,                                                                                \
      "SELECT bytes FROM accounts a CROSS JOIN usage ON author = created WHERE a.uuid = ?1")                 \
    X(LOSS_OF_ROOMS, true,                                                                                   \
      LOSS_SELECT                                                                                            \
      "FROM rooms r CROSS JOIN messages m INDEXED BY messages_room ON m.room = r.id "                        \
      "WHERE iif(?1 IS NULL, r.max_age_ms = 0, r.group_uuid = ?1) AND m.id <= ?2 AND " LOSS_IS_READABLE)     \
    X(LOSS_OF_AUTHOR, true,                                                                                  \
      LOSS_SELECT "FROM messages m CROSS JOIN rooms r ON r.id = m.room "                                     \
                  "WHERE m.author = ?1 AND m.id <= ?2 AND " LOSS_IS_READABLE)                                \
    X(PURGE_ADD, false,                                                                                      \
      "INSERT INTO purges (author, room, until, progress) SELECT author, ?2, ?3, 0 FROM usage "              \
      "WHERE uuid = ?1 ORDER BY author")                                                                     \
    X(PURGE_NEXT, false,                                                                                     \
      "SELECT number, author, room, until, progress FROM purges WHERE progress IS NOT NULL "                 \
      "ORDER BY author, number LIMIT 1")                                                                     \
    X(PURGE_PROGRESS, false, "UPDATE purges SET progress = ?2 WHERE number = ?1")                            \
    X(PURGE_COVERS, false,                                                                                   \
      "SELECT 1 FROM purges WHERE author = ?1 AND (room IS NULL OR room = ?2) AND until >= ?3")              \
    X(REMOVALS_PENDING, true,                                                                                \
      "SELECT EXISTS (SELECT 1 FROM purges WHERE progress IS NOT NULL) OR "                                  \
      "EXISTS (SELECT 1 FROM rooms WHERE clearing) OR "                                                      \
      "EXISTS (SELECT 1 FROM rooms WHERE next_removal IS NOT NULL)")                                         \
    X(BULK_DELETIONS, true,                                                                                  \
      "SELECT group_uuid, NULL, cleared FROM rooms WHERE id >= 0 AND cleared > ?1 AND cleared < ?2 "         \
      "UNION ALL SELECT r.group_uuid, u.uuid, until FROM purges p JOIN usage u ON u.author = p.author "      \
      "LEFT JOIN rooms r ON r.id = p.room WHERE until > ?1 AND (p.room IS NULL OR r.cleared < ?2)")
