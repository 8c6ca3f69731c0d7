// The table, the columns and the SQL statements of lapses.c. Only statements.h includes this file.
#pragma once

// `active` repeats that the account is enabled, so that no query has to skip the leavers of past years. `reminded_ms` is
// the confirmation for which the user was last reminded. `lapse_record` gets its one row with the first connection.
#define LAPSES_MIGRATION                                                                                     \
    "ALTER TABLE subjects ADD COLUMN active INTEGER NOT NULL DEFAULT 1;"                                     \
    "ALTER TABLE subjects ADD COLUMN reminded_ms INTEGER NOT NULL DEFAULT 0;"                                \
    "CREATE INDEX subjects_active ON subjects (confirmed_ms) WHERE active;"                                  \
    "CREATE INDEX subjects_unreminded ON subjects (confirmed_ms) WHERE " UNREMINDED ";"                      \
    "CREATE TABLE lapse_record ("                                                                            \
    "  id INTEGER PRIMARY KEY CHECK (id = 1),"                                                               \
    "  running_ms INTEGER NOT NULL,"                                                                         \
    "  working_ms INTEGER NOT NULL,"                                                                         \
    "  resumed_ms INTEGER NOT NULL,"                                                                         \
    "  restarted_ms INTEGER NOT NULL,"                                                                       \
    "  restored_ms INTEGER NOT NULL,"                                                                        \
    "  stopped_ms INTEGER NOT NULL"                                                                          \
    ") STRICT;"

#define LAPSE_DIGEST_QUERIES "SELECT * FROM lapse_record"

#define UNREMINDED   "active AND reminded_ms != confirmed_ms"
#define LAPSED_COUNT "(SELECT count(*) FROM accounts INDEXED BY accounts_lapsed WHERE lapsed)"
#define CONFIRMATIONS(index, condition)                                                                      \
    "SELECT uuid, confirmed_ms FROM subjects INDEXED BY " index " CROSS JOIN accounts ON created = account " \
    "WHERE " condition " ORDER BY confirmed_ms LIMIT ?1"

#define LAPSE_STATEMENTS(X)                                                                                  \
    X(LAPSE_RECORD, true,                                                                                    \
      "SELECT running_ms, working_ms, resumed_ms, restarted_ms, restored_ms, stopped_ms FROM lapse_record")  \
    X(LAPSE_RECORD_BEGIN, false, "INSERT OR IGNORE INTO lapse_record VALUES (1, ?1, ?1, 0, 0, 0, 0)")        \
    X(LAPSE_RECORD_PUT, false,                                                                               \
      "UPDATE lapse_record SET running_ms = ?1, working_ms = ?2, resumed_ms = ?3, restarted_ms = ?4, "       \
      "restored_ms = ?5, stopped_ms = ?6")                                                                   \
    X(LAPSE_ACTIVE_PUT, false, "UPDATE subjects SET active = ?2 WHERE account = ?1")                         \
    X(LAPSE_DATE_BACK, false, "UPDATE subjects SET confirmed_ms = ?1 WHERE active AND confirmed_ms > ?2")    \
    X(LAPSE_REMIND, false,                                                                                   \
      "UPDATE subjects SET reminded_ms = ?2 WHERE account = ?1 AND confirmed_ms = ?2 AND " UNREMINDED)       \
    X(LAPSE_ACTIVE, true, CONFIRMATIONS("subjects_active", "active"))                                        \
    X(LAPSE_UNREMINDED, true, CONFIRMATIONS("subjects_unreminded", UNREMINDED " AND issuer = ?2"))           \
    X(LAPSE_COUNTS, true,                                                                                    \
      "SELECT (SELECT count(*) FROM subjects), " LAPSED_COUNT ", "                                           \
      "(SELECT min(confirmed_ms) FROM subjects INDEXED BY subjects_active WHERE active)")                    \
    X(LAPSE_OTHER_ISSUER, true,                                                                              \
      "SELECT login, issuer FROM (SELECT account, issuer FROM subjects WHERE issuer < ?1 UNION ALL "         \
      "SELECT account, issuer FROM subjects WHERE issuer > ?1) CROSS JOIN accounts ON created = account "    \
      "WHERE " NOT_SHUT " LIMIT 1")
