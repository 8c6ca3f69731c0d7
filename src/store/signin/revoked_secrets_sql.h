// The table and the SQL statements of revoked secrets (revoked_secrets.h). Only statements.h includes this file.
#pragma once

#define REVOKED_SECRETS_MIGRATION                                                                            \
    "CREATE TABLE revoked_secrets (secret BLOB PRIMARY KEY CHECK (length(secret) = 32)) STRICT, WITHOUT "    \
    "ROWID;"

#define REVOKED_SECRETS_DIGEST_QUERIES "SELECT * FROM revoked_secrets ORDER BY secret"

#define REVOKED_SECRET_STATEMENTS(X)                                                                         \
    X(REVOKED_SECRET, true, "SELECT 1 FROM revoked_secrets WHERE secret = ?1")                               \
    X(REVOKED_SECRET_NEXT, true,                                                                             \
      "SELECT secret FROM revoked_secrets WHERE secret > ?1 ORDER BY secret LIMIT 1")                        \
    X(SECRET_HOLDERS, true,                                                                                  \
      "SELECT ?2, id FROM tokens WHERE token = ?1 "                                                          \
      "UNION ALL SELECT ?3, uuid FROM webhooks WHERE secret = ?1 AND bot IS NOT NULL "                       \
      "UNION ALL SELECT ?4, uuid FROM apps WHERE secret = ?1")                                               \
    X(REVOKED_SECRET_ADD, false, "INSERT OR IGNORE INTO revoked_secrets VALUES (?1)")
