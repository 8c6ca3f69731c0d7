// The search index of room messages: a search with it finds what a search without it finds, and it holds exactly
// the signatures of the current texts.
#include "store/messages/message_index.h"

#include "backup_file.h"
#include "base/dice.h"
#include "file_changes.h"
#include "store/backup/image.h"
#include "store/messages/message_search.h"
#include "store/messages/message_walk.h"

#include <endian.h>
#include <fcntl.h>
#include <limits.h>

#define COUNT(array) (sizeof(array) / sizeof *(array))
#define PICK(array)  ((array)[dice_below(&dice, COUNT(array))])

static struct dice dice;
static uint64_t seed_count = 1; // The program's argument sets it.

static int64_t ask(struct store *store, const char *sql) {
    int64_t number;
    assert_int_equal(store_ask(store, sql, &number, NULL), 0);
    return number;
}

static void build(struct store *store) {
    int more;
    while ((more = store_index_step(store, NULL)) == 1) continue;
    assert_int_equal(more, 0);
    assert_false(store_index_is_due(store));
}

// --- searching -----------------------------------------------------------------------------------------------

struct found {
    struct message_search search;
    struct buf ids;
    unsigned examined;
};

static bool note_match(const struct stored_message *message, void *context) {
    struct found *found = context;
    found->examined++;
    if (message_search_matches(&found->search, message->body) == 1)
        assert_int_equal(buf_append(&found->ids, &message->id, sizeof message->id), 0);
    return true;
}

static bool pause_sometimes(void *context) {
    (void)context;
    return dice_below(&dice, 8) == 0;
}

static struct found search(struct store *store, unsigned reader, const char *words,
                           struct message_query query) {
    struct found found = {0};
    struct buf views = {0};
    struct uuid account = uuid_of(reader);
    assert_int_equal(message_search_init(&found.search, str_of(words)), 0);
    query.kinds = MESSAGES_HISTORY;
    query.probe = &found.search.probe;
    assert_int_equal(store_readable_rooms(store, &account, ROOMS_ALL, &views, NULL), 0);
    struct message_walk *walk = message_walk_open(store, (const void *)views.data,
                                                  views.len / sizeof(struct room_view), &query, NULL);
    while (!query.finished) assert_true(message_walk_run(walk, note_match, &found, NULL) >= 0);
    message_walk_close(walk);
    buf_free(&views);
    message_search_fini(&found.search);
    return found;
}

struct plain_scan {
    struct found found;
    const struct message_query *query;
    struct buf views;
};

static bool note_if_wanted(const struct stored_message *message, void *context) {
    struct plain_scan *scan = context;
    const struct message_query *query = scan->query;
    const struct room_view *views = (const void *)scan->views.data;
    if (query->backward ? message->id >= query->position : message->id <= query->position) return true;
    if (query->before != 0 && message->id >= query->before) return true;
    if (query->author && !uuid_equal(query->author, &message->author)) return true;
    for (size_t i = 0; i < scan->views.len / sizeof *views; i++)
        if (views[i].number == message->room && message->id > views[i].floor &&
            message->clock >= views[i].since)
            return note_match(message, &scan->found);
    return true;
}

// Reads the whole table without any index, and returns the IDs in ascending order.
static struct buf scan_plainly(struct store *store, unsigned reader, const char *words,
                               const struct message_query *query) {
    struct plain_scan scan = {.query = query};
    struct message_query all = {.kinds = MESSAGES_HISTORY, .scan_max = UINT_MAX};
    struct uuid account = uuid_of(reader);
    assert_int_equal(message_search_init(&scan.found.search, str_of(words)), 0);
    assert_int_equal(store_readable_rooms(store, &account, ROOMS_ALL, &scan.views, NULL), 0);
    assert_true(store_messages_all(store, &all, note_if_wanted, &scan, NULL) >= 0);
    buf_free(&scan.views);
    message_search_fini(&scan.found.search);
    return scan.found.ids;
}

// Returns the number of matches, and sets *examined to the number of messages that the index let through.
static size_t count_matches(struct store *store, const char *words, unsigned *examined) {
    struct message_query query = {.position = MESSAGE_ID_MAX, .backward = true, .scan_max = UINT_MAX};
    struct found found = search(store, ANN, words, query);
    size_t count = found.ids.len / sizeof(uint64_t);
    buf_free(&found.ids);
    *examined = found.examined;
    return count;
}

// --- the contents of the index -------------------------------------------------------------------------------

static sqlite3_stmt *prepare(struct store *store, const char *sql) {
    sqlite3_stmt *statement;
    assert_int_equal(sqlite3_prepare_v2(store->db, sql, -1, &statement, NULL), SQLITE_OK);
    return statement;
}

static struct str blob_of(sqlite3_stmt *statement, int column) {
    const char *bytes = sqlite3_column_blob(statement, column);
    return (struct str){bytes, (size_t)sqlite3_column_bytes(statement, column)};
}

static void assert_index_is_exact(struct store *store) {
    struct buf stored = {0}, expected = {0};
    struct message_search reader;
    uint8_t signature[SIGNATURE_MAX];
    assert_int_equal(buf_reserve(&stored, 4096), 0);
    assert_int_equal(buf_reserve(&expected, 4096), 0);
    assert_int_equal(message_search_init(&reader, STR("")), 0);
    sqlite3_stmt *rows = prepare(store, "SELECT entries FROM signatures ORDER BY room, first");
    while (sqlite3_step(rows) == SQLITE_ROW) {
        assert_in_range(blob_of(rows, 0).len, 1, 4000);
        assert_int_equal(buf_append_str(&stored, blob_of(rows, 0)), 0);
    }
    sqlite3_finalize(rows);
    rows = prepare(store, "SELECT id, body FROM messages WHERE kind = 1 AND "
                          "id <= (SELECT id FROM signatures_until) ORDER BY room, id");
    while (sqlite3_step(rows) == SQLITE_ROW) {
        struct str text;
        if (message_search_text(&reader, blob_of(rows, 1), &text) != 1 || text.len == 0) continue;
        size_t size = signature_size_of(text);
        uint64_t head = htole64((uint64_t)sqlite3_column_int64(rows, 0) << 11 | size);
        signature_write(text, signature);
        assert_int_equal(buf_append(&expected, &head, sizeof head), 0);
        assert_int_equal(buf_append(&expected, signature, size), 0);
    }
    sqlite3_finalize(rows);
    assert_true(str_equal(buf_str(&stored), buf_str(&expected)));
    buf_free(&stored);
    buf_free(&expected);
    message_search_fini(&reader);
}

// --- random histories ----------------------------------------------------------------------------------------

static const char *const words[] = {"fjord",   "Fjords", "quiz",  "ox",       "a",        "Straße",
                                    "STRASSE", "Übung",  "don’t", "c++",      "10.0.0.1", "北京",
                                    "京都",    "熊猫",   "猫",    "ｑｕｉｚ", "한국어",   "がっこう",
                                    "привет",  "😀",     "x😀y",  "ab北c",    "“so”",     "…"};
static const char *const queries[] = {
    "fjord",     "jor",  "ords", "quiz ox", "ox",   "strasse", "ubung", "don't", "c++",
    "0.0.",      "北京", "京",   "猫 京都", "한국", "がっ",    "ПРИВ",  "😀",    "\"fjord quiz\"",
    "\"so\" ox", "b北c", "...",  "\"",      "",     "absent",  "a",     "x😀",   "\"ox a",
    "北京京都",  "fj",   "10",   "c+",      "qu"};

#define RARE_WORD "zebra"

// Some messages are long and one word is rare, so that scans pause between its matches.
static const char *random_body(void) {
    static char body[16384];
    if (dice_below(&dice, 30) == 0) return "{\"type\":\"fjord\"}";
    if (dice_below(&dice, 150) == 0) return "[\"" RARE_WORD "\"]";
    int len = snprintf(body, sizeof body, "{\"content\":\"");
    for (uint64_t left = dice_between(&dice, 1, 4); left > 0; left--)
        len += snprintf(body + len, 64, "%s%s", PICK(words), dice_below(&dice, 4) ? " " : "");
    size_t padding = dice_below(&dice, 10) == 0 ? dice_below(&dice, 9000) : 0;
    memset(body + len, '-', padding);
    memcpy(body + (size_t)len + padding, "\"}", 3);
    return body;
}

static uint64_t random_id(struct store *store) {
    return (uint64_t)NOW_US + dice_below(&dice, store->history.last_id + 2 - (uint64_t)NOW_US);
}

static struct change random_change(struct store *store) {
    const struct room_ref rooms[] = {group_room(CLASS), group_room(CLASS), general_room(), direct_room(CEM)};
    unsigned author = dice_below(&dice, 2) ? ANN : BOB;
    struct change change = posting(author, PICK(rooms), random_body(), "");
    uint64_t choice = dice_below(&dice, 1000);
    if (choice < 200) {
        change = editing(author, random_id(store), change.value.ptr);
    } else if (choice < 300) {
        change = erasing(author, random_id(store));
    } else if (choice < 450) {
        change.kind = CHANGE_IMPORT;
        assert_true(message_change_set_name(&change, STR("east.rooms"), dice_between(&dice, 1, 300)));
        change.message.sent_us = random_id(store);
        change.message.clock = store->meta.clock;
        change.message.edited_ms = (int64_t)dice_below(&dice, 5);
        if (choice < 320) change.value = STR("");
    } else if (choice < 454) {
        const enum erase_scope scopes[] = {ERASE_AUTHOR, ERASE_AUTHOR_IN_ROOM, ERASE_ROOM};
        change = erasing_all(PICK(scopes), author, group_room(CLASS));
        change.message.id = (uint64_t)NOW_US + (random_id(store) - (uint64_t)NOW_US) / 2;
    } else {
        change.message.now_us = store->history.last_id + dice_between(&dice, 1, 2); // Imports fill the gaps.
    }
    return change;
}

static void apply_random_batch(struct store *store, bool hides) {
    struct answer answer;
    assert_int_equal(store_begin(store, NULL), 0);
    assert_int_equal(store_tick(store, 1000, NULL), 0);
    if (hides) assert_int_equal(store_adopt_hiding(store, NULL), 0);
    if (hides && dice_below(&dice, 2) == 0) assert_int_equal(store_remove_rows(store, NULL), 0);
    for (unsigned i = 0; i < 60; i++) {
        struct change change = random_change(store);
        assert_int_not_equal(store_apply(store, &change, &answer, NULL), OUTCOME_FAILED);
    }
    if (dice_below(&dice, 8) == 0)
        store_rollback(store);
    else
        assert_int_equal(store_commit(store, NULL), 0);
}

static void compare_random_search(struct store *store, const char *query_words) {
    const unsigned readers[] = {ANN, BOB, CEM}, reader = PICK(readers);
    struct message_query query = {.backward = dice_below(&dice, 2), .scan_max = UINT_MAX};
    query.position = dice_below(&dice, 3) == 0 ? random_id(store) : query.backward ? MESSAGE_ID_MAX : 0;
    const struct uuid author = uuid_of(PICK(readers));
    if (dice_below(&dice, 2) == 0) query.author = &author;
    if (dice_below(&dice, 4) == 0) query.before = random_id(store);
    struct buf plain = scan_plainly(store, reader, query_words, &query);
    query.scan_max = (unsigned)dice_between(&dice, 1, 20);
    query.should_pause = pause_sometimes;
    struct found indexed = search(store, reader, query_words, query);
    const uint64_t *expected = (const void *)plain.data, *ids = (const void *)indexed.ids.data;
    size_t count = plain.len / sizeof *ids;
    if (plain.len != indexed.ids.len) fail_msg("results differ for %s", query_words);
    for (size_t i = 0; i < count; i++) assert_int_equal(ids[i], expected[query.backward ? count - 1 - i : i]);
    buf_free(&plain);
    buf_free(&indexed.ids);
}

// Continues with another database that has installed a snapshot or restored a backup of this one.
static void move_to_copy(struct place *place, bool restores) {
    struct place copy;
    struct store_restored restored;
    uint64_t clock;
    char path[128];
    snprintf(path, sizeof path, "%s/copy", place->scratch.root);
    if (restores) {
        assert_int_equal(save_backup(place->scratch.directory, path, false, NULL, &clock, NULL), 0);
        assert_int_equal(scratch_make(&copy.scratch), 0);
        struct store_restore how = {.from = open(path, O_RDONLY), .directory = copy.scratch.directory};
        assert_int_equal(store_restore(&how, &restored, NULL), 0);
        close(how.from);
        copy.store = place_writer(&copy.scratch);
    } else {
        place_open(&copy);
        populate(copy.store);
        post(copy.store, ANN, group_room(CLASS), "[\"replaced\"]");
        build(copy.store);
        assert_int_equal(store_image_make(place->scratch.directory, path, NULL, NULL), 0);
        assert_int_equal(store_image_take(copy.store, path, NULL), 0);
    }
    assert_true(store_index_is_due(copy.store));
    assert_int_equal(store_exec(copy.store, "PRAGMA synchronous = OFF", NULL), 0);
    place_close(place);
    *place = copy;
}

static void run_history(uint64_t seed) {
    struct place place;
    print_message("HERALD_SEED=%u\n", (unsigned)seed);
    dice_seed(&dice, seed);
    place_open(&place);
    populate(place.store);
    post(place.store, ANN, general_room(), "[\"first\"]");
    build(place.store);
    for (unsigned round = 1; round <= 30; round++) {
        if (round == 12) done(place.store, joining(group_room(CLASS), CEM));
        if (round == 22) set(place.store, "herald.history.size", "300000");
        if (round == 25) set(place.store, "herald.history.age", "9s");
        if (round % 7 == 0) move_to_copy(&place, round % 2);
        apply_random_batch(place.store, seed % 2 == 1); // Even seeds keep the rules before batch level 9.
        if (dice_below(&dice, 3) > 0) build(place.store);
        assert_index_is_exact(place.store);
        for (unsigned i = 0; i < 3; i++) compare_random_search(place.store, PICK(queries));
        for (unsigned i = 0; i < 2; i++) compare_random_search(place.store, RARE_WORD);
    }
    place_close(&place);
}

static void search_agrees_with_and_without_the_index(void **state) {
    const char *given = getenv("HERALD_SEED");
    (void)state;
    if (given) run_history(strtoull(given, NULL, 10));
    for (uint64_t seed = 1; !given && seed <= seed_count; seed++) run_history(seed);
}

// Applies the same 24 batches with `together` of them in each commit.
static struct secret_digest replicate(struct place *place, unsigned together, bool indexes) {
    static const char *const ages[] = {"4s", "1h", "2s"};
    struct answer answer;
    dice_seed(&dice, 1);
    for (unsigned batch = 0; batch < 24; batch++) {
        if (batch == 12 && indexes) move_to_copy(place, false);
        struct store *store = place->store;
        if (batch % together == 0) assert_int_equal(store_begin(store, NULL), 0);
        assert_int_equal(store_tick(store, 1000, NULL), 0);
        if (batch >= 5) assert_int_equal(store_adopt_hiding(store, NULL), 0);
        if (batch % 5 == 0) assert_int_equal(store_remove_rows(store, NULL), 0);
        for (unsigned i = 0; i < 20; i++) {
            struct change change = random_change(store);
            if (i == 9 && batch % 8 == 2)
                change = change_setting(CHANGE_SETTING_PUT, "herald.history.age", ages[batch / 8]);
            assert_int_not_equal(store_apply(store, &change, &answer, NULL), OUTCOME_FAILED);
        }
        if ((batch + 1) % together == 0) assert_int_equal(store_commit(store, NULL), 0);
        if (indexes) build(store);
    }
    assert_true(history_of(place->store).expired_rows > 0);
    return digest_of(place->store);
}

static void expiry_does_not_depend_on_the_index_on_snapshots_or_on_the_grouping_of_batches(void **state) {
    struct place *first = *state, second;
    char path[128];
    post(first->store, ANN, general_room(), "[\"first\"]");
    snprintf(path, sizeof path, "%s/start", first->scratch.root);
    place_open(&second);
    assert_int_equal(store_image_make(first->scratch.directory, path, NULL, NULL), 0);
    assert_int_equal(store_image_take(second.store, path, NULL), 0);
    struct secret_digest one = replicate(first, 1, true), other = replicate(&second, 12, false);
    assert_memory_equal(&one, &other, sizeof one);
    place_close(&second);
}

// --- examples ------------------------------------------------------------------------------------------------

static void the_index_is_built_in_steps_and_then_skips_other_messages(void **state) {
    struct store *store = store_of(state);
    unsigned examined;
    post(store, ANN, group_room(CLASS), "[\"fjord 熊猫\"]");
    flood(store, ANN, group_room(CLASS), "[\"nothing of interest 北京\"]", 8300);
    post(store, ANN, group_room(CLASS), "[\"fjord 熊猫\"]");
    struct secret_digest before = digest_of(store);
    assert_int_equal(store_index_lags(store, NULL), 1);
    assert_int_equal(store_index_step(store, NULL), 1);
    assert_int_equal(count_matches(store, "fjord", &examined), 2);
    assert_int_equal(examined, 8302 - 4096 + 1);
    build(store);
    assert_int_equal(store_index_lags(store, NULL), 0);
    for (const char *const *word = (const char *[]){"fjord", "熊猫", "猫", "\"ord 熊\"", NULL}; *word;
         word++) {
        assert_int_equal(count_matches(store, *word, &examined), 2);
        assert_int_equal(examined, 2);
    }
    struct message_query forward = {.scan_max = 1};
    struct found found = search(store, ANN, "fjord", forward);
    assert_int_equal(found.ids.len, 2 * sizeof(uint64_t));
    buf_free(&found.ids);
    struct secret_digest after = digest_of(store);
    assert_memory_equal(&before, &after, sizeof before);

    done(store, erasing_all(ERASE_ROOM, ANN, group_room(CLASS)));
    while (ask(store, "SELECT count(*) FROM messages") > 0) tick(store, 1000);
    assert_int_equal(ask(store, "SELECT count(*) FROM signatures"), 0);
}

// Returns how many rows a search has read.
static int rows_read(struct store *store, unsigned reader, const char *text, unsigned author,
                     size_t matches) {
    const struct uuid uuid = uuid_of(author);
    struct message_query query = {.scan_max = UINT_MAX, .author = author ? &uuid : NULL};
    assert_int_equal(statement_prepare(store, STATEMENT_MESSAGE), SQLITE_OK);
    (void)sqlite3_stmt_status(store->statements[STATEMENT_MESSAGE], SQLITE_STMTSTATUS_RUN, true);
    struct found found = search(store, reader, text, query);
    assert_int_equal(found.ids.len, matches * sizeof(uint64_t));
    buf_free(&found.ids);
    return sqlite3_stmt_status(store->statements[STATEMENT_MESSAGE], SQLITE_STMTSTATUS_RUN, true);
}

static void a_search_reads_only_the_rows_that_pass_the_index_and_the_filter(void **state) {
    struct store *store = store_of(state);
    flood(store, ANN, group_room(CLASS), "[\"the usual\"]", 1000);
    post(store, BOB, group_room(CLASS), "[\"the usual\"]");
    post(store, ANN, general_room(), "[\"figures for Q3\"]");
    build(store);
    assert_int_equal(rows_read(store, BOB, "q3", 0, 1), 1);
    assert_int_equal(rows_read(store, BOB, "usual", BOB, 1), 1);
    assert_int_equal(rows_read(store, BOB, "figures", ANN, 1), 1);
    assert_int_equal(rows_read(store, CEM, "", ANN, 1), 1);
}

// Returns the instructions that SQLite has executed since the last call.
static int take_work(struct store *store) {
    int work = 0;
    for (sqlite3_stmt *each = NULL; (each = sqlite3_next_stmt(store->db, each)) != NULL;)
        work += sqlite3_stmt_status(each, SQLITE_STMTSTATUS_VM_STEP, true);
    return work;
}

#define FILTERED_SEARCHES 32

// The bits of a search's number choose its direction, its word and its filters.
static void count_work(struct store *store, int work[FILTERED_SEARCHES]) {
    for (unsigned i = 0; i < FILTERED_SEARCHES; i++) {
        const struct uuid author = uuid_of(i & 1 ? ANN : BOB);
        struct message_query query = {.scan_max = UINT_MAX,
                                      .author = i & 2 ? &author : NULL,
                                      .has_files = i & 4,
                                      .backward = i & 8,
                                      .position = i & 8 ? MESSAGE_ID_MAX : 0};
        (void)take_work(store);
        struct found found = search(store, CEM, i & 16 ? "fjord" : "", query);
        work[i] = take_work(store);
        buf_free(&found.ids);
    }
}

// Cem can read only General. The first and the last hidden message stay, because the end of an index saves
// SQLite a step.
static void the_work_of_a_search_does_not_depend_on_hidden_rooms(void **state) {
    struct store *store = store_of(state);
    int with_hidden[FILTERED_SEARCHES], without[FILTERED_SEARCHES];
    set(store, "herald.files.size", "1MiB");
    share(store, BOB, group_room(CLASS), 100);
    for (unsigned round = 0; round < 10; round++) {
        flood(store, ANN, group_room(CLASS), "[\"fjord\"]", 20);
        flood(store, round % 2 ? ANN : DAN, general_room(), "[\"fjord\"]", 30);
        share(store, ANN, general_room(), 200 + round);
        share(store, BOB, group_room(CLASS), 300 + round);
    }
    build(store);
    count_work(store, with_hidden);
    assert_int_equal(store_exec(store,
                                "DELETE FROM messages WHERE room > 0 AND id > (SELECT min(id) FROM messages) "
                                "AND id < (SELECT max(id) FROM messages);"
                                "DELETE FROM files WHERE message NOT IN (SELECT id FROM messages)",
                                NULL),
                     0);
    assert_int_equal(ask(store, "SELECT count(*) FROM messages WHERE room > 0"), 2);
    count_work(store, without);
    for (unsigned i = 0; i < FILTERED_SEARCHES; i++)
        if (with_hidden[i] != without[i])
            fail_msg("search %u: %d instructions instead of %d", i, with_hidden[i], without[i]);
    // Bob has now never posted, which saves only the reading of this row.
    assert_int_equal(
        store_exec(store,
                   "DELETE FROM usage WHERE author = (SELECT created FROM accounts WHERE login = 'bob')",
                   NULL),
        0);
    count_work(store, without);
    for (unsigned i = 0; i < FILTERED_SEARCHES; i++) assert_in_range(with_hidden[i] - without[i], 0, 20);
}

// A UUID that was deleted and imported again has several numbers.
static void a_search_finds_all_numbers_of_an_author_and_none_between_them(void **state) {
    struct store *store = store_of(state);
    const struct uuid author = uuid_of(ANN);
    struct message_query query = {.kinds = MESSAGES_HISTORY, .scan_max = UINT_MAX, .author = &author};
    struct buf text = {0};
    post(store, ANN, general_room(), "a");
    post(store, BOB, general_room(), "b");
    post(store, CEM, general_room(), "c");
    assert_int_equal(store_exec(store,
                                "UPDATE usage SET uuid = (SELECT uuid FROM accounts WHERE login = 'ann') "
                                "WHERE author = (SELECT max(author) FROM usage)",
                                NULL),
                     0);
    assert_int_equal(messages_of(store, &author, ROOMS_ALL, &query, append_body, &text, NULL), 2);
    assert_text(&text, "a c ");
}

// A node that installs a snapshot gets the other node's index.
static void a_paused_search_is_complete_although_the_index_has_shrunk(void **state) {
    struct store *store = store_of(state);
    struct found found = {0};
    post(store, ANN, group_room(CLASS), "[\"fjord\"]");
    build(store);
    struct room_view view = view_of(store, ANN, group_room(CLASS));
    assert_int_equal(message_search_init(&found.search, STR("fjord")), 0);
    struct message_query query = {.kinds = MESSAGES_HISTORY, .probe = &found.search.probe, .scan_max = 9};
    struct message_walk *walk = message_walk_open(store, &view, 1, &query, NULL);
    assert_int_equal(store_exec(store, "DELETE FROM signatures; UPDATE signatures_until SET id = 0", NULL),
                     0);
    assert_int_equal(message_walk_run(walk, note_match, &found, NULL), 1);
    message_walk_close(walk);
    message_search_fini(&found.search);
    buf_free(&found.ids);
}

static void an_index_of_another_format_is_ignored_and_replaced(void **state) {
    struct store *store = store_of(state);
    unsigned examined;
    uint64_t id = post(store, ANN, group_room(CLASS), "[\"quiz\"]");
    build(store);
    assert_int_equal(store_exec(store,
                                "UPDATE signatures_until SET format = 'other';"
                                "UPDATE messages SET body = CAST('[\"fjord\"]' AS BLOB)",
                                NULL),
                     0);
    assert_int_equal(count_matches(store, "fjord", &examined), 1);
    done(store, editing(ANN, id, "[\"fjords\"]"));
    assert_int_equal(ask(store, "SELECT id FROM signatures_until"), 0);
    assert_int_equal(store_exec(store, "INSERT INTO signatures VALUES (999, 0, x'00')", NULL), 0);
    build(store);
    assert_index_is_exact(store);
    assert_int_equal(count_matches(store, "fjords", &examined), 1);
}

static void a_damaged_block_is_reported_and_stops_the_build(void **state) {
    struct store *store = store_of(state);
    struct err err;
    post(store, ANN, group_room(CLASS), "[\"quiz\"]");
    build(store);
    assert_int_equal(store_exec(store, "UPDATE signatures SET entries = substr(entries, 1, 9)", NULL), 0);
    post(store, ANN, group_room(CLASS), "[\"fjord\"]");
    for (unsigned attempt = 0; attempt < 2; attempt++) {
        assert_int_equal(store_index_step(store, &err), -1);
        assert_non_null(strstr(err.text, STORE_DAMAGED));
    }
    post(store, ANN, group_room(CLASS), "[\"still accepted\"]");
}

// The damaged head has an ID beyond the end of the search, and a size that leads into the next entry.
static void a_damaged_block_fails_a_search_instead_of_hiding_results(void **state) {
    struct store *store = store_of(state);
    struct found found = {0};
    struct uuid account = uuid_of(ANN);
    struct err err;
    post(store, ANN, group_room(CLASS), "[\"quiz\"]");
    post(store, ANN, group_room(CLASS), "[\"fjord\"]");
    build(store);
    assert_int_equal(
        store_exec(store,
                   "UPDATE signatures SET entries = CAST(x'10f8ffffffffffff' || substr(entries, 9) AS BLOB)",
                   NULL),
        0);
    assert_int_equal(message_search_init(&found.search, STR("fjord")), 0);
    struct message_query query = {
        .kinds = MESSAGES_HISTORY, .probe = &found.search.probe, .scan_max = UINT_MAX};
    assert_int_equal(messages_of(store, &account, ROOMS_ALL, &query, note_match, &found, &err), -1);
    assert_non_null(strstr(err.text, STORE_DAMAGED));
    message_search_fini(&found.search);
}

int main(int argc, char **argv) {
    if (argc > 1) seed_count = strtoull(argv[1], NULL, 10);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(search_agrees_with_and_without_the_index),
        CHAT_TEST(expiry_does_not_depend_on_the_index_on_snapshots_or_on_the_grouping_of_batches),
        CHAT_TEST(the_index_is_built_in_steps_and_then_skips_other_messages),
        CHAT_TEST(a_search_reads_only_the_rows_that_pass_the_index_and_the_filter),
        CHAT_TEST(the_work_of_a_search_does_not_depend_on_hidden_rooms),
        CHAT_TEST(a_search_finds_all_numbers_of_an_author_and_none_between_them),
        CHAT_TEST(a_paused_search_is_complete_although_the_index_has_shrunk),
        CHAT_TEST(an_index_of_another_format_is_ignored_and_replaced),
        CHAT_TEST(a_damaged_block_is_reported_and_stops_the_build),
        CHAT_TEST(a_damaged_block_fails_a_search_instead_of_hiding_results),
    };
    return cmocka_run_group_tests_name("message_index", tests, NULL, NULL);
}
