// The SQL of unix_entries.c and apply_unix.c. Only statements.h includes this file.
#pragma once

// Every change appends a row, and no row is ever deleted. In an active row, `holder` is the `created` of the account or
// group. A `retired` row comes from a merge, and yields to the cluster's own rows when several reserve the same value.
// `skips` limits how often recoveries skip numbers while none is assigned, so that they cannot use up the range.
#define UNIX_MIGRATION                                                                                       \
    "CREATE TABLE unix_entries ("                                                                            \
    "  revision INTEGER PRIMARY KEY,"                                                                        \
    "  holder INTEGER UNIQUE,"                                                                               \
    "  owner BLOB NOT NULL CHECK (length(owner) = 16),"                                                      \
    "  is_group INTEGER NOT NULL,"                                                                           \
    "  number INTEGER NOT NULL,"                                                                             \
    "  name TEXT NOT NULL,"                                                                                  \
    "  home TEXT NOT NULL,"                                                                                  \
    "  shell TEXT NOT NULL,"                                                                                 \
    "  retired INTEGER NOT NULL"                                                                             \
    ") STRICT;"                                                                                              \
    "CREATE INDEX unix_owner ON unix_entries (owner);"                                                       \
    "CREATE INDEX unix_member ON unix_entries (holder, owner, name);"                                        \
    "CREATE INDEX unix_number ON unix_entries (number);"                                                     \
    "CREATE INDEX unix_name ON unix_entries (name);"                                                         \
    "CREATE INDEX unix_home ON unix_entries (home);"                                                         \
    "CREATE TABLE unix_numbering (next INTEGER NOT NULL, skips INTEGER NOT NULL) STRICT;"                    \
    "INSERT INTO unix_numbering VALUES (20000, 0);"

#define UNIX_DIGEST_QUERIES "SELECT * FROM unix_entries ORDER BY revision", "SELECT * FROM unix_numbering"

#define UNIX_ROW                                                                                             \
    "SELECT holder, owner, is_group, number, u.name, home, shell, coalesce(a.login, g.name, ''), "           \
    "ifnull(a.name, ''), a.disabled, a.guest FROM unix_entries u LEFT JOIN accounts a ON a.created = "       \
    "holder "                                                                                                \
    "LEFT JOIN groups g ON g.created = holder WHERE "
#define UNIX_ACTIVE UNIX_ROW "+holder NOT NULL AND "
#define UNIX_LATEST " ORDER BY holder IS NULL, retired, revision DESC LIMIT 1"
#define UNIX_FIRST_FREE                                                                                      \
    "WITH RECURSIVE tried (n) AS (SELECT next FROM unix_numbering UNION ALL SELECT n + 1 FROM tried "        \
    "WHERE EXISTS (SELECT 1 FROM unix_entries WHERE number = n)) SELECT max(n) FROM tried"

#define UNIX_STATEMENTS(X)                                                                                   \
    X(UNIX_OF, true, UNIX_ACTIVE "owner = ?1")                                                               \
    X(UNIX_NAMED, true, UNIX_ACTIVE "u.name = ?1")                                                           \
    X(UNIX_NUMBERED, true, UNIX_ACTIVE "number = ?1")                                                        \
    X(UNIX_AT, true, UNIX_ROW "revision = ?1")                                                               \
    X(UNIX_LATEST_OF, true, UNIX_ROW "owner = ?1" UNIX_LATEST)                                               \
    X(UNIX_LATEST_NAMED, true, UNIX_ROW "u.name = ?1" UNIX_LATEST)                                           \
    X(UNIX_LATEST_NUMBERED, true, UNIX_ROW "number = ?1" UNIX_LATEST)                                        \
    X(UNIX_LATEST_AT_HOME, true, UNIX_ROW "home = ?1" UNIX_LATEST)                                           \
    X(UNIX_RECORDED, true,                                                                                   \
      "SELECT 1 FROM unix_entries WHERE owner = ?1 AND number = ?2 AND name = ?3 AND home = ?4")             \
    X(UNIX_ENTRIES, true, UNIX_ACTIVE "number > ?1 ORDER BY number LIMIT ?2")                                \
    X(UNIX_MISSING, true,                                                                                    \
      "SELECT " ACCOUNT_COLUMNS                                                                              \
      "secret_hash IS NOT NULL, joined, muted, moderator, restarted FROM membership "                        \
      "JOIN accounts ON created = account WHERE grp = ?1 AND joined > ?2 "                                   \
      "AND NOT EXISTS (SELECT 1 FROM unix_entries WHERE holder = account) ORDER BY joined LIMIT ?3")         \
    X(UNIX_APPEND, false, "INSERT INTO unix_entries VALUES (?1, nullif(?2, 0), ?3, ?4, ?5, ?6, ?7, ?8, ?9)") \
    X(UNIX_END, false, "UPDATE unix_entries SET holder = NULL WHERE holder = ?1")                            \
    X(UNIX_FREE_NUMBER, false, UNIX_FIRST_FREE)                                                              \
    X(UNIX_NUMBER_TAKE, false, "UPDATE unix_numbering SET next = ?1 + 1, skips = 0")                         \
    X(UNIX_SKIP_RESTORED, false, "UPDATE unix_numbering SET next = (" UNIX_FIRST_FREE ") + 1000")            \
    X(UNIX_SKIP_RECOVERED, false,                                                                            \
      "UPDATE unix_numbering SET next = (" UNIX_FIRST_FREE ") + 1000, skips = skips + 1 WHERE skips < 3")
