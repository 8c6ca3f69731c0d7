// Importing messages from an earlier release's ring buffer, or from the other side of a split cluster.
#include "chat.h"
#include "earlier_schemas.h"
#include "store/messages/history_import.h"
#include "store/send_cursors.h"

#define ROOM    group_room(CLASS)
#define SENT_US (NOW_US - 1000000)

static struct change importing(struct store *store, unsigned author, const char *origin, uint64_t number,
                               const char *body) {
    struct change change = posting(author, ROOM, body, "");
    change.kind = CHANGE_IMPORT;
    assert_true(message_change_set_name(&change, str_of(origin), number));
    change.message.sent_us = SENT_US;
    change.message.clock = clock_of(store);
    return change;
}

static struct change deletion_of(const char *origin, uint64_t number) {
    struct change change;
    message_change_init(&change, CHANGE_IMPORT, NOW_US);
    assert_true(message_change_set_name(&change, str_of(origin), number));
    return change;
}

static bool write_name(const struct stored_message *message, void *text) {
    return buf_append_str(text, message->origin) == 0;
}

static void assert_origin(struct store *store, uint64_t id, const char *origin) {
    struct buf text = {0};
    assert_int_equal(store_message(store, STR(MESSAGE_ORIGIN), id, write_name, &text, NULL), 1);
    assert_text(&text, origin);
}

static void an_import_keeps_its_time_and_name_and_is_not_delivered_live(void **state) {
    struct store *store = store_of(state);
    uint64_t live = post(store, BOB, ROOM, "live");
    assert_int_equal(done(store, importing(store, ANN, "east.rooms", 1, "ping")), SENT_US);
    assert_int_equal(done(store, importing(store, ANN, "east.rooms", 2, "ping")), SENT_US + 1);
    assert_int_equal(expect(store, importing(store, ANN, "east.rooms", 1, "ping"), OUTCOME_REPEATED),
                     SENT_US);
    done(store, importing(store, 99, "east.rooms", 3, "unknown"));
    assert_origin(store, SENT_US, "east.rooms");
    assert_history(store, BOB, ROOM, "ping ping unknown live ");
    assert_live(store, 0, "live ");
    assert_true(view_of(store, BOB, ROOM).lost > live);

    struct change erase = erasing(ANN, 0), elsewhere = importing(store, ANN, "east.rooms", 4, "x");
    assert_true(message_change_set_name(&erase, STR("east.rooms"), 2));
    assert_int_equal(done(store, erase), SENT_US + 1);
    elsewhere.message.room = group_room(CHOIR);
    expect(store, elsewhere, OUTCOME_ABSENT);
}

static void another_message_with_a_known_name_gets_a_new_name_once(void **state) {
    struct store *store = store_of(state);
    uint64_t taken = post(store, BOB, ROOM, "ours");
    done(store, importing(store, ANN, "east.rooms", 1, "first"));
    assert_origin(store, done(store, importing(store, ANN, "east.rooms", 1, "second")), MESSAGE_ORIGIN);
    expect(store, importing(store, ANN, "east.rooms", 1, "second"), OUTCOME_REPEATED);
    assert_int_equal(done(store, importing(store, ANN, MESSAGE_ORIGIN, taken + 100, "free")), taken + 100);
    assert_int_equal(done(store, importing(store, ANN, MESSAGE_ORIGIN, taken, "theirs")), taken + 1);
    expect(store, importing(store, ANN, MESSAGE_ORIGIN, taken, "theirs"), OUTCOME_REPEATED);
    assert_true(post(store, BOB, ROOM, "next") > taken + 100);
    assert_history(store, BOB, ROOM, "first second ours theirs free next ");
}

static void a_deletion_wins_in_either_order(void **state) {
    struct store *store = store_of(state);
    done(store, importing(store, ANN, "east.rooms", 1, "one"));
    done(store, deletion_of("east.rooms", 1));
    done(store, deletion_of("east.rooms", 2));
    for (uint64_t number = 1; number <= 2; number++) {
        expect(store, importing(store, ANN, "east.rooms", number, "one"), OUTCOME_REPEATED);
        expect(store, deletion_of("east.rooms", number), OUTCOME_REPEATED);
    }
    done(store, erasing_all(ERASE_AUTHOR, ANN, ROOM));
    expect(store, importing(store, ANN, "east.rooms", 3, "purged"), OUTCOME_REPEATED);
    done(store, erasing_all(ERASE_ROOM, ANN, ROOM));
    expect(store, importing(store, BOB, "east.rooms", 4, "cleared"), OUTCOME_REPEATED);
    assert_history(store, BOB, ROOM, "");
    assert_history(store, BOB, general_room(), "");
    (void)history_of(store);
}

static void the_later_edit_wins_and_a_key_identifies_a_retried_message(void **state) {
    struct store *store = store_of(state);
    struct change keyed = posting(ANN, ROOM, "original", "k");
    uint64_t id = done(store, keyed);
    struct change retried = importing(store, ANN, MESSAGE_ORIGIN, id + 50, "original");
    retried.message.key = keyed.message.key;
    assert_int_equal(expect(store, retried, OUTCOME_REPEATED), id);
    struct change edit = importing(store, ANN, MESSAGE_ORIGIN, id, "later");
    edit.message.edited_ms = 2000;
    done(store, edit);
    edit.message.edited_ms = 1000;
    edit.value = STR("earlier");
    expect(store, edit, OUTCOME_REPEATED);
    assert_history(store, BOB, ROOM, "later ");
}

static void the_imported_revision_decides_who_can_read(void **state) {
    struct store *store = store_of(state);
    struct change before = importing(store, ANN, "east.rooms", 1, "before");
    post(store, ANN, ROOM, "live");
    done(store, joining(ROOM, CEM));
    done(store, before);
    done(store, importing(store, ANN, "east.rooms", 2, "after"));
    assert_history(store, CEM, ROOM, "after ");
    struct change direct = importing(store, ANN, MESSAGE_ORIGIN, SENT_US + 9, "direct");
    direct.message.room = direct_room(DAN);
    done(store, direct);
    expect(store, direct, OUTCOME_REPEATED);
    assert_history(store, DAN, direct_room(ANN), "direct ");
}

static void reopen_from_schema_36(struct place *place) {
    undo_migrations_after_36(place->store);
    assert_int_equal(store_exec(place->store, "PRAGMA user_version = 36", NULL), 0);
    place_reopen(place);
}

static void the_migration_moves_the_facts_of_a_history_import(void **state) {
    enum { BOT = 700, DELETED, BROKEN, PURGED, IN_ROOM };
    static const char *const bodies[] = {
        "{\"authenticated_user\":\"c\\\"i (imported)\"}", "{\"authenticated_user\":\"eve\"}", "{",
        "{\"authenticated_user\":\"old (imported)\"}", "{\"authenticated_user\":\"hook (imported)\"}"};
    const struct uuid cursor = {{'i', 'm', 'p', 'o', 'r', 't'}};
    struct place *place = *state;
    char name[IMPORTED_NAME_MAX + 1];
    uint64_t end;
    for (unsigned author = BOT; author <= IN_ROOM; author++) {
        struct change change = importing(place->store, author, "east.rooms", author, bodies[author - BOT]);
        if (author != IN_ROOM) change.message.room = direct_room(ANN);
        done(place->store, change);
    }
    reopen_from_schema_36(place);
    assert_int_equal(store_import_end(place->store, &end, NULL), 0);

    // This purge has not yet removed any row.
    const char *purge =
        "INSERT INTO purges (author, until, progress) SELECT author, id, 0 FROM messages WHERE number = 703";
    assert_int_equal(store_exec(place->store, purge, NULL), 0);
    assert_int_equal(send_cursor_start(place->store, &cursor, NOW_US, NULL), 0);
    reopen_from_schema_36(place);
    assert_int_equal(store_import_end(place->store, &end, NULL), 1);
    assert_int_equal(end, NOW_US);
    assert_int_equal(store_send_cursor(place->store, &cursor, &(struct send_cursor){0}, NULL), 0);
    for (unsigned author = BOT; author <= IN_ROOM; author++) {
        const struct uuid uuid = uuid_of(author);
        assert_int_equal(store_imported_author(place->store, &uuid, name, NULL), author == BOT);
    }
    assert_string_equal(name, "c\"i (imported)");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        CHAT_TEST(an_import_keeps_its_time_and_name_and_is_not_delivered_live),
        CHAT_TEST(another_message_with_a_known_name_gets_a_new_name_once),
        CHAT_TEST(a_deletion_wins_in_either_order),
        CHAT_TEST(the_later_edit_wins_and_a_key_identifies_a_retried_message),
        CHAT_TEST(the_imported_revision_decides_who_can_read),
        CHAT_TEST(the_migration_moves_the_facts_of_a_history_import),
    };
    return secret_init(NULL) != 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
