// The table and the SQL statements of missed_mail.c.
#pragma once

#define MISSED_MAIL_MIGRATION                                                                                \
    "CREATE TABLE missed_mail ("                                                                             \
    "  account BLOB NOT NULL PRIMARY KEY CHECK (length(account) = 16),"                                      \
    "  turned_off INTEGER NOT NULL DEFAULT 0,"                                                               \
    "  token BLOB,"                                                                                          \
    "  covered INTEGER NOT NULL DEFAULT 0,"                                                                  \
    "  mailed_ms INTEGER NOT NULL DEFAULT 0,"                                                                \
    "  dropped_ms INTEGER NOT NULL DEFAULT 0,"                                                               \
    "  unanswered INTEGER NOT NULL DEFAULT 0,"                                                               \
    "  markers INTEGER NOT NULL DEFAULT 0" /* history.markers at the latest e-mail */                        \
    ") STRICT, WITHOUT ROWID;"                                                                               \
    "CREATE INDEX missed_mail_token ON missed_mail (token) WHERE token IS NOT NULL;"                         \
    "CREATE INDEX missed_mail_mailed ON missed_mail (mailed_ms);"                                            \
    "CREATE INDEX missed_mail_dropped ON missed_mail (dropped_ms);"

// The times that a user's next e-mail has replaced in missed_mail within a day.
#define MISSED_EARLIER_MIGRATION                                                                             \
    "CREATE TABLE missed_mail_earlier (mailed_ms INTEGER PRIMARY KEY, amount INTEGER NOT NULL) STRICT;"

#define MISSED_MAIL_DIGEST_QUERIES                                                                           \
    "SELECT * FROM missed_mail ORDER BY account", "SELECT * FROM missed_mail_earlier ORDER BY mailed_ms"

#define MISSED_MAIL_STATEMENTS(X)                                                                            \
    X(MISSED_USER, true,                                                                                     \
      "SELECT verified AND NOT disabled, turned_off, covered, mailed_ms, dropped_ms, "                       \
      "iif(unanswered > 0 AND NOT EXISTS (SELECT 1 FROM reads r WHERE r.account = a.created "                \
      "AND +serial > markers), unanswered, 0), token "                                                       \
      "FROM accounts a LEFT JOIN missed_mail m ON m.account = uuid WHERE uuid = ?1")                         \
    X(MISSED_TOKEN, true, "SELECT account FROM missed_mail WHERE token = ?1")                                \
    X(MISSED_COUNTS, true,                                                                                   \
      "SELECT (SELECT count(*) FROM missed_mail WHERE mailed_ms > ?1 - ?2 AND mailed_ms < ?1 + ?2) + "       \
      "(SELECT coalesce(sum(amount), 0) FROM missed_mail_earlier "                                           \
      "WHERE mailed_ms > ?1 - ?2 AND mailed_ms < ?1 + ?2), "                                                 \
      "(SELECT count(*) FROM missed_mail WHERE dropped_ms > ?1 - ?2 AND dropped_ms < ?1 + ?2)")              \
    X(MISSED_ACCOUNTS, true, "SELECT uuid FROM accounts WHERE verified")                                     \
    X(MISSED_MEMBERS, true,                                                                                  \
      "SELECT uuid FROM (SELECT account FROM membership WHERE grp = ?1 UNION ALL "                           \
      "SELECT account FROM user_room_members WHERE room = ?1 AND joined > 0) m "                             \
      "CROSS JOIN accounts ON created = m.account WHERE verified")                                           \
    X(MISSED_OF_LEVEL, true,                                                                                 \
      "SELECT account FROM notify_levels WHERE room = ?1 AND direct = 0 AND level = ?2")                     \
    X(MISSED_SWITCH, false,                                                                                  \
      "INSERT INTO missed_mail (account, turned_off, covered) VALUES (?1, ?2, ?3) "                          \
      "ON CONFLICT DO UPDATE SET turned_off = ?2, covered = ?3, unanswered = 0")                             \
    X(MISSED_MAIL, false,                                                                                    \
      "INSERT INTO missed_mail (account, token, covered, mailed_ms, unanswered, markers) "                   \
      "VALUES (?1, ?2, ?3, ?4, ?5, ?6) ON CONFLICT DO UPDATE SET token = ?2, covered = ?3, "                 \
      "mailed_ms = ?4, unanswered = ?5, markers = ?6")                                                       \
    X(MISSED_EARLIER_ADD, false,                                                                             \
      "INSERT INTO missed_mail_earlier VALUES (?1, 1) ON CONFLICT DO UPDATE SET amount = amount + 1")        \
    X(MISSED_EARLIER_EXPIRE, false, "DELETE FROM missed_mail_earlier WHERE mailed_ms <= ?1 - ?2")            \
    X(MISSED_VISIT, false, "UPDATE missed_mail SET unanswered = 0 WHERE account = ?1 AND unanswered > 0")    \
    X(MISSED_DROP, false,                                                                                    \
      "INSERT INTO missed_mail (account, covered, dropped_ms) SELECT ?1, ?2, ?3 FROM accounts "              \
      "WHERE uuid = ?1 ON CONFLICT DO UPDATE SET covered = ?2, dropped_ms = ?3 WHERE covered < ?2")          \
    X(MISSED_OF_ACCOUNT_DELETE, false, "DELETE FROM missed_mail WHERE account = ?1")
