// The SQL statements of sessions and links. Only statements.h includes this file.
#pragma once

// Before batch level 13, a browser session (kind 1) is kept if it lasts more than 12 hours.
#define SESSION_LIFETIMES_MIGRATION                                                                            \
    "ALTER TABLE sessions ADD COLUMN kept INTEGER NOT NULL DEFAULT 0;"                                         \
    "ALTER TABLE sessions ADD COLUMN keep_ms INTEGER NOT NULL DEFAULT 0;"                                      \
    "ALTER TABLE sessions ADD COLUMN used_ms INTEGER;" /* NULL until the first extension */                    \
    "ALTER TABLE sessions ADD COLUMN for_site INTEGER NOT NULL DEFAULT 0;" /* a grant that follows `parent` */ \
    "UPDATE sessions SET kept = 1 WHERE kind = 1 AND lasts_ms > 43200000;"

// All three columns are NULL until a change of batch level 20 needs them. SESSION_ROW and GRANT_ROW have the defaults.
#define STABLE_SIGNINS_MIGRATION                                                                             \
    "ALTER TABLE sessions ADD COLUMN sid BLOB;"                                                              \
    "ALTER TABLE sessions ADD COLUMN spent_generation INTEGER;"                                              \
    "ALTER TABLE sessions ADD COLUMN spent_ms INTEGER;"                                                      \
    "CREATE INDEX sessions_sid ON sessions (sid) WHERE sid IS NOT NULL;"

// Whether a row of the table has expired by ?1, or has not begun to age. NULL sorts first.
#define FIRST_IS_DUE(table)                                                                                  \
    "(SELECT until_ms IS NULL OR until_ms <= ?1 FROM " table " ORDER BY until_ms LIMIT 1)"
#define SESSION_USED "coalesce(used_ms, made_ms)"
// The latest time up to now (?5) at which a kept session may have been used. Uses go unrecorded for keep_ms / ?6.
// After an earlier shortening, the session's end minus keep_ms is the time that was assumed then.
#define SESSION_MAYBE_USED                                                                                   \
    "max(" SESSION_USED ", iif(keep_ms, min(?5, max(" SESSION_USED " + keep_ms / ?6, "                       \
    "made_ms + lasts_ms - keep_ms)), 0))"
// The longest lifetime that the settings `length` (?1), `keep` (?2) and `max` (?3) allow.
#define SESSION_ALLOWED "iif(kept, min(" SESSION_MAYBE_USED " - made_ms + ?2, ?3), ?1)"
// Gives the grants `g` of protected sites the end of their sessions `s`.
#define SITE_GRANTS_FOLLOW_WHERE                                                                             \
    "UPDATE sessions AS g SET lasts_ms = s.made_ms + s.lasts_ms - g.made_ms, used_ms = s.used_ms, "          \
    "until_ms = s.until_ms FROM sessions s WHERE s.id = g.parent AND g.for_site AND "
// The sessions and grants of an account (?1) that began with a passkey (?2) that it no longer has.
#define SESSIONS_WITHOUT_PASSKEY                                                                             \
    "FROM sessions WHERE account = ?1 AND factors & ?2 AND NOT EXISTS "                                      \
    "(SELECT 1 FROM credentials WHERE credentials.id = sessions.passkey)"

#define SESSION_ROW                                                                                          \
    ACCOUNT_COLUMNS "secret_hash IS NOT NULL, id, kind, client, address, made_ms, lasts_ms, number, "        \
                    "factors, mailed_to IS NOT NULL, kept, keep_ms, " SESSION_USED ", coalesce(sid, id) "    \
                    "FROM sessions JOIN accounts ON created = account "

#define SESSION_STATEMENTS(X)                                                                                      \
    X(SESSION, true, "SELECT " SESSION_ROW "WHERE secret = ?1 AND NOT disabled")                                   \
    X(SESSIONS, true, "SELECT " SESSION_ROW "WHERE uuid = ?1 ORDER BY number")                                     \
    X(SESSION_ADD, false,                                                                                          \
      "INSERT INTO sessions (id, secret, kind, account, client, address, made_ms, lasts_ms, kept, keep_ms) "       \
      "VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10) ON CONFLICT DO NOTHING")                                   \
    X(SESSION_END, false, "DELETE FROM sessions WHERE id = ?1" RETURNING_ENDED)                                    \
    X(SESSIONS_MOST, false,                                                                                        \
      "DELETE FROM sessions WHERE number IN (SELECT number FROM sessions WHERE account = ?1 AND kind = ?2 "        \
      "ORDER BY number DESC LIMIT -1 OFFSET ?3)")                                                                  \
    X(SESSIONS_EVICT, false, /* ?4 is the new session, and ?5 the time. */                                         \
      "DELETE FROM sessions WHERE number IN (SELECT number FROM sessions WHERE account = ?1 AND kind = ?2 "        \
      "ORDER BY id <> ?4, made_ms + lasts_ms <= ?5, NOT kept, " SESSION_USED " DESC, number DESC "                 \
      "LIMIT -1 OFFSET ?3)")                                                                                       \
    X(SESSION_EXTEND, false,                                                                                       \
      "UPDATE sessions SET used_ms = ?2, lasts_ms = ?3, keep_ms = ?4, until_ms = NULL WHERE id = ?1")              \
    X(SESSIONS_SHORTEN, false,                                                                                     \
      "UPDATE sessions SET lasts_ms = min(lasts_ms, " SESSION_ALLOWED "), keep_ms = min(keep_ms, ?2), "            \
      "until_ms = until_ms - max(0, lasts_ms - " SESSION_ALLOWED ") "                                              \
      "WHERE kind = ?4 AND (lasts_ms > " SESSION_ALLOWED " OR keep_ms > ?2)")                                      \
    X(SITE_GRANTS_FOLLOW, false, SITE_GRANTS_FOLLOW_WHERE "g.parent = ?1 AND g.made_ms + g.lasts_ms > ?2")         \
    X(SITE_GRANTS_SHORTEN, false,                                                                                  \
      SITE_GRANTS_FOLLOW_WHERE "g.made_ms + g.lasts_ms > s.made_ms + s.lasts_ms")                                  \
    /* A grant whose session is gone or has a newer grant for the site ends first, and that of a kept one last. */ \
    X(SITE_GRANTS_EVICT, false,                                                                                    \
      "DELETE FROM sessions WHERE number IN (SELECT number FROM sessions g WHERE account = ?1 AND +app = "         \
      "?2 "                                                                                                        \
      "AND id <> ?3 ORDER BY iif(for_site, (SELECT kept FROM sessions s WHERE s.id = g.parent AND NOT "            \
      "EXISTS "                                                                                                    \
      "(SELECT 1 FROM sessions n WHERE n.parent = g.parent AND +n.app = ?2 AND n.for_site "                        \
      "AND n.number > g.number)), 0) DESC, refreshed_ms DESC, number DESC LIMIT -1 OFFSET ?4)")                    \
    X(SESSIONS_END, false, "DELETE FROM sessions WHERE account = ?1" RETURNING_ENDED)                              \
    X(SESSION_OWNER, true, "SELECT admin FROM sessions JOIN accounts ON created = account WHERE id = ?1")          \
    X(LINKS_END, false, "DELETE FROM sessions WHERE account = ?1 AND kind = ?2")                                   \
    X(LINKS_REVOKE, false, "DELETE FROM sessions WHERE client IN (?1, '') AND kind = ?2")                          \
    X(SESSIONS_FORGET, false, "DELETE FROM sessions")                                                              \
    X(SESSIONS_DUE, true, "SELECT 1 WHERE " FIRST_IS_DUE("sessions") " OR " FIRST_IS_DUE("used_ids"))              \
    X(SESSIONS_OVER, false, "DELETE FROM sessions WHERE until_ms <= ?1")                                           \
    X(SESSIONS_BEGIN, false,                                                                                       \
      "UPDATE sessions SET until_ms = ?1 + lasts_ms - (" SESSION_USED " - made_ms) WHERE until_ms IS NULL")
