// The limit of saved messages, the list of recent changes, the migration, and database failures.
#include "store/messages/habits.h"

#include "chat.h"
#include "earlier_schemas.h"
#include "step_fault.h"

static struct change saving(uint64_t id) {
    return (struct change){.kind = CHANGE_SAVE, .message = {.author = uuid_of(ANN), .id = id}};
}

static struct change marking(uint64_t id, uint64_t thread) {
    return (struct change){.kind = CHANGE_MARK,
                           .message = {.author = uuid_of(ANN), .room = group_room(CLASS), .id = id},
                           .extension.thread = thread};
}

static int64_t ask(struct store *store, const char *sql) {
    int64_t number;
    assert_int_equal(store_ask(store, sql, &number, NULL), 0);
    return number;
}

// Bob writes `count` messages, and Ann saves them. Returns the last one.
static uint64_t save_new(struct store *store, unsigned count) {
    struct change message = posting(BOB, group_room(CLASS), "text", "");
    struct answer answer = {0};
    assert_int_equal(store_begin(store, NULL), 0);
    while (count-- > 0) {
        assert_int_equal(store_apply(store, &message, &answer, NULL), OUTCOME_DONE);
        struct change save = saving(answer.message);
        assert_int_equal(store_apply(store, &save, &(struct answer){0}, NULL), OUTCOME_DONE);
    }
    assert_int_equal(store_commit(store, NULL), 0);
    return answer.message;
}

// Unlike expect(), it does not repeat the change with a failure of each of its thousands of queries.
static enum outcome save_once(struct store *store, uint64_t id) {
    const struct change save = saving(id);
    assert_int_equal(store_begin(store, NULL), 0);
    enum outcome outcome = store_apply(store, &save, &(struct answer){0}, NULL);
    assert_int_equal(store_commit(store, NULL), 0);
    return outcome;
}

static void a_full_list_first_drops_what_its_user_cannot_read(void **state) {
    struct store *store = store_of(state);
    uint64_t last = save_new(store, SAVED_MAX), own = post(store, ANN, group_room(CLASS), "own");
    assert_int_equal(save_once(store, own), OUTCOME_FULL);
    done(store, saving(last));
    done(store, (struct change){.kind = CHANGE_ERASE, .message = {.author = uuid_of(BOB), .id = last}});
    assert_int_equal(save_once(store, own), OUTCOME_DONE);
    assert_int_equal(ask(store, "SELECT count(*) FROM saved"), SAVED_MAX);
    assert_int_equal(save_once(store, post(store, ANN, group_room(CLASS), "more")), OUTCOME_FULL);
}

static int count_change(const struct changed_habit *habit, void *count, struct err *err) {
    (void)habit, (void)err;
    ++*(unsigned *)count;
    return 0;
}

static void the_changes_are_listed_in_steps_and_end_after_a_minute(void **state) {
    struct store *store = store_of(state);
    uint64_t last = save_new(store, SAVED_MAX), serial = 0;
    struct change mark = marking(last, 0);
    unsigned count = 0;
    mark.at_ms = 60000;
    done(store, mark);
    assert_int_equal(store_habits_after(store, &serial, count_change, &count, NULL), 1);
    assert_int_equal(store_habits_after(store, &serial, count_change, &count, NULL), 0);
    assert_int_equal(count, SAVED_MAX + 1);
    mark.at_ms++;
    mark.message.id = 0;
    done(store, mark);
    assert_int_equal(ask(store, "SELECT count(*) FROM habit_changes"), 2);
}

static void the_migration_keeps_markers_and_followers(void **state) {
    struct place *place = *state;
    struct change reply = posting(BOB, group_room(CLASS), "reply", "");
    uint64_t root = post(place->store, ANN, group_room(CLASS), "root");
    message_change_set_thread(&reply, root);
    reply.extension.adds_followers = true;
    done(place->store, reply);
    assert_int_equal(store_exec(place->store, "INSERT INTO reads VALUES (1, 1, 1, 1, NULL, NULL)", NULL), 0);
    const struct secret_digest before = digest_of(place->store);
    undo_migrations_after_32(place->store);
    assert_int_equal(store_exec(place->store, "PRAGMA user_version = 32", NULL), 0);
    place_reopen(place);
    const struct secret_digest after = digest_of(place->store);
    assert_memory_equal(&before, &after, sizeof after);
    done(place->store, marking(root, root));
    assert_int_equal(ask(place->store, "SELECT max(marked) FROM follows"), root);
}

static void a_database_failure_is_reported(void **state) {
    struct store *store = store_of(state);
    uint64_t id = post(store, BOB, group_room(CLASS), "text");
    struct buf value = {0};
    assert_int_equal(user_status_encode(&(struct user_status){0}, &value), 0);
    const struct change changes[] = {
        saving(id),
        marking(id, 0),
        marking(id, id),
        marking(0, 0),
        {.kind = CHANGE_STATUS_PUT, .machine = true, .uuid = uuid_of(ANN), .value = buf_str(&value)}};
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        assert_fails_with_each_step(store, &changes[i]);
        done(store, changes[i]);
    }
    buf_free(&value);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        CHAT_TEST(a_full_list_first_drops_what_its_user_cannot_read),
        CHAT_TEST(the_changes_are_listed_in_steps_and_end_after_a_minute),
        CHAT_TEST(the_migration_keeps_markers_and_followers),
        CHAT_TEST(a_database_failure_is_reported),
    };
    return cmocka_run_group_tests_name("habits", tests, NULL, NULL);
}
