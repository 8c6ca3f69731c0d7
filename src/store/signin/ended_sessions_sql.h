// The table and the SQL statements of ended_sessions.h. Only statements.h includes this file.
#pragma once

// `account` is a UUID, `scope` is an enum end_scope, `at_ms` is wall clock time, and `until_ms` is elapsed time.
#define ENDED_SESSIONS_MIGRATION                                                                             \
    "CREATE TABLE ended_sessions (account BLOB NOT NULL, id BLOB NOT NULL, scope INTEGER NOT NULL, "         \
    "at_ms INTEGER NOT NULL, until_ms INTEGER NOT NULL, PRIMARY KEY (account, id)) STRICT, WITHOUT ROWID;"   \
    "CREATE INDEX ended_sessions_until ON ended_sessions (until_ms);"

#define ENDED_SESSIONS_DIGEST_QUERIES "SELECT * FROM ended_sessions ORDER BY account, id"

// Ends each DELETE of sessions that sessions_revoke runs.
#define RETURNING_ENDED                                                                                      \
    " RETURNING (SELECT uuid FROM accounts WHERE created = account), id, coalesce(sid, id), kind, kept, "    \
    "lasts_ms"
#define SESSIONS_OF_UUID "FROM sessions WHERE account = (SELECT created FROM accounts WHERE uuid = ?1) "

#define ENDED_SESSION_STATEMENTS(X)                                                                          \
    X(ENDED_SESSIONS_ANY, true, "SELECT 1 FROM ended_sessions LIMIT 1")                                      \
    X(ENDED_SESSION, true, "SELECT 1 FROM ended_sessions WHERE account = ?1 AND id = ?2 AND scope >= ?3")    \
    X(ENDED_SESSION_NEXT, true,                                                                              \
      "SELECT account, id, scope, at_ms, max(until_ms - (SELECT elapsed_ms FROM meta), 0) "                  \
      "FROM ended_sessions WHERE (account, id) > (?1, ?2) ORDER BY account, id LIMIT 1")                     \
    X(ENDED_SESSIONS_TRIMMED, true,                                                                          \
      "SELECT min(at_ms) FROM ended_sessions WHERE account = ?1 "                                            \
      "GROUP BY scope = 1 HAVING count(*) >= ?2 ORDER BY 1 DESC LIMIT 1")                                    \
    X(SESSION_NEXT_UNTIL, true,                                                                              \
      "SELECT id, coalesce(sid, id), kind " SESSIONS_OF_UUID                                                 \
      "AND +id > ?2 AND made_ms <= ?3 ORDER BY +id LIMIT 1")                                                 \
    X(SESSION_EXISTS, true, "SELECT 1 FROM sessions WHERE id = ?1")                                          \
    X(ENDED_SESSION_ADD, false,                                                                              \
      "INSERT INTO ended_sessions VALUES (?1, ?2, ?3, ?4, ?5) ON CONFLICT DO UPDATE SET "                    \
      "scope = max(scope, ?3), at_ms = max(at_ms, ?4), until_ms = max(until_ms, ?5)")                        \
    X(ENDED_SESSIONS_TRIM, false, /* ?2 selects the rows of END_ONE, or the others. */                       \
      "DELETE FROM ended_sessions WHERE account = ?1 AND id IN (SELECT id FROM ended_sessions "              \
      "WHERE account = ?1 AND (scope = 1) = ?2 ORDER BY at_ms DESC, id LIMIT -1 OFFSET ?3)")                 \
    X(ENDED_SESSIONS_EXPIRE, false,                                                                          \
      "DELETE FROM ended_sessions WHERE (account, id) IN (SELECT account, id FROM ended_sessions "           \
      "WHERE until_ms <= ?1 ORDER BY until_ms, account, id LIMIT ?2)")                                       \
    X(ENDED_SESSIONS_ERASE, false, "DELETE FROM ended_sessions WHERE account = ?1")                          \
    X(ENDED_SESSIONS_FORGET, false, "DELETE FROM ended_sessions")                                            \
    X(MERGED_END_OF_ONE, false, "DELETE " SESSIONS_OF_UUID "AND id = ?2")                                    \
    X(MERGED_END_OF_SID, false, /* It spares the grants that have a scope in ?3. */                          \
      "DELETE " SESSIONS_OF_UUID "AND coalesce(sid, parent, id) = ?2 AND NOT ifnull(scopes, 0) & ?3")
