// A disk that fails at a commit: whoever was told that nothing was changed finds nothing changed, after kill -9, too;
// whoever could not be told hears that. In virtual time: a replica needs no thread.
#include "../store/disk_fault.h"
#include "../store/scratch.h"
#include "cluster/log/order_replica.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

struct world {
    struct scratch scratch, after; // after: as kill -9 would have left it
    struct replica replica;
    uint64_t now_ms;
    struct proposal proposal;
};

static int setup(void **state) {
    static struct world world;
    struct err err = {0};
    world = (struct world){.now_ms = 1000};
    *state = &world;
    disk_faults.syncs = disk_faults.writes = disk_faults.failed = 0;
    assert_int_equal(scratch_make(&world.scratch), 0);
    struct store *store = store_open_writer(world.scratch.directory, &err);
    if (!store || replica_init(&world.replica, store, order_alone_open(), world.now_ms, &err) != 0)
        fail_msg("%s", err.text);
    return 0;
}

static int teardown(void **state) {
    struct world *world = *state;
    disk_faults.syncs = disk_faults.writes = 0;
    replica_fini(&world->replica);
    scratch_remove(&world->scratch);
    return 0;
}

static void propose_creating(struct world *world, const char *login, unsigned number) {
    world->proposal = (struct proposal){.change = change_creating(login, number)};
    assert_true(replica_ready(&world->replica));
    assert_int_equal(replica_take(&world->replica, &world->proposal, world->now_ms), 0);
}

// Steps as the storage thread would, for so long at most. True: it is answered.
static bool step_for(struct world *world, uint64_t ms) {
    uint64_t end_ms = world->now_ms + ms, again_ms;
    while (!replica_step(&world->replica, world->now_ms, &again_ms)) {
        if (again_ms > end_ms) return false;
        world->now_ms = again_ms;
    }
    return true;
}

// Its files as they are this moment, without anybody closing anything: does the next start find the account?
static bool found_after_kill(const struct world *world, const char *login) {
    struct scratch copy;
    char command[400];
    struct account account;
    assert_int_equal(scratch_make(&copy), 0);
    snprintf(command, sizeof command, "cp -a %s %s && rm -f %s/*-shm", world->scratch.directory,
             copy.directory, copy.directory);
    assert_int_equal(system(command), 0);
    struct store *store = store_open_writer(copy.directory, NULL);
    assert_non_null(store);
    int found = store_find(store, login, &account, NULL, NULL);
    store_close(store);
    scratch_remove(&copy);
    return found == 1;
}

static void a_commit_that_was_not_synced_is_settled(void **state) {
    struct world *world = *state;
    uint64_t again_ms;
    propose_creating(world, "alice", 1);
    disk_faults.syncs = 1;
    assert_null(replica_step(&world->replica, world->now_ms, &again_ms)); // nobody is told anything yet
    assert_int_equal(disk_faults.failed, 1);
    assert_true(found_after_kill(world, "alice")); // it is in the log of the database, and could come back
    assert_true(step_for(world, 1000));
    assert_int_equal(world->proposal.answer.outcome, OUTCOME_DONE); // once more, and it is there to stay
    assert_true(found_after_kill(world, "alice"));
}

static void while_nobody_knows_that_is_what_is_told(void **state) {
    struct world *world = *state;
    propose_creating(world, "alice", 1);
    disk_faults.syncs = -1;
    assert_true(step_for(world, 2 * REPLICA_FATE_MS));
    assert_int_equal(world->proposal.answer.outcome, OUTCOME_UNKNOWN);
    assert_int_equal(world->proposal.err.code, ERR_UNKNOWN);
    assert_false(replica_ready(&world->replica)); // and nothing more is taken
    assert_true(replica_trouble(&world->replica)[0]);
    disk_faults.syncs = 0;
    assert_false(step_for(world, 1000)); // settled: it is not there, and will not come back
    assert_true(replica_ready(&world->replica));
    assert_false(found_after_kill(world, "alice"));
    propose_creating(world, "alice", 2);
    assert_true(step_for(world, 0));
    assert_int_equal(world->proposal.answer.outcome, OUTCOME_DONE);
    assert_true(found_after_kill(world, "alice"));
}

static void a_full_disk_refuses_at_once_and_for_good(void **state) {
    struct world *world = *state;
    for (int writes = 1; writes <= 6; writes++) { // at the first write, at the second, ...
        propose_creating(world, "alice", (unsigned)writes);
        disk_faults.writes = -1;
        assert_true(step_for(world, 0));
        assert_int_equal(world->proposal.answer.outcome, OUTCOME_FAILED);
        disk_faults.writes = 0;
        assert_false(found_after_kill(world, "alice"));
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_commit_that_was_not_synced_is_settled, setup, teardown),
        cmocka_unit_test_setup_teardown(while_nobody_knows_that_is_what_is_told, setup, teardown),
        cmocka_unit_test_setup_teardown(a_full_disk_refuses_at_once_and_for_good, setup, teardown),
    };
    if (disk_fault_install() != 0) return 2;
    return cmocka_run_group_tests_name("a disk that fails", tests, NULL, NULL);
}
