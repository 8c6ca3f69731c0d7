// Walks the schema, so that a new table or column cannot be missing from the digest, the account cache
// or an upgraded database.
#include "base/atomic_file.h"
#include "place.h"

#include <fnmatch.h>
#include <glob.h>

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
    cache_put(cache, "x", &account, 1);
    assert_true(cache_find(cache, "x", &found));
    cache_close(cache);
    ACCOUNT_FIELDS(COMPARE)
}

static char *schema_of(struct store *store) {
    return query_text(store, "SELECT group_concat(sql, char(10)) "
                             "FROM (SELECT sql FROM sqlite_schema ORDER BY name)");
}

// Copies the database at `path`, with its write-ahead log, and opens the copy.
static void open_copy(struct place *place, const char *path) {
    static const char *const suffixes[] = {"", "-wal"};
    assert_int_equal(scratch_make(&place->scratch), 0);
    assert_int_equal(mkdir(place->scratch.directory, 0700), 0);
    for (size_t i = 0; i < sizeof suffixes / sizeof *suffixes; i++) {
        char from[4096], to[128];
        struct buf bytes = {0};
        struct err err = {0};
        (void)snprintf(from, sizeof from, "%s%s", path, suffixes[i]);
        (void)snprintf(to, sizeof to, "%s/" STORE_FILE "%s", place->scratch.directory, suffixes[i]);
        if (access(from, F_OK) != 0) continue;
        if (atomic_file_read(from, false, &bytes, &err) != 0 ||
            atomic_file_write(to, 0600, buf_str(&bytes), &err) != 0)
            fail_msg("%s", err.text);
        buf_free(&bytes);
    }
    place->store = place_writer(&place->scratch);
}

static void the_database_of_every_release_gets_the_schema_of_a_new_one(void **state) {
    struct place *fresh = *state;
    char *expected = schema_of(fresh->store);
    glob_t found;
    assert_int_equal(glob(RELEASED "/*/stopped/data/" STORE_FILE, 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        struct place upgraded;
        open_copy(&upgraded, found.gl_pathv[i]);
        char *schema = schema_of(upgraded.store);
        bool same = strcmp(schema, expected) == 0;
        free(schema);
        place_close(&upgraded);
        if (!same)
            fail_msg("%s gets another schema: add a migration instead of editing a released one",
                     found.gl_pathv[i]);
    }
    globfree(&found);
    free(expected);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        STORY(every_column_is_in_the_digest_or_local_to_a_node),
        cmocka_unit_test(the_cache_keeps_every_column_of_an_account),
        STORY(the_database_of_every_release_gets_the_schema_of_a_new_one),
    };
    return cmocka_run_group_tests_name("tables", tests, NULL, NULL);
}
