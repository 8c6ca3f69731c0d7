// The SQL statements of groups and their members. Only statements.h includes this file.
#pragma once

#define GROUP_COLUMNS                                                                                        \
    "uuid, name, speakers, created_ms, modified_ms, created, version, members, live_only, past_all, "        \
    "max_age_ms "
#define GROUP_TABLES "groups LEFT JOIN rooms ON id = created "
// Whether an account, given by its `created`, is in the member list of the room with the number ?4.
#define IS_LISTED(created)                                                                                   \
    "iif(?4 = 0, EXISTS (SELECT 1 FROM accounts e WHERE e.created = " created " AND " EVERYBODY "), "        \
    "EXISTS (SELECT 1 FROM membership WHERE account = " created " AND grp = ?4) OR "                         \
    "EXISTS (SELECT 1 FROM user_room_members WHERE account = " created " AND room = ?4 AND joined > 0)) "

#define GROUP_STATEMENTS(X)                                                                                  \
    X(GROUP_OWNER, true, "SELECT created FROM groups WHERE uuid = ?1")                                       \
    X(GROUP, true, "SELECT " GROUP_COLUMNS "FROM " GROUP_TABLES "WHERE uuid = ?1")                           \
    X(GROUP_NAMED, true, "SELECT " GROUP_COLUMNS "FROM " GROUP_TABLES "WHERE fold = ?1")                     \
    X(GROUPS, true,                                                                                          \
      "SELECT " GROUP_COLUMNS "FROM " GROUP_TABLES "WHERE created > ?1 ORDER BY created LIMIT ?2")           \
    X(GROUPS_OF, true,                                                                                       \
      "SELECT " GROUP_COLUMNS                                                                                \
      ", joined, muted, moderator, restarted FROM membership JOIN groups ON created = grp "                  \
      "LEFT JOIN rooms ON id = created "                                                                     \
      "WHERE account = (SELECT created FROM accounts WHERE uuid = ?1) AND grp > ?2 ORDER BY grp LIMIT ?3")   \
    X(GROUP_ADD, false,                                                                                      \
      "INSERT INTO groups (created, version, uuid, name, fold, speakers, created_ms, modified_ms) "          \
      "VALUES (?1, ?1, ?2, ?3, ?4, ?5, ?6, ?6) ON CONFLICT DO NOTHING")                                      \
    X(GROUP_MODIFY, false,                                                                                   \
      "UPDATE OR IGNORE groups SET version = ?2, name = ?3, fold = coalesce(?4, fold), speakers = ?5, "      \
      "modified_ms = ?6 WHERE created = ?1")                                                                 \
    X(GROUP_DELETE, false, "DELETE FROM groups WHERE created = ?1")                                          \
    X(GROUP_EMPTY, false, "DELETE FROM membership WHERE grp = ?1")                                           \
    X(GROUP_GROWS, false, "UPDATE groups SET members = members + ?2 WHERE created = ?1")                     \
    X(MEMBERS, true,                                                                                         \
      "SELECT " ACCOUNT_COLUMNS                                                                              \
      "secret_hash IS NOT NULL, joined, muted, moderator, restarted FROM membership "                        \
      "JOIN accounts ON created = account "                                                                  \
      "WHERE grp = (SELECT created FROM groups WHERE uuid = ?1) AND joined > ?2 ORDER BY joined LIMIT ?3")   \
    X(SEARCH_MEMBERS, true,                                                                                  \
      "SELECT " ACCOUNT_ROW "WHERE created IN (SELECT rowid FROM found WHERE found MATCH ?1 AND rowid > ?2 " \
      "AND " IS_LISTED("found.rowid") "ORDER BY rowid LIMIT ?3) ORDER BY created")                           \
    X(MEMBER_ACCOUNTS, true,                                                                                 \
      "SELECT " ACCOUNT_ROW                                                                                  \
      "WHERE +created > ?2 AND created IN (SELECT account FROM membership WHERE grp = ?1 "                   \
      "UNION ALL SELECT account FROM user_room_members WHERE room = ?1 AND joined > 0) ORDER BY created")    \
    X(MEMBER, true,                                                                                          \
      "SELECT joined, muted, moderator, restarted, locks FROM membership WHERE account = ?1 AND grp = ?2")   \
    X(MEMBER_COUNT, true, "SELECT count(*) FROM membership WHERE account = ?1 AND grp > 0")                  \
    X(MEMBER_ADD, false,                                                                                     \
      "INSERT INTO membership (account, grp, joined, muted, moderator, after_id, locks, of_guest) "          \
      "VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, " OF_GUEST ") "                                                   \
      "ON CONFLICT DO UPDATE SET muted = ?4, moderator = ?5, locks = ?7")                                    \
    X(MEMBER_REMOVE, false, "DELETE FROM membership WHERE account = ?1 AND grp = ?2")                        \
    X(MEMBER_LEAVES, false,                                                                                  \
      "UPDATE groups SET members = members - 1 WHERE created IN (SELECT grp FROM membership WHERE account "  \
      "= ?1)")                                                                                               \
    X(MEMBER_FORGET, false, "DELETE FROM membership WHERE account = ?1")
