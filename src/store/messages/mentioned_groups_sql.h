// The column and the statements behind mentioned_groups.h. statements.h includes this file.
#pragma once

#define MENTIONED_GROUPS_MIGRATION "ALTER TABLE messages ADD COLUMN mentioned_groups BLOB;"

// Access check: ?1 is the user, and ?2 says whether that user may look up others, which a guest never may.
#define MENTIONABLE_GROUPS                                                                                   \
    "FROM accounts a CROSS JOIN groups g WHERE a.uuid = ?1 AND ((?2 AND NOT a.guest) OR a.admin "            \
    "OR EXISTS (SELECT 1 FROM membership WHERE account = a.created AND grp = g.created)) "

#define MENTIONED_GROUP_STATEMENTS(X)                                                                        \
    X(MENTIONABLE_GROUP, true, "SELECT g.uuid " MENTIONABLE_GROUPS "AND g.fold = ?3")                        \
    X(MENTIONABLE_GROUPS_BEGINNING, true,                                                                    \
      "SELECT g.name " MENTIONABLE_GROUPS                                                                    \
      "AND g.fold >= ?3 AND g.fold < ?3 || char(0x10ffff) ORDER BY g.fold LIMIT ?4")                         \
    X(GROUP_MEMBERS_IN_ROOM, true,                                                                           \
      "SELECT uuid FROM membership m CROSS JOIN accounts ON created = m.account "                            \
      "WHERE m.grp = (SELECT created FROM groups WHERE uuid = ?1) AND (?2 = 0 "                              \
      "OR EXISTS (SELECT 1 FROM membership WHERE account = m.account AND grp = ?2) "                         \
      "OR EXISTS (SELECT 1 FROM user_room_members WHERE account = m.account AND room = ?2 AND joined > 0)) " \
      "AND " NOT_SHUT)
