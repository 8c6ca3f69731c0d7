// The table and SQL statements of avatars (avatars.h). Only statements.h includes this file.
#pragma once

// The logo has the nil UUID as its `account`. A removed avatar keeps its row, with NULL as its `file`.
#define AVATARS_MIGRATION                                                                                    \
    "CREATE TABLE avatars ("                                                                                 \
    "  account BLOB PRIMARY KEY,"                                                                            \
    "  file BLOB,"                                                                                           \
    "  version INTEGER NOT NULL"                                                                             \
    ") STRICT, WITHOUT ROWID;"

#define AVATARS_DIGEST_QUERIES "SELECT * FROM avatars ORDER BY account"

// This expression reads the avatar's version for a row of a table that has an account's `uuid`. It is 0 after a
// removal, and NULL if the account has never had an avatar.
#define AVATAR_OF(table)                                                                                     \
    "(SELECT iif(v.file IS NULL, 0, v.version) FROM avatars v WHERE v.account = " table ".uuid)"
#define AVATAR_OF_ACCOUNT AVATAR_OF("accounts")
#define AVATAR_OF_REQUEST AVATAR_OF("requests")

#define AVATAR_STATEMENTS(X)                                                                                 \
    X(AVATAR, true, "SELECT file, version FROM avatars WHERE account = ?1")                                  \
    X(AVATAR_PUT, false, "INSERT OR REPLACE INTO avatars (account, file, version) VALUES (?1, ?2, ?3)")      \
    X(AVATAR_DELETE, false, "DELETE FROM avatars WHERE account = ?1")
