// The table of active users with a real database: when it writes, and how much it holds.
#include "auth/active_users.h"
#include "../store/place.h"
#include "wire/last_active_change.h"

#define START_MS (INT64_C(21000) * 86400000)
#define HOUR_MS  ACTIVE_USERS_FLUSH_MS
#define MANY     (ACCOUNT_USES_MAX + 1)

static struct loop *loop;
static struct mailbox *home;
static struct proposer *proposer;
static struct active_users *users;
static struct store *reader;
static uint64_t barriers;

static struct uuid uuid_of(unsigned number) {
    struct uuid id = {{1}};
    memcpy(id.bytes + 4, &number, sizeof number);
    return id;
}

static void start(struct place *place, unsigned accounts) {
    assert_int_equal(store_begin(place->store, NULL), 0);
    for (unsigned i = 0; i < accounts; i++) {
        char login[16];
        (void)snprintf(login, sizeof login, "user%u", i);
        struct change change = change_creating(login, 1);
        change.uuid = uuid_of(i);
        change.extension.recorded = true;
        assert_int_equal(store_apply(place->store, &change, &(struct answer){0}, NULL), OUTCOME_DONE);
    }
    assert_int_equal(store_commit(place->store, NULL), 0);
    store_close(place->store);
    loop = loop_open(NULL);
    home = mailbox_open(loop, NULL, NULL);
    proposer = proposer_open(place->scratch.directory, NULL, home, NULL);
    place->store = reader = store_open_reader(place->scratch.directory, NULL);
    users = active_users_open(proposer, reader, home, START_MS);
    barriers = 0;
}

static int stop(void **state) {
    proposer_close(proposer);
    mailbox_close(home);
    active_users_close(users);
    loop_close(loop);
    return place_teardown(state);
}

static void note(unsigned first, unsigned count) {
    for (unsigned i = 0; i < count; i++) {
        const struct uuid id = uuid_of(first + i);
        active_users_note(users, &id, START_MS);
    }
}

static void on_barrier(struct proposal *proposal, void *context) {
    (void)context;
    proposal->done = NULL;
    barriers++;
}

// Waits for all earlier proposals, and checks the totals of writes and rows.
static void expect(unsigned writes, unsigned rows) {
    struct proposal barrier = {.done = on_barrier};
    struct proposer_counts counts;
    int64_t found;
    propose(proposer, &barrier);
    while (barrier.done != NULL) loop_turn(loop, true);
    proposer_counts(proposer, &counts);
    assert_int_equal(counts.outcomes[OUTCOME_DONE] - barriers, writes);
    assert_int_equal(counts.outcomes[OUTCOME_FAILED], 0);
    assert_int_equal(store_ask(reader, "SELECT count(*) FROM last_active WHERE day = 21000", &found, NULL),
                     0);
    assert_int_equal(found, rows);
}

static void tick(int64_t after_ms, unsigned writes, unsigned rows) {
    active_users_tick(users, START_MS + after_ms);
    expect(writes, rows);
}

static void a_large_flush_takes_several_changes_and_known_days_take_none(void **state) {
    start(*state, MANY);
    note(0, MANY);
    tick(HOUR_MS - 1, 0, 0);
    tick(HOUR_MS, 1, ACCOUNT_USES_MAX);
    tick(HOUR_MS + 1000, 2, MANY);
    note(0, 5);
    tick(2 * HOUR_MS, 2, MANY);
}

static void a_use_that_is_written_late_keeps_its_day(void **state) {
    start(*state, 1);
    note(0, 1);
    tick(48 * HOUR_MS, 1, 1);
}

static void a_crowded_table_is_flushed_early_and_a_full_table_takes_no_more(void **state) {
    start(*state, 3);
    note(0, 1);
    note(3, ACTIVE_USERS_MAX - 2);
    note(1, 2);
    tick(1000, 1, 1);
    active_users_finish(users, START_MS + 2000);
    expect(2, 2);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, place_setup, stop)

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(a_large_flush_takes_several_changes_and_known_days_take_none),
        TEST(a_use_that_is_written_late_keeps_its_day),
        TEST(a_crowded_table_is_flushed_early_and_a_full_table_takes_no_more),
    };
    return cmocka_run_group_tests_name("active_users", tests, NULL, NULL);
}
