// A secret that either side of a split has revoked stays revoked after the merge (cluster/merge/merge_secrets.h).
#include "cluster/merge/merge.h"

#include "../store/secret_changes.h"
#include "cluster/log/order.h"
#include "cluster/merge/conflicts.h"
#include "store/backup/image.h"

// The objects SHARED exist on both sides. The number of each one's secret is its `enum holder`.
enum { SHARED = 100, NEW = 200, OTHER = 300, MANY = 1000, STEPS_MAX = 100 };

static struct store *cluster, *alone;
static char data[100], home[120], alone_data[120];
static uint64_t shared;

static int split(void **state) {
    char path[140];
    set_up(state);
    cluster = store_of(state);
    (void)snprintf(data, sizeof data, "%s", ((struct place *)*state)->scratch.directory);
    (void)snprintf(home, sizeof home, "%s/cluster", data);
    (void)snprintf(alone_data, sizeof alone_data, "%s/alone", data);
    (void)snprintf(path, sizeof path, "%s/" STORE_FILE, alone_data);
    assert_int_equal(mkdir(home, 0700) | mkdir(alone_data, 0700), 0);
    for (enum holder holder = 0; holder < HOLDER_COUNT; holder++)
        write_done(cluster, giving(holder, SHARED + holder, holder));
    shared = meta_of(cluster).clock;
    assert_int_equal(store_image_make(data, path, NULL, NULL), 0);
    alone = store_open_writer(alone_data, NULL);
    assert_int_equal(order_begin(alone, "fedcba9876543210fedcba9876543210", false, NULL), 0);
    return 0;
}

static int tear_down(void **state) {
    store_close(alone);
    return place_teardown(state);
}

static void merge(void) {
    char path[CONFLICTS_PATH];
    struct merger *merger;
    struct proposal *wanted;
    uint64_t count;
    int more;
    assert_int_equal(conflicts_keep(home, alone_data, 1, shared, SAVED_REJOIN, NULL), 0);
    assert_int_equal(conflicts_note(home, shared, path, &count, NULL), 0);
    assert_int_equal(merger_open(&merger, home, data, NULL), 1);
    for (unsigned step = 0; (more = merger_step(merger, &wanted, &(struct err){0})) > 0; step++) {
        assert_in_range(step, 0, STEPS_MAX);
        for (; wanted != NULL; wanted = wanted->next) {
            wanted->answer.outcome = write_at_level(cluster, wanted->change, BATCH_LEVEL);
            merger_take(merger, wanted);
        }
    }
    merger_close(merger);
    assert_int_equal(more, 0);
}

// A site file replaces the objects in this way if their entries change.
static void replace_all(struct store *store) {
    for (enum holder holder = 0; holder < HOLDER_COUNT; holder++) {
        write_done(store, deleting(holder, SHARED + holder, true));
        write_done(store, giving(holder, NEW + holder, holder));
    }
}

static void delete_all(struct store *store) {
    for (enum holder holder = 0; holder < HOLDER_COUNT; holder++)
        write_done(store, deleting(holder, SHARED + holder, false));
}

static void assert_merged(bool revoked) {
    merge();
    for (enum holder holder = 0; holder < HOLDER_COUNT; holder++) {
        assert_int_equal(is_revoked(cluster, holder), revoked);
        assert_int_equal(count_holders(cluster, holder), !revoked);
    }
}

static void a_replacement_on_the_abandoned_side_keeps_its_secret(void **state) {
    (void)state;
    replace_all(alone);
    assert_merged(false);
}

static void a_revocation_on_the_abandoned_side_ends_the_clusters_replacement(void **state) {
    (void)state;
    delete_all(alone);
    replace_all(cluster);
    assert_merged(true);
}

static void a_revocation_in_the_cluster_refuses_the_abandoned_sides_replacement(void **state) {
    (void)state;
    replace_all(alone);
    delete_all(cluster);
    assert_merged(true);
}

static void a_deletion_revokes_the_secret_that_the_cluster_has_given_the_application(void **state) {
    (void)state;
    delete_all(alone);
    write_done(cluster, replacing_secret(SHARED + HOLDER_APP, NEW));
    assert_merged(true);
    assert_int_equal(is_revoked(cluster, NEW), 1);
}

static void an_object_keeps_a_secret_that_was_revoked_only_for_another_object(void **state) {
    (void)state;
    write_done(alone, giving(HOLDER_APP, OTHER, HOLDER_TOKEN));
    write_done(alone, deleting(HOLDER_APP, OTHER, false));
    merge();
    assert_true(is_revoked(cluster, HOLDER_TOKEN) == 1 && count_holders(cluster, HOLDER_TOKEN) == 1);
}

static void secrets_that_the_cluster_never_saw_are_merged_over_several_pages(void **state) {
    (void)state;
    for (unsigned number = MANY; number < MANY + 200; number++) {
        write_done(alone, giving(HOLDER_TOKEN, number, number));
        write_done(alone, deleting(HOLDER_TOKEN, number, false));
        if (number % 2 == 0) write_done(cluster, giving(HOLDER_TOKEN, MANY + number, number));
    }
    merge();
    for (unsigned number = MANY; number < MANY + 200; number++)
        assert_true(is_revoked(cluster, number) == 1 && count_holders(cluster, number) == 0);
}

#define SPLIT(name) cmocka_unit_test_setup_teardown(name, split, tear_down)

int main(void) {
    const struct CMUnitTest tests[] = {
        SPLIT(a_replacement_on_the_abandoned_side_keeps_its_secret),
        SPLIT(a_revocation_on_the_abandoned_side_ends_the_clusters_replacement),
        SPLIT(a_revocation_in_the_cluster_refuses_the_abandoned_sides_replacement),
        SPLIT(a_deletion_revokes_the_secret_that_the_cluster_has_given_the_application),
        SPLIT(an_object_keeps_a_secret_that_was_revoked_only_for_another_object),
        SPLIT(secrets_that_the_cluster_never_saw_are_merged_over_several_pages),
    };
    return cmocka_run_group_tests_name("merge_secrets", tests, NULL, NULL);
}
