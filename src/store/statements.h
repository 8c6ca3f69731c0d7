// The list of all prepared SQL statements, and the columns of an account. Only rows.h includes this file.
#pragma once

#include "store/directory/account_expiry_sql.h"
#include "store/directory/account_history_sql.h"
#include "store/directory/attributes_sql.h"
#include "store/directory/erasure_sql.h"
#include "store/directory/groups_sql.h"
#include "store/directory/guests_sql.h"
#include "store/directory/index_lists_sql.h"
#include "store/directory/lapses_sql.h"
#include "store/directory/last_active_sql.h"
#include "store/directory/privacy_sql.h"
#include "store/directory/subjects_sql.h"
#include "store/directory/unix_sql.h"
#include "store/files/avatars_sql.h"
#include "store/files/files_sql.h"
#include "store/journal_sql.h"
#include "store/messages/annotations_sql.h"
#include "store/messages/follows_sql.h"
#include "store/messages/group_rooms_sql.h"
#include "store/messages/habits_sql.h"
#include "store/messages/history_import_sql.h"
#include "store/messages/markers_sql.h"
#include "store/messages/mentioned_groups_sql.h"
#include "store/messages/message_statements.h"
#include "store/messages/missed_mail_sql.h"
#include "store/messages/moderation_sql.h"
#include "store/messages/room_preferences_sql.h"
#include "store/messages/threads_sql.h"
#include "store/messages/user_rooms_sql.h"
#include "store/messages/webhooks_sql.h"
#include "store/send_cursors_sql.h"
#include "store/signin/due_logouts_sql.h"
#include "store/signin/ended_sessions_sql.h"
#include "store/signin/logouts_sql.h"
#include "store/signin/push_sql.h"
#include "store/signin/retired_secrets_sql.h"
#include "store/signin/revoked_secrets_sql.h"
#include "store/signin/sessions_sql.h"
#include "store/signin/signin_sql.h"
#include "store/signin/signups_sql.h"

// The fields of struct account that are columns of `accounts`, and of the stored responses in `requests`.
#define ACCOUNT_FIELDS(X)                                                                                    \
    X(UUID, uuid)                                                                                            \
    X(TEXT, login)                                                                                           \
    X(TEXT, name)                                                                                            \
    X(TEXT, created_from)                                                                                    \
    X(NUMBER, created_ms)                                                                                    \
    X(NUMBER, modified_ms)                                                                                   \
    X(NATURAL, created)                                                                                      \
    X(NATURAL, version)                                                                                      \
    X(NATURAL, credential_version)                                                                           \
    X(TEXT, email)                                                                                           \
    X(FLAG, verified)                                                                                        \
    X(FLAG, disabled)                                                                                        \
    X(FLAG, admin)                                                                                           \
    X(FLAG, bot)                                                                                             \
    X(NUMBER, expires_ms)                                                                                    \
    X(NATURAL, enabled)                                                                                      \
    X(FLAG, guest)                                                                                           \
    X(FLAG, connected)                                                                                       \
    X(FLAG, lapsed)

enum {
#define ACCOUNT_COLUMN(type, name) ACCOUNT_##name,
    ACCOUNT_FIELDS(ACCOUNT_COLUMN)
#undef ACCOUNT_COLUMN
    // In a query result, these three always follow the columns of the account.
    ACCOUNT_ATTRIBUTES,
    ACCOUNT_AVATAR,
    ACCOUNT_HAS_SECRET,
    ACCOUNT_END,
    ACCOUNT_SECRET_KEY = ACCOUNT_END, // Only ACCOUNT_ROW has the columns from here on.
    ACCOUNT_SECRET_HASH,
    ACCOUNT_FOLD,
};

#define ACCOUNT_NAME(type, name)  #name ", "
#define ACCOUNT_VALUE(type, name) "?, "
#define ACCOUNT_NAMES             ACCOUNT_FIELDS(ACCOUNT_NAME)
#define ACCOUNT_COLUMNS           ACCOUNT_NAMES ATTRIBUTES_OF_ACCOUNT ", " AVATAR_OF_ACCOUNT ", "
#define ACCOUNT_VALUES            ACCOUNT_FIELDS(ACCOUNT_VALUE)
#define ACCOUNT_ROW               ACCOUNT_COLUMNS "secret_hash IS NOT NULL, secret_key, secret_hash, fold FROM accounts "

#define SEARCH_SOURCE(condition)                                                                             \
    "SELECT created, fold, name, " ATTRIBUTES_OF_ACCOUNT " FROM accounts WHERE " condition " ORDER BY "      \
    "created"
#define OUTDATED_KEYS "(SELECT value FROM json_each('[' || substr(?1, 2) || ']'))"

// A connection prepares each statement at its first use. The second column marks those that a reader may use.
#define STATEMENTS(X)                                                                                        \
    ATTRIBUTE_STATEMENTS(X)                                                                                  \
    AVATAR_STATEMENTS(X)                                                                                     \
    MISSED_MAIL_STATEMENTS(X)                                                                                \
    LAST_ACTIVE_STATEMENTS(X)                                                                                \
    RETIRED_SECRET_STATEMENTS(X)                                                                             \
    REVOKED_SECRET_STATEMENTS(X)                                                                             \
    LOGOUT_STATEMENTS(X)                                                                                     \
    ENDED_SESSION_STATEMENTS(X)                                                                              \
    DUE_LOGOUT_STATEMENTS(X)                                                                                 \
    UNIX_STATEMENTS(X)                                                                                       \
    ACCOUNT_EXPIRY_STATEMENTS(X)                                                                             \
    ACCOUNT_HISTORY_STATEMENTS(X)                                                                            \
    ERASURE_STATEMENTS(X)                                                                                    \
    FILE_STATEMENTS(X)                                                                                       \
    GROUP_STATEMENTS(X)                                                                                      \
    GUEST_STATEMENTS(X)                                                                                      \
    SUBJECT_STATEMENTS(X)                                                                                    \
    LAPSE_STATEMENTS(X)                                                                                      \
    INDEX_LIST_STATEMENTS(X)                                                                                 \
    JOURNAL_STATEMENTS(X)                                                                                    \
    MESSAGE_STATEMENTS(X)                                                                                    \
    MENTIONED_GROUP_STATEMENTS(X)                                                                            \
    HABIT_STATEMENTS(X)                                                                                      \
    HISTORY_IMPORT_STATEMENTS(X)                                                                             \
    FOLLOW_STATEMENTS(X)                                                                                     \
    THREAD_STATEMENTS(X)                                                                                     \
    ANNOTATION_STATEMENTS(X)                                                                                 \
    MARKER_STATEMENTS(X)                                                                                     \
    MODERATION_STATEMENTS(X)                                                                                 \
    PREFERENCE_STATEMENTS(X)                                                                                 \
    PRIVACY_STATEMENTS(X)                                                                                    \
    PUSH_STATEMENTS(X)                                                                                       \
    SEND_CURSOR_STATEMENTS(X)                                                                                \
    SESSION_STATEMENTS(X)                                                                                    \
    SIGNIN_STATEMENTS(X)                                                                                     \
    GROUP_ROOM_STATEMENTS(X)                                                                                 \
    USER_ROOM_STATEMENTS(X)                                                                                  \
    WEBHOOK_STATEMENTS(X)                                                                                    \
    SIGNUP_STATEMENTS(X)                                                                                     \
    X(FIND, true, "SELECT " ACCOUNT_ROW "WHERE fold = ?1")                                                   \
    X(FIND_UUID, true, "SELECT " ACCOUNT_ROW "WHERE uuid = ?1")                                              \
    X(ACCOUNTS, true, "SELECT " ACCOUNT_ROW "WHERE created > ?1 ORDER BY created LIMIT ?2")                  \
    X(SETTING, true, "SELECT key, version, modified_ms, length(value), value FROM settings WHERE key = ?1")  \
    X(SETTING_VERSION, true, "SELECT version FROM settings WHERE key = ?1")                                  \
    X(SETTINGS, true,                                                                                        \
      "SELECT key, version, modified_ms, length(value), CASE WHEN ?4 THEN value END FROM settings "          \
      "WHERE key >= ?1 AND key <> ?2 ORDER BY key LIMIT ?3")                                                 \
    X(FIND_TOKEN, true,                                                                                      \
      "SELECT id, label, created_ms, created, scopes, expires_ms FROM tokens WHERE token = ?1")              \
    X(TOKEN, true,                                                                                           \
      "SELECT id, label, created_ms, created, scopes, expires_ms, token FROM tokens WHERE id = ?1")          \
    X(TOKENS, true,                                                                                          \
      "SELECT id, label, created_ms, created, scopes, expires_ms FROM tokens WHERE created > ?1 "            \
      "ORDER BY created LIMIT ?2")                                                                           \
    X(META, true,                                                                                            \
      "SELECT epoch, clock, at_ms, accounts, settings, tokens, changes_after, requests, elapsed_ms, "        \
      "reserved, groups, sessions FROM meta")                                                                \
    X(CHANGES, true,                                                                                         \
      "SELECT clock, kind, sets, uuid, login, name, at_ms, member FROM changes WHERE clock > ?1 "            \
      "ORDER BY clock LIMIT ?2")                                                                             \
    X(REQUEST, true,                                                                                         \
      "SELECT " ACCOUNT_NAMES "attributes, " AVATAR_OF_REQUEST ", has_secret, kind, clock, at_ms, "          \
      "fingerprint FROM requests "                                                                           \
      "WHERE scope = ?1 AND key = ?2 AND (number > ?3 OR kept_ms > ?5) AND kept_ms > ?4")                    \
    X(REQUEST_FROM, true,                                                                                    \
      "SELECT clock, kind, scope, key, fingerprint FROM requests WHERE number >= ?1 ORDER BY number LIMIT "  \
      "1")                                                                                                   \
    X(SCHEMA_COOKIE, true, "PRAGMA schema_version")                                                          \
    X(SCHEMA, true, "SELECT sql FROM sqlite_schema WHERE sql NOTNULL")                                       \
    X(SNAPSHOT, true, "BEGIN")                                                                               \
    X(BEGIN, false, "BEGIN IMMEDIATE")                                                                       \
    X(COMMIT, true, "COMMIT")                                                                                \
    X(ROLLBACK, true, "ROLLBACK")                                                                            \
    X(CREATE, false,                                                                                         \
      "INSERT INTO accounts (" ACCOUNT_NAMES "fold, email_fold, secret_key, secret_hash, creator) "          \
      "VALUES (" ACCOUNT_VALUES "?, ?, ?, ?, ?) ON CONFLICT DO NOTHING")                                     \
    X(MODIFY, false,                                                                                         \
      "UPDATE accounts SET version = ?2, modified_ms = ?3, name = ?4, credential_version = ?5, "             \
      "secret_key = ?6, secret_hash = ?7 WHERE created = ?1")                                                \
    X(RENEW, false, "UPDATE accounts SET secret_key = ?2, secret_hash = ?3 WHERE created = ?1")              \
    X(RENAME, false, "UPDATE accounts SET login = ?2, fold = ?3 WHERE created = ?1")                         \
    X(RIGHTS, false, "UPDATE accounts SET disabled = ?2, admin = ?3, enabled = ?4 WHERE created = ?1")       \
    X(EMAIL, false, "UPDATE accounts SET email = ?2, email_fold = ?3, verified = ?4 WHERE created = ?1")     \
    X(DELETE, false, "DELETE FROM accounts WHERE created = ?1")                                              \
    X(EMAIL_FIND, true,                                                                                      \
      "SELECT " ACCOUNT_ROW                                                                                  \
      "WHERE email_fold = ?1 ORDER BY CASE WHEN verified THEN 0 ELSE created END LIMIT ?2")                  \
    X(ADMINS, true, "SELECT " ACCOUNT_ROW "WHERE admin ORDER BY created LIMIT ?1")                           \
    X(ADMINS_VERIFIED, true,                                                                                 \
      "SELECT " ACCOUNT_ROW "WHERE admin AND verified AND NOT disabled ORDER BY created LIMIT ?1")           \
    X(ADMINS_COUNT, true,                                                                                    \
      "SELECT count(*) FROM accounts WHERE admin AND NOT disabled AND secret_hash IS NOT NULL")              \
    X(ADMIN_OTHER, true,                                                                                     \
      "SELECT created FROM accounts WHERE admin AND NOT disabled AND secret_hash IS NOT NULL AND created "   \
      "<> ?1 LIMIT 1")                                                                                       \
    X(SEARCH, true,                                                                                          \
      "SELECT " ACCOUNT_ROW "WHERE created IN (SELECT rowid FROM found WHERE found MATCH ?1 AND rowid > ?2 " \
      "ORDER BY rowid LIMIT ?3) ORDER BY created")                                                           \
    X(SEARCH_EMAIL, true,                                                                                    \
      "SELECT " ACCOUNT_ROW "WHERE created IN (SELECT rowid FROM (SELECT rowid FROM found "                  \
      "WHERE found MATCH ?1 AND rowid > ?2 ORDER BY rowid LIMIT ?3) UNION SELECT created FROM "              \
      "(SELECT created FROM accounts INDEXED BY accounts_email WHERE email_fold IS NOT NULL AND "            \
      "instr(email_fold, ?4) AND created > ?2 AND created <= ?5 ORDER BY created LIMIT ?3)) "                \
      "ORDER BY created")                                                                                    \
    X(SEARCH_NEW, false, SEARCH_SOURCE("created > ?1 AND created <= ?2"))                                    \
    X(SEARCH_MISSING, false,                                                                                 \
      SEARCH_SOURCE("created <= ?1 AND created NOT IN (SELECT id FROM found_docsize)"))                      \
    X(SEARCH_CHANGED, false, SEARCH_SOURCE("created IN " OUTDATED_KEYS))                                     \
    X(SEARCH_ADD, false, "INSERT INTO found (rowid, words) VALUES (?1, ?2)")                                 \
    X(SEARCH_DROP, false, "DELETE FROM found WHERE rowid IN " OUTDATED_KEYS)                                 \
    X(SEARCH_TIDY, false, "INSERT INTO found (found, rank) VALUES ('merge', 64)") /* pages */                \
    X(ACCOUNT_OWNER, true, "SELECT created FROM accounts WHERE uuid = ?1")                                   \
    X(SETTING_PUT, false,                                                                                    \
      "INSERT INTO settings (key, version, modified_ms, value) VALUES (?1, ?2, ?3, ?4) "                     \
      "ON CONFLICT (key) DO UPDATE SET version = ?2, modified_ms = ?3, value = ?4")                          \
    X(SETTING_DELETE, false, "DELETE FROM settings WHERE key = ?1")                                          \
    X(TOKEN_ADD, false,                                                                                      \
      "INSERT INTO tokens (created, id, label, token, created_ms, scopes, expires_ms) "                      \
      "VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7) ON CONFLICT DO NOTHING")                                          \
    X(TOKEN_REVOKE, false, "DELETE FROM tokens WHERE id = ?1")                                               \
    X(LOG, false,                                                                                            \
      "INSERT INTO changes (clock, kind, sets, uuid, login, name, at_ms, member) "                           \
      "VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8)")                                                             \
    X(LOG_BACK, true, "SELECT clock FROM changes WHERE clock <= ?1 ORDER BY clock DESC LIMIT 1 OFFSET ?2")   \
    X(LOG_FORGET, false, "DELETE FROM changes WHERE clock <= ?1")                                            \
    X(REQUEST_KEEP, false,                                                                                   \
      "INSERT OR REPLACE INTO requests (" ACCOUNT_NAMES                                                      \
      "attributes, has_secret, number, kept_ms, scope, key, "                                                \
      "fingerprint, kind, clock, at_ms) VALUES (" ACCOUNT_VALUES "?, ?, ?, ?, ?, ?, ?, ?, ?, ?)")            \
    X(REQUEST_OLDEST, false, "SELECT number FROM requests WHERE kept_ms > ?1 ORDER BY number LIMIT 1")       \
    X(REQUEST_FORGET, false, "DELETE FROM requests WHERE number < ?1")                                       \
    X(META_KEEP, false,                                                                                      \
      "UPDATE meta SET epoch = ?1, clock = ?2, at_ms = ?3, accounts = ?4, settings = ?5, tokens = ?6, "      \
      "changes_after = ?7, requests = ?8, elapsed_ms = ?9, reserved = ?10, groups = ?11, sessions = ?12")    \
    X(RESERVED, true, "SELECT uuid, server FROM reserved WHERE fold = ?1")                                   \
    X(RESERVE, false, "INSERT INTO reserved VALUES (?1, ?2, ?3, ?4, NULL) ON CONFLICT DO NOTHING")           \
    X(RELEASE, false, "DELETE FROM reserved WHERE fold = ?1 AND uuid = ?2")                                  \
    X(RESERVED_FORGET, false, "DELETE FROM reserved")                                                        \
    X(RESERVED_END, false, "DELETE FROM reserved WHERE until_ms <= ?1")                                      \
    X(RESERVED_BEGIN, false, "UPDATE reserved SET until_ms = ?1 + lasts_ms WHERE until_ms IS NULL")
