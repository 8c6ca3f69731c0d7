// LDAP searches, and disabling and deleting an account, must not scan tables that grow with the organization.
#include "chat.h"
#include "signin_changes.h"

#include <inttypes.h>

// These tables have one row or a small limit.
static bool is_small(const char *source) {
    static const char *const prefixes[] = {"CONSTANT ROW", "meta",      "history",  "apps",
                                           "webhooks",     "(subquery", "json_each"};
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
        if (strncmp(source, prefixes[i], strlen(prefixes[i])) == 0) return true;
    return false;
}

static void assert_no_scan(struct store *store, const char *sql, bool may_sort) {
    sqlite3_stmt *plan;
    bool scans = false;
    char *explain = sqlite3_mprintf("EXPLAIN QUERY PLAN %s", sql);
    assert_int_equal(sqlite3_prepare_v2(store->db, explain, -1, &plan, NULL), SQLITE_OK);
    while (sqlite3_step(plan) == SQLITE_ROW) {
        const char *step = (const char *)sqlite3_column_text(plan, 3);
        scans |= strncmp(step, "SCAN ", 5) == 0 && !is_small(step + 5);
        scans |= !may_sort && strstr(step, "TEMP B-TREE") != NULL;
    }
    sqlite3_finalize(plan);
    sqlite3_free(explain);
    if (scans) fail_msg("this statement scans or sorts a table: %s", sql);
}

// Returns whether the statement has run since the last call.
static bool has_run(sqlite3_stmt *statement) {
    return statement != NULL && sqlite3_stmt_status(statement, SQLITE_STMTSTATUS_RUN, true) > 0;
}

// For an admin, one more statement scans the sessions for the password links that the admin has issued.
static void disabling_and_deleting_a_user_uses_indexes(void **state) {
    struct store *store = store_of(state);
    struct change changes[] = {change_of(CHANGE_MODIFY, ANN), change_of(CHANGE_DELETE, ANN)};
    changes[0].sets = CHANGE_SETS_DISABLED;
    changes[0].disabled = true;
    post(store, ANN, group_room(CLASS), "a");
    // The store skips some statements while there are no applications or no sessions.
    done(store, change_app(CHANGE_APP_ADD, 900, 0, 0));
    assert_int_equal(sqlite3_exec(store->db, "UPDATE meta SET sessions = 1", NULL, NULL, NULL), SQLITE_OK);
    for (unsigned i = 0; i < STATEMENT_END; i++) (void)has_run(store->statements[i]);
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        changes[i].machine = changes[i].strict = true;
        changes[i].revised = change_has_revised_rules(&changes[i]);
        changes[i].extension.recorded = change_can_be_recorded(&changes[i]);
        changes[i].extension.remembers_login = change_can_free_login(&changes[i]);
        done(store, changes[i]);
    }
    for (unsigned i = 0; i < STATEMENT_END; i++)
        if (has_run(store->statements[i])) assert_no_scan(store, sqlite3_sql(store->statements[i]), true);
}

// A search reads only the first rows of these lists, so sorting them would cost as much as a scan.
static void lists_of_keys_and_members_come_from_an_index_in_order(void **state) {
    static const enum statement lists[] = {
        STATEMENT_KEYS_ACCOUNTS,     STATEMENT_KEYS_GROUPS,      STATEMENT_KEYS_UNIX,
        STATEMENT_KEYS_MEMBERS,      STATEMENT_KEYS_GROUPS_OF,   STATEMENT_PREFIX_EMAIL,
        STATEMENT_PREFIX_GROUP_NAME, STATEMENT_PREFIX_UNIX_NAME, STATEMENT_MEMBER_LOGINS,
        STATEMENT_MEMBER_UNIX_NAMES, STATEMENT_UNINDEXED_NAMES};
    struct store *store = store_of(state);
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
        assert_int_equal(statement_prepare(store, lists[i]), SQLITE_OK);
        assert_no_scan(store, sqlite3_sql(store->statements[lists[i]]), false);
    }
}

// Every batch of messages runs the first statement, and may run the second for each message.
static void the_quota_of_messages_is_checked_through_indexes(void **state) {
    static const enum statement checks[] = {STATEMENT_USAGE_ABOVE, STATEMENT_USAGE_OF_ACCOUNT};
    struct store *store = store_of(state);
    for (size_t i = 0; i < sizeof checks / sizeof *checks; i++) {
        assert_int_equal(statement_prepare(store, checks[i]), SQLITE_OK);
        assert_no_scan(store, sqlite3_sql(store->statements[checks[i]]), false);
    }
}

// By default, SQLite compiles a statement for each run if the value of a parameter could select a partial index.
static void no_statement_is_compiled_again_for_new_parameters(void **state) {
    struct store *store = store_of(state);
    assert_int_equal(store_prepare_all(store, NULL), 0);
    for (unsigned i = 0; i < STATEMENT_END; i++) {
        sqlite3_stmt *statement = store->statements[i];
        for (int at = sqlite3_bind_parameter_count(statement); at > 0; at--)
            sqlite3_bind_int(statement, at, 1);
        if (sqlite3_expired(statement))
            fail_msg("this statement is compiled for each run: %s", sqlite3_sql(statement));
    }
}

// A server skips preparing its statements for this schema, so each of them must be valid in it.
static void the_migrations_lead_to_the_known_checksum(void **state) {
    struct store *store = store_of(state);
    uint64_t checksum;
    assert_int_equal(schema_checksum(store, &checksum, NULL), 0);
    if (checksum != SCHEMA_CHECKSUM) fail_msg("set SCHEMA_CHECKSUM to 0x%" PRIx64, checksum);
    assert_int_equal(store_check_schema(store, NULL), 0);
    assert_null(store->statements[STATEMENT_USAGE_ABOVE]);
    assert_int_equal(store_prepare_all(store, NULL), 0);
}

int main(void) {
    const struct CMUnitTest tests[] = {CHAT_TEST(the_migrations_lead_to_the_known_checksum),
                                       CHAT_TEST(no_statement_is_compiled_again_for_new_parameters),
                                       CHAT_TEST(the_quota_of_messages_is_checked_through_indexes),
                                       CHAT_TEST(disabling_and_deleting_a_user_uses_indexes),
                                       CHAT_TEST(lists_of_keys_and_members_come_from_an_index_in_order)};
    return cmocka_run_group_tests_name("query_plans", tests, NULL, NULL);
}
