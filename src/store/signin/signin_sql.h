// The tables and prepared statements of single sign-on. schema.c, statements.h and digest.c insert these lists
// into their own. Columns named `account` hold `accounts.created`, and `created` is a database revision.
#pragma once

#define SIGNIN_MIGRATION                                                                                     \
    "CREATE TABLE apps ("                                                                                    \
    "  created INTEGER PRIMARY KEY,"                                                                         \
    "  version INTEGER NOT NULL,"                                                                            \
    "  uuid BLOB NOT NULL UNIQUE CHECK (length(uuid) = 16),"                                                 \
    "  name TEXT NOT NULL UNIQUE,"                                                                           \
    "  secret BLOB NOT NULL CHECK (length(secret) = 32)," /* digest */                                       \
    "  secret_version INTEGER NOT NULL,"                                                                     \
    "  created_ms INTEGER NOT NULL,"                                                                         \
    "  modified_ms INTEGER NOT NULL,"                                                                        \
    "  flags INTEGER NOT NULL," /* a copy from `settings`, for queries */                                    \
    "  settings BLOB NOT NULL"  /* see wire/app.c */                                                         \
    ") STRICT;"                                                                                              \
    "CREATE TABLE keys ("                                                                                    \
    "  created INTEGER NOT NULL,"                                                                            \
    "  kind INTEGER NOT NULL,"                                                                               \
    "  id BLOB NOT NULL CHECK (length(id) = 16),"                                                            \
    "  signs_from_ms INTEGER NOT NULL,"                                                                      \
    "  withdrawn_ms INTEGER NOT NULL,"                                                                       \
    "  bytes BLOB NOT NULL,"                                                                                 \
    "  PRIMARY KEY (created, kind)"                                                                          \
    ") STRICT;"                                                                                              \
    "CREATE TABLE credentials ("                                                                             \
    "  number INTEGER PRIMARY KEY,"                                                                          \
    "  id BLOB NOT NULL UNIQUE CHECK (length(id) = 16),"                                                     \
    "  account INTEGER NOT NULL,"                                                                            \
    "  kind INTEGER NOT NULL,"                                                                               \
    "  label TEXT NOT NULL,"                                                                                 \
    "  lookup BLOB NOT NULL CHECK (length(lookup) = 32),"                                                    \
    "  revision INTEGER NOT NULL,"                                                                           \
    "  added_ms INTEGER NOT NULL,"                                                                           \
    "  data BLOB NOT NULL,"                                                                                  \
    "  UNIQUE (lookup, kind)"                                                                                \
    ") STRICT;"                                                                                              \
    "CREATE INDEX credentials_account ON credentials (account, kind);"                                       \
    "CREATE TABLE token_scopes ("                                                                            \
    "  token BLOB NOT NULL PRIMARY KEY," /* tokens.id */                                                     \
    "  grp BLOB"                         /* groups.uuid, or NULL for everyone */                             \
    ") STRICT, WITHOUT ROWID;"                                                                               \
    "CREATE TABLE former_logins ("                                                                           \
    "  freed INTEGER PRIMARY KEY," /* database revision */                                                   \
    "  fold TEXT NOT NULL UNIQUE,"                                                                           \
    "  login TEXT NOT NULL,"                                                                                 \
    "  uuid BLOB NOT NULL CHECK (length(uuid) = 16),"                                                        \
    "  freed_ms INTEGER NOT NULL"                                                                            \
    ") STRICT;"                                                                                              \
    "CREATE TABLE used_ids ("                                                                                \
    "  id BLOB NOT NULL PRIMARY KEY,"                                                                        \
    "  until_ms INTEGER" /* elapsed time, or NULL until the next tick */                                     \
    ") STRICT, WITHOUT ROWID;"                                                                               \
    "CREATE INDEX used_ids_until ON used_ids (until_ms);"                                                    \
    "ALTER TABLE sessions ADD COLUMN factors INTEGER NOT NULL DEFAULT 0;"                                    \
    "ALTER TABLE sessions ADD COLUMN mailed_to TEXT;"                                                        \
    "ALTER TABLE sessions ADD COLUMN app BLOB;" /* Only grants use this column and the following ones. */    \
    "ALTER TABLE sessions ADD COLUMN parent BLOB;"                                                           \
    "ALTER TABLE sessions ADD COLUMN scopes INTEGER;"                                                        \
    "ALTER TABLE sessions ADD COLUMN generation INTEGER;"                                                    \
    "ALTER TABLE sessions ADD COLUMN auth_ms INTEGER;"                                                       \
    "ALTER TABLE sessions ADD COLUMN refreshed_ms INTEGER;"                                                  \
    "CREATE INDEX sessions_app ON sessions (app) WHERE app IS NOT NULL;"                                     \
    "CREATE INDEX sessions_parent ON sessions (parent) WHERE parent IS NOT NULL;"

// `sessions.passkey` is the ID of the passkey behind a session or grant. It is NULL if that is unknown.
#define PASSKEY_MIGRATION                                                                                    \
    "ALTER TABLE credentials ADD COLUMN suspended INTEGER NOT NULL DEFAULT 0;"                               \
    "ALTER TABLE sessions ADD COLUMN passkey BLOB;"

// Selects the app passwords whose `data` is the UUID of their application (credential_is_for_app).
#define CREDENTIAL_IS_FOR_APP "kind = 4 AND length(data) = 16"
#define SITE_PASSWORDS_MIGRATION                                                                             \
    "CREATE INDEX credentials_app ON credentials (data) WHERE " CREDENTIAL_IS_FOR_APP ";"

// `reserved` is NULL in the rows that were written below batch level 28, which are all reserved. The migration fills in
// nothing, because the nodes of a cluster run it at different revisions.
#define DELETED_ACCOUNTS_MIGRATION                                                                           \
    "ALTER TABLE former_logins ADD COLUMN reserved INTEGER;"                                                 \
    "CREATE INDEX former_logins_uuid ON former_logins (uuid);"                                               \
    "CREATE TABLE deleted_accounts ("                                                                        \
    "  uuid BLOB NOT NULL PRIMARY KEY CHECK (length(uuid) = 16),"                                            \
    "  freed INTEGER NOT NULL" /* the revision of the deletion, as in former_logins */                       \
    ") STRICT, WITHOUT ROWID;"

#define SIGNIN_DIGEST_QUERIES                                                                                \
    "SELECT * FROM apps ORDER BY created", "SELECT * FROM keys ORDER BY created, kind",                      \
        "SELECT * FROM credentials ORDER BY number", "SELECT * FROM token_scopes ORDER BY token",            \
        "SELECT * FROM former_logins ORDER BY freed", "SELECT * FROM used_ids ORDER BY id",                  \
        "SELECT * FROM deleted_accounts ORDER BY uuid"

#define APP_ROW                                                                                              \
    "uuid, name, secret, secret_version, created, version, created_ms, modified_ms, settings FROM apps "
#define CREDENTIAL_ROW                                                                                       \
    "id, uuid, kind, label, lookup, revision, added_ms, data, suspended FROM credentials "                   \
    "JOIN accounts ON created = account "
#define GRANT_SID              "coalesce(sid, parent)"
#define GRANT_SPENT_GENERATION "coalesce(spent_generation, max(generation - 1, 0))"
#define GRANT_SPENT_MS         "coalesce(spent_ms, refreshed_ms)"
#define GRANT_ROW                                                                                            \
    ACCOUNT_COLUMNS                                                                                          \
    "secret_hash IS NOT NULL, id, app, parent, scopes, factors, generation, auth_ms, "                       \
    "made_ms, refreshed_ms, lasts_ms, address, " GRANT_SID ", " GRANT_SPENT_GENERATION ", " GRANT_SPENT_MS   \
    " FROM sessions JOIN accounts ON created = account "

// Each row has a name, whether read-only connections prepare the statement, and the SQL.
#define SIGNIN_STATEMENTS(X)                                                                                 \
    X(APP, true, "SELECT " APP_ROW "WHERE uuid = ?1")                                                        \
    X(APP_NAMED, true, "SELECT " APP_ROW "WHERE name = ?1 COLLATE NOCASE")                                   \
    X(APPS, true, "SELECT " APP_ROW "WHERE created > ?1 ORDER BY created LIMIT ?2")                          \
    X(APPS_FLAGGED, true, "SELECT " APP_ROW "WHERE flags & ?1")                                              \
    X(IS_MEMBER, true,                                                                                       \
      "SELECT 1 FROM membership WHERE account = ?1 AND grp = (SELECT created FROM groups WHERE uuid = ?2)")  \
    X(GROUP_NAMES_OF, true,                                                                                  \
      "SELECT name FROM membership JOIN groups ON created = grp WHERE account = ?1 AND grp > 0 ORDER BY "    \
      "grp")                                                                                                 \
    X(APPS_ANY, true, "SELECT 1 FROM apps LIMIT 1")                                                          \
    X(APPS_COUNT, false, "SELECT count(*) FROM apps")                                                        \
    X(APP_ADD, false,                                                                                        \
      "INSERT INTO apps VALUES (?1, ?1, ?2, ?3, ?4, ?1, ?5, ?5, ?6, ?7) ON CONFLICT DO NOTHING")             \
    X(APP_MODIFY, false,                                                                                     \
      "UPDATE apps SET version = ?2, modified_ms = ?3, flags = ?4, settings = ?5 WHERE created = ?1")        \
    X(APP_SECRET, false,                                                                                     \
      "UPDATE apps SET version = ?2, secret_version = ?2, modified_ms = ?3, secret = ?4 WHERE created = ?1") \
    X(APP_DELETE, false, "DELETE FROM apps WHERE created = ?1")                                              \
    X(UNVERIFIED, true,                                                                                      \
      "SELECT count(*), count(email_fold) FROM (SELECT email_fold, verified, disabled, guest "               \
      "FROM accounts LIMIT ?1) WHERE NOT verified AND NOT disabled AND NOT guest")                           \
    X(UNVERIFIED_MEMBERS, true, /* ?2 is a list of group UUIDs, and ?3 counts only guests. */                \
      "SELECT count(*), count(email_fold) FROM accounts WHERE NOT verified AND NOT disabled AND "            \
      "(guest OR NOT ?3) AND created IN (SELECT account "                                                    \
      "FROM groups CROSS JOIN membership ON grp = groups.created WHERE instr(?2, groups.uuid) LIMIT ?1)")    \
    X(GROUP_HAS_GUESTS, true,                                                                                \
      "SELECT 1 FROM membership INDEXED BY membership_guests "                                               \
      "WHERE of_guest AND grp = (SELECT created FROM groups WHERE uuid = ?1)")                               \
    X(TOKEN_SCOPE, true,                                                                                     \
      "SELECT s.token, grp FROM tokens LEFT JOIN token_scopes s ON s.token = id WHERE id = ?1")              \
    X(TOKEN_SCOPE_ADD, false, "INSERT OR REPLACE INTO token_scopes VALUES (?1, ?2)")                         \
    X(TOKEN_SCOPE_DROP, false, "DELETE FROM token_scopes WHERE token = ?1")                                  \
    X(FORMER_LOGIN, true, "SELECT login, uuid, reserved IS NOT 0 FROM former_logins WHERE fold = ?1")        \
    X(FORMER_LOGIN_ANY, false, "SELECT 1 FROM former_logins LIMIT 1")                                        \
    /* Unless ?7 is NULL, it limits the rows of the account, and the row of another account stays. */        \
    X(FORMER_LOGIN_ADD, false,                                                                               \
      "INSERT OR REPLACE INTO former_logins SELECT ?1, ?2, ?3, ?4, ?5, ?6 WHERE ?7 IS NULL OR "              \
      "((SELECT count(*) FROM former_logins WHERE uuid = ?4) < ?7 "                                          \
      "AND NOT EXISTS (SELECT 1 FROM former_logins WHERE fold = ?2))")                                       \
    /* A restore has no revision for the row, so `freed` is negative. `reserved` is 2 for LOST_ACCOUNT. */   \
    X(FORMER_LOGIN_RESERVE, false,                                                                           \
      "INSERT OR REPLACE INTO former_logins "                                                                \
      "VALUES ((SELECT ifnull(min(freed), 0) - 1 FROM former_logins WHERE freed < 0), ?1, ?2, ?3, ?4, ?5)")  \
    X(LOST_ACCOUNT, true,                                                                                    \
      "SELECT uuid FROM former_logins f WHERE fold = ?1 AND reserved = 2 "                                   \
      "AND NOT EXISTS (SELECT 1 FROM accounts WHERE uuid = f.uuid) "                                         \
      "AND NOT EXISTS (SELECT 1 FROM deleted_accounts WHERE uuid = f.uuid)")                                 \
    X(LOST_ACCOUNT_KEEP_ONLY, false,                                                                         \
      "UPDATE former_logins SET reserved = 1 WHERE uuid = ?1 AND reserved = 2 AND fold != ?2")               \
    X(ACCOUNT_LOGINS, true,                                                                                  \
      "SELECT login FROM accounts WHERE uuid = ?1 "                                                          \
      "UNION ALL SELECT login FROM former_logins WHERE uuid = ?1")                                           \
    X(FORMER_LOGINS_ERASE, false, "DELETE FROM former_logins WHERE uuid = ?1 AND reserved = 0")              \
    X(DELETED_ACCOUNT, true,                                                                                 \
      "SELECT ifnull(login, '') FROM deleted_accounts d LEFT JOIN former_logins USING (freed) WHERE d.uuid " \
      "= ?1 "                                                                                                \
      "UNION ALL SELECT login FROM former_logins WHERE uuid = ?1 AND reserved IS NULL "                      \
      "AND NOT EXISTS (SELECT 1 FROM accounts WHERE uuid = ?1)")                                             \
    X(DELETED_ACCOUNT_ADD, false, "INSERT OR REPLACE INTO deleted_accounts VALUES (?1, ?2)")                 \
    X(DELETED_ACCOUNT_DROP, false, "DELETE FROM deleted_accounts WHERE uuid = ?1")                           \
    X(DELETED_ACCOUNT_RELEASE, false,                                                                        \
      "DELETE FROM deleted_accounts WHERE (uuid, freed) = (SELECT uuid, freed FROM former_logins WHERE "     \
      "fold = ?1)")                                                                                          \
    X(FORMER_LOGIN_DROP, false, "DELETE FROM former_logins WHERE fold = ?1")                                 \
    X(KEYS, true,                                                                                            \
      "SELECT id, kind, created, signs_from_ms, withdrawn_ms, bytes FROM keys WHERE withdrawn_ms > ?1 "      \
      "ORDER BY created, kind")                                                                              \
    X(KEY_ADD, false, "INSERT INTO keys VALUES (?1, ?2, ?3, ?4, ?5, ?6)")                                    \
    X(KEYS_WITHDRAW, false,                                                                                  \
      "UPDATE keys SET withdrawn_ms = min(withdrawn_ms, ?3) WHERE kind = ?1 AND created <= ?2")              \
    X(KEYS_PURGE, false, "DELETE FROM keys WHERE withdrawn_ms <= ?1")                                        \
    X(CREDENTIAL, true, "SELECT " CREDENTIAL_ROW "WHERE id = ?1")                                            \
    X(CREDENTIAL_FIND, true, "SELECT " CREDENTIAL_ROW "WHERE lookup = ?1 AND kind = ?2")                     \
    X(CREDENTIAL_OF_KIND, true, "SELECT " CREDENTIAL_ROW "WHERE uuid = ?1 AND kind = ?2")                    \
    X(CREDENTIALS, true, "SELECT " CREDENTIAL_ROW "WHERE uuid = ?1 ORDER BY number")                         \
    X(CREDENTIAL_KINDS, true,                                                                                \
      "SELECT kind, count(*) FROM credentials WHERE account = (SELECT created FROM accounts WHERE uuid = "   \
      "?1) "                                                                                                 \
      "GROUP BY kind")                                                                                       \
    X(CREDENTIAL_ADD, false,                                                                                 \
      "INSERT INTO credentials VALUES (NULL, ?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, 0) ON CONFLICT DO NOTHING")     \
    X(CREDENTIAL_DROP, false, "DELETE FROM credentials WHERE account = ?1 AND id = ?2")                      \
    X(CREDENTIALS_DROP, false, /* ?2 has a bit for each kind, and ?3 is a list of IDs to keep. */            \
      "DELETE FROM credentials WHERE account = ?1 AND (1 << kind) & ?2 AND NOT instr(?3, id)")               \
    X(CREDENTIALS_OF_APP_DROP, false, "DELETE FROM credentials WHERE data = ?1 AND " CREDENTIAL_IS_FOR_APP)  \
    X(CREDENTIAL_VERSION, false, "UPDATE accounts SET credential_version = ?2 WHERE created = ?1")           \
    X(PASSKEYS_SUSPEND, false, "UPDATE credentials SET suspended = 1 WHERE account = ?1 AND kind = ?2")      \
    X(PASSKEY_RESUME, false, "UPDATE credentials SET suspended = 0 WHERE id = ?1 AND suspended")             \
    X(SESSION_PASSKEY, false, "UPDATE sessions SET passkey = ?2 WHERE id = ?1")                              \
    X(PASSKEY_SESSIONS_END, false, "DELETE " SESSIONS_WITHOUT_PASSKEY RETURNING_ENDED)                       \
    X(SESSIONS_LOSE_FACTORS, false,                                                                          \
      "UPDATE sessions SET factors = factors & ~?2 WHERE account = ?1 AND factors & ?2")                     \
    X(ADDRESS_VERIFY, false, "UPDATE OR IGNORE accounts SET verified = 1 WHERE created = ?1")                \
    X(GRANT, true, "SELECT " GRANT_ROW "WHERE id = ?1 AND app IS NOT NULL AND NOT disabled")                 \
    X(GRANTS, true, "SELECT " GRANT_ROW "WHERE uuid = ?1 AND +app IS NOT NULL ORDER BY number")              \
    X(GRANT_ADD, false,                                                                                      \
      "INSERT INTO sessions (id, secret, kind, account, client, address, made_ms, refreshed_ms, lasts_ms, "  \
      "app, parent, scopes, factors, auth_ms, for_site, generation, passkey, sid) "                          \
      "VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?7, ?8, ?9, ?10, ?11, ?12, ?13, ?14, 0, "                         \
      "(SELECT passkey FROM sessions WHERE id = ?10), (SELECT sid FROM sessions WHERE id = ?10)) "           \
      "ON CONFLICT DO NOTHING")                                                                              \
    X(GRANT_REFRESH, false,                                                                                  \
      "UPDATE sessions SET generation = ?2, refreshed_ms = ?3, until_ms = NULL, "                            \
      "spent_generation = iif(?4, " GRANT_SPENT_GENERATION ", NULL), "                                       \
      "spent_ms = iif(?4, " GRANT_SPENT_MS ", NULL) WHERE id = ?1")                                          \
    X(GRANTS_MOST, false,                                                                                    \
      "DELETE FROM sessions WHERE number IN (SELECT number FROM sessions WHERE account = ?1 AND +app = ?2 "  \
      "AND id <> ?3 ORDER BY refreshed_ms DESC, number DESC LIMIT -1 OFFSET ?4)")                            \
    X(GRANTS_OF_APP_END, false, "DELETE FROM sessions WHERE app = ?1")                                       \
    X(GRANTS_SIGN_OUT, false, "DELETE FROM sessions WHERE parent = ?1 AND NOT scopes & ?2")                  \
    X(GRANTS_INHERIT, false,                                                                                 \
      "UPDATE sessions SET parent = ?2, sid = (SELECT sid FROM sessions WHERE id = ?2) "                     \
      "WHERE parent = ?1 AND account = ?3")                                                                  \
    X(SESSION_SID, false, "UPDATE sessions SET sid = ?2 WHERE id = ?1")                                      \
    X(SESSION_BY_SID, true,                                                                                  \
      "SELECT " SESSION_ROW "WHERE (id = ?1 OR sid = ?1) AND kind = 1 AND NOT disabled")                     \
    X(SESSION_BY_ID, true, "SELECT " SESSION_ROW "WHERE id = ?1 AND NOT disabled")                           \
    X(SESSION_DETAILS, false, "UPDATE sessions SET factors = factors | ?2, mailed_to = ?3 WHERE id = ?1")    \
    X(SESSIONS_END_OTHERS, false, "DELETE FROM sessions WHERE account = ?1 AND id <> ?2" RETURNING_ENDED)    \
    X(LINK_RECENT, false,                                                                                    \
      "SELECT 1 FROM sessions WHERE account = ?1 AND client = ?2 AND made_ms > ?3 AND kind = ?4")            \
    X(LINKS_OTHERS_END, false,                                                                               \
      "DELETE FROM sessions WHERE account = ?1 AND client = ?2 AND kind = ?3 AND id != ?4")                  \
    X(LINKS_MAILED_END, false, "DELETE FROM sessions WHERE account = ?1 AND mailed_to IS NOT NULL")          \
    X(USED, true, "SELECT 1 FROM used_ids WHERE id = ?1")                                                    \
    X(USED_ADD, false, "INSERT INTO used_ids VALUES (?1, NULL) ON CONFLICT DO NOTHING")                      \
    X(USED_OVER, false, "DELETE FROM used_ids WHERE until_ms <= ?1")                                         \
    X(USED_BEGIN, false, "UPDATE used_ids SET until_ms = ?1 WHERE until_ms IS NULL")
