// The columns and the SQL statements for expiry dates (account_expiry.h). Only statements.h includes this file.
#pragma once

// The index has only the accounts that are still to be disabled, so finding none costs one lookup.
#define ACCOUNT_EXPIRY_MIGRATION                                                                             \
    "ALTER TABLE accounts ADD COLUMN expires_ms INTEGER NOT NULL DEFAULT 0;"                                 \
    "ALTER TABLE requests ADD COLUMN expires_ms INTEGER NOT NULL DEFAULT 0;"                                 \
    "ALTER TABLE tokens ADD COLUMN expires_ms INTEGER NOT NULL DEFAULT 0;"                                   \
    "CREATE INDEX accounts_expiring ON accounts (expires_ms) WHERE expires_ms > 0 AND NOT disabled;"

#define ACCOUNT_EXPIRY_STATEMENTS(X)                                                                         \
    X(ACCOUNT_EXPIRY_PUT, false, "UPDATE accounts SET expires_ms = ?2 WHERE created = ?1")                   \
    X(ACCOUNTS_EXPIRING, true,                                                                               \
      "SELECT uuid, expires_ms FROM accounts INDEXED BY accounts_expiring "                                  \
      "WHERE expires_ms > 0 AND " NOT_SHUT " AND expires_ms <= ?1 ORDER BY expires_ms LIMIT ?2")
