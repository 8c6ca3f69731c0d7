// The SQL statements of due_logouts.c. Only statements.h includes this file.
#pragma once

#define DUE_LOGOUT_WITH_KEY                                                                                  \
    "FROM logouts WHERE app = ?1 AND at_ms = ?2 AND account = ?3 AND sid = ?4 AND due = 1"

// The index continues with the primary key, so `due` must be a part of the order for SQLite to need no sorting.
#define DUE_LOGOUT_STATEMENTS(X)                                                                             \
    X(DUE_LOGOUT_APP, true,                                                                                  \
      "SELECT app, at_ms FROM logouts WHERE due AND app < coalesce(?1, "                                     \
      "x'ffffffffffffffffffffffffffffffffff') "                                                              \
      "ORDER BY app DESC, at_ms DESC LIMIT 1")                                                               \
    X(DUE_LOGOUT_NEXT, true,                                                                                 \
      "SELECT at_ms, account, sid FROM logouts WHERE due AND app = ?1 "                                      \
      "AND (at_ms, account, due, sid) < (?2, ?3, 1, ?4) "                                                    \
      "ORDER BY at_ms DESC, account DESC, due DESC, sid DESC LIMIT 1")                                       \
    X(OVERDUE_LOGOUT_NEXT, true,                                                                             \
      "SELECT at_ms, account, sid FROM (SELECT * FROM logouts WHERE due AND app = ?1 "                       \
      "AND (at_ms, account, due, sid) > (?2, ?3, 1, ?4) ORDER BY at_ms, account, due, sid LIMIT 1) "         \
      "WHERE until_ms <= (SELECT elapsed_ms FROM meta)")                                                     \
    X(DUE_LOGOUT, true, "SELECT 1 " DUE_LOGOUT_WITH_KEY)                                                     \
    X(DUE_LOGOUT_DELETE, false, "DELETE " DUE_LOGOUT_WITH_KEY)                                               \
    X(LOGOUT_FAILURES, true,                                                                                 \
      "SELECT uuid, name, EXISTS (SELECT 1 FROM logouts WHERE due AND app = uuid) "                          \
      "FROM send_cursors CROSS JOIN apps ON uuid = id WHERE error != '' ORDER BY name")
