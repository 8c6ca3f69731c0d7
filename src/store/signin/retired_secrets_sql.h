// The table and the SQL statements of retired secrets (apps.h). Only statements.h includes this file.
#pragma once

// `retired` is a database revision, and `secret` is a digest. A row outlives its application.
#define RETIRED_SECRETS_MIGRATION                                                                            \
    "CREATE TABLE retired_secrets (retired INTEGER PRIMARY KEY, app TEXT NOT NULL COLLATE NOCASE, "          \
    "secret BLOB NOT NULL, UNIQUE (app, secret)) STRICT;"

#define RETIRED_SECRETS_DIGEST_QUERIES "SELECT * FROM retired_secrets ORDER BY retired"

#define RETIRED_SECRET_STATEMENTS(X)                                                                         \
    X(RETIRED_SECRET, true, "SELECT app FROM retired_secrets WHERE app = ?1 AND secret = ?2")                \
    X(RETIRED_SECRET_ADD, false, "INSERT OR REPLACE INTO retired_secrets VALUES (?1, ?2, ?3)")               \
    X(RETIRED_SECRETS_TRIM, false,                                                                           \
      "DELETE FROM retired_secrets WHERE retired <= "                                                        \
      "(SELECT retired FROM retired_secrets ORDER BY retired DESC LIMIT 1 OFFSET ?1)")
