// The schema and its history. Opening a database brings it to the newest version, row by row; a version,
// once released, is never edited: a change is a new row.
#include "store/internal.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/startup_step.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

#define APPLICATION_ID 0x48524c44 // "HRLD", in the header of the file

// A version can have several rows, because C limits a string to 4,095 characters.
static const struct {
    int version;
    const char *sql;
    int (*fill)(struct store *store, struct err *err); // what SQL cannot; NULL: nothing
} migrations[] = {
    {1, "CREATE TABLE meta ("
        "  id INTEGER PRIMARY KEY CHECK (id = 1)," // one row
        "  clock INTEGER NOT NULL CHECK (clock >= 0)"
        ") STRICT;"
        "INSERT INTO meta (id, clock) VALUES (1, 0);"
        "CREATE TABLE accounts ("
        "  uuid BLOB NOT NULL PRIMARY KEY CHECK (length(uuid) = 16),"
        "  login TEXT NOT NULL,"
        "  fold TEXT NOT NULL UNIQUE," // the login without case: here logins are unique
        "  name TEXT NOT NULL,"
        "  created_from TEXT NOT NULL,"
        "  created_ms INTEGER NOT NULL,"
        "  modified_ms INTEGER NOT NULL,"
        "  credential_version INTEGER NOT NULL,"
        "  secret_key BLOB NOT NULL CHECK (length(secret_key) = 32),"
        "  secret_hash TEXT NOT NULL"
        ") STRICT;"},
    // Changes other than creating, settings, tokens, the change log, requests. Until here nothing but
    // creations had happened, so the accounts in their order are the history.
    {2,
     "CREATE TABLE meta_2 ("
     "  id INTEGER PRIMARY KEY CHECK (id = 1),"
     "  epoch INTEGER NOT NULL,"
     "  clock INTEGER NOT NULL CHECK (clock >= 0),"
     "  at_ms INTEGER NOT NULL,"                          // replicated time
     "  accounts INTEGER NOT NULL CHECK (accounts >= 0)," // how many there are
     "  settings INTEGER NOT NULL CHECK (settings >= 0),"
     "  tokens INTEGER NOT NULL CHECK (tokens >= 0),"
     "  changes_after INTEGER NOT NULL," // the log has all changes after this clock
     "  requests INTEGER NOT NULL"       // the number of the last one
     ") STRICT;"
     "INSERT INTO meta_2 SELECT 1, 1, clock,"
     "  coalesce((SELECT max(0, max(created_ms)) FROM accounts), 0),"
     "  (SELECT count(*) FROM accounts), 0, 0, iif(clock = (SELECT count(*) FROM accounts), max(0, clock - "
     "1000000), clock), 0 FROM meta;"
     "DROP TABLE meta;"
     "ALTER TABLE meta_2 RENAME TO meta;"

     "CREATE TABLE accounts_2 ("
     "  created INTEGER PRIMARY KEY," // event clock of its creation: rows lie in the order they came
     "  version INTEGER NOT NULL,"    // event clock of its last change
     "  uuid BLOB NOT NULL CHECK (length(uuid) = 16),"
     "  login TEXT NOT NULL,"
     "  fold TEXT NOT NULL," // the login without case
     "  name TEXT NOT NULL,"
     "  created_from TEXT NOT NULL,"
     "  created_ms INTEGER NOT NULL,"
     "  modified_ms INTEGER NOT NULL,"
     "  credential_version INTEGER NOT NULL,"
     "  secret_key BLOB CHECK (length(secret_key) = 32)," // both or none
     "  secret_hash TEXT CHECK ((secret_hash IS NULL) = (secret_key IS NULL))"
     ") STRICT;"
     "INSERT INTO accounts_2 SELECT row_number() OVER (ORDER BY rowid), row_number() OVER (ORDER BY rowid),"
     "  uuid, login, fold, name, created_from, created_ms, modified_ms, credential_version,"
     "  iif(secret_hash = '', NULL, secret_key), nullif(secret_hash, '') FROM accounts ORDER BY rowid;"
     "DROP TABLE accounts;"
     "ALTER TABLE accounts_2 RENAME TO accounts;"
     "CREATE UNIQUE INDEX accounts_uuid ON accounts (uuid);"
     "CREATE UNIQUE INDEX accounts_fold ON accounts (fold);" // here logins are unique

     "CREATE TABLE settings ("
     "  key TEXT NOT NULL PRIMARY KEY,"
     "  version INTEGER NOT NULL," // event clock of its last change
     "  modified_ms INTEGER NOT NULL,"
     "  value BLOB NOT NULL"
     ") STRICT;"
     "CREATE TABLE tokens ("
     "  created INTEGER PRIMARY KEY," // event clock
     "  id BLOB NOT NULL UNIQUE CHECK (length(id) = 16),"
     "  label TEXT NOT NULL,"
     "  token BLOB NOT NULL UNIQUE CHECK (length(token) = 32)," // digest
     "  created_ms INTEGER NOT NULL"
     ") STRICT;"
     "CREATE TABLE changes ("
     "  clock INTEGER PRIMARY KEY,"
     "  kind INTEGER NOT NULL,"
     "  sets INTEGER NOT NULL,"
     "  uuid BLOB,"
     "  login TEXT,"
     "  name TEXT NOT NULL,"
     "  at_ms INTEGER NOT NULL"
     ") STRICT;"
     "INSERT INTO changes SELECT created, 1, 0, uuid, login, name, created_ms FROM accounts"
     "  WHERE created > (SELECT changes_after FROM meta);"
     "CREATE TABLE requests ("
     "  number INTEGER PRIMARY KEY,"
     "  kept_ms INTEGER NOT NULL," // replicated time when it was done
     "  scope BLOB NOT NULL,"
     "  key TEXT NOT NULL,"
     "  fingerprint BLOB NOT NULL,"
     "  kind INTEGER NOT NULL," // from here on: the answer
     "  clock INTEGER NOT NULL,"
     "  at_ms INTEGER NOT NULL,"
     "  version INTEGER NOT NULL,"
     "  uuid BLOB NOT NULL,"
     "  login TEXT NOT NULL,"
     "  name TEXT NOT NULL,"
     "  created_from TEXT NOT NULL,"
     "  created_ms INTEGER NOT NULL,"
     "  modified_ms INTEGER NOT NULL,"
     "  created INTEGER NOT NULL,"
     "  credential_version INTEGER NOT NULL,"
     "  has_secret INTEGER NOT NULL"
     ") STRICT;"
     "CREATE UNIQUE INDEX requests_key ON requests (scope, key);"},
    // Requests age by elapsed time (until here by replicated time, which a wrong clock could move); and where in the
    // journal of a cluster the roll stands.
    {3, "ALTER TABLE meta ADD COLUMN elapsed_ms INTEGER NOT NULL DEFAULT 0;"
        "UPDATE requests SET kept_ms = kept_ms - (SELECT at_ms FROM meta);"
        "CREATE TABLE journal ("
        "  id INTEGER PRIMARY KEY CHECK (id = 1)," // one row
        "  identity TEXT NOT NULL,"                // empty: there is none
        "  revision INTEGER NOT NULL"
        ") STRICT;"
        "INSERT INTO journal VALUES (1, '', 0);"
        "CREATE TABLE slots ("
        "  member TEXT NOT NULL,"
        "  slot INTEGER NOT NULL,"
        "  version INTEGER NOT NULL,"
        "  PRIMARY KEY (member, slot)"
        ") STRICT, WITHOUT ROWID;"},
    // Names that an account is going to have, while other servers are asked for them.
    {4, "ALTER TABLE meta ADD COLUMN reserved INTEGER NOT NULL DEFAULT 0;" // how many there are
        "CREATE TABLE reserved ("
        "  fold TEXT NOT NULL PRIMARY KEY,"
        "  uuid BLOB NOT NULL CHECK (length(uuid) = 16)," // the account's
        "  server TEXT NOT NULL,"                         // on the stream
        "  lasts_ms INTEGER NOT NULL,"
        "  until_ms INTEGER" // elapsed time; NULL: it begins with the next tick
        ") STRICT, WITHOUT ROWID;"
        "CREATE INDEX reserved_until ON reserved (until_ms);"},
    // People: who may, who belongs together, by which words they are found, who is signed in. Columns are added, so that
    // no row is written.
    {5,
     "ALTER TABLE accounts ADD COLUMN email TEXT NOT NULL DEFAULT '';"
     "ALTER TABLE accounts ADD COLUMN email_fold TEXT;" // without case; NULL: none
     "ALTER TABLE accounts ADD COLUMN verified INTEGER NOT NULL DEFAULT 0;"
     "ALTER TABLE accounts ADD COLUMN disabled INTEGER NOT NULL DEFAULT 0;"
     "ALTER TABLE accounts ADD COLUMN admin INTEGER NOT NULL DEFAULT 0;"
     "ALTER TABLE accounts ADD COLUMN enabled INTEGER NOT NULL DEFAULT 0;" // event clock
     // One that is verified is nobody else's, and the first that is found.
     "CREATE UNIQUE INDEX accounts_email ON accounts (email_fold, CASE WHEN verified THEN 0 ELSE created END)"
     "  WHERE email_fold IS NOT NULL;"
     "CREATE INDEX accounts_admin ON accounts (created) WHERE admin;"
     "ALTER TABLE requests ADD COLUMN email TEXT NOT NULL DEFAULT '';"
     "ALTER TABLE requests ADD COLUMN verified INTEGER NOT NULL DEFAULT 0;"
     "ALTER TABLE requests ADD COLUMN disabled INTEGER NOT NULL DEFAULT 0;"
     "ALTER TABLE requests ADD COLUMN admin INTEGER NOT NULL DEFAULT 0;"
     "ALTER TABLE requests ADD COLUMN enabled INTEGER NOT NULL DEFAULT 0;"
     "ALTER TABLE changes ADD COLUMN member BLOB;"
     "ALTER TABLE meta ADD COLUMN groups INTEGER NOT NULL DEFAULT 0;" // how many there are
     "ALTER TABLE meta ADD COLUMN sessions INTEGER NOT NULL DEFAULT 0;"
     "CREATE TABLE groups ("
     "  created INTEGER PRIMARY KEY," // event clock
     "  version INTEGER NOT NULL,"
     "  uuid BLOB NOT NULL UNIQUE CHECK (length(uuid) = 16),"
     "  name TEXT NOT NULL,"
     "  fold TEXT NOT NULL UNIQUE,"
     "  speakers BLOB CHECK (length(speakers) = 16)," // another group's uuid; NULL: all members
     "  created_ms INTEGER NOT NULL,"
     "  modified_ms INTEGER NOT NULL,"
     "  members INTEGER NOT NULL DEFAULT 0" // how many
     ") STRICT;"
     "CREATE TABLE membership ("
     "  account INTEGER NOT NULL," // both: `created`
     "  grp INTEGER NOT NULL,"
     "  joined INTEGER NOT NULL," // event clock
     "  muted INTEGER NOT NULL,"
     "  PRIMARY KEY (account, grp)"
     ") STRICT, WITHOUT ROWID;"
     "CREATE UNIQUE INDEX membership_joined ON membership (grp, joined);"
     "CREATE TABLE sessions ("
     "  number INTEGER PRIMARY KEY,"
     "  id BLOB NOT NULL UNIQUE CHECK (length(id) = 16),"
     "  secret BLOB NOT NULL UNIQUE CHECK (length(secret) = 32)," // digest
     "  kind INTEGER NOT NULL,"
     "  account INTEGER NOT NULL," // its `created`
     "  client TEXT NOT NULL,"
     "  address TEXT NOT NULL,"
     "  made_ms INTEGER NOT NULL,"
     "  lasts_ms INTEGER NOT NULL,"
     "  until_ms INTEGER" // elapsed time; NULL: it begins with the next tick
     ") STRICT;"
     "CREATE INDEX sessions_account ON sessions (account, kind);"
     "CREATE INDEX sessions_until ON sessions (until_ms);"
     // Beginnings of as many letters as SEARCH_LETTERS are looked up; longer ones are gathered. Words are what search.c
     // makes: nothing but blanks lies between them.
     "CREATE VIRTUAL TABLE found USING fts5 (words, content='', contentless_delete=1, detail=none,"
     "  tokenize=\"ascii tokenchars '!\"\"#$%&''()*+,-./:;<=>?@[\\]^_`{|}~'\","
     "  prefix='1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16');"
     // Of as many parts one is made, four times as many as usual: less is written again.
     "INSERT INTO found (found, rank) VALUES ('automerge', 16);"},
    {6, SIGNIN_MIGRATION},
    // Stored room messages (messages.h, rooms.h).
    {7,
     "ALTER TABLE membership ADD COLUMN moderator INTEGER NOT NULL DEFAULT 0;"
     // The last message ID when the account joined, or at `restarted`.
     "ALTER TABLE membership ADD COLUMN after_id INTEGER NOT NULL DEFAULT 0;"
     "CREATE TABLE history (" // The single row holds struct history_state.
     "  id INTEGER PRIMARY KEY CHECK (id = 1),"
     "  last_id INTEGER NOT NULL DEFAULT 0,"
     "  generation_began INTEGER NOT NULL DEFAULT 0,"
     "  row_count INTEGER NOT NULL DEFAULT 0,"
     "  bytes INTEGER NOT NULL DEFAULT 0,"
     "  stored INTEGER NOT NULL DEFAULT 0,"
     "  evicted INTEGER NOT NULL DEFAULT 0,"
     "  markers INTEGER NOT NULL DEFAULT 0,"
     "  upgraded INTEGER NOT NULL"
     ") STRICT;"
     "INSERT INTO history (id, upgraded) SELECT 1, user_version > 0 FROM pragma_user_version;"
     "CREATE TABLE rooms ("
     "  id INTEGER PRIMARY KEY," // See rooms.c.
     "  group_uuid BLOB,"
     "  a BLOB," // The accounts of a direct room. `a` wrote first.
     "  b BLOB,"
     "  live_only INTEGER NOT NULL DEFAULT 0,"
     "  past_all INTEGER NOT NULL DEFAULT 0,"
     "  max_age_ms INTEGER NOT NULL DEFAULT 0,"
     "  oldest_ms INTEGER," // No message is older than this elapsed time. NULL means that the room is empty.
     "  lost INTEGER NOT NULL DEFAULT 0,"
     "  cleared INTEGER NOT NULL DEFAULT 0,"       // The messages up to this ID were deleted in bulk.
     "  clearing INTEGER NOT NULL DEFAULT 0,"      // Some of their rows remain to be removed.
     "  imported_clock INTEGER NOT NULL DEFAULT 0" // The highest `clock` of an imported message.
     ") STRICT;"
     "CREATE UNIQUE INDEX rooms_a ON rooms (a, b) WHERE a IS NOT NULL;"
     "CREATE INDEX rooms_b ON rooms (b) WHERE b IS NOT NULL;"
     "CREATE INDEX rooms_lost ON rooms (lost);"
     "CREATE INDEX rooms_clearing ON rooms (id) WHERE clearing;"
     "CREATE INDEX rooms_own_age ON rooms (oldest_ms + max_age_ms) WHERE max_age_ms > 0 AND oldest_ms IS NOT "
     "NULL;"
     "CREATE INDEX rooms_default_age ON rooms (oldest_ms) WHERE max_age_ms = 0 AND oldest_ms IS NOT NULL;"
     "INSERT INTO rooms (id, group_uuid, past_all) VALUES (0, x'ffffffffffffffffffffffffffffffff', 1);"
     "CREATE TABLE messages ("
     "  id INTEGER PRIMARY KEY,"
     "  room INTEGER NOT NULL,"
     "  author INTEGER NOT NULL,"
     "  kind INTEGER NOT NULL," // enum message_kind
     "  imported INTEGER NOT NULL,"
     "  clock INTEGER NOT NULL,"
     "  at_ms INTEGER NOT NULL,"
     "  elapsed_ms INTEGER NOT NULL,"
     "  edited_ms INTEGER NOT NULL,"
     "  target INTEGER," // The message that a notice is about.
     "  origin TEXT,"    // With `number`, the name that an imported message has kept.
     "  number INTEGER NOT NULL,"
     "  key BLOB,"
     "  fingerprint INTEGER,"
     "  body BLOB"
     ") STRICT;"
     // Unread counts need only this index, and none of the scattered rows.
     "CREATE INDEX messages_room ON messages (room, id, author, kind, clock);"
     "CREATE INDEX messages_author ON messages (author);"
     "CREATE UNIQUE INDEX messages_key ON messages (key) WHERE key IS NOT NULL;"
     "CREATE UNIQUE INDEX messages_name ON messages (origin, number) WHERE origin IS NOT NULL AND target IS "
     "NULL;"
     "CREATE TABLE usage ("          // A row outlives its account.
     "  author INTEGER PRIMARY KEY," // The account's `created`, or a negative number if it was unknown.
     "  bytes INTEGER NOT NULL,"
     "  uuid BLOB NOT NULL"
     ") STRICT;"
     "CREATE INDEX usage_bytes ON usage (bytes);"
     "CREATE INDEX usage_uuid ON usage (uuid);"
     "CREATE TABLE purges (" // Bulk deletions by author. Finished ones stay, to keep out imports.
     "  number INTEGER PRIMARY KEY,"
     "  author INTEGER NOT NULL,"
     "  room INTEGER," // NULL means all rooms.
     "  until INTEGER NOT NULL,"
     "  progress INTEGER" // The last ID examined, or NULL when finished.
     ") STRICT;"
     "CREATE INDEX purges_pending ON purges (author) WHERE progress IS NOT NULL;"
     "CREATE TABLE reads ("
     "  account INTEGER NOT NULL,"
     "  room INTEGER NOT NULL,"
     "  id INTEGER NOT NULL,"
     "  serial INTEGER NOT NULL," // The value of history.markers when the marker last advanced.
     "  PRIMARY KEY (account, room)"
     ") STRICT, WITHOUT ROWID;"
     "CREATE INDEX reads_room ON reads (room);"
     "CREATE INDEX reads_serial ON reads (serial);"},
    // The state behind batch level 7. The nodes of a cluster migrate at different revisions, so a change of an
    // earlier level must leave every new column at the value that this migration gives it.
    {8,
     "ALTER TABLE tokens ADD COLUMN scopes INTEGER NOT NULL DEFAULT 0;" PASSKEY_MIGRATION
     // The revision of the last re-enabling without the flag `revised`, which hides the earlier messages, or 0.
     "ALTER TABLE membership ADD COLUMN restarted INTEGER NOT NULL DEFAULT 0;"
     "UPDATE membership SET restarted = a.enabled FROM accounts a "
     "WHERE a.created = account AND a.enabled > joined;"
     // Earlier application names have no capitals, so they are already unique in this way.
     "CREATE UNIQUE INDEX IF NOT EXISTS apps_name ON apps (name COLLATE NOCASE);"},
    // Who created each account (enum creator), behind batch level 8. The index leaves out CREATOR_ADMIN.
    {9, "ALTER TABLE accounts ADD COLUMN creator INTEGER NOT NULL DEFAULT 0;"
        "CREATE INDEX accounts_creator ON accounts (creator) WHERE creator <> 1;"},
    // The search index of messages (message_index.h). It is local to a node, which fills it in the background.
    {10,
     "CREATE TABLE signatures (room INTEGER NOT NULL, first INTEGER NOT NULL, entries BLOB NOT NULL) STRICT;"
     "CREATE UNIQUE INDEX signatures_room ON signatures (room, first);"
     "CREATE TABLE signatures_until (format TEXT NOT NULL, id INTEGER NOT NULL) STRICT;" // one row
     "INSERT INTO signatures_until VALUES ('', 0);"},
    // Expired messages are hidden before their rows are removed (messages/expiry.c), behind batch level 9.
    {11,
     "ALTER TABLE history ADD COLUMN hides_expired INTEGER NOT NULL DEFAULT 0;"
     "ALTER TABLE history ADD COLUMN expired_rows INTEGER NOT NULL DEFAULT 0;"
     "ALTER TABLE rooms ADD COLUMN expired INTEGER NOT NULL DEFAULT 0;" // The rows up to this ID have expired.
     "ALTER TABLE rooms ADD COLUMN next_removal INTEGER;" // No expired row has a lower ID. NULL: none remains.
     "CREATE INDEX rooms_next_removal ON rooms (next_removal) WHERE next_removal IS NOT NULL;"},
    // User attributes (wire/user_attributes.h) and extended settings of applications (wire/app.c), behind batch level 10.
    {12, "CREATE TABLE attributes ("
         "  account INTEGER NOT NULL," // the account's `created`
         "  field TEXT NOT NULL,"
         "  value TEXT NOT NULL,"
         "  PRIMARY KEY (account, field)"
         ") STRICT, WITHOUT ROWID;"
         "ALTER TABLE requests ADD COLUMN attributes TEXT NOT NULL DEFAULT '';"},
    // The tables behind batch level 11.
    {13, PREFERENCES_MIGRATION},
    {13, SEND_CURSORS_MIGRATION},
    {13, ANNOTATIONS_MIGRATION},
    {13, USER_ROOMS_MIGRATION},
    {13, WEBHOOK_MIGRATION},
    {13, PUSH_MIGRATION},
    // The tables behind batch level 12.
    {14, FILES_MIGRATION},
    {14, AVATARS_MIGRATION},
    // The columns behind batch level 13.
    {15, SESSION_LIFETIMES_MIGRATION},
    // The index behind batch level 14.
    {16, SITE_PASSWORDS_MIGRATION},
    // Indexes the accounts with half-width or full-width forms again, because search_fold replaces those. The digest
    // does not cover the words of the index, so this needs no batch level.
    {17, "DELETE FROM found WHERE rowid IN "
         "(SELECT created FROM accounts WHERE fold || name GLOB '*[\uff01-\uffee]*');"},
    // Batch level 15 changes no table. This version keeps nodes without that level from joining.
    // It also indexes the names with a curly apostrophe again.
    {18,
     "DELETE FROM found WHERE rowid IN (SELECT created FROM accounts WHERE instr(fold || name, '\u2019'));"},
    // The state behind batch level 16.
    {19, MODERATION_MIGRATION},
    {20, "CREATE INDEX accounts_disabled ON accounts (disabled) WHERE disabled;"},
    // The tables behind batch level 17.
    {20, SIGNUP_MIGRATION},
    // The tables behind batch level 18.
    {21, UNIX_MIGRATION},
    // The column behind batch level 19.
    {22, SIGNUP_AGEING_MIGRATION},
    // The tables behind batch level 20.
    {23, ACCOUNT_HISTORY_MIGRATION},
    {23, LAST_ACTIVE_MIGRATION},
    {23, "CREATE INDEX IF NOT EXISTS accounts_passwordless ON accounts (created) WHERE secret_hash IS NULL;"},
    {23, STABLE_SIGNINS_MIGRATION},
    {23, "CREATE INDEX IF NOT EXISTS credentials_factor ON credentials (account, kind) WHERE kind <= 2;"},
    // The tables behind batch level 21.
    {24, LOGOUTS_MIGRATION},
    {24, ACCOUNT_EXPIRY_MIGRATION},
    {24, RETIRED_SECRETS_MIGRATION},
    // The tables behind batch level 22.
    {25, NOTIFY_DEFAULTS_MIGRATION},
    {25, MISSED_MAIL_MIGRATION},
    // The column behind batch level 23.
    {26, THREADS_MIGRATION},
    // The table behind batch level 24.
    {27, ENDED_SESSIONS_MIGRATION},
    // The column behind batch level 25.
    {28, LOGOUT_METHODS_MIGRATION},
    // The state behind batch level 26.
    {29, TIMELINE_MIGRATION},
    {29, FOLLOWS_MIGRATION},
    {29, MISSED_EARLIER_MIGRATION},
    // The column behind batch level 27.
    {30, TEMPORARY_ROOMS_MIGRATION},
    // The state behind batch level 28.
    {31, DELETED_ACCOUNTS_MIGRATION},
    // The indexes of LDAP searches. search_fill reads today's tables, so it also runs here for versions 5, 17 and 18.
    {32, INDEX_LISTS_MIGRATION, search_fill},
    // The state behind batch level 29.
    {33, HABITS_MIGRATION},
    // The index that finds a user's marked threads among all followed threads.
    {34, "CREATE INDEX follows_marked ON follows (account, last) WHERE marked NOTNULL;"},
    // The table behind batch level 30.
    {35, REVOKED_SECRETS_MIGRATION},
    // The column behind batch level 31.
    {36, "ALTER TABLE history ADD COLUMN keeps_all INTEGER NOT NULL DEFAULT 0;"},
    // The column behind batch level 32.
    {37, ROOM_KIND_MIGRATION},
    {37, HISTORY_IMPORT_MIGRATION},
    {37, COMPATIBLE_NAMES_MIGRATION, search_fill},
    // The state behind batch level 33.
    {38, FAVORITES_MIGRATION},
    {38, MENTIONED_GROUPS_MIGRATION},
    {38, GROUP_ROOMS_MIGRATION},
    // The state behind batch level 34.
    {39, GUESTS_MIGRATION},
    {39, SIGNUP_GUESTS_MIGRATION},
    {39, NOT_EVERYBODY_MIGRATION},
    // The state behind batch level 35.
    {40, SUBJECTS_MIGRATION},
    {40, "CREATE INDEX accounts_lapsed ON accounts (created) WHERE lapsed;"},
    {40, LAPSES_MIGRATION},
};
#define MIGRATION_ROWS (sizeof migrations / sizeof *migrations)

int schema_check(struct store *store, int64_t *version, struct err *err) {
    int64_t id, things = 0;
    // Neither pragma makes SQLite parse the schema, so a reader pays for that only at its first query.
    if (store_ask(store, "PRAGMA user_version", version, err) != 0 ||
        store_ask(store, "PRAGMA application_id", &id, err) != 0 ||
        (store->writer && store_ask(store, "SELECT count(*) FROM sqlite_schema", &things, err) != 0))
        return -1;
    if (things == 0 && *version == 0 && id == 0 && store->writer) return 0;
    if (id != APPLICATION_ID || *version < 1) return store_refused(store, SQLITE_NOTADB, err);
    if (*version > STORE_SCHEMA_VERSION)
        return err_set(err, ERR_VERSION,
                       "the database was written by a newer Herald (schema %" PRId64
                       ", this version supports %d): run the newer version (%s/%s)",
                       *version, STORE_SCHEMA_VERSION, store->directory, STORE_FILE);
    if (*version < STORE_SCHEMA_VERSION && !store->writer)
        return err_set(err, ERR_VERSION,
                       "the database has an older schema: open it for writing first (%s/%s)",
                       store->directory, STORE_FILE);
    return 0;
}

int schema_checksum(struct store *store, uint64_t *checksum, struct err *err) {
    static const struct secret_table_key key;
    struct row row = ROW_BEGIN(store, STATEMENT_SCHEMA);
    struct str sql;
    int more;
    *checksum = 0;
    while ((more = row_next(&row, err)) == 1 && row_str(&row, 0, &sql))
        *checksum += secret_table_hash(&key, sql);
    if (more == 1) more = row_damaged(&row, err);
    row_end(&row);
    return more;
}

int store_check_schema(struct store *writer, struct err *err) {
    uint64_t checksum;
    if (schema_checksum(writer, &checksum, err) != 0) return -1;
    if (checksum != SCHEMA_CHECKSUM) return store_prepare_all(writer, err);
    return statement_check(writer, STATEMENT_SEARCH_ADD, err); // This opens the only virtual table.
}

// Clients may have seen more of a roll that was here before: to them this one is a later history.
static int begin_first_epoch(struct store *store, struct err *err) {
    char sql[64];
    (void)snprintf(sql, sizeof sql, "UPDATE meta SET epoch = %" PRIu64, epoch_next(0, clock_wall_ms()));
    return store_exec(store, sql, err);
}

int schema_migrate(struct store *store, int64_t version, struct err *err) {
    char stamp[96];
    // A new migration needs the next STORE_SCHEMA_VERSION (store/store.h).
    assert(migrations[MIGRATION_ROWS - 1].version == STORE_SCHEMA_VERSION);
    if (version == STORE_SCHEMA_VERSION) return 0;
    if (version > 0) startup_step_set("migrating the database");
    if (store_exec(store, "BEGIN IMMEDIATE", err) != 0) return -1;
    for (size_t i = 0; i < MIGRATION_ROWS; i++)
        if (migrations[i].version > version && (store_exec(store, migrations[i].sql, err) != 0 ||
                                                (migrations[i].fill && migrations[i].fill(store, err) != 0)))
            goto fail;
    if (version == 0 && begin_first_epoch(store, err) != 0) goto fail;
    (void)snprintf(stamp, sizeof stamp, "PRAGMA application_id = %d; PRAGMA user_version = %d",
                   APPLICATION_ID, STORE_SCHEMA_VERSION);
    if (store_exec(store, stamp, err) != 0 || store_exec(store, "COMMIT", err) != 0) goto fail;
    if (version > 0)
        log_info(L_MSG("migrated the database; earlier releases can no longer open it"),
                 L_STR("directory", store->directory), L_INT("from_schema", version),
                 L_INT("to_schema", STORE_SCHEMA_VERSION));
    return 0;

fail:
    if (!sqlite3_get_autocommit(store->db)) (void)store_exec(store, "ROLLBACK", NULL);
    return -1;
}
