// The table and the statements behind follows.h. statements.h includes this file.
#pragma once

// The body of the triggers that remove a thread's rows with its last message, whatever has removed that message.
#define FOLLOWS_TRIGGER                                                                                      \
    "ON messages WHEN old.kind = 1 "                                                                         \
    "AND EXISTS (SELECT 1 FROM follows WHERE room = old.room AND thread = ifnull(old.thread, old.id)) "      \
    "AND NOT EXISTS (SELECT 1 FROM messages INDEXED BY messages_thread WHERE kind = 1 "                      \
    "AND room = old.room AND thread = ifnull(old.thread, old.id)) "                                          \
    "AND NOT EXISTS (SELECT 1 FROM messages WHERE id = old.thread AND kind = 1 AND room = old.room) "        \
    "BEGIN DELETE FROM follows WHERE room = old.room AND thread = ifnull(old.thread, old.id); END;"

// `following` is 0 if the user has unfollowed. `last` is the ID of one of the thread's messages, and only orders the list.
// `serial` is the value of history.markers at the row's last change, or 0 for a row of the backfill.
// The nodes of a cluster migrate at different positions of the log, so the migration adds no rows.
#define FOLLOWS_MIGRATION                                                                                    \
    "CREATE TABLE follows ("                                                                                 \
    "  room INTEGER NOT NULL,"                                                                               \
    "  thread INTEGER NOT NULL,"                                                                             \
    "  account INTEGER NOT NULL,"                                                                            \
    "  following INTEGER NOT NULL,"                                                                          \
    "  read INTEGER NOT NULL,"                                                                               \
    "  last INTEGER NOT NULL,"                                                                               \
    "  serial INTEGER NOT NULL,"                                                                             \
    "  PRIMARY KEY (room, thread, account)"                                                                  \
    ") STRICT, WITHOUT ROWID;"                                                                               \
    "CREATE INDEX follows_account ON follows (account, following, last);"                                    \
    "CREATE INDEX follows_serial ON follows (serial);"                                                       \
    "ALTER TABLE reads ADD COLUMN replies INTEGER;"                                                          \
    "ALTER TABLE history ADD COLUMN backfill INTEGER NOT NULL DEFAULT 0;"                                    \
    "ALTER TABLE history ADD COLUMN backfill_room INTEGER NOT NULL DEFAULT -9223372036854775807;"            \
    "ALTER TABLE history ADD COLUMN backfill_thread INTEGER NOT NULL DEFAULT 0;"                             \
    "CREATE TRIGGER follows_after_removal AFTER DELETE " FOLLOWS_TRIGGER                                     \
    "CREATE TRIGGER follows_after_deletion AFTER UPDATE OF kind " FOLLOWS_TRIGGER

#define FOLLOWS_DIGEST_QUERIES                                                                               \
    "SELECT * FROM follows ORDER BY room, thread, account",                                                  \
        "SELECT backfill, backfill_room, backfill_thread FROM history"

#define OF_THREAD   "WHERE room = ?1 AND thread = ?2 "
#define ALL_REPLIES "FROM messages INDEXED BY messages_thread WHERE kind = 1 AND thread IS NOT NULL "

// Selects the replies after a marker, and whether each counts for the reader with the number ?5 and the UUID ?6.
#define UNREAD_REPLIES                                                                                       \
    "SELECT id, iif(author <> ?5 AND (NOT EXISTS (SELECT 1 FROM blocks WHERE account = ?6) OR NOT EXISTS "   \
    "(SELECT 1 FROM usage u CROSS JOIN blocks b ON b.account = ?6 AND b.blocked = u.uuid "                   \
    "WHERE u.author = m.author)), 1, 0) " ROOM_REPLIES "AND thread = ?4 " VIEW_ALLOWS

// Selects the threads of the account with the number ?1 and the UUID ?2 whose position is below ?3.
#define FOLLOWED_THREADS(index, condition)                                                                   \
    "SELECT room, thread, read, last, coalesce(r.group_uuid, iif(a = ?2, b, a)), marked "                    \
    "FROM follows INDEXED BY " index " CROSS JOIN rooms r ON r.id = room "                                   \
    "WHERE account = ?1 AND following = 1 AND last < ?3 " condition "ORDER BY last DESC"

// FOLLOWS_NOTE_REPLY skips former members, whose lists would otherwise fill up with rows that they cannot read.
#define FOLLOW_STATEMENTS(X)                                                                                 \
    X(FOLLOW, true, "SELECT following, read, marked FROM follows " OF_THREAD "AND account = ?3")             \
    X(FOLLOWERS, true,                                                                                       \
      "SELECT uuid FROM follows CROSS JOIN accounts ON created = account " OF_THREAD "AND following")        \
    X(FOLLOWER_COUNT, false, "SELECT count(*) FROM follows " OF_THREAD "AND following")                      \
    X(FOLLOWS_OF_ACCOUNT, true, FOLLOWED_THREADS("follows_account", ""))                                     \
    X(MARKED_FOLLOWS_OF_ACCOUNT, true, FOLLOWED_THREADS("follows_marked", "AND marked NOTNULL "))            \
    X(FOLLOWS_AFTER, true,                                                                                   \
      "SELECT uuid, coalesce(r.group_uuid, iif(a = uuid, b, a)), r.id < 0, thread, serial FROM follows "     \
      "CROSS JOIN accounts ON created = account CROSS JOIN rooms r ON r.id = room "                          \
      "WHERE serial > ?1 ORDER BY serial")                                                                   \
    X(UNREAD_REPLIES_NEWEST, true, UNREAD_REPLIES "ORDER BY id DESC")                                        \
    X(UNREAD_REPLIES_OLDEST, true, UNREAD_REPLIES "ORDER BY id")                                             \
    X(ROOT_AUTHOR, false,                                                                                    \
      "SELECT uuid FROM messages CROSS JOIN usage USING (author) WHERE room = ?1 AND id = ?2 AND kind = 1")  \
    X(FOLLOW_PUT, false,                                                                                     \
      "INSERT INTO follows VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, NULL) ON CONFLICT DO UPDATE "                 \
      "SET following = ?4, read = max(read, ?5), last = max(last, ?6), serial = ?7, "                        \
      "marked = iif(?4, marked, NULL)")                                                                      \
    X(FOLLOW_READ, false,                                                                                    \
      "UPDATE follows SET read = ?4, serial = ?5 " OF_THREAD "AND account = ?3 AND following AND read < ?4") \
    X(FOLLOWS_NOTE_REPLY, false,                                                                             \
      "UPDATE follows AS f SET last = max(last, ?3), serial = ?4 " OF_THREAD "AND following AND (?1 <= 0 "   \
      "OR EXISTS (SELECT 1 FROM membership WHERE account = f.account AND grp = ?1) "                         \
      "OR EXISTS (SELECT 1 FROM user_room_members WHERE account = f.account AND room = ?1 AND joined)) "     \
      "AND (NOT EXISTS (SELECT 1 FROM blocks WHERE blocked = ?5) OR NOT EXISTS (SELECT 1 FROM accounts "     \
      "CROSS JOIN blocks b ON b.account = uuid AND blocked = ?5 WHERE created = f.account))")                \
    X(FOLLOWS_OF_ACCOUNT_DELETE, false, "DELETE FROM follows WHERE account = ?1")                            \
    X(BACKFILL_NEXT, true,                                                                                   \
      "SELECT * FROM (SELECT room, thread " ALL_REPLIES "AND room = (SELECT backfill_room FROM history) "    \
      "AND thread > (SELECT backfill_thread FROM history) ORDER BY thread LIMIT 1) UNION ALL "               \
      "SELECT * FROM (SELECT room, thread " ALL_REPLIES "AND room > (SELECT backfill_room FROM history) "    \
      "ORDER BY room, thread LIMIT 1)")                                                                      \
    X(BACKFILL_ADVANCE, false, "UPDATE history SET backfill_room = ?1, backfill_thread = ?2")                \
    X(BACKFILL_THREAD, false,                                                                                \
      "INSERT INTO follows SELECT ?1, ?2, created, 1, 0, (SELECT max(id) " ROOM_REPLIES                      \
      "AND thread = ?2), 0, NULL "                                                                           \
      "FROM accounts WHERE created IN (SELECT author " ROOM_REPLIES "AND thread = ?2 "                       \
      "UNION ALL SELECT author FROM messages WHERE id = ?2 AND room = ?1 AND kind = 1 "                      \
      "UNION ALL SELECT created FROM rooms r CROSS JOIN accounts ON uuid IN (a, b) WHERE r.id = ?1) "        \
      "AND NOT EXISTS (SELECT 1 FROM follows " OF_THREAD "AND account = created) "                           \
      "ORDER BY created LIMIT ?3 - (SELECT count(*) FROM follows " OF_THREAD "AND following)")
