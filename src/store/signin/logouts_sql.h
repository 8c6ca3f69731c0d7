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

#define LOGOUTS_DIGEST_QUERIES "SELECT * FROM logouts ORDER BY account, app, due, sid"

#define LOGOUT_STATEMENTS(X) X(LOGOUTS_ANY, false, "SELECT 1 FROM logouts LIMIT 1")
