// The table and the SQL statements of subjects.c. Only statements.h includes this file.
#pragma once

// The condition on a row of `accounts` that equals !account_is_shut.
#define NOT_SHUT "(NOT disabled OR lapsed)"

// `account` is the account's `created`. A lapsed account still expires, so that the mark goes.
#define SUBJECTS_MIGRATION                                                                                   \
    "CREATE TABLE subjects ("                                                                                \
    "  account INTEGER PRIMARY KEY,"                                                                         \
    "  issuer TEXT NOT NULL,"                                                                                \
    "  subject TEXT NOT NULL,"                                                                               \
    "  confirmed_ms INTEGER NOT NULL,"                                                                       \
    "  UNIQUE (issuer, subject)"                                                                             \
    ") STRICT;"                                                                                              \
    "ALTER TABLE accounts ADD COLUMN connected INTEGER NOT NULL DEFAULT 0;"                                  \
    "ALTER TABLE accounts ADD COLUMN lapsed INTEGER NOT NULL DEFAULT 0;"                                     \
    "ALTER TABLE requests ADD COLUMN connected INTEGER NOT NULL DEFAULT 0;"                                  \
    "ALTER TABLE requests ADD COLUMN lapsed INTEGER NOT NULL DEFAULT 0;"                                     \
    "ALTER TABLE signup_requests ADD COLUMN issuer TEXT NOT NULL DEFAULT '';"                                \
    "ALTER TABLE signup_requests ADD COLUMN subject TEXT NOT NULL DEFAULT '';"                               \
    "ALTER TABLE signup_requests ADD COLUMN verified INTEGER NOT NULL DEFAULT 0;"                            \
    "CREATE INDEX signup_requests_subject ON signup_requests (subject);"                                     \
    "DROP INDEX accounts_expiring;"                                                                          \
    "CREATE INDEX accounts_expiring ON accounts (expires_ms) WHERE expires_ms > 0 AND " NOT_SHUT ";"

#define SUBJECT_DIGEST_QUERIES "SELECT * FROM subjects ORDER BY account"

#define SUBJECT_STATEMENTS(X)                                                                                \
    X(SUBJECT, true, "SELECT issuer, subject, confirmed_ms FROM subjects WHERE account = ?1")                \
    X(SUBJECT_FIND, true,                                                                                    \
      "SELECT " ACCOUNT_ROW                                                                                  \
      "WHERE created = (SELECT account FROM subjects WHERE issuer = ?1 AND subject = ?2)")                   \
    X(SUBJECT_NEXT, true,                                                                                    \
      "SELECT " ACCOUNT_ROW "WHERE created = (SELECT min(account) FROM subjects WHERE account > ?1)")        \
    /* The kinds are CREATE and MODIFY. */                                                                   \
    X(SUBJECT_LAST_EDIT, true,                                                                               \
      "SELECT coalesce((SELECT clock FROM changes WHERE clock > ?2 AND clock <= ?3 AND uuid = ?1 "           \
      "AND kind IN (1, 2) AND NOT sets & ?4 ORDER BY clock DESC LIMIT 1), "                                  \
      "max(?2, (SELECT min(clock) FROM changes) - 1), ?3)")                                                  \
    X(SUBJECT_WAITING, true, "SELECT 1 FROM signup_requests WHERE issuer = ?1 AND subject = ?2")             \
    X(SUBJECT_PUT, false,                                                                                    \
      "INSERT OR REPLACE INTO subjects (account, issuer, subject, confirmed_ms) "                            \
      "VALUES (?1, ?2, ?3, ?4)")                                                                             \
    X(SUBJECT_CONFIRM, false, "UPDATE subjects SET confirmed_ms = ?2 WHERE account = ?1")                    \
    X(SUBJECT_DROP, false, "DELETE FROM subjects WHERE account = ?1")                                        \
    X(SUBJECT_REQUEST_DROP, false, "DELETE FROM signup_requests WHERE issuer = ?1 AND subject = ?2")         \
    X(SUBJECT_MARKS, false, "UPDATE accounts SET connected = ?2, lapsed = ?3 WHERE created = ?1")
