// Runs the prepared statements: binds their values, steps through their rows and reads the columns. Only internal.h
// includes this file.
#pragma once

#include "store/statements.h"
#include "store/store.h"

#include <sqlite3.h>

enum statement {
#define STATEMENT_ENUM(name, reads, sql) STATEMENT_##name,
    STATEMENTS(STATEMENT_ENUM)
#undef STATEMENT_ENUM
        STATEMENT_END
};

// One run of a statement. It remembers the first failure, which row_next then reports.
struct row {
    struct store *store;
    sqlite3_stmt *statement;
    int rc;
};

// Prepares a statement unless it is prepared already, and returns SQLite's result code.
int statement_prepare(struct store *store, enum statement which);
// Prepares the statement, and names the table or column that the database lacks for it. Returns 0 or -1.
int statement_check(struct store *store, enum statement which, struct err *err);

// A statement gets one value for each parameter, in the order ?1, ?2 and so on. An assertion checks their number.
//
//     STORE_RUN(store, STATEMENT_GRANTS_INHERIT, err, AS_ID(from), AS_ID(to), AS_NATURAL(account));
//     struct row row = ROW_BEGIN(store, STATEMENT_GROUPS, AS_NATURAL(after), AS_NATURAL(limit));
//
// Texts, bytes and UUIDs are borrowed until row_end. C does not define the order in which the values are evaluated, so
// none of them may have a side effect. A value may be conditional: `has_room ? AS_NUMBER(room) : AS_NULL`.
#define AS_NULL               SQL_VALUE(SQL_NULL, .number = 0)
#define AS_NUMBER(value)      SQL_VALUE(SQL_NUMBER, .number = (value))
#define AS_NATURAL(value)     SQL_VALUE(SQL_NATURAL, .natural = (value)) // It is capped at INT64_MAX.
#define AS_TEXT(value)        SQL_VALUE(SQL_TEXT, .text = (value))       // A NULL pointer is bound as NULL.
#define AS_STR(value)         SQL_VALUE(SQL_STR, .str = (value))         // A NULL pointer is bound as NULL.
#define AS_BYTES(bytes, size) SQL_VALUE(SQL_BLOB, .blob = {(bytes), (size)}) // It is never bound as NULL.
#define AS_ID(value)          SQL_VALUE(SQL_ID, .id = (value)) // The nil UUID is bound as 16 zero bytes.
#define AS_DIGEST(value)      SQL_VALUE(SQL_DIGEST, .digest = (value))
// These two bind NULL for an empty text and for the nil UUID.
#define AS_TEXT_OR_NULL(value) SQL_VALUE(SQL_TEXT_OR_NULL, .text = (value))
#define AS_ID_OR_NULL(value)   SQL_VALUE(SQL_ID_OR_NULL, .id = (value))
// This is one value for each column in ACCOUNT_NAMES.
#define AS_ACCOUNT(value) SQL_VALUE(SQL_ACCOUNT, .account = (value))

// ROW_BEGIN(store, which, values...) begins a run of a statement, and returns its struct row.
#define ROW_BEGIN(store, ...) ROW_BEGIN_LIST(store, __VA_ARGS__, {SQL_END})
// STORE_RUN(store, which, err, values...) runs a statement that returns no rows. It returns 0 or -1.
#define STORE_RUN(store, which, ...) STORE_RUN_LIST(store, which, __VA_ARGS__, {SQL_END})
// Binds the values of a statement that the caller has prepared itself. It does nothing if the row has failed.
#define ROW_BIND(row, ...) row_bind(row, SQL_VALUES(__VA_ARGS__, {SQL_END}))

// Returns 1 if there is a further row, 0 if not, or -1.
int row_next(struct row *row, struct err *err);
// Runs and ends a query. Returns 1 if it has a row, 0 if not, or -1.
int row_exists(struct row *row, struct err *err);
// Ends the run. Call it also after a failure.
void row_end(struct row *row);
// Runs and ends a statement that returns no rows. Returns 0 or -1.
int row_run(struct row *row, struct err *err);
// Runs and ends a statement, and appends the UUID in the first column of each row. Returns 0 or -1.
int row_append_uuids(struct row *row, struct buf *uuids, struct err *err);

uint64_t row_natural(struct row *row, int column);
int64_t row_number(struct row *row, int column);
// These return false if the value does not fit, or if memory runs out. Report that with row_damaged.
bool row_str(struct row *row, int column, struct str *to); // `to` is borrowed until row_next or row_end.
bool row_text(struct row *row, int column, char *to, size_t capacity);
bool row_bytes(struct row *row, int column, void *to, size_t len);
// Reads ACCOUNT_COLUMNS, and the following column, which tells whether the account has a password.
bool row_account(struct row *row, struct account *account);
// Sets `err` to the reason why a column could not be read, and returns -1.
int row_damaged(struct row *row, struct err *err);

// These two run SQL that is needed only once, such as a pragma. store_ask reads one number from its result.
int store_ask(struct store *store, const char *sql, int64_t *number, struct err *err);
int store_exec(struct store *store, const char *sql, struct err *err);

// --- the implementation of the macros above ----------------------------------------------------------------

struct sql_value {
    enum {
        SQL_END,
        SQL_NULL,
        SQL_NUMBER,
        SQL_NATURAL,
        SQL_TEXT,
        SQL_TEXT_OR_NULL,
        SQL_STR,
        SQL_BLOB,
        SQL_ID,
        SQL_ID_OR_NULL,
        SQL_DIGEST,
        SQL_ACCOUNT
    } type;
    union {
        int64_t number;
        uint64_t natural;
        const char *text;
        struct str str;
        struct {
            const void *ptr;
            size_t len;
        } blob;
        const struct uuid *id;
        const struct secret_digest *digest;
        const struct account *account;
    };
};

#define SQL_VALUE(sql_type, ...)               ((struct sql_value){.type = (sql_type), __VA_ARGS__})
#define SQL_VALUES(...)                        ((const struct sql_value[]){__VA_ARGS__})
#define ROW_BEGIN_LIST(store, which, ...)      row_begin(store, which, SQL_VALUES(__VA_ARGS__))
#define STORE_RUN_LIST(store, which, err, ...) store_run(store, which, SQL_VALUES(__VA_ARGS__), err)

// Each list ends with SQL_END.
void row_bind(struct row *row, const struct sql_value *values);
struct row row_begin(struct store *store, enum statement which, const struct sql_value *values);
int store_run(struct store *store, enum statement which, const struct sql_value *values, struct err *err);
