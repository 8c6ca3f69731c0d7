// The tables and SQL statements of files (files.h). Only statements.h includes this file.
#pragma once

// `role` is an enum file_role, and `place` orders the files of a message. `since_ms` is the elapsed time from which
// the file ages. It is NULL until the next tick, because that tick also adds the time before the upload. `confidential`
// applies only while the file is unattached.
//
// `deleted_files` is local to a node. It names the files whose bytes have yet to be unlinked.
#define FILES_MIGRATION                                                                                      \
    "CREATE TABLE files ("                                                                                   \
    "  id BLOB PRIMARY KEY,"                                                                                 \
    "  uploader BLOB NOT NULL,"                                                                              \
    "  name TEXT NOT NULL,"                                                                                  \
    "  size INTEGER NOT NULL,"                                                                               \
    "  received INTEGER NOT NULL DEFAULT 0,"                                                                 \
    "  crc INTEGER NOT NULL DEFAULT 0,"                                                                      \
    "  role INTEGER NOT NULL,"                                                                               \
    "  confidential INTEGER NOT NULL DEFAULT 1,"                                                             \
    "  message INTEGER,"                                                                                     \
    "  place INTEGER,"                                                                                       \
    "  created_ms INTEGER NOT NULL,"                                                                         \
    "  since_ms INTEGER"                                                                                     \
    ") STRICT, WITHOUT ROWID;"                                                                               \
    "CREATE INDEX files_message ON files (message, place) WHERE message IS NOT NULL;"                        \
    "CREATE INDEX files_uploader ON files (uploader, size, id) WHERE role < 2;"                              \
    "CREATE INDEX files_unattached ON files (uploader, id) WHERE role = 0;"                                  \
    "CREATE INDEX files_age ON files (role, since_ms, id);"                                                  \
    "CREATE TABLE file_usage ("                                                                              \
    "  uploader BLOB PRIMARY KEY,"                                                                           \
    "  count INTEGER NOT NULL,"                                                                              \
    "  bytes INTEGER NOT NULL"                                                                               \
    ") STRICT, WITHOUT ROWID;"                                                                               \
    "CREATE INDEX file_usage_bytes ON file_usage (bytes, uploader);"                                         \
    "CREATE TABLE deleted_files (id BLOB PRIMARY KEY) STRICT, WITHOUT ROWID;"                                \
    "ALTER TABLE history ADD COLUMN files INTEGER NOT NULL DEFAULT 0;"                                       \
    "ALTER TABLE history ADD COLUMN file_bytes INTEGER NOT NULL DEFAULT 0;"

#define FILES_DIGEST_QUERIES                                                                                 \
    "SELECT * FROM files ORDER BY id", "SELECT * FROM file_usage ORDER BY uploader",                         \
        "SELECT files, file_bytes FROM history"

// The messages of a deleted room await their removal, so a room counts as confidential unless it is known not to be.
#define FILE_IS_CONFIDENTIAL                                                                                 \
    "iif(f.role = 0, f.confidential, EXISTS (SELECT 1 FROM messages m WHERE m.id = f.message "               \
    "AND m.room <> 0 AND NOT EXISTS (SELECT 1 FROM groups g WHERE g.created = m.room) "                      \
    "AND NOT EXISTS (SELECT 1 FROM user_rooms u WHERE u.id = m.room AND u.private_since = 0)))"
#define FILE_COLUMNS                                                                                         \
    "f.id, f.uploader, f.name, f.size, f.received, f.crc, f.role, f.message, "                               \
    "f.created_ms, " FILE_IS_CONFIDENTIAL " "
#define FILE_SELECT "SELECT " FILE_COLUMNS "FROM files f "

#define FILE_STATEMENTS(X)                                                                                   \
    X(FILE, true, FILE_SELECT "WHERE id = ?1")                                                               \
    X(FILES, true, FILE_SELECT "WHERE id > ?1 ORDER BY id LIMIT ?2")                                         \
    X(FILES_OF_MESSAGE, true, FILE_SELECT "WHERE message = ?1 ORDER BY place")                               \
    X(FILES_OF_UPLOADER, true,                                                                               \
      FILE_SELECT "INDEXED BY files_uploader WHERE uploader = ?1 AND role < 2 AND (size, id) < (?2, ?3) "    \
                  "AND NOT (?4 AND " FILE_IS_CONFIDENTIAL ") ORDER BY size DESC, id DESC LIMIT ?5")          \
    X(FILES_UNATTACHED, false,                                                                               \
      FILE_SELECT "INDEXED BY files_unattached WHERE uploader = ?1 AND role = 0 ORDER BY id")                \
    X(FILES_UNATTACHED_COUNT, false,                                                                         \
      "SELECT count(*) FROM files INDEXED BY files_unattached WHERE uploader = ?1 AND role = 0")             \
    X(FILES_UNWRITTEN, true,                                                                                 \
      "SELECT coalesce(sum(size - received), 0) FROM files INDEXED BY files_unattached WHERE role = 0")      \
    X(FILE_OLDEST, true, "SELECT since_ms FROM files WHERE role = ?1 ORDER BY since_ms LIMIT 1")             \
    X(FILE_EXPIRED, false, FILE_SELECT "WHERE role = ?1 AND since_ms <= ?2 ORDER BY since_ms, id LIMIT 1")   \
    X(LOSS_OF_FILES, true, "SELECT 0, count(*) FROM files WHERE role = 1 AND coalesce(since_ms, ?2) <= ?1")  \
    X(FILES_START_AGEING, false, "UPDATE files SET since_ms = ?2 WHERE role = ?1 AND since_ms IS NULL")      \
    X(FILE_ADD, false,                                                                                       \
      "INSERT INTO files (id, uploader, name, size, role, created_ms, confidential) "                        \
      "VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)")                                                                 \
    X(FILE_ADVANCE, false, "UPDATE files SET received = ?2, crc = ?3 WHERE id = ?1")                         \
    X(FILE_ATTACH, false,                                                                                    \
      "UPDATE files SET role = 1, message = ?3, place = ?4, since_ms = NULL "                                \
      "WHERE id = ?1 AND uploader = ?2 AND role = 0 AND received = size")                                    \
    X(FILE_DELETE, false, "DELETE FROM files WHERE id = ?1")                                                 \
    X(FILE_USAGE, true, "SELECT count, bytes FROM file_usage WHERE uploader = ?1")                           \
    X(FILE_UPLOADERS, true,                                                                                  \
      "SELECT uploader, count, bytes FROM file_usage WHERE (bytes, uploader) < (?1, ?2) "                    \
      "ORDER BY bytes DESC, uploader DESC LIMIT ?3")                                                         \
    X(FILE_USAGE_CHANGE, false,                                                                              \
      "INSERT INTO file_usage (uploader, count, bytes) VALUES (?1, ?2, ?3) "                                 \
      "ON CONFLICT (uploader) DO UPDATE SET count = count + ?2, bytes = bytes + ?3")                         \
    X(FILE_USAGE_DROP, false, "DELETE FROM file_usage WHERE uploader = ?1 AND count = 0")                    \
    X(FILE_MESSAGE_TIME, true, "SELECT at_ms FROM messages WHERE id = ?1")                                   \
    X(DELETED_FILES, true, "SELECT id FROM deleted_files WHERE id > ?1 ORDER BY id LIMIT ?2")                \
    X(FILE_IS_KNOWN, true,                                                                                   \
      "SELECT 1 FROM files WHERE id = ?1 UNION ALL SELECT 1 FROM deleted_files WHERE id = ?1")               \
    X(DELETED_FILE_ADD, false, "INSERT OR IGNORE INTO deleted_files (id) VALUES (?1)")                       \
    X(DELETED_FILE_DROP, false, "DELETE FROM deleted_files WHERE id = ?1")
