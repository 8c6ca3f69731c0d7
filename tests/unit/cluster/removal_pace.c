// When a replica removes rows from the history. Time is virtual, because a replica needs no thread.
#include "../store/chat.h"
#include "../store/disk_fault.h"
#include "cluster/log/order_replica.h"

#define STEP_MS 800 // how long a removal takes in these tests
#define BACKLOG (3 * REMOVAL_ROWS + 1)

struct world {
    struct place *place;
    struct replica replica;
    uint64_t now_ms, again_ms;
};

static uint64_t rows_of(struct world *world) {
    struct history_state history;
    assert_int_equal(store_history_state(world->replica.store, &history, NULL), 0);
    return history.rows;
}

// Returns true if the step has answered a proposal.
static bool step(struct world *world) {
    uint64_t before = rows_of(world);
    bool answered = replica_step(&world->replica, world->now_ms, &world->again_ms) != NULL;
    if (rows_of(world) < before) world->now_ms += STEP_MS;
    return answered;
}

// Follows the replica's own schedule until it has removed rows, and returns how long it waited for that.
static uint64_t await_removal(struct world *world) {
    uint64_t before = rows_of(world), began_ms = world->now_ms;
    while (rows_of(world) == before) {
        if (world->again_ms > world->now_ms) world->now_ms = world->again_ms;
        assert_true(world->now_ms < began_ms + REPLICA_TICK_MS);
        (void)step(world);
    }
    return world->now_ms - STEP_MS - began_ms;
}

static void write_change(struct world *world, struct change change) {
    struct proposal proposal = {.change = change};
    assert_true(replica_ready(&world->replica));
    assert_int_equal(replica_take(&world->replica, &proposal, world->now_ms), 0);
    assert_true(step(world));
    assert_int_equal(proposal.answer.outcome, OUTCOME_DONE);
}

static int setup(void **state) {
    static struct world world;
    (void)chat_setup(state);
    struct store *store = store_of(state);
    world = (struct world){.place = *state, .now_ms = 100000};
    *state = &world;
    flood(store, ANN, group_room(CLASS), "x", BACKLOG);
    tick(store, 60000);
    assert_int_equal(replica_init(&world.replica, store, order_alone_open(), world.now_ms, NULL), 0);
    world.place->store = NULL; // The replica owns it.
    world.replica.keeps_time = true;
    write_change(&world, change_setting(CHANGE_SETTING_PUT, "herald.history.age", "10s"));
    return 0;
}

static int teardown(void **state) {
    struct world *world = *state;
    replica_fini(&world->replica);
    *state = world->place;
    return place_teardown(state);
}

static void removals_follow_each_other_with_pauses_in_which_changes_remove_nothing(void **state) {
    struct world *world = *state;
    assert_int_equal(rows_of(world), BACKLOG);
    assert_int_equal(await_removal(world), 0);
    assert_false(step(world));
    write_change(world, change_setting(CHANGE_SETTING_PUT, "key", "value"));
    assert_int_equal(rows_of(world), BACKLOG - REMOVAL_ROWS);
    while (rows_of(world) > 0) assert_in_range(await_removal(world), STEP_MS / 10, STEP_MS / 4);
    assert_false(step(world));
    assert_true(world->again_ms >= world->now_ms + REPLICA_TICK_MS / 2);
}

static void a_removal_waits_for_a_slower_node_but_not_for_a_dead_one(void **state) {
    struct world *world = *state;
    struct replica *replica = &world->replica;
    (void)await_removal(world);
    replica->removal.asked = 10; // A single server has no revisions, so this test supplies them.
    copies_hear(&replica->copies, "slow", 9);
    for (uint64_t end_ms = world->now_ms + 2000; world->now_ms < end_ms; world->now_ms += 100)
        (void)step(world);
    assert_int_equal(rows_of(world), BACKLOG - REMOVAL_ROWS);
    copies_hear(&replica->copies, "slow", 10);
    world->again_ms = 0;
    assert_int_equal(await_removal(world), 0);

    replica->removal.asked = 11;
    assert_in_range(await_removal(world), REPLICA_FATE_MS / 2, 2 * REPLICA_FATE_MS);
    replica->removal.asked = 12;
    assert_in_range(await_removal(world), 1, STEP_MS / 4);
}

static void a_removal_whose_commit_fails_is_not_repeated_at_once(void **state) {
    struct world *world = *state;
    disk_faults.writes = 1;
    assert_false(step(world));
    assert_true(world->replica.failing);
    assert_true(await_removal(world) >= REPLICA_TOCK_MS);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            removals_follow_each_other_with_pauses_in_which_changes_remove_nothing, setup, teardown),
        cmocka_unit_test_setup_teardown(a_removal_waits_for_a_slower_node_but_not_for_a_dead_one, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_removal_whose_commit_fails_is_not_repeated_at_once, setup,
                                        teardown),
    };
    if (disk_fault_install() != 0) return 2;
    return secret_init(NULL) != 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
