// The table and the SQL statements of back-channel logouts (logouts.h). Only statements.h includes this file.
#pragma once

// `account` is a UUID, because a due row outlives its account. `at_ms` is the wall clock time at which the row was
// recorded or became due, and `until_ms` is elapsed time.
#define LOGOUTS_MIGRATION                                                                                    \
    "CREATE TABLE logouts (account BLOB NOT NULL, app BLOB NOT NULL, sid BLOB NOT NULL, "                    \
    "due INTEGER NOT NULL, offline INTEGER NOT NULL, at_ms INTEGER NOT NULL, until_ms INTEGER NOT NULL, "    \
    "PRIMARY KEY (account, app, due, sid)) STRICT, WITHOUT ROWID;"                                           \
    "CREATE INDEX logouts_due ON logouts (app, at_ms) WHERE due;"                                            \
    "CREATE INDEX logouts_until ON logouts (until_ms) WHERE NOT due;"

// `methods` has a bit for each way in which the user signed in for the row's grants. It is 0 until the upgrade.
#define LOGOUT_METHODS_MIGRATION "ALTER TABLE logouts ADD COLUMN methods INTEGER NOT NULL DEFAULT 0;"
#define BY_PASSWORD              "1"
#define BY_CODE                  "2"
#define BY_PASSKEY               "4" // equal to FACTOR_PASSKEY

#define LOGOUTS_DIGEST_QUERIES "SELECT * FROM logouts ORDER BY account, app, due, sid"

// Selects the open rows of an account (?1) for one application (?2) or all. The range lets both use the primary key.
#define LOGOUTS_OF_ACCOUNT                                                                                   \
    "account = ?1 AND app BETWEEN ifnull(?2, x'') AND ifnull(?2, x'ffffffffffffffffffffffffffffffff') AND "  \
    "due = 0"
// Selects the open rows of a struct logout_selection (?1 to ?3).
#define LOGOUTS_SELECTED LOGOUTS_OF_ACCOUNT " AND (?3 IS NULL OR sid = ?3 AND (?2 NOT NULL OR NOT offline))"
// A row that becomes due replaces an earlier due row with the same `sid`.
#define LOGOUTS_MARK_WHERE "UPDATE OR REPLACE logouts SET due = 1, at_ms = ?4, until_ms = ?5 WHERE "
// Records the grants that match a condition. A row is `offline` only if all of its grants had that scope (?2).
#define LOGOUTS_RECORD(condition)                                                                            \
    "INSERT INTO logouts SELECT uuid, app, " GRANT_SID ", 0, scopes & ?2 <> 0, ?3, ?4, 0 "                   \
    "FROM sessions CROSS JOIN accounts ON created = account WHERE NOT for_site AND " condition " "           \
    "ON CONFLICT DO UPDATE SET offline = offline AND excluded.offline, at_ms = ?3, until_ms = ?4"
// The grants that still exist for the current row of `logouts`.
#define GRANTS_OF_LOGOUT                                                                                     \
    "FROM sessions WHERE account = (SELECT created FROM accounts WHERE uuid = logouts.account) "             \
    "AND +app = logouts.app AND " GRANT_SID " = logouts.sid"
// An upgrade adds 30,000 years to `until_ms`, which keeps the order of eviction. A row whose grants ended before its
// upgrade counts as a sign-in with only a password.
#define LOGOUT_NEVER_MS      "1000000000000000"
#define LOGOUT_NEEDS_UPGRADE "NOT due AND until_ms < " LOGOUT_NEVER_MS
#define LOGOUTS_UPGRADE_WHERE                                                                                \
    "UPDATE logouts SET offline = 0, until_ms = until_ms + " LOGOUT_NEVER_MS ", methods = methods | "        \
    "ifnull((SELECT sum(DISTINCT iif(factors & " BY_PASSKEY ", " BY_PASSKEY ", "                             \
    "iif(factors, " BY_CODE ", " BY_PASSWORD "))) " GRANTS_OF_LOGOUT "), " BY_PASSWORD ") WHERE "

#define LOGOUT_STATEMENTS(X)                                                                                 \
    X(LOGOUTS_ANY, false, "SELECT 1 FROM logouts LIMIT 1")                                                   \
    X(LOGOUTS_OPEN, true, "SELECT 1 FROM logouts WHERE " LOGOUTS_SELECTED " LIMIT 1")                        \
    X(LOGOUTS_COUNT, true, "SELECT sum(NOT due), sum(due) FROM logouts WHERE account = ?1 AND app = ?2")     \
    X(LOGOUT_RECORD, false, LOGOUTS_RECORD("id = ?1"))                                                       \
    X(LOGOUTS_OF_APP_RECORD, false, LOGOUTS_RECORD("app = ?1"))                                              \
    X(LOGOUTS_TO_UPGRADE, false, "SELECT 1 FROM logouts WHERE " LOGOUT_NEEDS_UPGRADE " LIMIT 1")             \
    X(LOGOUTS_UPGRADE_OLDEST, false,                                                                         \
      LOGOUTS_UPGRADE_WHERE                                                                                  \
      "(account, app, due, sid) IN (SELECT account, app, due, sid FROM logouts WHERE " LOGOUT_NEEDS_UPGRADE  \
      " ORDER BY until_ms, account, app, due, sid LIMIT ?1)")                                                \
    X(LOGOUTS_UPGRADE_ACCOUNT, false,                                                                        \
      LOGOUTS_UPGRADE_WHERE LOGOUTS_OF_ACCOUNT " AND until_ms < " LOGOUT_NEVER_MS)                           \
    X(LOGOUTS_UPGRADE_APP, false, LOGOUTS_UPGRADE_WHERE "app = ?1 AND " LOGOUT_NEEDS_UPGRADE)                \
    X(LOGOUT_EVICT, false, /* ?3 is accounts.created. */                                                     \
      "DELETE FROM logouts WHERE account = ?1 AND app = ?2 AND (due, sid) = "                                \
      "(SELECT due, sid FROM logouts WHERE account = ?1 AND app = ?2 AND sid NOT IN "                        \
      "(SELECT " GRANT_SID " FROM sessions WHERE account = ?3 AND +app = ?2) "                               \
      "ORDER BY due, until_ms, at_ms, sid LIMIT 1)")                                                         \
    X(LOGOUTS_EXPIRE, false,                                                                                 \
      "DELETE FROM logouts WHERE (account, app, due, sid) IN (SELECT account, app, due, sid FROM logouts "   \
      "WHERE NOT due AND until_ms <= ?1 ORDER BY until_ms, account, app, due, sid LIMIT ?2)")                \
    X(LOGOUTS_MARK, false, LOGOUTS_MARK_WHERE LOGOUTS_SELECTED)                                              \
    X(LOGOUTS_MARK_PASSKEY, false,                                                                           \
      LOGOUTS_MARK_WHERE "account = ?3 AND due = 0 AND sid IN "                                              \
                         "(SELECT coalesce(sid, parent, id) " SESSIONS_WITHOUT_PASSKEY ")")                  \
    X(LOGOUTS_MARK_UNKNOWN_PASSKEY, false, /* No session or grant is left that names the passkey. */         \
      LOGOUTS_MARK_WHERE                                                                                     \
      "account = ?3 AND due = 0 AND methods & " BY_PASSKEY " AND sid NOT IN "                                \
      "(SELECT coalesce(sid, parent, id) FROM sessions WHERE account = ?1 AND factors & ?2)")                \
    X(LOGOUTS_MARK_CODE, false,                                                                              \
      LOGOUTS_MARK_WHERE LOGOUTS_OF_ACCOUNT                                                                  \
      " AND methods & " BY_CODE " AND (?3 = 0 OR (SELECT flags & ?3 FROM apps WHERE uuid = app))")           \
    X(LOGOUTS_LOSE_CODE, false,                                                                              \
      "UPDATE logouts SET methods = methods & ~" BY_CODE " | " BY_PASSWORD                                   \
      " WHERE account = ?1 AND methods & " BY_CODE)                                                          \
    X(LOGOUTS_MARK_PASSWORD, false,                                                                          \
      "UPDATE OR REPLACE logouts SET due = 1, at_ms = ?2, until_ms = ?3 "                                    \
      "WHERE app = ?1 AND due = 0 AND methods & " BY_PASSWORD)                                               \
    X(LOGOUTS_UPGRADE_ALL, false, LOGOUTS_UPGRADE_WHERE LOGOUT_NEEDS_UPGRADE)                                \
    X(LOGOUTS_MARK_ALL_PASSWORDS, false,                                                                     \
      "UPDATE OR REPLACE logouts SET due = 1, at_ms = ?1, until_ms = ?2 WHERE due = 0 AND methods "          \
      "& " BY_PASSWORD " AND account NOT IN (SELECT uuid FROM accounts WHERE bot)")                          \
    X(APP_SESSION_NEXT, true,                                                                                \
      "SELECT account, app, due, sid, offline, at_ms FROM logouts "                                          \
      "WHERE (account, app, due, sid) > (?1, ?2, ?3, ?4) ORDER BY account, app, due, sid LIMIT 1")           \
    X(LOGOUT_PENDING, true,                                                                                  \
      "SELECT 1 FROM logouts WHERE account = ?1 AND app = ?2 AND due = 1 AND sid = ?3")                      \
    X(LOGOUTS_MARK_SID, false,                                                                               \
      "UPDATE OR REPLACE logouts SET due = 1, at_ms = ?3, until_ms = ?4 "                                    \
      "WHERE account = ?1 AND due = 0 AND sid = ?2")                                                         \
    X(LOGOUT_CLOSE, false,                                                                                   \
      "DELETE FROM logouts WHERE account = ?1 AND app = ?2 AND due = 0 AND sid = ?3 AND at_ms <= ?4")        \
    X(LOGOUT_ADD_DUE, false,                                                                                 \
      "INSERT INTO logouts VALUES (?1, ?2, ?3, 1, 0, ?4, ?5, 0) ON CONFLICT DO NOTHING")                     \
    X(LOGOUTS_NEXT_APP, false,                                                                               \
      "SELECT app FROM logouts WHERE account = ?1 AND app > ?2 ORDER BY app LIMIT 1")                        \
    X(LOGOUTS_NEXT_ACCOUNT, false,                                                                           \
      "SELECT uuid FROM accounts WHERE uuid > ?2 AND EXISTS "                                                \
      "(SELECT 1 FROM logouts WHERE account = uuid AND app = ?1 AND due = 0) ORDER BY uuid LIMIT 1")         \
    X(NEXT_APP_WITH_GROUP, false, /* It also finds a group that only a claim rule names. */                  \
      "SELECT uuid FROM apps WHERE uuid > ?2 AND instr(settings, ?1) ORDER BY uuid LIMIT 1")                 \
    X(LOGOUTS_OF_APP_DROP, false, "DELETE FROM logouts WHERE app = ?1")                                      \
    X(LOGOUTS_FORGET, false, "DELETE FROM logouts")
