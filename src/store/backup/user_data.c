// Selects one user's data from a backup. See user_data.h.
#include "store/backup/user_data.h"

#include "store/backup/backup_format.h"
#include "store/directory/account_history.h"
#include "store/internal.h"

#define OLDEST_SCHEMA 40 // that of the previous release; the queries must work from this schema on

// --- the queries, in which ?1 is the user's UUID -------------------------------------------------------------

// clang-format off
#define TIME(ms)     "strftime('%Y-%m-%dT%H:%M:%SZ', nullif(" ms ", 0) / 1000, 'unixepoch')"
#define FLAG(value)  "json(iif(" value ", 'true', 'false'))"
#define OWNER        "(SELECT created FROM accounts WHERE uuid = ?1)"
#define LAST_LOGIN   "(SELECT login FROM changes WHERE " EVENT_IS_OF_ACCOUNT " ORDER BY clock DESC LIMIT 1)"
#define LOGIN(uuid)  "coalesce((SELECT login FROM accounts WHERE uuid = " uuid "), "                         \
                     "iif(" uuid " = ?1, ifnull(" LAST_LOGIN ", '(this user)'), '(deleted user)'))"
// Access check: a private room may have been renamed since the user left it. An unchanged group still has the name
// that the user knew.
#define NAME_IF(may) "iif(" may ", name, '(private room)')"
#define ROOM_NAME    NAME_IF("private_since = 0 OR EXISTS (SELECT 1 FROM user_room_members own "             \
                             "WHERE own.account = " OWNER " AND own.room = user_rooms.id AND own.joined)")
#define GROUP_NAME   NAME_IF("version = created OR EXISTS (SELECT 1 FROM membership own "                    \
                             "WHERE own.account = " OWNER " AND own.grp = groups.created)")
#define ROOM(uuid)   "coalesce((SELECT " GROUP_NAME " FROM groups WHERE uuid = " uuid "), "                  \
                     "(SELECT " ROOM_NAME " FROM user_rooms WHERE uuid = " uuid "), '" GENERAL_NAME "')"
#define PLACE        "iif(r.id < 0, 'with', 'room'), "                                                       \
                     "iif(r.id < 0, " LOGIN("iif(r.a = ?1, r.b, r.a)") ", " ROOM("r.group_uuid") ")"
#define MESSAGES     VISIBLE_MESSAGES "AND (m.author IN (SELECT author FROM usage WHERE uuid = ?1) "         \
                     "OR m.room IN (SELECT id FROM rooms WHERE a = ?1 OR b = ?1)) "
#define RECORD(type) "SELECT json_object('type', '" type "', "

static const char *const queries[] = {
    (RECORD("account") "'uuid', uuid_text(?1), 'login', login, 'name', name, 'email', email, "
     "'email_verified', " FLAG("verified") ", 'disabled', " FLAG("disabled") ", 'admin', " FLAG("admin") ", "
     "'deleted', " FLAG("login IS NULL") ", 'created_at', " TIME("created_ms") ", "
     "'created_from_network_address', created_from, 'modified_at', " TIME("modified_ms") ", "
     "'exported_at', (SELECT " TIME("at_ms") " FROM backup_made)) FROM (SELECT 1) LEFT JOIN accounts ON uuid = ?1"),
    (RECORD("attribute") "field, value) FROM attributes WHERE account = " OWNER " ORDER BY field"),
    (RECORD("earlier_name") "'login', login, 'name', name, 'set_at', " TIME("min(at_ms)") ") FROM changes "
     "WHERE " EVENT_IS_OF_ACCOUNT " AND login NOT NULL "
     "AND (login, name) NOT IN (SELECT login, name FROM accounts WHERE uuid = ?1) "
     "GROUP BY login, name ORDER BY min(clock)"),
    (RECORD("group") "'name', coalesce(name, '" GENERAL_NAME "'), 'moderator', " FLAG("moderator") ", "
     "'muted', " FLAG("muted") ") FROM membership LEFT JOIN groups ON created = grp "
     "WHERE account = " OWNER " ORDER BY fold"),
    (RECORD("room") "'name', " ROOM_NAME ", 'creator', " FLAG("creator = " OWNER) ", "
     "'member', " FLAG("joined") ", "
     "'moderator', " FLAG("moderator") ", 'muted', " FLAG("muted") ", 'removed', " FLAG("removed") ") "
     "FROM user_rooms LEFT JOIN user_room_members ON room = id AND account = " OWNER " "
     "WHERE account NOT NULL OR creator = " OWNER " ORDER BY iif(private_since = 0 OR joined, fold, NULL), id"),
    (RECORD("room_join") "'room', " ROOM_NAME ", 'user', " LOGIN("account") ", "
     "'added_by', CASE WHEN j.kind = 1 THEN NULL "
     "WHEN j.kind = 3 AND added_by IS NULL THEN '(an admin)' ELSE " LOGIN("added_by") " END, "
     "'joined_at', " TIME("at_ms") ") "
     "FROM room_joins j JOIN user_rooms ON id = room WHERE account = ?1 OR added_by = ?1 ORDER BY revision"),
    (RECORD("session") "'client', client, 'network_address', address, 'signed_in_at', " TIME("made_ms") ", "
     "'push_notifications', " FLAG("id IN (SELECT session FROM push_subscriptions)") ") "
     "FROM sessions WHERE account = " OWNER " AND kind = 1 ORDER BY number"),
    (RECORD("application") "'name', name, 'signed_in_at', " TIME("made_ms") ") "
     "FROM sessions JOIN apps ON uuid = app WHERE account = " OWNER " ORDER BY number"),
    (RECORD("credential") "'kind', CASE kind WHEN 1 THEN 'authenticator app' WHEN 2 THEN 'passkey' "
     "ELSE 'app password' END, 'label', label, 'added_at', " TIME("added_ms") ") "
     "FROM credentials WHERE account = " OWNER " AND kind IN (1, 2, 4) ORDER BY number"),
    (RECORD("credential") "'kind', 'SSH key', 'label', label, 'key', CAST(data AS TEXT), 'added_at', " TIME("added_ms") ") "
     "FROM credentials WHERE account = " OWNER " AND kind = 5 ORDER BY number"),
    (RECORD("unix_account") "'name', name, 'number', number, 'home', home, 'shell', shell, "
     "'active', " FLAG("count(holder)") ") FROM unix_entries WHERE owner = ?1 AND NOT is_group "
     "GROUP BY name, number, home, shell ORDER BY min(revision)"),
    (RECORD("block") "'login', " LOGIN("blocked") ") FROM blocks WHERE account = ?1"),
    (RECORD("notification_level") "iif(direct, 'with', 'room'), iif(direct, " LOGIN("room") ", " ROOM("room") "), "
     "'level', CASE level WHEN 1 THEN 'all' WHEN 2 THEN 'mentions' ELSE 'none' END) "
     "FROM notify_levels WHERE account = ?1"),
    (RECORD("reaction") "'emoji', emoji, " PLACE ", 'message_at', " TIME("m.at_ms") ") "
     "FROM reactions, " VISIBLE_MESSAGES "AND m.id = message AND account = " OWNER " ORDER BY message, serial"),
    ("SELECT json_patch(json_object('type', 'message', "
     "'id', m.id, 'room_number', r.id, " PLACE ", 'at', " TIME("m.at_ms") ", "
     "'edited_at', " TIME("m.edited_ms") ", 'author', " LOGIN("u.uuid") ", 'own', " FLAG("u.uuid = ?1") ", "
     "'author_name', (SELECT name FROM accounts WHERE uuid = u.uuid), "
     "'files', (SELECT json_group_array(json_object('id', uuid_text(id), 'name', name)) "
     "FROM files WHERE message = m.id), 'activity', iif(json_valid(CAST(body AS TEXT)), "
     "json(CAST(body AS TEXT)), CAST(body AS TEXT))), json_object('thread', m.thread)) " // A null adds no field.
     "FROM " MESSAGES "ORDER BY r.id < 0, abs(r.id), m.id"),
    // The further columns lead to the contents.
    (RECORD("file") "'id', uuid_text(id), 'name', name, 'bytes', size, 'uploaded_by', " LOGIN("uploader") ", "
     "'avatar', " FLAG("role = 2") ", 'uploaded_at', " TIME("created_ms") "), size, crc, (SELECT start FROM contents c "
     "WHERE c.id = f.id AND c.size = f.size) FROM files f WHERE received = size AND "
     "iif(message IS NULL, uploader = ?1, message IN (SELECT m.id FROM " MESSAGES ")) ORDER BY created_ms, id"),
    (RECORD("application_session") "'name', name, 'noted_at', " TIME("at_ms") ", 'logout_pending', " FLAG("due") ") "
     "FROM logouts JOIN apps ON uuid = app WHERE account = ?1 ORDER BY at_ms"),
    (RECORD("expiry") "'expires_at', " TIME("expires_ms") ") FROM accounts WHERE uuid = ?1 AND expires_ms > 0"),
    (RECORD("ended_session") "'ended_at', " TIME("at_ms") ") FROM ended_sessions WHERE account = ?1 ORDER BY at_ms"),
    (RECORD("missed_message_email") "'enabled', " FLAG("NOT turned_off") ", 'last_sent_at', " TIME("mailed_ms") ", "
     "'last_dropped_at', " TIME("dropped_ms") ") FROM missed_mail WHERE account = ?1"),
    (RECORD("thread") PLACE ", 'thread', thread, 'following', " FLAG("following") ", 'read', read) "
     "FROM follows JOIN rooms r ON r.id = room WHERE account = " OWNER " ORDER BY thread"),
    (RECORD("unread_mark") PLACE ", 'message', marked) FROM (SELECT account, room, marked FROM reads "
     "UNION ALL SELECT account, room, marked FROM follows) JOIN rooms r ON r.id = room "
     "WHERE account = " OWNER " AND marked NOT NULL UNION ALL "
     RECORD("saved_message") "'message', message) FROM saved WHERE account = ?1 UNION ALL "
     RECORD("status") "'text', text, 'text_until', " TIME("text_until_ms") ", "
     "'paused_until', " TIME("paused_until_ms") ") FROM statuses WHERE account = ?1"),
    (RECORD("last_use") "'day', date(day * 86400, 'unixepoch')) FROM last_active WHERE account = " OWNER),
    (RECORD("favorite") "iif(direct, 'with', 'room'), iif(direct, " LOGIN("room") ", " ROOM("room") ")) "
     "FROM favorites WHERE account = ?1"),
    (RECORD("role") "'name', 'guest') FROM accounts WHERE uuid = ?1 AND guest"),
    (RECORD("provider") "'issuer', issuer, 'subject', subject, 'confirmed_at', " TIME("confirmed_ms") ", "
     "'lapsed', " FLAG("lapsed") ") FROM subjects JOIN accounts ON created = account WHERE uuid = ?1"),
};

// ?1 is a UUID or NULL, and ?2 is a folded login.
static const char find_user[] =
    "SELECT uuid FROM accounts WHERE uuid = ?1 OR fold = ?2 UNION ALL "
    "SELECT ?1 FROM changes WHERE " EVENT_IS_OF_ACCOUNT " AND login NOT NULL UNION ALL SELECT ?1 FROM " MESSAGES;
// clang-format on

static void uuid_text(sqlite3_context *context, int count, sqlite3_value **values) {
    char text[UUID_TEXT_SIZE];
    const struct uuid *uuid = sqlite3_value_blob(values[0]);
    (void)count;
    if (uuid == NULL || sqlite3_value_bytes(values[0]) != sizeof *uuid) return;
    uuid_format(uuid, text);
    sqlite3_result_text(context, text, -1, SQLITE_TRANSIENT);
}

// --- reading -------------------------------------------------------------------------------------------------

struct reading {
    struct store store;
    struct str backup;
    struct uuid user;
    const struct user_data_ops *ops;
    void *context;
};

// The caller finalizes the statement.
static struct row prepare(struct reading *reading, const char *sql) {
    struct row row = {.store = &reading->store};
    row.rc = sqlite3_prepare_v2(reading->store.db, sql, -1, &row.statement, NULL);
    return row;
}

static int open_database(struct reading *reading, uint64_t size, struct err *err) {
    struct store *store = &reading->store;
    int64_t schema;
    int rc = sqlite3_open(":memory:", &store->db);
    if (rc == SQLITE_OK)
        rc = sqlite3_deserialize(store->db, "main", (unsigned char *)reading->backup.ptr, (int64_t)size,
                                 (int64_t)size, SQLITE_DESERIALIZE_READONLY);
    if (rc == SQLITE_OK)
        rc = sqlite3_create_function(store->db, "uuid_text", 1, SQLITE_UTF8, NULL, uuid_text, NULL, NULL);
    if (rc != SQLITE_OK) return store_refused(store, rc, err);
    if (store_ask(store, "PRAGMA user_version", &schema, err) != 0) return -1;
    if (schema < OLDEST_SCHEMA)
        return err_set(err, ERR_VERSION, "the server is too old for this herald; upgrade the server");
    if (schema > STORE_SCHEMA_VERSION)
        return err_set(err, ERR_VERSION,
                       "the server is newer than this herald; use the herald of its release");
    return store_exec(
        store, "PRAGMA temp_store = MEMORY; CREATE TEMP TABLE contents (id PRIMARY KEY, size, start)", err);
}

// Notes where the contents of each file start.
static int index_contents(struct reading *reading, uint64_t at, struct err *err) {
    struct str backup = reading->backup;
    struct backup_record record;
    int rc = 0;
    if (backup.len - at < BACKUP_MARK_SIZE ||
        !str_equal_text((struct str){backup.ptr + at, BACKUP_MARK_SIZE}, BACKUP_FILES_MARK))
        return 0;
    const struct row insert = prepare(reading, "INSERT INTO contents VALUES (?1, ?2, ?3)");
    at += BACKUP_MARK_SIZE;
    while (rc == 0 && backup.len - at >= BACKUP_RECORD_SIZE &&
           backup_record_decode(backup.ptr + at, &record) &&
           record.size <= backup.len - at - BACKUP_RECORD_SIZE) {
        struct row row = insert;
        ROW_BIND(&row, AS_ID_OR_NULL(&record.id), AS_NATURAL(record.size),
                 AS_NATURAL(at + BACKUP_RECORD_SIZE));
        rc = row_run(&row, err);
        at += BACKUP_RECORD_SIZE + record.size;
    }
    (void)sqlite3_finalize(insert.statement);
    return rc;
}

static int identify(struct reading *reading, const char *user, struct err *err) {
    struct uuid uuid = {0};
    struct login login = {0};
    bool is_uuid = uuid_parse(str_of(user), &uuid);
    if (!is_uuid && login_parse(str_of(user), &login, err) != 0) return -1;
    struct row row = prepare(reading, find_user);
    ROW_BIND(&row, is_uuid ? AS_ID_OR_NULL(&uuid) : AS_NULL, AS_TEXT_OR_NULL(login.fold));
    int found = row_next(&row, err);
    if (found == 1 && !row_bytes(&row, 0, &reading->user, sizeof reading->user))
        found = row_damaged(&row, err);
    (void)sqlite3_finalize(row.statement);
    if (found == 0)
        return err_set(err, ERR_ABSENT, "the server has no data of this user; check the %s",
                       is_uuid ? "UUID" : "login, or give the UUID of a deleted account");
    return found < 0 ? -1 : 0;
}

static int report_predecessors(struct reading *reading, struct err *err) {
    struct str logins;
    struct row row = prepare(reading, "SELECT " PREDECESSOR_LOGINS);
    ROW_BIND(&row, AS_ID_OR_NULL(&reading->user));
    int found = row_next(&row, err);
    if (found == 1 && row_str(&row, 0, &logins) && logins.len > 0)
        reading->ops->predecessors(reading->context, logins);
    (void)sqlite3_finalize(row.statement);
    return found < 0 ? -1 : 0;
}

static struct str contents_of(const struct reading *reading, struct row *row) {
    uint64_t start = row_natural(row, 3);
    const struct str bytes = {reading->backup.ptr + start, (size_t)row_natural(row, 1)};
    bool is_intact = (start != 0 || bytes.len == 0) && file_crc_add(0, bytes) == row_natural(row, 2);
    return is_intact ? bytes : (struct str){0};
}

static int run_query(struct reading *reading, const char *sql, struct err *err) {
    struct row row = prepare(reading, sql);
    struct str json;
    int rc;
    ROW_BIND(&row, AS_ID_OR_NULL(&reading->user));
    while ((rc = row_next(&row, err)) == 1) {
        rc = row_str(&row, 0, &json) ? reading->ops->record(reading->context, json, err)
                                     : row_damaged(&row, err);
        if (rc == 0 && sqlite3_column_count(row.statement) > 1)
            rc = reading->ops->contents(reading->context, contents_of(reading, &row), err);
        if (rc != 0) break;
    }
    (void)sqlite3_finalize(row.statement);
    return rc;
}

struct event_export {
    struct reading *reading;
    struct buf record;
    struct err *err;
    int rc;
};

static bool export_event(const struct account_event *event, void *context) {
    struct event_export *export = context;
    const struct reading *reading = export->reading;
    buf_truncate(&export->record, 0);
    struct json_writer json = json_begin(&export->record);
    json_put_text(&json, "type", "account_event");
    account_event_put_flat(&json, event);
    export->rc = json_end(&json) == 0
                     ? reading->ops->record(reading->context, buf_str(&export->record), export->err)
                     : err_set(export->err, ERR_MEMORY, "out of memory");
    return export->rc == 0;
}

static int export_history(struct reading *reading, struct err *err) {
    struct event_export export = {.reading = reading, .err = err};
    int rc = store_account_history(&reading->store, &reading->user, 0, export_event, &export, err);
    (void)sqlite3_finalize(reading->store.statements[STATEMENT_ACCOUNT_EVENTS]);
    buf_free(&export.record);
    return rc != 0 ? rc : export.rc;
}

int user_data_read(struct str backup, const char *user, const struct user_data_ops *ops, void *context,
                   struct err *err) {
    char name[] = "the temporary backup";
    struct reading reading = {.store.directory = name, .backup = backup, .ops = ops, .context = context};
    uint64_t size = backup.len < BACKUP_HEAD_SIZE ? UINT64_MAX : backup_database_size(backup.ptr);
    if (size > backup.len) return err_set(err, ERR_INVALID, BACKUP_INVALID);
    int rc = open_database(&reading, size, err);
    if (rc == 0) rc = identify(&reading, user, err);
    if (rc == 0) rc = report_predecessors(&reading, err);
    if (rc == 0) rc = index_contents(&reading, size, err);
    for (size_t i = 0; rc == 0 && i < sizeof queries / sizeof *queries; i++)
        rc = run_query(&reading, queries[i], err);
    if (rc == 0) rc = export_history(&reading, err);
    (void)sqlite3_close(reading.store.db);
    return rc;
}
