// Walks the schema, so that a new table or column cannot be missing from the digest or the account cache, and so that a
// new table cannot be forgotten when an account is deleted, erased or exported.
#include "store/backup/user_data.h"

#include "backup_file.h"
#include "file_changes.h"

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
    // Each node's migration takes these names from the messages that exist at that time.
    "imported_authors.*",
};

#define COUNT(array) (sizeof(array) / sizeof *(array))

static bool matches(const char *const *patterns, size_t count, const char *name) {
    for (size_t i = 0; i < count; i++)
        if (fnmatch(patterns[i], name, 0) == 0) return true;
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
        if (matches(local_columns, COUNT(local_columns), column) ||
            memmem(read.data, read.len, word, (size_t)len))
            continue;
        print_error("Nodes do not compare %s: add it to `tables` in src/store/digest.c, or to "
                    "`local_columns` in this test.\n",
                    column);
        missing++;
    }
    free(columns);
    buf_free(&read);
    assert_int_equal(missing, 0);
}

// --- the tables that name an account -------------------------------------------------------------------------

// The strongest statement that an operation runs on a table. Inserting a row does not count.
enum effect { NOTHING, UPDATES, DELETES };
static const char *const effect_names[] = {"NOTHING", "UPDATES", "DELETES"};

// An erasure begins with a deletion, and `erasure` is what it does after that. `remains` says what outlives an erasure,
// and is required unless one of the two deletes rows. `not_exported` is NULL if the export reads the table, and
// otherwise says why it does not. docs/reference/accounts.md must name the personal data that remains or is not exported.
static const struct account_table {
    const char *name;
    enum effect deletion, erasure;
    const char *remains, *not_exported;
} account_tables[] = {
    {"account_history", DELETES, UPDATES},
    {"accounts", DELETES, NOTHING},
    {"annotations", UPDATES, DELETES,
     .remains = "A pin on another user's message belongs to its room, and keeps the number of the account.",
     .not_exported = "A pin belongs to its room."},
    {"apps", NOTHING, NOTHING,
     .remains = "An application keeps the UUID of the account as which it acts, until an admin changes it."},
    {"attributes", DELETES, NOTHING},
    {"avatars", DELETES, NOTHING, .not_exported = "The export has the image, from `files`."},
    {"blocks", DELETES, NOTHING},
    {"changes", NOTHING, UPDATES, .remains = "The events keep the UUID, so that mirrors can follow them."},
    {"credentials", DELETES, NOTHING},
    {"deleted_accounts", NOTHING, NOTHING,
     .remains = "The UUID stays, so that no import brings the account back.",
     .not_exported = "It has no row for an existing account."},
    {"ended_sessions", NOTHING, DELETES},
    {"favorites", DELETES, NOTHING},
    {"file_usage", DELETES, DELETES, .not_exported = "It only adds up `files`."},
    {"files", DELETES, DELETES},
    {"follows", DELETES, DELETES},
    {"former_logins", NOTHING, DELETES,
     .remains = "A login stays reserved, so that no other user gets its rights in an application.",
     .not_exported = "The export has the earlier logins from the change log, until that is trimmed."},
    {"found", DELETES, NOTHING, .not_exported = "It is the search index of the login and the name."},
    {"habit_changes", DELETES, NOTHING, .not_exported = "It only names the latest changes."},
    {"imported_authors", NOTHING, DELETES,
     .not_exported = "The author has no account, and each message has the name."},
    {"last_active", DELETES, NOTHING},
    {"subjects", DELETES, NOTHING},
    {"logouts", UPDATES, NOTHING, .remains = "The UUID stays until the application has got the logout."},
    {"membership", DELETES, NOTHING},
    {"messages", NOTHING, DELETES},
    {"missed_mail", DELETES, NOTHING},
    {"notify_levels", DELETES, NOTHING},
    {"purges", NOTHING, UPDATES, .remains = "The purge stays, so that a merge cannot bring messages back."},
    {"push_subscriptions", DELETES, NOTHING},
    {"reaction_totals", DELETES, UPDATES, .not_exported = "It only counts `reactions`."},
    {"reactions", DELETES, DELETES},
    {"reads", DELETES, NOTHING},
    {"requests", NOTHING, UPDATES, .remains = "A stored response keeps the UUID for a day.",
     .not_exported = "A stored response is a copy of the profile, and ends after a day."},
    {"reserved", NOTHING, NOTHING, .remains = "A row exists only while a registration is under way.",
     .not_exported = "The account does not exist yet."},
    {"room_joins", UPDATES, NOTHING, .remains = "A join stays in its room's list, without the UUID."},
    {"rooms", NOTHING, UPDATES,
     .remains = "A direct room keeps both UUIDs, because the other user has it too."},
    {"saved", DELETES, NOTHING},
    {"sessions", DELETES, NOTHING},
    {"signup_requests", NOTHING, NOTHING, .remains = "A request ends with its decision, or after 30 days.",
     .not_exported = "The account does not exist yet."},
    {"signups", UPDATES, NOTHING, .remains = "An ended link keeps the UUID of the admin who issued it.",
     .not_exported = "A sign-up link is a part of the site's configuration."},
    {"statuses", DELETES, NOTHING},
    {"unix_entries", UPDATES, NOTHING,
     .remains = "The name, number and home stay reserved, because hosts keep the user's files."},
    {"usage", NOTHING, UPDATES, .remains = "The row keeps the UUID to which the purge applies."},
    {"user_room_members", DELETES, NOTHING},
    {"user_rooms", UPDATES, NOTHING,
     .remains = "A room outlives its creator, and keeps the account's number."},
    {"webhooks", UPDATES, NOTHING,
     .remains = "A webhook keeps the UUIDs of its bot and of the admin who configured it.",
     .not_exported = "A webhook is a part of the site's configuration."},
};

// These patterns name all other tables. The two search indexes follow `found` and `messages`.
static const char *const other_tables[] = {
    "deleted_files",
    "found_*",
    "general",
    "group_rooms",
    "groups",
    "history",
    "journal",
    "keys",
    "lapse_record",
    "last_active_start",
    "meta",
    "missed_mail_earlier",
    "notify_defaults",
    "push_key",
    "reaction_counts",
    "retired_secrets",
    "revoked_secrets",
    "room_names",
    "send_cursors",
    "settings",
    "signatures*",
    "slots",
    "token_scopes",
    "tokens",
    "topics",
    "unix_numbering",
    "used_ids",
};

// A table with one of these columns cannot be in `other_tables`. The member of a slot is a node.
#define HAS_ACCOUNT_COLUMN                                                                                   \
    "SELECT count(*) FROM pragma_table_info('%s') WHERE arg <> 'slots' AND name IN ('account', 'author', "   \
    "'creator', 'email', 'issuer', 'login', 'member', 'owner', 'uploader', 'user')"

static bool has_account_column(struct store *store, const char *table) {
    char sql[400];
    int64_t count = 0;
    snprintf(sql, sizeof sql, HAS_ACCOUNT_COLUMN, table);
    assert_int_equal(store_ask(store, sql, &count, NULL), 0);
    return count > 0;
}

static const struct account_table *find_account_table(const char *name) {
    for (size_t i = 0; i < COUNT(account_tables); i++)
        if (strcmp(account_tables[i].name, name) == 0) return &account_tables[i];
    return NULL;
}

static void every_table_says_whether_it_names_an_account(void **state) {
    struct store *store = store_of(state);
    char *tables = query_text(store, "SELECT group_concat(name) FROM sqlite_schema WHERE type = 'table'");
    unsigned missing = 0, listed = 0;
    for (char *rest = tables, *table; (table = strsep(&rest, ",")) != NULL;) {
        bool names_account = has_account_column(store, table);
        if (find_account_table(table) != NULL) {
            listed++;
        } else if (names_account || !matches(other_tables, COUNT(other_tables), table)) {
            print_error("Decide what deletion, erasure and export do with the table %s, and add it to "
                        "`account_tables` in this test.%s\n",
                        table, names_account ? "" : " If it names no account, add it to `other_tables`.");
            missing++;
        }
    }
    free(tables);
    assert_int_equal(missing, 0);
    if (listed != COUNT(account_tables)) fail_msg("`account_tables` has an unknown or a repeated table");
}

// What SQLite's authorizer has seen, for each of `account_tables`.
static struct table_use {
    enum effect effect;
    bool is_read;
} uses[COUNT(account_tables)];

static int note_use(void *context, int action, const char *name, const char *column, const char *database,
                    const char *trigger) {
    (void)context, (void)column, (void)database, (void)trigger;
    const struct account_table *table = name != NULL ? find_account_table(name) : NULL;
    if (table == NULL) return SQLITE_OK;
    struct table_use *use = &uses[table - account_tables];
    if (action == SQLITE_READ) use->is_read = true;
    if (action == SQLITE_UPDATE && use->effect == NOTHING) use->effect = UPDATES;
    if (action == SQLITE_DELETE) use->effect = DELETES;
    return SQLITE_OK;
}

// Many statements run only if the account has something for them to remove. An admin's deletion runs the most.
static void give_ann_everything(struct store *store) {
    for (unsigned account = ANN; account <= BOB; account++) {
        struct change promotion = disabling(account, false);
        promotion.sets = CHANGE_SETS_ADMIN | CHANGE_SETS_ATTRIBUTES;
        promotion.is_admin = true;
        promotion.attributes = STR("first_name=Ann\n");
        done(store, promotion);
    }
    struct account ann;
    assert_int_equal(store_find(store, "ann", &ann, NULL, NULL), 1);
    struct change session = change_of(CHANGE_SESSION_ADD, 1);
    session.session = SESSION_BROWSER;
    session.member = ann.uuid;
    session.credential = ann.credential_version;
    session.lasts_ms = 1000;
    done(store, session);
    (void)share(store, ANN, direct_room(BOB), 1);
    upload(store, ANN, 2, "unattached");
    struct change avatar = change_of(CHANGE_AVATAR_PUT, 3);
    avatar.member = ann.uuid;
    avatar.value = STR("image");
    avatar.machine = true;
    done(store, avatar);
    grow_old(store); // This adds the account to the search index.
    // No change can connect an admin.
    assert_int_equal(store_exec(store, "UPDATE accounts SET connected = 1 WHERE login = 'ann'", NULL), 0);
}

// Applies a change, and leaves its effects in `uses`. Setting an authorizer makes SQLite compile each statement again
// when it next runs.
static void observe(struct store *store, struct change change) {
    change.machine = change.extension.remembers_login = true;
    memset(uses, 0, sizeof uses);
    assert_int_equal(store_begin(store, NULL), 0);
    assert_int_equal(sqlite3_set_authorizer(store->db, note_use, NULL), SQLITE_OK);
    assert_int_equal(store_apply(store, &change, &(struct answer){0}, NULL), OUTCOME_DONE);
    assert_int_equal(search_flush(store, NULL),
                     0); // The commit would do this, but it also writes other tables.
    assert_int_equal(sqlite3_set_authorizer(store->db, NULL, NULL), SQLITE_OK);
    assert_int_equal(store_commit(store, NULL), 0);
}

static bool has_effect(size_t table, const char *operation, enum effect listed) {
    if (uses[table].effect == listed) return true;
    print_error("The %s is listed as %s for the table %s, but the test saw %s. Correct the code or "
                "`account_tables`. If the statement needs rows, add them in `give_ann_everything`.\n",
                operation, effect_names[listed], account_tables[table].name,
                effect_names[uses[table].effect]);
    return false;
}

static void deletion_and_erasure_write_the_listed_tables(void **state) {
    struct store *store = store_of(state);
    unsigned wrong = 0;
    give_ann_everything(store);
    observe(store, change_of(CHANGE_DELETE, ANN));
    for (size_t i = 0; i < COUNT(account_tables); i++)
        wrong += !has_effect(i, "deletion", account_tables[i].deletion);
    observe(store, change_of(CHANGE_USER_ERASE, ANN));
    for (size_t i = 0; i < COUNT(account_tables); i++) {
        const struct account_table *table = &account_tables[i];
        wrong += !has_effect(i, "erasure", table->erasure);
        if (table->deletion == DELETES || table->erasure == DELETES || table->remains != NULL) continue;
        print_error("The rows of %s outlive an erasure. Delete them, or give the reason in `remains` and "
                    "name the data in "
                    "docs/reference/accounts.md.\n",
                    table->name);
        wrong++;
    }
    assert_int_equal(wrong, 0);
}

// The export opens its own connection. SQLite calls an automatic extension for each new connection.
static int observe_connection(sqlite3 *db, char **error, const void *api) {
    (void)error, (void)api;
    return sqlite3_set_authorizer(db, note_use, NULL);
}

static int discard(void *context, struct str bytes, struct err *err) {
    (void)context, (void)bytes, (void)err;
    return 0;
}

static void the_export_reads_the_listed_tables(void **state) {
    const struct scratch *scratch = &((struct place *)*state)->scratch;
    const struct user_data_ops ops = {.record = discard, .contents = discard};
    struct buf backup = {0};
    char path[128];
    unsigned wrong = 0;
    give_ann_everything(store_of(state));
    snprintf(path, sizeof path, "%s/backup", scratch->root);
    assert_int_equal(save_backup(scratch->directory, path, false, NULL, &(uint64_t){0}, NULL), 0);
    assert_int_equal(atomic_file_read(path, false, &backup, NULL), 0);
    memset(uses, 0, sizeof uses);
    assert_int_equal(sqlite3_auto_extension((void (*)(void))observe_connection), SQLITE_OK);
    int rc = user_data_read(buf_str(&backup), "ann", &ops, NULL, NULL);
    sqlite3_reset_auto_extension();
    buf_free(&backup);
    assert_int_equal(rc, 0);
    for (size_t i = 0; i < COUNT(account_tables); i++) {
        if (uses[i].is_read == (account_tables[i].not_exported == NULL)) continue;
        print_error(
            uses[i].is_read
                ? "The export reads %s, so remove its `not_exported`.\n"
                : "The export lacks %s. Add it to src/store/backup/user_data.c, or give the reason in "
                  "`not_exported` and name the data in docs/reference/accounts.md.\n",
            account_tables[i].name);
        wrong++;
    }
    assert_int_equal(wrong, 0);
}

// --- the account cache ---------------------------------------------------------------------------------------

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
        CHAT_TEST(every_table_says_whether_it_names_an_account),
        CHAT_TEST(deletion_and_erasure_write_the_listed_tables),
        CHAT_TEST(the_export_reads_the_listed_tables),
        cmocka_unit_test(the_cache_keeps_every_column_of_an_account),
    };
    return cmocka_run_group_tests_name("tables", tests, NULL, NULL);
}
