// Reactions and pins in the database: their notices, their limits, and their removal with a message or an account.
#include "store/messages/annotations.h"

#include "chat.h"

#include <stdio.h>

#define ROOM group_room(CLASS)
#define HOUR 3600000u

// The store treats an emoji as any text, so these tests use letters.
static struct change annotating(enum change_kind kind, unsigned account, uint64_t id, const char *emoji) {
    struct change change = editing(account, id, emoji);
    change.kind = kind;
    return change;
}

static void react(struct store *store, unsigned account, uint64_t id, const char *emoji) {
    done(store, annotating(CHANGE_REACT, account, id, emoji));
}

static void pin(struct store *store, uint64_t id) {
    done(store, annotating(CHANGE_PIN, BOB, id, ""));
}

static int64_t ask(struct store *store, const char *sql) {
    int64_t number;
    assert_int_equal(store_ask(store, sql, &number, NULL), 0);
    return number;
}

// Also checks both tables of counts against the reactions.
static void assert_rows(struct store *store, int64_t messages, int64_t reactions) {
    assert_int_equal(ask(store, "SELECT count(*) FROM annotations"), messages);
    assert_int_equal(ask(store, "SELECT count(*) FROM reactions"), reactions);
    assert_int_equal(ask(store, "SELECT total(count) FROM reaction_counts"), reactions);
    assert_int_equal(ask(store, "SELECT count(*) FROM reaction_counts WHERE count < 1"), 0);
    assert_int_equal(ask(store, "SELECT count(*) FROM reaction_totals t WHERE count <> "
                                "(SELECT count(*) FROM reactions WHERE account = t.account)"),
                     0);
}

static bool append_row(const struct stored_message *row, void *text) {
    if (row->kind != MESSAGE_UPDATE_NOTICE) return append_body(row, text);
    return buf_printf(text, "update:%d ", (int)(row->message - (uint64_t)NOW_US)) == 0;
}

// Compares the rows that the feed and a resuming member read, with pages of every small size. An update notice
// appears with the position of its message among all IDs.
static void assert_stream(struct store *store, const char *expected) {
    struct uuid reader = uuid_of(BOB);
    for (unsigned page = 1; page <= 4; page++) {
        struct message_query all = {.kinds = MESSAGES_LIVE | MESSAGE_UPDATE_NOTICE, .scan_max = page};
        struct message_query own = all;
        struct buf live = {0}, replayed = {0};
        while (!all.finished) assert_true(store_messages_all(store, &all, append_row, &live, NULL) >= 0);
        while (!own.finished)
            assert_true(messages_of(store, &reader, ROOMS_ALL, &own, append_row, &replayed, NULL) >= 0);
        assert_text(&live, expected);
        assert_text(&replayed, expected);
    }
}

static void each_change_replaces_the_notice_and_a_repeat_does_not(void **state) {
    struct store *store = store_of(state);
    uint64_t first = post(store, ANN, ROOM, "a"), second = post(store, ANN, general_room(), "b");
    react(store, BOB, first, "x");
    react(store, BOB, second, "x");
    post(store, ANN, ROOM, "c");
    assert_stream(store, "a b update:0 update:1 c ");
    react(store, BOB, first, "x");
    done(store, annotating(CHANGE_UNREACT, ANN, first, "x"));
    done(store, annotating(CHANGE_UNPIN, ANN, first, ""));
    assert_stream(store, "a b update:0 update:1 c ");
    pin(store, first);
    assert_stream(store, "a b update:1 c update:0 ");
    done(store, annotating(CHANGE_UNREACT, BOB, second, "x"));
    assert_stream(store, "a b c update:0 update:1 ");
    assert_live(store, 0, "a b c "); // A merge and the sender of webhooks read in this way.
    assert_rows(store, 2, 1);
}

static void notices_count_neither_as_unread_nor_towards_the_size(void **state) {
    struct store *store = store_of(state);
    struct uuid bob = uuid_of(BOB);
    struct room_unread unread;
    struct answer answer;
    flood(store, ANN, ROOM, "x", UNREAD_SCAN);
    struct history_state before = history_of(store);
    uint64_t clock = clock_of(store);
    assert_int_equal(store_begin(store, NULL), 0);
    for (unsigned i = 0; i < UNREAD_SCAN; i++) {
        struct change change = annotating(CHANGE_REACT, ANN, before.last_id - i, "x");
        assert_int_equal(store_apply(store, &change, &answer, NULL), OUTCOME_DONE);
    }
    assert_int_equal(store_commit(store, NULL), 0);
    struct room_view view = view_of(store, BOB, ROOM);
    assert_int_equal(store_unread(store, &bob, &view, &unread, NULL), 0);
    assert_int_equal(unread.unread, UNREAD_MAX);
    assert_int_equal(unread.last, before.last_id);
    assert_int_equal(history_of(store).bytes, before.bytes);
    assert_int_equal(view.lost, 0);
    assert_int_equal(clock_of(store), clock);
}

static void each_limit_refuses_only_what_exceeds_it(void **state) {
    struct store *store = store_of(state);
    char emoji[8];
    uint64_t id = post(store, ANN, ROOM, "a");
    for (unsigned i = 0; i < MESSAGE_EMOJI_MAX; i++) {
        (void)snprintf(emoji, sizeof emoji, "e%u", i);
        react(store, ANN, id, emoji);
    }
    expect(store, annotating(CHANGE_REACT, BOB, id, "x"), OUTCOME_FULL);
    react(store, BOB, id, "e0");
    done(store, annotating(CHANGE_UNREACT, ANN, id, "e1"));
    react(store, BOB, id, "x");

    assert_int_equal(store_exec(store, "UPDATE reaction_totals SET count = 99999", NULL), 0);
    react(store, BOB, id, "e2");
    expect(store, annotating(CHANGE_REACT, BOB, id, "e3"), OUTCOME_FULL);
    react(store, BOB, id, "e2");
    done(store, annotating(CHANGE_UNREACT, BOB, id, "e2"));
    react(store, BOB, id, "e3");

    flood(store, ANN, ROOM, "x", ROOM_PINS_MAX);
    uint64_t last = history_of(store).last_id;
    for (unsigned i = 0; i < ROOM_PINS_MAX; i++) pin(store, last - i);
    expect(store, annotating(CHANGE_PIN, ANN, id, ""), OUTCOME_FULL);
    pin(store, last);
    pin(store, post(store, ANN, general_room(), "elsewhere"));
    done(store, annotating(CHANGE_UNPIN, ANN, last, ""));
    pin(store, id);
}

// --- removal -------------------------------------------------------------------------------------------------

// Creates three annotated messages. Only the one in General, which has one reaction, is not ANN's or in ROOM.
static uint64_t prepare_removal(struct store *store) {
    uint64_t first = post(store, ANN, ROOM, "a"), kept = post(store, BOB, general_room(), "kept");
    flood(store, ANN, ROOM, "plain", 3);
    uint64_t second = post(store, ANN, ROOM, "b");
    react(store, ANN, first, "x");
    react(store, BOB, first, "x");
    react(store, BOB, first, "y");
    react(store, BOB, kept, "x");
    pin(store, second);
    assert_rows(store, 3, 4);
    return first;
}

static void deleting_a_message_removes_its_annotations(void **state) {
    struct store *store = store_of(state);
    uint64_t id = prepare_removal(store);
    done(store, erasing(ANN, id));
    assert_rows(store, 2, 1);
    expect(store, annotating(CHANGE_REACT, BOB, id, "x"), OUTCOME_ABSENT);
    expect(store, annotating(CHANGE_PIN, BOB, history_of(store).last_id, ""), OUTCOME_ABSENT); // the notice
}

static void a_merged_deletion_removes_annotations(void **state) {
    struct store *store = store_of(state);
    struct change deletion = editing(ANN, prepare_removal(store), "");
    deletion.kind = CHANGE_IMPORT;
    done(store, deletion);
    assert_rows(store, 2, 1);
}

static void assert_removes_annotations(struct store *store, struct change change) {
    prepare_removal(store);
    done(store, change);
    assert_rows(store, 1, 1);
}

static void clearing_a_room_removes_annotations(void **state) {
    assert_removes_annotations(store_of(state), erasing_all(ERASE_ROOM, 0, ROOM));
}

static void purging_an_author_removes_annotations(void **state) {
    assert_removes_annotations(store_of(state), erasing_all(ERASE_AUTHOR, ANN, ROOM));
}

static void deleting_a_group_removes_annotations(void **state) {
    assert_removes_annotations(store_of(state), change_of(CHANGE_GROUP_DELETE, CLASS));
}

static void eviction_removes_annotations(void **state) {
    struct store *store = store_of(state);
    prepare_removal(store);
    set(store, "herald.history.size", "2KiB");
    flood(store, ANN, ROOM, "x", 30);
    assert_rows(store, 1, 1);
}

static void expiry_hides_notices_at_once_and_then_removes_annotations(void **state) {
    struct store *store = store_of(state);
    uint64_t id = prepare_removal(store);
    assert_int_equal(store_begin(store, NULL), 0);
    assert_int_equal(store_adopt_hiding(store, NULL), 0);
    assert_int_equal(store_commit(store, NULL), 0);
    tick(store, 2 * HOUR);
    react(store, ANN, id, "recent");
    set_options(store, CLASS, ROOM_SETS_MAX_AGE, (struct room_options){.max_age_ms = HOUR});
    assert_stream(store, "kept update:1 ");
    expect(store, annotating(CHANGE_REACT, BOB, id, "z"), OUTCOME_ABSENT);
    assert_int_equal(store_begin(store, NULL), 0);
    assert_int_equal(store_remove_rows(store, NULL), 0);
    assert_int_equal(store_commit(store, NULL), 0);
    assert_rows(store, 1, 1);
}

static void reactions_count_towards_the_work_of_one_removal_step(void **state) {
    struct store *store = store_of(state);
    struct answer answer;
    flood(store, ANN, ROOM, "x", 600);
    uint64_t last = history_of(store).last_id;
    assert_int_equal(store_begin(store, NULL), 0);
    for (unsigned i = 0; i < 600; i++) {
        struct change change = annotating(CHANGE_REACT, BOB, last - i, "x");
        assert_int_equal(store_apply(store, &change, &answer, NULL), OUTCOME_DONE);
    }
    assert_int_equal(store_commit(store, NULL), 0);
    done(store, erasing_all(ERASE_AUTHOR, ANN, ROOM));
    assert_int_equal(history_of(store).rows, 600 - 334); // A row, its notice and its reaction count as three.
    assert_stream(store, "");
    tick(store, 1000);
    assert_rows(store, 0, 0);
}

static void deleting_an_account_removes_its_reactions_and_keeps_its_pins(void **state) {
    struct store *store = store_of(state);
    uint64_t first = post(store, BOB, ROOM, "a"), second = post(store, BOB, ROOM, "b");
    uint64_t third = post(store, BOB, ROOM, "c");
    react(store, ANN, first, "x");
    react(store, ANN, first, "y");
    react(store, BOB, first, "y");
    done(store, annotating(CHANGE_PIN, ANN, second, ""));
    react(store, ANN, third, "x");
    done(store, change_of(CHANGE_DELETE, ANN));
    assert_rows(store, 3, 1);
    assert_int_equal(ask(store, "SELECT count(*) FROM reaction_totals"), 1);
    assert_int_equal(ask(store, "SELECT count(*) FROM annotations WHERE pinned"), 1);
    post(store, BOB, ROOM, "d");
    assert_stream(store, "a b c update:1 update:0 update:2 d ");
    expect(store, annotating(CHANGE_REACT, ANN, first, "x"), OUTCOME_CREDENTIAL);
}

// A subscriber that resumes from a time starts at the ID of that time.
static void the_notices_of_a_deleted_account_have_ids_of_that_time(void **state) {
    struct store *store = store_of(state);
    struct change deletion = change_of(CHANGE_DELETE, ANN);
    react(store, ANN, post(store, BOB, ROOM, "a"), "x");
    deletion.at_ms = NOW_US / 1000 + HOUR;
    done(store, deletion);
    assert_true(ask(store, "SELECT notice FROM annotations") >= deletion.at_ms * 1000);
    assert_stream(store, "a update:0 ");

    // A deletion in an old log gave out no ID, so an account without reactions must not use one.
    uint64_t last_id = history_of(store).last_id;
    deletion = change_of(CHANGE_DELETE, BOB);
    deletion.at_ms = NOW_US / 1000 + 2 * HOUR;
    done(store, deletion);
    assert_int_equal(history_of(store).last_id, last_id);
}

static void a_revised_deletion_announces_only_the_newest_messages(void **state) {
    struct store *store = store_of(state);
    for (unsigned i = 0; i < DELETION_NOTICES_MAX + 2; i++) {
        uint64_t id = post(store, BOB, ROOM, "a");
        react(store, ANN, id, "x");
        react(store, ANN, id, "y");
        react(store, BOB, id, "x");
    }
    uint64_t before = history_of(store).last_id;
    struct change deletion = change_of(CHANGE_DELETE, ANN);
    deletion.revised = true;
    done(store, deletion);
    assert_rows(store, DELETION_NOTICES_MAX + 2, DELETION_NOTICES_MAX + 2);
    assert_int_equal(history_of(store).last_id, before + DELETION_NOTICES_MAX);
    assert_int_equal(ask(store, "SELECT notice FROM annotations ORDER BY message LIMIT 1 OFFSET 2"),
                     before + 1);

    before = history_of(store).last_id;
    done(store, change_of(CHANGE_DELETE, BOB));
    assert_int_equal(history_of(store).last_id, before + DELETION_NOTICES_MAX + 2);
}

static void a_purge_removes_the_reactions_in_its_scope_and_announces_only_the_newest_messages(void **state) {
    struct store *store = store_of(state);
    const int64_t count = DELETION_NOTICES_MAX + 2;
    uint64_t id = post(store, BOB, general_room(), "a");
    react(store, ANN, id, "x");
    for (int64_t i = 0; i < count; i++) {
        id = post(store, BOB, ROOM, "a");
        react(store, ANN, id, "x");
        react(store, BOB, id, "x");
    }
    struct change purge = erasing_all(ERASE_AUTHOR_IN_ROOM, ANN, ROOM);
    done(store, purge);
    assert_rows(store, count + 1, 2 * count + 1);

    // A merge repeats a purge, which then spares the later reactions.
    purge.message.id = history_of(store).last_id;
    purge.moderation.enforced = true;
    react(store, ANN, id, "y");
    done(store, purge);
    assert_rows(store, count + 1, count + 2);
    assert_int_equal(ask(store, "SELECT count(*) FROM annotations, purges WHERE notice > until"),
                     DELETION_NOTICES_MAX);

    struct change clearing = annotating(CHANGE_EMOJI_CLEAR, ANN, id, "x");
    react(store, ANN, id, "x");
    expect(store, clearing, OUTCOME_MUTED);
    clearing.machine = true;
    done(store, clearing);
    assert_rows(store, count + 1, count + 1);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        CHAT_TEST(each_change_replaces_the_notice_and_a_repeat_does_not),
        CHAT_TEST(notices_count_neither_as_unread_nor_towards_the_size),
        CHAT_TEST(each_limit_refuses_only_what_exceeds_it),
        CHAT_TEST(deleting_a_message_removes_its_annotations),
        CHAT_TEST(a_merged_deletion_removes_annotations),
        CHAT_TEST(clearing_a_room_removes_annotations),
        CHAT_TEST(purging_an_author_removes_annotations),
        CHAT_TEST(deleting_a_group_removes_annotations),
        CHAT_TEST(eviction_removes_annotations),
        CHAT_TEST(expiry_hides_notices_at_once_and_then_removes_annotations),
        CHAT_TEST(reactions_count_towards_the_work_of_one_removal_step),
        CHAT_TEST(deleting_an_account_removes_its_reactions_and_keeps_its_pins),
        CHAT_TEST(the_notices_of_a_deleted_account_have_ids_of_that_time),
        CHAT_TEST(a_revised_deletion_announces_only_the_newest_messages),
        CHAT_TEST(a_purge_removes_the_reactions_in_its_scope_and_announces_only_the_newest_messages),
    };
    return cmocka_run_group_tests_name("annotations", tests, NULL, NULL);
}
