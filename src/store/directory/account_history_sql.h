// The table and the SQL statements of account histories (account_history.h). Only statements.h includes this file.
#pragma once

// `account` is accounts.created, and `number` orders the rows of one account. `network` is the address_key of `address`,
// and `until_ms` is elapsed time. The other columns are the fields of struct account_event. An account has a few hundred
// rows at most, so queries scan them.
#define ACCOUNT_HISTORY_MIGRATION                                                                            \
    "CREATE TABLE account_history (account INTEGER NOT NULL, number INTEGER NOT NULL, "                      \
    "kind INTEGER NOT NULL, actor INTEGER NOT NULL, actor_id BLOB, address TEXT NOT NULL, "                  \
    "network BLOB NOT NULL, variant INTEGER NOT NULL, subject TEXT NOT NULL, value TEXT NOT NULL, "          \
    "previous TEXT NOT NULL, first_ms INTEGER NOT NULL, at_ms INTEGER NOT NULL, count INTEGER NOT NULL, "    \
    "until_ms INTEGER NOT NULL, PRIMARY KEY (account, number)) STRICT, WITHOUT ROWID;"                       \
    "CREATE INDEX account_history_until ON account_history (until_ms);"

#define ACCOUNT_HISTORY_DIGEST_QUERIES "SELECT * FROM account_history ORDER BY account, number"

#define NEXT_EVENT_NUMBER "(SELECT ifnull(max(number), 0) + 1 FROM account_history WHERE account = ?1)"
// Adds an event to the latest of its similar rows, if there are at least ?12 of them.
#define FOLD_EVENT(condition)                                                                                \
    "UPDATE account_history SET number = " NEXT_EVENT_NUMBER ", count = count + 1, address = ?5, "           \
    "value = ?9, at_ms = ?10, until_ms = ?11 WHERE account = ?1 AND number = "                               \
    "(SELECT iif(count(*) >= ?12, max(number), NULL) FROM account_history WHERE account = ?1 AND "           \
    "kind = ?2 AND actor = ?3 AND actor_id IS ?4 AND network = ?6 AND variant = ?7 AND subject = "           \
    "?8" condition ")"

// FOLD_EVENT and ACCOUNT_EVENT_ADD share their first eleven parameters. Actor 2 is ACTOR_ADMIN.
#define ACCOUNT_HISTORY_STATEMENTS(X)                                                                        \
    X(ACCOUNT_EVENTS, true,                                                                                  \
      "SELECT number, kind, actor, variant, count, first_ms, at_ms, actor_id, "                              \
      "ifnull(iif(actor = 2, (SELECT login FROM accounts WHERE uuid = actor_id), "                           \
      "(SELECT label FROM tokens WHERE id = actor_id)), ''), address, subject, value, previous "             \
      "FROM account_history WHERE account = (SELECT created FROM accounts WHERE uuid = ?1) "                 \
      "AND number < ?2 AND +until_ms > (SELECT elapsed_ms FROM meta) ORDER BY number DESC")                  \
    X(ACCOUNT_EVENT_FOLD, false, FOLD_EVENT(" AND at_ms / 86400000 = ?10 / 86400000"))                       \
    X(ACCOUNT_SIGN_IN_FOLD, false, FOLD_EVENT(""))                                                           \
    X(ACCOUNT_EVENT_ADD, false,                                                                              \
      "INSERT INTO account_history VALUES (?1, " NEXT_EVENT_NUMBER ", ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, "      \
      "?12, ?10, ?10, 1, ?11)")                                                                              \
    X(ACCOUNT_EVENT_EVICT, false,                                                                            \
      "DELETE FROM account_history WHERE account = ?1 AND number = (SELECT number FROM account_history "     \
      "WHERE account = ?1 AND kind = ?2 ORDER BY number DESC LIMIT 1 OFFSET ?3)")                            \
    X(ACCOUNT_EVENTS_DUE, false, "SELECT until_ms FROM account_history ORDER BY until_ms LIMIT 1")           \
    X(ACCOUNT_EVENTS_EXPIRE, false,                                                                          \
      "DELETE FROM account_history WHERE (account, number) IN (SELECT account, number "                      \
      "FROM account_history WHERE until_ms <= ?1 ORDER BY until_ms, account, number LIMIT ?2)")              \
    X(ACCOUNT_EVENTS_DROP, false, "DELETE FROM account_history WHERE account = ?1")                          \
    X(ACCOUNT_EVENTS_ERASE_ACTOR, false,                                                                     \
      "UPDATE account_history SET address = '', network = x'', actor_id = NULL "                             \
      "WHERE actor_id = ?1 AND actor = 2")
