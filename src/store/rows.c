// One run of a prepared statement: bind, step, read, reset. A statement is reset as soon as its rows are
// read: a reader that dawdles on a row would keep the write-ahead log from being emptied.
#include "base/glyph.h"
#include "store/internal.h"

#include <assert.h>
#include <string.h>

// --- binding ----------------------------------------------------------------------------------------------

int statement_prepare(struct store *store, enum statement which) {
    static const struct {
        bool reads;
        const char *sql;
    } texts[] = {
#define STATEMENT_TEXT(name, reads, sql) {reads, sql},
        STATEMENTS(STATEMENT_TEXT)
#undef STATEMENT_TEXT
    };
    if (store->statements[which] != NULL) return SQLITE_OK;
    assert(store->writer || texts[which].reads);
    return sqlite3_prepare_v3(store->db, texts[which].sql, -1, SQLITE_PREPARE_PERSISTENT,
                              &store->statements[which], NULL);
}

int statement_check(struct store *store, enum statement which, struct err *err) {
    int rc = statement_prepare(store, which);
    if (rc != SQLITE_ERROR) return rc == SQLITE_OK ? 0 : store_refused(store, rc, err);
    return err_set(err, ERR_STORAGE, "the database failed its check: %s; restore it from a backup (%s/%s)",
                   sqlite3_errmsg(store->db), store->directory, STORE_FILE);
}

// Binds the parameter with the number `at`, and returns SQLite's result code.
static int bind_one(sqlite3_stmt *statement, int at, const struct sql_value *value) {
    switch (value->type) {
    case SQL_NULL: return sqlite3_bind_null(statement, at);
    case SQL_NUMBER: return sqlite3_bind_int64(statement, at, value->number);
    case SQL_NATURAL:
        return sqlite3_bind_int64(statement, at,
                                  value->natural > INT64_MAX ? INT64_MAX : (int64_t)value->natural);
    case SQL_TEXT: return sqlite3_bind_text(statement, at, value->text, -1, SQLITE_STATIC);
    case SQL_TEXT_OR_NULL:
        return sqlite3_bind_text(statement, at, value->text[0] ? value->text : NULL, -1, SQLITE_STATIC);
    case SQL_STR:
        return sqlite3_bind_text64(statement, at, value->str.ptr, value->str.len, SQLITE_STATIC, SQLITE_UTF8);
    case SQL_BLOB:
        return sqlite3_bind_blob64(statement, at, value->blob.len > 0 ? value->blob.ptr : "", value->blob.len,
                                   SQLITE_STATIC);
    case SQL_ID:
    case SQL_ID_OR_NULL:
        if (value->type == SQL_ID_OR_NULL && uuid_is_nil(value->id)) return sqlite3_bind_null(statement, at);
        return sqlite3_bind_blob64(statement, at, value->id->bytes, sizeof value->id->bytes, SQLITE_STATIC);
    case SQL_DIGEST:
        return sqlite3_bind_blob64(statement, at, value->digest->bytes, sizeof value->digest->bytes,
                                   SQLITE_STATIC);
    case SQL_ACCOUNT:
    case SQL_END: break;
    }
    return SQLITE_MISUSE;
}

#define FIELD_UUID(value) AS_ID(&(value))
#define FIELD_TEXT        AS_TEXT
#define FIELD_NUMBER      AS_NUMBER
#define FIELD_NATURAL     AS_NATURAL
#define FIELD_FLAG        AS_NUMBER

// Binds the parameters after the first `bound`, and returns how many are bound then.
static int bind_account(struct row *row, int bound, const struct account *account) {
#define FIELD(type, name) FIELD_##type(account->name),
    const struct sql_value fields[] = {ACCOUNT_FIELDS(FIELD)};
#undef FIELD
    for (size_t i = 0; i < sizeof fields / sizeof *fields && row->rc == SQLITE_OK; i++)
        row->rc = bind_one(row->statement, ++bound, &fields[i]);
    return bound;
}

void row_bind(struct row *row, const struct sql_value *values) {
    int bound = 0;
    for (; values->type != SQL_END && row->rc == SQLITE_OK; values++) {
        if (values->type == SQL_ACCOUNT)
            bound = bind_account(row, bound, values->account);
        else
            row->rc = bind_one(row->statement, ++bound, values);
    }
    // SQLite would silently take NULL for a missing value. A surplus value makes it return SQLITE_RANGE.
    assert(row->rc == SQLITE_OK ? bound == sqlite3_bind_parameter_count(row->statement)
                                : row->rc != SQLITE_RANGE);
}

struct row row_begin(struct store *store, enum statement which, const struct sql_value *values) {
    struct row row = {.store = store, .rc = statement_prepare(store, which)};
    row.statement = store->statements[which];
    assert(!sqlite3_stmt_busy(row.statement));
    row_bind(&row, values);
    return row;
}

// --- stepping ---------------------------------------------------------------------------------------------

int row_next(struct row *row, struct err *err) {
    if (row->rc == SQLITE_OK || row->rc == SQLITE_ROW) row->rc = sqlite3_step(row->statement);
    if (row->rc == SQLITE_ROW) return 1;
    if (row->rc == SQLITE_DONE) return 0;
    return store_refused(row->store, row->rc, err);
}

int row_exists(struct row *row, struct err *err) {
    int found = row_next(row, err);
    row_end(row);
    return found;
}

void row_end(struct row *row) {
    if (row->statement == NULL) return; // It could not be prepared.
    (void)sqlite3_reset(row->statement);
    (void)sqlite3_clear_bindings(row->statement);
}

int row_run(struct row *row, struct err *err) {
    int more = row_next(row, err);
    assert(more <= 0);
    row_end(row);
    return more;
}

int store_run(struct store *store, enum statement which, const struct sql_value *values, struct err *err) {
    struct row row = row_begin(store, which, values);
    return row_run(&row, err);
}

// --- reading ----------------------------------------------------------------------------------------------

int64_t row_number(struct row *row, int column) {
    return sqlite3_column_int64(row->statement, column);
}

uint64_t row_natural(struct row *row, int column) {
    return (uint64_t)sqlite3_column_int64(row->statement, column);
}

bool row_str(struct row *row, int column, struct str *to) {
    const void *bytes = sqlite3_column_blob(row->statement, column); // of a text: its bytes; of none: NULL
    *to = (struct str){bytes, (size_t)sqlite3_column_bytes(row->statement, column)};
    return bytes || to->len == 0;
}

bool row_text(struct row *row, int column, char *to, size_t capacity) {
    const unsigned char *text = sqlite3_column_text(row->statement, column);
    if (!text) return false;
    size_t len = (size_t)sqlite3_column_bytes(row->statement, column);
    return str_copy((struct str){(const char *)text, len}, to, capacity);
}

bool row_bytes(struct row *row, int column, void *to, size_t len) {
    const void *bytes = sqlite3_column_blob(row->statement, column);
    if (!bytes || (size_t)sqlite3_column_bytes(row->statement, column) != len) return false;
    memcpy(to, bytes, len);
    return true;
}

// --- accounts: a function for each type of ACCOUNT_FIELDS ---------------------------------------------------

#define TAKE_UUID(row, at, value)    row_bytes(row, at, value.bytes, sizeof value.bytes)
#define TAKE_TEXT(row, at, value)    row_text(row, at, value, sizeof value)
#define TAKE_NUMBER(row, at, value)  (value = row_number(row, at), true)
#define TAKE_NATURAL(row, at, value) (value = row_natural(row, at), true)
#define TAKE_FLAG(row, at, value)    (value = row_number(row, at) != 0, true)

bool row_account(struct row *row, struct account *account) {
    account->has_secret = row_number(row, ACCOUNT_HAS_SECRET) != 0;
    account->has_had_avatar = sqlite3_column_type(row->statement, ACCOUNT_AVATAR) != SQLITE_NULL;
    account->avatar = account->has_had_avatar ? row_natural(row, ACCOUNT_AVATAR) : 0;
#define TAKE(type, name) &&TAKE_##type(row, ACCOUNT_##name, account->name)
    if (!(TAKE_TEXT(row, ACCOUNT_ATTRIBUTES, account->attributes) ACCOUNT_FIELDS(TAKE))) return false;
#undef TAKE
    // Earlier releases stored blank names. A write sees them unchanged, because all nodes must apply it alike.
    bool is_applying = row->store->writer && !sqlite3_get_autocommit(row->store->db);
    if (!is_applying && glyph_unless_blank(str_of(account->name)).len == 0) account->name[0] = '\0';
    return true;
}

int row_damaged(struct row *row, struct err *err) {
    // Column functions tell of memory only so.
    int rc = sqlite3_errcode(row->store->db) == SQLITE_NOMEM ? SQLITE_NOMEM : SQLITE_CORRUPT;
    return store_refused(row->store, rc, err);
}

// --- SQL that is needed once -------------------------------------------------------------------------------

int store_ask(struct store *store, const char *sql, int64_t *number, struct err *err) {
    sqlite3_stmt *statement;
    int rc = sqlite3_prepare_v2(store->db, sql, -1, &statement, NULL);
    if (rc != SQLITE_OK) return store_refused(store, rc, err);
    struct row row = {.store = store, .statement = statement};
    int found = row_next(&row, err);
    if (found == 1)
        *number = row_number(&row, 0);
    else if (found == 0)
        (void)store_refused(store, SQLITE_CORRUPT, err); // the row has always been there
    (void)sqlite3_finalize(statement);
    return found == 1 ? 0 : -1;
}

int store_exec(struct store *store, const char *sql, struct err *err) {
    int rc = sqlite3_exec(store->db, sql, NULL, NULL, NULL);
    return rc == SQLITE_OK ? 0 : store_refused(store, rc, err);
}

int row_append_uuids(struct row *row, struct buf *uuids, struct err *err) {
    struct uuid uuid;
    int more;
    do {
        more = row_next(row, err);
        if (more == 1 && !row_bytes(row, 0, &uuid, sizeof uuid)) more = row_damaged(row, err);
        if (more == 1 && buf_append(uuids, &uuid, sizeof uuid) != 0)
            more = err_set(err, ERR_MEMORY, "out of memory");
    } while (more == 1);
    row_end(row);
    return more;
}
