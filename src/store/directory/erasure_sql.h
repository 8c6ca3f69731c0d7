// The SQL statements of an erasure (erasure.h). Only statements.h includes this file.
//
// An erasure is rare, so it scans the change log and the stored responses. Indexes would slow down every change.
#pragma once

// The kinds of FAMILY_ACCOUNT and FAMILY_CREDENTIAL. Other events of a member have the name of a group or a room.
#define EVENT_IS_OF_ACCOUNT    "(uuid = ?1 AND kind IN (1, 2, 3, 8))"
#define EVENT_IS_OF_CREDENTIAL "kind IN (36, 37, 38)"

// The messages that readers can see. The query continues with further conditions on `m`, `r` and `u`.
#define VISIBLE_MESSAGES                                                                                     \
    "messages m JOIN rooms r ON r.id = m.room JOIN usage u ON u.author = m.author "                          \
    "WHERE m.kind = 1 AND m.id > max(r.cleared, r.expired) AND NOT " MESSAGE_IS_PURGED " "

// The logins of the accounts from which an import took the login of account ?1. It shortens a login to 55 characters.
#define PREDECESSOR_LOGINS                                                                                   \
    "(SELECT group_concat(p.login, ' ') FROM accounts a JOIN accounts p "                                    \
    "ON p.fold > substr(a.fold, 1, 55) || '.former' AND p.fold < substr(a.fold, 1, 55) || '.former:' "       \
    "WHERE a.uuid = ?1 AND p.uuid <> ?1)"

#define ERASURE_STATEMENTS(X)                                                                                \
    X(ERASURE_NAMES, true,                                                                                   \
      "SELECT login, name FROM accounts WHERE uuid = ?1 UNION ALL SELECT * FROM "                            \
      "(SELECT ifnull(login, ''), name FROM changes WHERE " EVENT_IS_OF_ACCOUNT " "                          \
      "ORDER BY clock DESC LIMIT 1) "                                                                        \
      "UNION ALL SELECT '', '' FROM usage WHERE uuid = ?1 "                                                  \
      "UNION ALL SELECT '', '' FROM rooms WHERE a = ?1 OR b = ?1")                                           \
    X(ERASURE_COUNTS, true,                                                                                  \
      "SELECT (SELECT count(*) FROM " VISIBLE_MESSAGES "AND u.uuid = ?1), "                                  \
      "(SELECT count FROM reaction_totals JOIN accounts ON created = account WHERE uuid = ?1), "             \
      "(SELECT count FROM file_usage WHERE uploader = ?1), " PREDECESSOR_LOGINS)                             \
    X(ERASURE_RECEIVED, true,                                                                                \
      "SELECT count(*), sum((SELECT count(*) FROM files WHERE message = m.id)) FROM " VISIBLE_MESSAGES       \
      "AND m.room IN (SELECT id FROM rooms WHERE a = ?1 OR b = ?1) AND u.uuid <> ?1")                        \
    X(ERASURE_HIDDEN_REPLIES, true,                                                                          \
      "SELECT count(*) FROM " VISIBLE_MESSAGES "AND u.uuid <> ?1 AND m.thread IS NOT NULL "                  \
      "AND NOT ifnull(m.in_room, 0) AND (m.room, m.thread) IN "                                              \
      "(SELECT m.room, m.id FROM " VISIBLE_MESSAGES "AND u.uuid = ?1)")                                      \
    X(ERASURE_LOGINS, true,                                                                                  \
      "SELECT login FROM (SELECT login, version AS clock FROM accounts WHERE uuid = ?1 UNION ALL "           \
      "SELECT login, clock FROM changes WHERE " EVENT_IS_OF_ACCOUNT " AND login NOT NULL) "                  \
      "GROUP BY login ORDER BY max(clock) DESC")                                                             \
    /* The last column is an enum room_name_kind. */                                                         \
    X(ERASURE_ROOM_NAMES, true,                                                                              \
      "SELECT fold, name, uuid, 0 FROM groups UNION ALL "                                                    \
      "SELECT fold, substr(name, 2), uuid, 1 FROM user_rooms UNION ALL "                                     \
      "SELECT fold, substr(name, 2), NULL, 2 FROM room_names")                                               \
    X(ERASURE_OF_CONVERSATIONS, false,                                                                       \
      "UPDATE rooms SET cleared = ?2, lost = ?2, clearing = 1 WHERE a = ?1 OR b = ?1")                       \
    X(ERASURE_OF_EVENTS, false,                                                                              \
      "UPDATE changes SET login = NULL, "                                                                    \
      "name = iif(member IS NULL OR " EVENT_IS_OF_CREDENTIAL ", '', name) "                                  \
      "WHERE " EVENT_IS_OF_ACCOUNT " OR member = ?1")                                                        \
    /* Nodes trim the change log at different times, so only its rows after ?2 may decide anything. */       \
    X(ERASURE_OF_RESPONSES, false,                                                                           \
      "UPDATE requests SET login = lower(hex(?1)), name = iif(uuid = ?1, '', name), email = '', "            \
      "created_from = '', attributes = '' WHERE login <> '' AND "                                            \
      "(uuid = ?1 OR clock IN (SELECT clock FROM changes WHERE clock > ?2 AND member = ?1))")                \
    /* The event LOGIN_RELEASE has no UUID. */                                                               \
    X(ERASURE_OF_RELEASES, false,                                                                            \
      "UPDATE changes SET login = NULL WHERE kind = 41 AND "                                                 \
      "login IN (SELECT login FROM changes WHERE clock > ?2 AND " EVENT_IS_OF_ACCOUNT ")")                   \
    /* The name index keeps deleted words until its segments are merged. This merges up to 4,096 pages. */   \
    X(ERASURE_OF_WORDS, false, "INSERT INTO found (found, rank) VALUES ('merge', -4096)")
