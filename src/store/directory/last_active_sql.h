// The tables and the SQL statements of last_active.c.
#pragma once

// `account` is the account's `created`. `last_active_start` gets its only row when the recording begins.
#define LAST_ACTIVE_MIGRATION                                                                                \
    "CREATE TABLE last_active (account INTEGER PRIMARY KEY, day INTEGER NOT NULL) STRICT;"                   \
    "CREATE TABLE last_active_start ("                                                                       \
    "  id INTEGER PRIMARY KEY CHECK (id = 1),"                                                               \
    "  day INTEGER NOT NULL,"                                                                                \
    "  revision INTEGER NOT NULL"                                                                            \
    ") STRICT;"

#define LAST_ACTIVE_DIGEST_QUERIES                                                                           \
    "SELECT * FROM last_active ORDER BY account", "SELECT * FROM last_active_start"

#define LAST_ACTIVE_STATEMENTS(X)                                                                            \
    X(LAST_ACTIVE, true,                                                                                     \
      "SELECT coalesce((SELECT day FROM last_active WHERE account = ?1), -1), day, revision "                \
      "FROM last_active_start WHERE id = 1")                                                                 \
    X(LAST_ACTIVE_IS_NEWS, true,                                                                             \
      "SELECT 1 FROM accounts LEFT JOIN last_active ON account = created "                                   \
      "WHERE uuid = ?1 AND coalesce(day, -1) NOT BETWEEN ?2 AND ?3")                                         \
    X(LAST_ACTIVE_NEXT, true,                                                                                \
      "SELECT account, uuid, day FROM last_active JOIN accounts ON created = account "                       \
      "WHERE account > ?1 ORDER BY account LIMIT 1")                                                         \
    X(LAST_ACTIVE_NEEDS_START, true,                                                                         \
      "SELECT 1 FROM accounts WHERE NOT EXISTS (SELECT 1 FROM last_active_start) LIMIT 1")                   \
    X(LAST_ACTIVE_BEGIN, false, "INSERT INTO last_active_start VALUES (1, ?1, ?2) ON CONFLICT DO NOTHING")   \
    X(LAST_ACTIVE_RAISE, false,                                                                              \
      "INSERT INTO last_active SELECT created, ?2 FROM accounts WHERE uuid = ?1 "                            \
      "ON CONFLICT DO UPDATE SET day = ?2 WHERE day NOT BETWEEN ?2 AND ?3")                                  \
    X(LAST_ACTIVE_DROP, false, "DELETE FROM last_active WHERE account = ?1")
