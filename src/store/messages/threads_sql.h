// The column, the indexes and the statements behind threads.h. statements.h includes this file.
#pragma once

// A reply's tombstone and notices keep the column. The first index has only existing replies, with every column that
// decides who can read them. With the second, folding skips replies without reading their scattered rows.
#define THREADS_MIGRATION                                                                                    \
    "ALTER TABLE messages ADD COLUMN thread INTEGER;"                                                        \
    "CREATE INDEX messages_thread ON messages (room, thread, id, clock, author) "                            \
    "WHERE thread IS NOT NULL AND kind = 1;"                                                                 \
    "CREATE INDEX messages_fold ON messages (room, id, thread) WHERE thread IS NOT NULL;"

// The index is messages_room without the replies, so a page of the timeline never steps over them.
#define TIMELINE_MIGRATION                                                                                   \
    "ALTER TABLE messages ADD COLUMN in_room INTEGER DEFAULT 0;"                                             \
    "CREATE INDEX messages_main ON messages (room, id, author, kind, clock) "                                \
    "WHERE thread IS NULL OR in_room;"

#define ROOM_TIMELINE                                                                                        \
    "FROM messages m INDEXED BY messages_main WHERE (thread IS NULL OR in_room) AND room = ?1 "
#define ROOM_REPLIES "FROM messages m INDEXED BY messages_thread WHERE kind = 1 AND room = ?1 "
#define ROOM_ROW_THREADS                                                                                     \
    "SELECT m.id, t.thread FROM messages m LEFT JOIN messages t INDEXED BY messages_fold "                   \
    "ON t.room = ?1 AND t.id = m.id AND t.thread IS NOT NULL WHERE m.room = ?1 AND m.id > ?2 AND m.id < ?3 "

// ?2 and ?3 are `floor` and `since` of a room_view. SQLite evaluates the first EXISTS only once for all rows.
#define VIEW_ALLOWS                                                                                          \
    "AND id > ?2 AND clock >= ?3 "                                                                           \
    "AND (NOT EXISTS (SELECT 1 FROM purges WHERE progress IS NOT NULL) OR NOT " MESSAGE_IS_PURGED ") "

#define THREAD_STATEMENTS(X)                                                                                 \
    X(THREAD_ROOT, true,                                                                                     \
      "SELECT coalesce(thread, id) FROM messages m WHERE id = ?4 AND kind = 1 AND room = ?1 " VIEW_ALLOWS)   \
    X(THREAD_NEWEST, true,                                                                                   \
      "SELECT id, author " ROOM_REPLIES "AND thread = ?4 " VIEW_ALLOWS "ORDER BY id DESC")                   \
    X(THREAD_COUNT, true,                                                                                    \
      "SELECT count(*) FROM (SELECT 1 " ROOM_REPLIES "AND thread = ?4 " VIEW_ALLOWS "LIMIT 100)")            \
    X(AUTHOR_UUID, true, "SELECT uuid FROM usage WHERE author = ?1")                                         \
    X(TIMELINE_NEWEST, true, UNREAD_SELECT ROOM_TIMELINE "AND id > ?2 ORDER BY id DESC")                     \
    X(TIMELINE_AFTER, true, "SELECT id " ROOM_TIMELINE "AND id > ?2 AND id < ?3 ORDER BY id LIMIT 1")        \
    X(TIMELINE_BEFORE, true, "SELECT id " ROOM_TIMELINE "AND id > ?2 AND id < ?3 ORDER BY id DESC LIMIT 1")  \
    X(THREADS_AROUND, true,                                                                                  \
      "SELECT (SELECT max(thread) " ROOM_REPLIES "AND thread < ?2), "                                        \
      "(SELECT min(thread) " ROOM_REPLIES "AND thread > ?2)")                                                \
    X(REPLY_AFTER, true,                                                                                     \
      "SELECT id " ROOM_REPLIES "AND thread = ?4 AND id > ?2 AND id < ?3 ORDER BY id LIMIT 1")               \
    X(REPLY_BEFORE, true,                                                                                    \
      "SELECT id " ROOM_REPLIES "AND thread = ?4 AND id > ?2 AND id < ?3 ORDER BY id DESC LIMIT 1")          \
    X(FOLD_AFTER, true, ROOM_ROW_THREADS "ORDER BY m.id")                                                    \
    X(FOLD_BEFORE, true, ROOM_ROW_THREADS "ORDER BY m.id DESC")
