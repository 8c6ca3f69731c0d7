// The tables and prepared statements of push_subscriptions.c.
#pragma once

// A removed subscription keeps only its ID and its account.
#define PUSH_REMOVE_WHERE                                                                                    \
    "UPDATE push_subscriptions SET session = NULL, endpoint = NULL, public_key = NULL, auth = NULL WHERE "

// Many statements end sessions, and the trigger keeps each of them from leaving a device subscribed.
#define PUSH_MIGRATION                                                                                       \
    "CREATE TABLE push_key ("                                                                                \
    "  id INTEGER PRIMARY KEY CHECK (id = 1),"                                                               \
    "  pair BLOB NOT NULL" /* struct push_key */                                                             \
    ") STRICT;"                                                                                              \
    "CREATE TABLE push_subscriptions ("                                                                      \
    "  number INTEGER PRIMARY KEY,"                                                                          \
    "  id BLOB NOT NULL UNIQUE CHECK (length(id) = 16),"                                                     \
    "  account INTEGER NOT NULL," /* accounts.created */                                                     \
    "  session BLOB UNIQUE,"      /* sessions.id, or NULL after its expiry or a restore */                   \
    "  endpoint TEXT UNIQUE,"                                                                                \
    "  public_key BLOB,"                                                                                     \
    "  auth BLOB,"                                                                                           \
    "  first_reminded_ms INTEGER NOT NULL DEFAULT 0,"                                                        \
    "  reminded_ms INTEGER NOT NULL DEFAULT 0"                                                               \
    ") STRICT;"                                                                                              \
    "CREATE INDEX push_subscriptions_account ON push_subscriptions (account);"                               \
    "CREATE TRIGGER push_follows_session AFTER DELETE ON sessions BEGIN " PUSH_REMOVE_WHERE                  \
    "session = old.id; END;"

#define PUSH_DIGEST_QUERIES "SELECT * FROM push_key", "SELECT * FROM push_subscriptions ORDER BY number"

#define PUSH_ROW                                                                                             \
    "p.id, a.uuid, p.session, endpoint, public_key, auth, s.made_ms + s.lasts_ms, first_reminded_ms, "       \
    "reminded_ms, s.factors, a.bot FROM push_subscriptions p JOIN accounts a ON a.created = p.account "      \
    "LEFT JOIN sessions s ON s.id = p.session WHERE +endpoint IS NOT NULL AND "

// Each row has a name, whether read-only connections prepare the statement, and the SQL.
#define PUSH_STATEMENTS(X)                                                                                   \
    X(PUSH_KEY, true, "SELECT pair FROM push_key")                                                           \
    X(PUSH_KEY_ADD, false, "INSERT INTO push_key VALUES (1, ?1) ON CONFLICT DO NOTHING")                     \
    X(PUSH_ANY, true, "SELECT 1 FROM push_subscriptions WHERE endpoint IS NOT NULL LIMIT 1")                 \
    X(PUSH_SUBSCRIPTION, true, "SELECT " PUSH_ROW "p.id = ?1")                                               \
    X(PUSH_OF_SESSION, true, "SELECT " PUSH_ROW "p.session = ?1")                                            \
    X(PUSH_OF_ACCOUNT, true, "SELECT " PUSH_ROW "a.uuid = ?1")                                               \
    X(PUSH_ACCOUNTS, true,                                                                                   \
      "SELECT uuid FROM accounts WHERE created IN "                                                          \
      "(SELECT account FROM push_subscriptions WHERE endpoint IS NOT NULL)")                                 \
    X(PUSH_ACCOUNTS_OF_MEMBERS, true,                                                                        \
      "SELECT uuid FROM (SELECT account FROM membership WHERE grp = ?1 UNION ALL "                           \
      "SELECT account FROM user_room_members WHERE room = ?1 AND joined > 0) m "                             \
      "CROSS JOIN accounts ON created = m.account "                                                          \
      "WHERE EXISTS (SELECT 1 FROM push_subscriptions p WHERE p.account = m.account)")                       \
    X(PUSH_ACCOUNTS_OF_LEVEL, true,                                                                          \
      "SELECT uuid FROM notify_levels n CROSS JOIN accounts ON uuid = n.account "                            \
      "WHERE room = ?1 AND direct = 0 AND level = ?2 "                                                       \
      "AND EXISTS (SELECT 1 FROM push_subscriptions p WHERE p.account = created)")                           \
    X(PUSH_REMOVED, true,                                                                                    \
      "SELECT id, number FROM push_subscriptions WHERE number > ?1 AND +endpoint IS NULL ORDER BY number")   \
    X(PUSH_ID_USED, false, "SELECT 1 FROM push_subscriptions WHERE id = ?1")                                 \
    X(PUSH_ADD, false,                                                                                       \
      "INSERT INTO push_subscriptions (id, account, session, endpoint, public_key, auth) "                   \
      "VALUES (?1, ?2, ?3, ?4, ?5, ?6)")                                                                     \
    X(PUSH_REPLACE, false, PUSH_REMOVE_WHERE "session = ?1 OR endpoint = ?2")                                \
    X(PUSH_REMOVE, false, PUSH_REMOVE_WHERE "id = ?1 AND +endpoint IS NOT NULL")                             \
    X(PUSH_TRIM, false,                                                                                      \
      "DELETE FROM push_subscriptions WHERE number IN (SELECT number FROM push_subscriptions "               \
      "WHERE account = ?1 ORDER BY session IS NULL, endpoint IS NULL, number DESC LIMIT -1 OFFSET ?2)")      \
    X(PUSH_REMIND, false,                                                                                    \
      "UPDATE push_subscriptions SET first_reminded_ms = iif(first_reminded_ms = 0, ?2, first_reminded_ms)," \
      " reminded_ms = ?2 WHERE id = ?1 AND +endpoint IS NOT NULL")                                           \
    X(PUSH_INHERIT, false,                                                                                   \
      "UPDATE push_subscriptions SET session = ?2, first_reminded_ms = 0, reminded_ms = 0 "                  \
      "WHERE session = ?1 AND account = (SELECT account FROM sessions WHERE id = ?2 AND kept)")              \
    X(PUSH_LAPSE, false,                                                                                     \
      "UPDATE push_subscriptions SET session = NULL WHERE session IN (SELECT id FROM sessions WHERE "        \
      "until_ms <= ?1)")                                                                                     \
    X(PUSH_LAPSE_ALL, false, "UPDATE push_subscriptions SET session = NULL")                                 \
    X(PUSH_DROP_ACCOUNT, false, "DELETE FROM push_subscriptions WHERE account = ?1")
