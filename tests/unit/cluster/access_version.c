// The access version is 0 when a change becomes visible, and is new afterwards. Messages and idle ticks keep it.
#include "../store/chat.h"
#include "cluster/log/order_replica.h"
#include "store/backup/image.h"

#define SESSION_MS 5000u

static struct replica replica;
static uint64_t now_ms;
static uint64_t version_at_write; // the access version when readers could first see the latest write

// NOLINTBEGIN(*-reserved-identifier): the linker's names
int __real_store_commit(struct store *store, struct err *err);
int __wrap_store_commit(struct store *store, struct err *err);
int __real_store_image_take(struct store *store, const char *path, struct err *err);
int __wrap_store_image_take(struct store *store, const char *path, struct err *err);
// NOLINTEND(*-reserved-identifier)

int __wrap_store_commit(struct store *store, struct err *err) {
    version_at_write = replica.access_version;
    return __real_store_commit(store, err);
}

int __wrap_store_image_take(struct store *store, const char *path, struct err *err) {
    version_at_write = replica.access_version;
    return __real_store_image_take(store, path, err);
}

static int setup(void **state) {
    (void)chat_setup(state);
    now_ms = 1;
    assert_int_equal(replica_init(&replica, store_of(state), order_alone_open(), now_ms, NULL), 0);
    replica.keeps_time = true;
    return 0;
}

static int teardown(void **state) {
    replica_fini(&replica);
    ((struct place *)*state)->store = NULL;
    return place_teardown(state);
}

// Returns whether the version has changed since `before`, and checks that it was 0 in between if so.
static bool has_changed(uint64_t before) {
    bool changed = replica.access_version != before;
    assert_true(before != 0 && replica.access_version >= before);
    assert_int_equal(version_at_write, changed ? 0 : before);
    return changed;
}

static bool changes_version(struct change change, uint64_t after_ms) {
    struct proposal proposal = {.change = change};
    uint64_t before = replica.access_version, again_ms;
    now_ms += after_ms;
    assert_int_equal(replica_take(&replica, &proposal, now_ms), 0);
    assert_ptr_equal(replica_step(&replica, now_ms, &again_ms), &proposal);
    assert_int_equal(proposal.answer.outcome, OUTCOME_DONE);
    return has_changed(before);
}

static struct change message(void) {
    return posting(ANN, group_room(CLASS), "text", "");
}

static void a_change_of_an_account_changes_it_and_a_message_does_not(void **state) {
    (void)state;
    assert_false(changes_version(message(), 1));
    assert_true(changes_version(change_calling(ANN, "Ann Other"), 1));
    assert_false(changes_version(message(), 1));
}

static void a_tick_changes_it_only_if_a_session_ends(void **state) {
    struct change session = change_of(CHANGE_SESSION_ADD, 99);
    session.session = SESSION_BROWSER;
    session.member = uuid_of(ANN);
    session.machine = true;
    session.lasts_ms = SESSION_MS;
    assert_true(changes_version(session, 1));
    assert_false(changes_version(message(), 1000));
    assert_int_equal(meta_of(store_of(state)).sessions, 1);
    assert_true(changes_version(message(), 2 * SESSION_MS));
    assert_int_equal(meta_of(store_of(state)).sessions, 0);
}

static int begin_epoch(void *context, struct store *store, struct err *err) {
    (void)context;
    return order_begin(store, "", true, err);
}

static void a_snapshot_and_another_log_change_it(void **state) {
    const struct scratch *scratch = &((struct place *)*state)->scratch;
    char path[128];
    uint64_t before = replica.access_version;
    assert_int_equal(store_image_make(scratch->directory, scratch_file(scratch, "image", path), NULL, NULL),
                     0);
    assert_int_equal(replica_take_image(&replica, path, NULL), 0);
    assert_true(has_changed(before));
    before = replica.access_version;
    assert_int_equal(replica_change_order(&replica, order_alone_open(), begin_epoch, NULL, NULL), 0);
    assert_true(has_changed(before));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_change_of_an_account_changes_it_and_a_message_does_not, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_tick_changes_it_only_if_a_session_ends, setup, teardown),
        cmocka_unit_test_setup_teardown(a_snapshot_and_another_log_change_it, setup, teardown),
    };
    return cmocka_run_group_tests_name("the access version", tests, NULL, NULL);
}
