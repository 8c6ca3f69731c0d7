// The tables and SQL statements of reactions and pins (annotations.h). Only statements.h includes this file.
#pragma once

// A message keeps its row in `annotations` after its last reaction is removed, so that the removal can be replayed.
// `serial` is the ID of the notice that announced a reaction, and orders emoji and users by their arrival. The two
// tables of counts make the cost of a reaction independent of the number of earlier ones.
#define ANNOTATIONS_MIGRATION                                                                                \
    "CREATE TABLE annotations ("                                                                             \
    "  message INTEGER PRIMARY KEY,"                                                                         \
    "  room INTEGER NOT NULL,"                                                                               \
    "  notice INTEGER NOT NULL,"                                                                             \
    "  at_ms INTEGER NOT NULL,"                                                                              \
    "  pinned INTEGER NOT NULL DEFAULT 0"                                                                    \
    ") STRICT;"                                                                                              \
    "CREATE UNIQUE INDEX annotations_notice ON annotations (notice);"                                        \
    "CREATE INDEX annotations_room ON annotations (room, notice);"                                           \
    "CREATE INDEX annotations_pinned ON annotations (room, message) WHERE pinned;"                           \
    "CREATE TABLE reactions ("                                                                               \
    "  message INTEGER NOT NULL,"                                                                            \
    "  emoji TEXT NOT NULL,"                                                                                 \
    "  serial INTEGER NOT NULL,"                                                                             \
    "  account INTEGER NOT NULL,"                                                                            \
    "  PRIMARY KEY (message, emoji, serial)"                                                                 \
    ") STRICT, WITHOUT ROWID;"                                                                               \
    "CREATE UNIQUE INDEX reactions_account ON reactions (account, message, emoji);"                          \
    "CREATE TABLE reaction_counts ("                                                                         \
    "  message INTEGER NOT NULL,"                                                                            \
    "  emoji TEXT NOT NULL,"                                                                                 \
    "  serial INTEGER NOT NULL,"                                                                             \
    "  count INTEGER NOT NULL,"                                                                              \
    "  PRIMARY KEY (message, emoji)"                                                                         \
    ") STRICT, WITHOUT ROWID;"                                                                               \
    "CREATE TABLE reaction_totals (account INTEGER PRIMARY KEY, count INTEGER NOT NULL) STRICT;"

#define ANNOTATIONS_DIGEST_QUERIES                                                                           \
    "SELECT * FROM annotations ORDER BY message", "SELECT * FROM reactions ORDER BY message, emoji, serial", \
        "SELECT * FROM reaction_counts ORDER BY message, emoji",                                             \
        "SELECT * FROM reaction_totals ORDER BY account"

// The reactions of the account ?1 up to the serial ?2, in the room ?3 or, if that is NULL, in all rooms.
#define REACTIONS_OF_ACCOUNT                                                                                 \
    "FROM reactions WHERE account = ?1 AND serial <= ?2 "                                                    \
    "AND (?3 IS NULL OR ?3 = (SELECT room FROM annotations a WHERE a.message = reactions.message)) "
#define IS_REACTION_OF_ACCOUNT "(message, emoji) IN (SELECT message, emoji " REACTIONS_OF_ACCOUNT ")"

// The statements about one reaction take the message as ?1, the emoji as ?2, and the account or a serial as ?3.
#define ANNOTATION_STATEMENTS(X)                                                                             \
    X(ANNOTATION, true, "SELECT pinned FROM annotations WHERE message = ?1")                                 \
    X(ANNOTATION_GAP, false,                                                                                 \
      "SELECT (SELECT max(m) FROM (SELECT max(message) m FROM annotations WHERE message < ?1 "               \
      "UNION ALL SELECT max(message) FROM files WHERE message < ?1)), "                                      \
      "(SELECT min(m) FROM (SELECT min(message) m FROM annotations WHERE message >= ?1 "                     \
      "UNION ALL SELECT min(message) FROM files WHERE message >= ?1))")                                      \
    X(ANNOTATION_DELETE, false, "DELETE FROM annotations WHERE message = ?1")                                \
    X(UPDATE_NOTICE, true, "SELECT message, at_ms FROM annotations WHERE notice = ?1")                       \
    X(UPDATE_NOTICE_NEXT, true, "SELECT notice FROM annotations WHERE notice > ?1 ORDER BY notice LIMIT 1")  \
    X(UPDATE_NOTICE_AFTER, true,                                                                             \
      "SELECT notice FROM annotations WHERE room = ?1 AND notice > ?2 AND notice < ?3 "                      \
      "ORDER BY notice LIMIT 1")                                                                             \
    X(UPDATE_NOTICE_PUT, false,                                                                              \
      "INSERT INTO annotations (message, room, notice, at_ms) SELECT id, room, ?2, ?3 FROM messages "        \
      "WHERE id = ?1 ON CONFLICT (message) DO UPDATE SET notice = ?2, at_ms = ?3")                           \
    X(PIN_AFTER, true,                                                                                       \
      "SELECT message FROM annotations INDEXED BY annotations_pinned "                                       \
      "WHERE pinned AND room = ?1 AND message > ?2 AND message < ?3 ORDER BY message LIMIT 1")               \
    X(PIN_BEFORE, true,                                                                                      \
      "SELECT message FROM annotations INDEXED BY annotations_pinned "                                       \
      "WHERE pinned AND room = ?1 AND message > ?2 AND message < ?3 ORDER BY message DESC LIMIT 1")          \
    X(PIN_COUNT, false,                                                                                      \
      "SELECT count(*) FROM annotations INDEXED BY annotations_pinned WHERE pinned AND room = ?1")           \
    X(PIN_SET, false, "UPDATE annotations SET pinned = ?2, pinner = 0 WHERE message = ?1")                   \
    X(PINNER_SET, false, "UPDATE annotations SET pinner = ?2 WHERE message = ?1 AND pinner >= 0")            \
    X(PINNER, false, "SELECT pinner FROM annotations WHERE message = ?1")                                    \
    X(REACTION_COUNTS, true,                                                                                 \
      "SELECT emoji, count, EXISTS (SELECT 1 FROM reactions r WHERE r.message = ?1 AND r.emoji = c.emoji "   \
      "AND r.account = (SELECT created FROM accounts WHERE uuid = ?2)) "                                     \
      "FROM reaction_counts c WHERE message = ?1 ORDER BY serial")                                           \
    X(REACTION_USERS, true,                                                                                  \
      "SELECT uuid FROM reactions CROSS JOIN accounts ON created = account "                                 \
      "WHERE message = ?1 AND emoji = ?2 ORDER BY serial")                                                   \
    X(REACTION_STATE, false,                                                                                 \
      "SELECT EXISTS (SELECT 1 FROM reactions WHERE message = ?1 AND emoji = ?2 AND account = ?3), "         \
      "(SELECT count(*) FROM reaction_counts WHERE message = ?1 AND emoji <> ?2), "                          \
      "(SELECT count FROM reaction_totals WHERE account = ?3)")                                              \
    X(REACTION_ADD, false,                                                                                   \
      "INSERT INTO reactions (message, emoji, account, serial) VALUES (?1, ?2, ?3, ?4)")                     \
    X(REACTION_DELETE, false, "DELETE FROM reactions WHERE message = ?1 AND emoji = ?2 AND account = ?3")    \
    X(REACTION_COUNT_RAISE, false,                                                                           \
      "INSERT INTO reaction_counts (message, emoji, serial, count) VALUES (?1, ?2, ?3, 1) "                  \
      "ON CONFLICT (message, emoji) DO UPDATE SET count = count + 1")                                        \
    X(REACTION_COUNT_LOWER, false,                                                                           \
      "UPDATE reaction_counts SET count = count - 1 WHERE message = ?1 AND emoji = ?2")                      \
    X(REACTION_COUNT_DROP, false,                                                                            \
      "DELETE FROM reaction_counts WHERE message = ?1 AND emoji = ?2 AND count = 0")                         \
    X(REACTION_TOTAL_CHANGE, false,                                                                          \
      "INSERT INTO reaction_totals (account, count) VALUES (?1, ?2) "                                        \
      "ON CONFLICT (account) DO UPDATE SET count = count + ?2")                                              \
    X(REACTION_TOTAL_DELETE, false, "DELETE FROM reaction_totals WHERE account = ?1")                        \
    X(REACTIONS_OF_ACCOUNT_ANNOUNCE, false,                                                                  \
      "UPDATE annotations SET notice = ?4 + place, at_ms = ?5 FROM (SELECT message AS id, "                  \
      "row_number() OVER (ORDER BY message) AS place FROM (SELECT DISTINCT message " REACTIONS_OF_ACCOUNT    \
      "ORDER BY message DESC LIMIT ?6)) "                                                                    \
      "WHERE message = id")                                                                                  \
    X(REACTIONS_OF_ACCOUNT_DROP, false,                                                                      \
      "DELETE FROM reaction_counts WHERE count = 1 AND " IS_REACTION_OF_ACCOUNT)                             \
    X(REACTIONS_OF_ACCOUNT_UNCOUNT, false,                                                                   \
      "UPDATE reaction_counts SET count = count - 1 WHERE " IS_REACTION_OF_ACCOUNT)                          \
    X(REACTIONS_OF_ACCOUNT_DELETE, false, "DELETE " REACTIONS_OF_ACCOUNT)                                    \
    X(REACTIONS_OF_EMOJI_UNCOUNT, false,                                                                     \
      "UPDATE reaction_totals SET count = count - 1 "                                                        \
      "WHERE account IN (SELECT account FROM reactions WHERE message = ?1 AND emoji = ?2)")                  \
    X(REACTIONS_OF_EMOJI_DROP, false, "DELETE FROM reaction_counts WHERE message = ?1 AND emoji = ?2")       \
    X(REACTIONS_OF_EMOJI_DELETE, false, "DELETE FROM reactions WHERE message = ?1 AND emoji = ?2")           \
    X(REACTIONS_OF_MESSAGE_UNCOUNT, false,                                                                   \
      "UPDATE reaction_totals SET count = count - (SELECT count(*) FROM reactions r "                        \
      "INDEXED BY reactions_account WHERE r.account = reaction_totals.account AND r.message = ?1) "          \
      "WHERE account IN (SELECT account FROM reactions WHERE message = ?1)")                                 \
    X(REACTIONS_OF_MESSAGE_DELETE, false, "DELETE FROM reactions WHERE message = ?1")                        \
    X(REACTION_COUNTS_DELETE, false, "DELETE FROM reaction_counts WHERE message = ?1")
