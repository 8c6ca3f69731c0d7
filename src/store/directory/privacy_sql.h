// The prepared statements of privacy.c, for the list in statements.h. The condition `creator <> 1` lets SQLite use
// the partial index accounts_creator.
#pragma once

#define OF_CREATOR "WHERE creator = ?1 AND creator <> 1 "

#define PRIVACY_STATEMENTS(X)                                                                                \
    X(CREATOR, true, "SELECT creator FROM accounts WHERE uuid = ?1")                                         \
    X(CREATOR_COUNT, true, "SELECT count(*) FROM accounts " OF_CREATOR)                                      \
    X(CREATOR_VISITORS, true,                                                                                \
      "SELECT count(*) FROM accounts WHERE creator IN (0, 2) AND creator <> 1 AND created > ?1")             \
    X(CREATOR_ACCOUNTS, true, "SELECT " ACCOUNT_ROW OF_CREATOR "ORDER BY created LIMIT ?2")
