// The SQL of index_lists.c. Only statements.h includes this file.
#pragma once

// The accounts with attributes are indexed again, because their words now include those values (search.c).
#define INDEX_LISTS_MIGRATION                                                                                \
    "CREATE INDEX membership_account ON membership (grp, account);"                                          \
    "DELETE FROM found WHERE rowid IN (SELECT account FROM attributes);"

// The accounts with characters outside ASCII are indexed again, because LDAP now needs their words in NFKC.
#define COMPATIBLE_NAMES_MIGRATION                                                                           \
    "DELETE FROM found WHERE rowid IN (SELECT created FROM accounts WHERE fold || name GLOB '*[^ -~]*' "     \
    "UNION SELECT account FROM attributes WHERE value GLOB '*[^ -~]*');"

// With this index, one probe tells whether an account is disabled or a guest.
#define NOT_EVERYBODY_MIGRATION                                                                              \
    "CREATE INDEX accounts_not_everybody ON accounts (created, disabled, guest) WHERE disabled OR guest;"

// UTF-8 never contains the byte 0xff.
#define STARTS_WITH(column) column " >= ?1 AND " column " < ?1 || x'ff'"
// Joins cost less than subqueries here, which would open their index again for each member.
#define MEMBER_NAMES(name, enabled, join)                                                                    \
    "SELECT m.account, " name ", " enabled                                                                   \
    " AND (?3 OR other.grp NOT NULL) FROM membership m CROSS JOIN " join                                     \
    " LEFT JOIN membership other INDEXED BY membership_account ON other.account = m.account AND other.grp "  \
    "= (SELECT created FROM groups "                                                                         \
    "WHERE uuid = ?4) "                                                                                      \
    "WHERE m.grp = ?1 AND m.account > ?2 ORDER BY m.account"

#define INDEX_LIST_STATEMENTS(X)                                                                             \
    X(KEYS_ACCOUNTS, true, "SELECT created FROM accounts WHERE created > ?2 ORDER BY created")               \
    X(KEYS_GROUPS, true, "SELECT created FROM groups WHERE created > ?2 ORDER BY created")                   \
    X(KEYS_UNIX, true,                                                                                       \
      "SELECT number FROM unix_entries WHERE +holder NOT NULL AND number > ?2 ORDER BY number")              \
    X(KEYS_MEMBERS, true, "SELECT account FROM membership WHERE grp = ?1 AND account > ?2 ORDER BY account") \
    X(KEYS_GROUPS_OF, true, "SELECT grp FROM membership WHERE account = ?1 AND grp > ?2 ORDER BY grp")       \
    X(KEYS_UNIX_GROUPS_OF, true,                                                                             \
      "SELECT number FROM membership CROSS JOIN unix_entries ON holder = grp "                               \
      "WHERE account = ?1 AND +number > ?2 ORDER BY number")                                                 \
    X(PREFIX_EMAIL, true, "SELECT created FROM accounts WHERE " STARTS_WITH("email_fold"))                   \
    X(PREFIX_GROUP_NAME, true, "SELECT created FROM groups WHERE " STARTS_WITH("fold"))                      \
    X(PREFIX_UNIX_NAME, true,                                                                                \
      "SELECT number FROM unix_entries WHERE +holder NOT NULL AND " STARTS_WITH("name"))                     \
    X(KEYS_BY_NAME, true, "SELECT rowid FROM found WHERE found MATCH ?1 AND rowid > ?2 ORDER BY rowid")      \
    X(UNINDEXED_NAMES, true,                                                                                 \
      "SELECT created, fold || ' ' || name || ' ' || ifnull((SELECT group_concat(value, ' ') "               \
      "FROM attributes WHERE account = created), '') FROM accounts WHERE created > ?1 ORDER BY created")     \
    X(FOLD_AT, true, "SELECT fold FROM accounts WHERE created = ?1")                                         \
    X(IS_MEMBER_OF_NAMED, true,                                                                              \
      "SELECT 1 FROM groups CROSS JOIN membership ON grp = created WHERE fold = ?2 AND account = ?1")        \
    X(ACCOUNT_AT, true, "SELECT " ACCOUNT_ROW "WHERE created = ?1")                                          \
    X(GROUP_AT, true, "SELECT " GROUP_COLUMNS "FROM " GROUP_TABLES "WHERE created = ?1")                     \
    X(MEMBER_LOGINS, true, MEMBER_NAMES("login", EVERYBODY, "accounts ON created = m.account"))              \
    /* This reads only indexes, because the rows of 20,000 users exceed a reader's page cache. */            \
    X(MEMBER_UNIX_NAMES, true,                                                                               \
      MEMBER_NAMES("u.name", "a.created IS NULL",                                                            \
                   "unix_entries u INDEXED BY unix_member ON holder = m.account LEFT JOIN accounts a "       \
                   "INDEXED BY accounts_not_everybody "                                                      \
                   "ON (a.disabled OR a.guest) AND a.created = m.account"))
