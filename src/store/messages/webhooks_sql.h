// The SQL of webhooks.c. Only statements.h includes this file.
#pragma once

#define WEBHOOK_MIGRATION                                                                                    \
    "ALTER TABLE accounts ADD COLUMN bot INTEGER NOT NULL DEFAULT 0;"                                        \
    "ALTER TABLE requests ADD COLUMN bot INTEGER NOT NULL DEFAULT 0;"                                        \
    "CREATE TABLE webhooks (" /* The columns are the fields of struct webhook. */                            \
    "  created INTEGER PRIMARY KEY,"                                                                         \
    "  version INTEGER NOT NULL,"                                                                            \
    "  uuid BLOB NOT NULL UNIQUE CHECK (length(uuid) = 16),"                                                 \
    "  name TEXT NOT NULL UNIQUE COLLATE NOCASE,"                                                            \
    "  created_ms INTEGER NOT NULL,"                                                                         \
    "  configured_by BLOB,"                                                                                  \
    "  pause INTEGER NOT NULL,"                                                                              \
    "  room BLOB,"                                                                                           \
    "  bot BLOB," /* It is NULL for an outgoing webhook. */                                                  \
    "  secret BLOB NOT NULL UNIQUE CHECK (length(secret) = 32),"                                             \
    "  url TEXT NOT NULL"                                                                                    \
    ") STRICT;"                                                                                              \
    "CREATE INDEX webhooks_room ON webhooks (room);"

#define WEBHOOK_ROW                                                                                          \
    "SELECT created, version, uuid, name, created_ms, configured_by, pause, room, bot, "                     \
    "secret, url "                                                                                           \
    "FROM webhooks "

#define WEBHOOK_STATEMENTS(X)                                                                                \
    X(WEBHOOK, true, WEBHOOK_ROW "WHERE uuid = ?1")                                                          \
    X(WEBHOOK_NAMED, true, WEBHOOK_ROW "WHERE name = ?1")                                                    \
    X(WEBHOOK_INCOMING, true, WEBHOOK_ROW "WHERE secret = ?1 AND bot IS NOT NULL")                           \
    X(WEBHOOKS, true, WEBHOOK_ROW "ORDER BY created")                                                        \
    X(WEBHOOKS_OF_ROOM, true, WEBHOOK_ROW "WHERE room = ?1 ORDER BY created")                                \
    X(WEBHOOKS_COUNT, true, "SELECT count(*) FROM webhooks")                                                 \
    X(WEBHOOK_ADD, false,                                                                                    \
      "INSERT INTO webhooks VALUES (?1, ?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10) ON CONFLICT DO "            \
      "NOTHING")                                                                                             \
    X(WEBHOOK_MODIFY, false,                                                                                 \
      "UPDATE webhooks SET version = ?2, configured_by = ?3, pause = ?4, url = ?5 WHERE created = ?1")       \
    X(WEBHOOK_DELETE, false, "DELETE FROM webhooks WHERE created = ?1")                                      \
    X(WEBHOOKS_REVOKE, false,                                                                                \
      "UPDATE webhooks SET pause = ?2, version = ?3 WHERE configured_by = ?1 AND bot IS NULL AND pause = 0") \
    X(WEBHOOKS_OF_OUTSIDERS_PAUSE, false,                                                                    \
      "UPDATE webhooks SET pause = ?2, version = ?3 WHERE room = ?1 AND bot IS NULL AND pause = 0 "          \
      "AND NOT EXISTS (SELECT 1 FROM accounts a, user_rooms u, user_room_members m "                         \
      "WHERE a.uuid = configured_by AND u.uuid = ?1 AND m.account = a.created AND m.room = u.id "            \
      "AND m.joined > 0)")                                                                                   \
    X(WEBHOOKS_RESTORE, false, "UPDATE webhooks SET pause = ?1 WHERE bot IS NULL AND pause = 0")
