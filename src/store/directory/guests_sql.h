// The columns and the SQL statements for guests (guests.h). Only statements.h includes this file.
#pragma once

// Each membership repeats its account's state in `of_guest`, so that an index alone counts a room's enabled guests.
#define GUESTS_MIGRATION                                                                                     \
    "ALTER TABLE accounts ADD COLUMN guest INTEGER NOT NULL DEFAULT 0;"                                      \
    "ALTER TABLE requests ADD COLUMN guest INTEGER NOT NULL DEFAULT 0;"                                      \
    "ALTER TABLE membership ADD COLUMN of_guest INTEGER NOT NULL DEFAULT 0;"                                 \
    "ALTER TABLE user_room_members ADD COLUMN of_guest INTEGER NOT NULL DEFAULT 0;"                          \
    "CREATE INDEX accounts_guest ON accounts (created, disabled) WHERE guest;"                               \
    "CREATE INDEX membership_guests ON membership (grp, of_guest) WHERE of_guest;"                           \
    "CREATE INDEX user_room_members_guests ON user_room_members (room, of_guest, joined) "                   \
    "WHERE of_guest AND joined > 0;"

// The condition of account_is_everybody, for the innermost table `accounts` of a query.
#define EVERYBODY "(" NOT_SHUT " AND NOT guest) "

// The value of `of_guest` for the account whose `created` is ?1: 0, or 1 for an enabled or lapsed guest, or else 2.
#define OF_GUEST "(SELECT guest * (2 - " NOT_SHUT ") FROM accounts WHERE created = ?1)"

#define ENABLED_GUESTS_IN_GROUP                                                                              \
    "FROM membership INDEXED BY membership_guests WHERE grp = ?1 AND of_guest AND of_guest = 1"
#define ENABLED_GUESTS_IN_ROOM                                                                               \
    "FROM user_room_members INDEXED BY user_room_members_guests "                                            \
    "WHERE room = ?1 AND of_guest AND of_guest = 1 AND joined > 0"

#define GUEST_STATEMENTS(X)                                                                                  \
    X(GUESTS_ENABLED, true, "SELECT 1 FROM accounts INDEXED BY accounts_guest WHERE guest AND " NOT_SHUT)    \
    /* The second column is true for a user room. ?3 is the UUID of General. */                              \
    X(NEXT_MODERATED_ROOM, true,                                                                             \
      "SELECT * FROM (SELECT ifnull(g.uuid, ?3) AS place, 0 FROM accounts a CROSS JOIN membership "          \
      "ON account = a.created LEFT JOIN groups g ON g.created = grp WHERE a.uuid = ?1 AND moderator "        \
      "UNION ALL SELECT r.uuid, 1 FROM accounts a CROSS JOIN user_room_members ON account = a.created "      \
      "CROSS JOIN user_rooms r ON r.id = room WHERE a.uuid = ?1 AND moderator) "                             \
      "WHERE place > ?2 ORDER BY place LIMIT 1")                                                             \
    X(GUEST_PUT, false, "UPDATE accounts SET guest = ?2, enabled = ?3 WHERE created = ?1")                   \
    X(GUEST_IN_GROUPS, false,                                                                                \
      "UPDATE membership SET of_guest = " OF_GUEST ", moderator = 0 WHERE account = ?1")                     \
    X(GUEST_IN_ROOMS, false,                                                                                 \
      "UPDATE user_room_members SET of_guest = " OF_GUEST ", moderator = 0, locks = locks & ~?2 "            \
      "WHERE account = ?1")                                                                                  \
    X(GUESTS_OF_ROOM, true,                                                                                  \
      "SELECT iif(name = '', login, name), (SELECT count(*) " ENABLED_GUESTS_IN_GROUP ") + "                 \
      "(SELECT count(*) " ENABLED_GUESTS_IN_ROOM ") FROM (SELECT account " ENABLED_GUESTS_IN_GROUP           \
      " UNION ALL SELECT account " ENABLED_GUESTS_IN_ROOM                                                    \
      ") CROSS JOIN accounts ON created = account LIMIT ?2")                                                 \
    X(KNOWS, true,                                                                                           \
      "SELECT 1 FROM accounts r CROSS JOIN accounts o ON o.uuid = ?2 WHERE r.uuid = ?1 AND (?1 = ?2 "        \
      "OR (?3 AND EXISTS (SELECT 1 FROM rooms WHERE (a = ?1 AND b = ?2) OR (a = ?2 AND b = ?1))) "           \
      "OR EXISTS (SELECT 1 FROM membership x CROSS JOIN membership y ON y.account = o.created AND "          \
      "y.grp = x.grp WHERE x.account = r.created AND x.grp > 0) "                                            \
      "OR (r.guest AND EXISTS (SELECT 1 FROM user_room_members x CROSS JOIN user_room_members y "            \
      "ON y.account = o.created AND y.room = x.room CROSS JOIN user_rooms u ON u.id = x.room "               \
      "WHERE x.account = r.created AND x.joined > 0 AND y.joined > 0 AND (?3 OR u.private_since = 0))))")
