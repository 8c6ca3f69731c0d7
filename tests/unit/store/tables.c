// Walks the schema, so that a new table or column cannot be missing from the digest or the account cache.
#include "place.h"

#include <fnmatch.h>

// These patterns name the columns that may differ between the nodes of a healthy cluster.
static const char *const local_columns[] = {
    // A node's position in the replicated log.
    "journal.*",
    "slots.*",
    "history.generation_began",
    // This column is always 1.
    "history.id",
    // The words of the search index depend on each node's Unicode tables. The digest covers found_docsize.id.
    "found.*",
    "found_config.*",
    "found_data.*",
    "found_idx.*",
    "found_docsize.sz",
    "found_docsize.origin",
    // Each node builds the search index of messages at its own pace.
    "signatures.*",
    "signatures_until.*",
    // Each node unlinks the bytes of deleted files at its own pace.
    "deleted_files.*",
};

static bool is_local(const char *column) {
    for (size_t i = 0; i < sizeof local_columns / sizeof *local_columns; i++)
        if (fnmatch(local_columns[i], column, 0) == 0) return true;
    return false;
}

// Returns the first column of the query's only row. The caller frees it.
static char *query_text(struct store *store, const char *sql) {
    sqlite3_stmt *statement;
    assert_int_equal(sqlite3_prepare_v2(store->db, sql, -1, &statement, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_step(statement), SQLITE_ROW);
    char *text = strdup((const char *)sqlite3_column_text(statement, 0));
    assert_non_null(text);
    assert_int_equal(sqlite3_finalize(statement), SQLITE_OK);
    return text;
}

// SQLite calls this for every column that a statement reads.
static int note_read(void *read, int action, const char *table, const char *column, const char *database,
                     const char *trigger) {
    (void)database, (void)trigger;
    if (action == SQLITE_READ) assert_int_equal(buf_printf(read, " %s.%s ", table, column), 0);
    return SQLITE_OK;
}

static void every_column_is_in_the_digest_or_local_to_a_node(void **state) {
    struct place *place = *state;
    struct buf read = {0};
    assert_int_equal(sqlite3_set_authorizer(place->store->db, note_read, &read), SQLITE_OK);
    (void)digest_of(place->store);
    assert_int_equal(sqlite3_set_authorizer(place->store->db, NULL, NULL), SQLITE_OK);

    char *columns = query_text(place->store, "SELECT group_concat(t.name || '.' || c.name) "
                                             "FROM sqlite_schema t, pragma_table_info(t.name) c "
                                             "WHERE t.type = 'table'");
    unsigned missing = 0;
    for (char *rest = columns, *column; (column = strsep(&rest, ",")) != NULL;) {
        char word[128];
        int len = snprintf(word, sizeof word, " %s ", column);
        if (is_local(column) || memmem(read.data, read.len, word, (size_t)len)) continue;
        print_error("Nodes do not compare %s: add it to `tables` in src/store/digest.c, or to "
                    "`local_columns` in this test.\n",
                    column);
        missing++;
    }
    free(columns);
    buf_free(&read);
    assert_int_equal(missing, 0);
}

#define FILL_UUID(field)    memset(&(field), 1, sizeof(field))
#define FILL_TEXT(field)    memset(field, 'x', sizeof(field) - 1)
#define FILL_NUMBER(field)  ((field) = 1)
#define FILL_NATURAL(field) ((field) = 1)
#define FILL_FLAG(field)    ((field) = true)
#define FILL(type, name)    FILL_##type(account.name);
#define COMPARE(type, name)                                                                                  \
    if (memcmp(&found.name, &account.name, sizeof account.name) != 0)                                        \
        fail_msg("the cache loses accounts." #name ": copy it in src/store/directory/cache.c");

static void the_cache_keeps_every_column_of_an_account(void **state) {
    (void)state;
    struct account account = {0}, found = {0};
    struct cache *cache = cache_open(1 << 20, NULL);
    assert_non_null(cache);
    ACCOUNT_FIELDS(FILL)
    FILL(TEXT, attributes)
    cache_put(cache, "x", &account, 1);
    assert_true(cache_find(cache, "x", &found));
    cache_close(cache);
    ACCOUNT_FIELDS(COMPARE)
    COMPARE(TEXT, attributes)
}

int main(void) {
    const struct CMUnitTest tests[] = {
        STORY(every_column_is_in_the_digest_or_local_to_a_node),
        cmocka_unit_test(the_cache_keeps_every_column_of_an_account),
    };
    return cmocka_run_group_tests_name("tables", tests, NULL, NULL);
}
