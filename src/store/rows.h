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
    int bound;
    int rc;
};

// Prepares a statement unless it is prepared already, and returns SQLite's result code.
int statement_prepare(struct store *store, enum statement which);
struct row row_begin(struct store *store, enum statement which);
// Also binds the first parameter to the bytes of a UUID, which may be nil.
struct row row_begin_with_id(struct store *store, enum statement which, const struct uuid *id);

// Each call binds the statement's next parameter. Texts and bytes are borrowed until row_end.
void row_put_number(struct row *row, int64_t number);
void row_put_natural(struct row *row, uint64_t number);
void row_put_text(struct row *row, const char *text);
void row_put_str(struct row *row, struct str text); // The pointer must not be NULL.
void row_put_bytes(struct row *row, const void *bytes, size_t len);
void row_put_nothing(struct row *row);
// These two bind NULL for an empty text and for the nil UUID.
void row_put_fold(struct row *row, const char *fold);
void row_put_uuid(struct row *row, const struct uuid *uuid);
// Binds one parameter for each column in ACCOUNT_NAMES.
void row_put_account(struct row *row, const struct account *account);

// Returns 1 if there is a further row, 0 if not, or -1.
int row_next(struct row *row, struct err *err);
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

// Runs a statement that has neither parameters nor rows.
int store_run(struct store *store, enum statement which, struct err *err);
// Runs a statement that has no rows, and whose only parameter is a UUID.
int store_run_with_id(struct store *store, enum statement which, const struct uuid *id, struct err *err);
// Runs a statement that takes one or two numbers and returns no rows.
int run_with_number(struct store *store, enum statement which, int64_t number, struct err *err);
int run_with_numbers(struct store *store, enum statement which, int64_t first, int64_t second,
                     struct err *err);
// These two run SQL that is needed only once, such as a pragma. store_ask reads one number from its result.
int store_ask(struct store *store, const char *sql, int64_t *number, struct err *err);
int store_exec(struct store *store, const char *sql, struct err *err);
