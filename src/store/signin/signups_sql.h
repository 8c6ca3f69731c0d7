// The SQL of signup_links.c and signup_requests.c. Only statements.h includes this file.
#pragma once

// `groups` holds the bytes of UUIDs. `issuer` is an admin's account or an admin token. `ended` is 0, or 1 for
// SIGNUP_ENDED and 2 for SIGNUP_DELETED.
#define SIGNUP_MIGRATION                                                                                     \
    "CREATE TABLE signups ("                                                                                 \
    "  created INTEGER PRIMARY KEY,"                                                                         \
    "  id BLOB NOT NULL UNIQUE CHECK (length(id) = 16),"                                                     \
    "  secret BLOB NOT NULL UNIQUE CHECK (length(secret) = 32),"                                             \
    "  created_ms INTEGER NOT NULL,"                                                                         \
    "  expires_ms INTEGER NOT NULL,"                                                                         \
    "  uses INTEGER NOT NULL,"                                                                               \
    "  approval INTEGER NOT NULL,"                                                                           \
    "  groups BLOB NOT NULL,"                                                                                \
    "  issuer BLOB,"                                                                                         \
    "  used INTEGER NOT NULL,"                                                                               \
    "  ended INTEGER NOT NULL"                                                                               \
    ") STRICT;"                                                                                              \
    "CREATE TABLE signup_requests ("                                                                         \
    "  created INTEGER PRIMARY KEY,"                                                                         \
    "  id BLOB NOT NULL UNIQUE CHECK (length(id) = 16),"                                                     \
    "  signup BLOB NOT NULL,"                                                                                \
    "  created_ms INTEGER NOT NULL,"                                                                         \
    "  groups BLOB NOT NULL,"                                                                                \
    "  login TEXT NOT NULL,"                                                                                 \
    "  fold TEXT NOT NULL UNIQUE,"                                                                           \
    "  name TEXT NOT NULL,"                                                                                  \
    "  email TEXT NOT NULL,"                                                                                 \
    "  email_fold TEXT NOT NULL,"                                                                            \
    "  created_from TEXT NOT NULL,"                                                                          \
    "  secret_key BLOB NOT NULL,"                                                                            \
    "  secret_hash TEXT NOT NULL"                                                                            \
    ") STRICT;"                                                                                              \
    "CREATE INDEX signup_requests_age ON signup_requests (created_ms);"

// `until_ms` is the elapsed time at which a request expires. It is 0 until the next tick, and NULL for a request that
// still expires by the wall clock.
#define SIGNUP_AGEING_MIGRATION                                                                              \
    "ALTER TABLE signup_requests ADD COLUMN until_ms INTEGER;"                                               \
    "CREATE INDEX signup_requests_until ON signup_requests (until_ms);"

// `rooms` holds the bytes of UUIDs.
#define SIGNUP_GUESTS_MIGRATION                                                                              \
    "ALTER TABLE signups ADD COLUMN guest INTEGER NOT NULL DEFAULT 0;"                                       \
    "ALTER TABLE signups ADD COLUMN rooms BLOB NOT NULL DEFAULT x'';"                                        \
    "ALTER TABLE signup_requests ADD COLUMN guest INTEGER NOT NULL DEFAULT 0;"                               \
    "ALTER TABLE signup_requests ADD COLUMN rooms BLOB NOT NULL DEFAULT x'';"

#define SIGNUP_DIGEST_QUERIES                                                                                \
    "SELECT * FROM signups ORDER BY created", "SELECT * FROM signup_requests ORDER BY created"

#define SIGNUP_ROW                                                                                           \
    "SELECT created, id, secret, created_ms, expires_ms, uses, approval, groups, used, ended, guest, "       \
    "rooms, issuer FROM signups "

// In these two, ?1 is the current time. A request expires after SIGNUP_REQUEST_MS.
#define SIGNUP_IS_ACTIVE "(ended = 0 AND used < uses AND expires_ms > ?1)"
#define SIGNUP_CUTOFF    "(?1 - 30 * 86400000)"

#define SIGNUP_REQUESTS_WAITING                                                                              \
    "FROM signup_requests WHERE (until_ms IS NOT NULL OR created_ms > " SIGNUP_CUTOFF ") "
#define SIGNUP_REQUEST_ROW                                                                                   \
    "SELECT created, id, signup, created_ms, groups, login, fold, name, email, email_fold, created_from, "   \
    "secret_key, secret_hash, guest, rooms, issuer, subject, verified " SIGNUP_REQUESTS_WAITING

#define SIGNUP_STATEMENTS(X)                                                                                 \
    X(SIGNUP, true, SIGNUP_ROW "WHERE id = ?1")                                                              \
    X(SIGNUP_BY_SECRET, true, SIGNUP_ROW "WHERE secret = ?1")                                                \
    X(SIGNUPS, true, SIGNUP_ROW "WHERE created > ?1 AND ended <> 2 ORDER BY created LIMIT ?2")               \
    X(SIGNUPS_ACTIVE, true, "SELECT count(*) FROM signups WHERE " SIGNUP_IS_ACTIVE)                          \
    X(SIGNUP_ADD, false,                                                                                     \
      "INSERT INTO signups VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, 0, 0, ?10, ?11) "                     \
      "ON CONFLICT DO NOTHING")                                                                              \
    X(SIGNUP_SPEND, false, "UPDATE signups SET used = used + 1 WHERE id = ?1")                               \
    X(SIGNUP_DELETE, false, "UPDATE signups SET ended = 2 WHERE id = ?1 AND ended <> 2")                     \
    X(SIGNUPS_END, false, "UPDATE signups SET ended = 1 WHERE ended = 0")                                    \
    X(SIGNUPS_REVOKE, false, "UPDATE signups SET ended = 1 WHERE ended = 0 AND issuer = ?1")                 \
    X(SIGNUPS_TRIM, false,                                                                                   \
      "DELETE FROM signups WHERE expires_ms <= " SIGNUP_CUTOFF " OR ((SELECT count(*) FROM signups) > ?2 "   \
      "AND created = (SELECT min(created) FROM signups WHERE NOT " SIGNUP_IS_ACTIVE "))")                    \
    X(SIGNUP_REQUEST, true, SIGNUP_REQUEST_ROW "AND id = ?2")                                                \
    X(SIGNUP_REQUEST_NAMED, true, SIGNUP_REQUEST_ROW "AND fold = ?2")                                        \
    X(SIGNUP_REQUEST_NEWEST, true, SIGNUP_REQUEST_ROW "ORDER BY created DESC LIMIT 1")                       \
    X(SIGNUP_REQUESTS, true, SIGNUP_REQUEST_ROW "AND created > ?2 ORDER BY created LIMIT ?3")                \
    X(SIGNUP_REQUESTS_COUNT, true, "SELECT count(*) " SIGNUP_REQUESTS_WAITING)                               \
    X(SIGNUP_REQUEST_ADD, false,                                                                             \
      "INSERT OR REPLACE INTO signup_requests VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, "   \
      "?13, iif(?14, 0, NULL), ?15, ?16, ?17, ?18, ?19)")                                                    \
    X(SIGNUP_REQUEST_DELETE, false, "DELETE FROM signup_requests WHERE id = ?1")                             \
    X(SIGNUP_REQUESTS_EXPIRE, false,                                                                         \
      "DELETE FROM signup_requests WHERE until_ms IS NULL AND created_ms <= " SIGNUP_CUTOFF)                 \
    X(SIGNUP_REQUESTS_ANY, false, "SELECT 1 FROM signup_requests LIMIT 1")                                   \
    X(SIGNUP_REQUESTS_AGEING, false, "SELECT 1 FROM signup_requests WHERE until_ms >= 0 LIMIT 1")            \
    X(SIGNUP_REQUESTS_OLDER, false, "SELECT 1 FROM signup_requests WHERE until_ms IS NULL LIMIT 1")          \
    X(SIGNUP_REQUESTS_ADOPT, false, "UPDATE signup_requests SET until_ms = 0 WHERE until_ms IS NULL")        \
    X(SIGNUP_REQUESTS_BEGIN, false, "UPDATE signup_requests SET until_ms = ?1 WHERE until_ms = 0")           \
    X(SIGNUP_REQUESTS_OVER, false, "DELETE FROM signup_requests WHERE until_ms <= ?1")
