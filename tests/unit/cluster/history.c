// What the message history asks of the storage thread: ticks, refusals when space is short, and bounded checks.
#include "../store/chat.h"
#include "cluster/log/order_ticks.h"
#include "cluster/log/propose_space.h"
#include "store/backup/image.h"

#include <fcntl.h>

static uint64_t interval(struct store *store, bool in_cluster) {
    struct store_meta meta;
    assert_int_equal(store_meta(store, &meta, NULL), 0);
    return tick_interval(store, &meta, in_cluster);
}

static void ticks_follow_the_next_expiry_and_end_with_the_last_message(void **state) {
    struct store *store = store_of(state);
    assert_int_equal(interval(store, false), UINT64_MAX);
    flood(store, ANN, group_room(CLASS), "text", 1500);
    assert_int_equal(interval(store, false), REPLICA_TICK_MS);
    set_options(store, CLASS, ROOM_SETS_MAX_AGE, (struct room_options){.max_age_ms = 32000});
    assert_int_equal(interval(store, false), 32000);
    assert_int_equal(interval(store, true), 32000);
    tick(store, 32000);
    assert_true(history_of(store).rows > 0); // One tick removes only a part.
    assert_int_equal(interval(store, false), REPLICA_TOCK_MS);
    tick(store, REPLICA_TOCK_MS);
    assert_int_equal(interval(store, true), UINT64_MAX);
}

static void a_large_log_refuses_new_text_but_nothing_else(void **state) {
    struct store *store = store_of(state);
    static struct proposal list[4];
    struct proposal *batch = list;
    const char *why;
    list[0] = (struct proposal){.change = posting(ANN, group_room(CLASS), "text", ""), .next = &list[1]};
    list[1] =
        (struct proposal){.change = change_setting(CHANGE_SETTING_PUT, "key", "value"), .next = &list[2]};
    list[2] = (struct proposal){.change = editing(ANN, 1, "text"), .next = &list[3]};
    list[3] = (struct proposal){.change = erasing(ANN, 1)};
    assert_null(space_take_refused(&batch, store, SPACE_LOG_BYTES, &why));
    assert_ptr_equal(space_take_refused(&batch, store, SPACE_LOG_BYTES + 1, &why), &list[0]);
    assert_non_null(strstr(why, "384 MiB"));
    assert_ptr_equal(list[0].next, &list[2]);
    assert_null(list[2].next);
    assert_ptr_equal(batch, &list[1]);
    assert_ptr_equal(list[1].next, &list[3]);
}

// Overwrites the root page of a table or an index, and returns the result of the periodic check.
static int check_after_damage(struct place *place, const char *name) {
    char sql[100], path[128], garbage[64];
    struct store_journal journal;
    int64_t page;
    (void)snprintf(sql, sizeof sql, "SELECT rootpage FROM sqlite_schema WHERE name = '%s'", name);
    assert_int_equal(store_ask(place->store, sql, &page, NULL), 0);
    store_close(place->store);
    memset(garbage, 0xff, sizeof garbage);
    int fd = open(scratch_file(&place->scratch, STORE_FILE, path), O_WRONLY | O_CLOEXEC);
    assert_int_equal(pwrite(fd, garbage, sizeof garbage, (page - 1) * 4096), sizeof garbage);
    close(fd);
    place->store = place_writer(&place->scratch);
    struct store *moment = store_moment(place->store, &journal, NULL);
    assert_non_null(moment);
    int rc = store_moment_check(moment, NULL, NULL);
    store_close(moment);
    return rc;
}

static void the_periodic_check_covers_a_small_history(void **state) {
    struct place *place = *state;
    post(place->store, ANN, group_room(CLASS), "text");
    assert_int_equal(check_after_damage(place, "messages"), -1);
}

static void the_periodic_check_skips_a_large_history_but_not_the_accounts(void **state) {
    static char body[STORED_MESSAGE_MAX];
    struct place *place = *state;
    memset(body, 'x', sizeof body - 1);
    flood(place->store, ANN, group_room(CLASS), body, 33);
    assert_int_equal(check_after_damage(place, "messages"), 0);
    assert_int_equal(check_after_damage(place, "accounts_email"), -1);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        CHAT_TEST(ticks_follow_the_next_expiry_and_end_with_the_last_message),
        CHAT_TEST(a_large_log_refuses_new_text_but_nothing_else),
        CHAT_TEST(the_periodic_check_covers_a_small_history),
        CHAT_TEST(the_periodic_check_skips_a_large_history_but_not_the_accounts),
    };
    return cmocka_run_group_tests_name("message history in the storage thread", tests, NULL, NULL);
}
