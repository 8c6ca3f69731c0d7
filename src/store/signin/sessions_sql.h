// The SQL statements of sessions and links. Only statements.h includes this file.
#pragma once

#define SESSION_ROW                                                                                          \
    ACCOUNT_COLUMNS "secret_hash IS NOT NULL, id, kind, client, address, made_ms, lasts_ms, number, "        \
                    "factors, mailed_to IS NOT NULL "                                                        \
                    "FROM sessions JOIN accounts ON created = account "

#define SESSION_STATEMENTS(X)                                                                                \
    X(SESSION, true, "SELECT " SESSION_ROW "WHERE secret = ?1 AND NOT disabled")                             \
    X(SESSIONS, true, "SELECT " SESSION_ROW "WHERE uuid = ?1 ORDER BY number")                               \
    X(SESSION_ADD, false,                                                                                    \
      "INSERT INTO sessions (id, secret, kind, account, client, address, made_ms, lasts_ms) "                \
      "VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8) ON CONFLICT DO NOTHING")                                      \
    X(SESSION_END, false, "DELETE FROM sessions WHERE id = ?1")                                              \
    X(SESSIONS_MOST, false,                                                                                  \
      "DELETE FROM sessions WHERE number IN (SELECT number FROM sessions WHERE account = ?1 AND kind = ?2 "  \
      "ORDER BY number DESC LIMIT -1 OFFSET ?3)")                                                            \
    X(SESSIONS_END, false, "DELETE FROM sessions WHERE account = ?1")                                        \
    X(SESSION_OWNER, true, "SELECT admin FROM sessions JOIN accounts ON created = account WHERE id = ?1")    \
    X(LINKS_END, false, "DELETE FROM sessions WHERE account = ?1 AND kind = ?2")                             \
    X(LINKS_REVOKE, false, "DELETE FROM sessions WHERE client IN (?1, '') AND kind = ?2")                    \
    X(SESSIONS_FORGET, false, "DELETE FROM sessions")                                                        \
    X(SESSIONS_OVER, false, "DELETE FROM sessions WHERE until_ms <= ?1")                                     \
    X(SESSIONS_BEGIN, false, "UPDATE sessions SET until_ms = ?1 + lasts_ms WHERE until_ms IS NULL")
