// A client that lost a response during a split can repeat its request with the same idempotency key after the merge.
#include "cluster/merge/merge.h"

#include "sides.h"
#include "store/internal.h"

enum { ANN = 1, FIRST_NEW = 10, NEW_ACCOUNTS = 40, STEPS_MAX = 100 };

static struct sides sides;
static struct store *abandoned;

static struct change with_key(struct change change, const char *key) {
    memset(&change.request.scope, 1, sizeof change.request.scope);
    memset(&change.request.fingerprint, (int)change.kind, sizeof change.request.fingerprint);
    (void)snprintf(change.request.key, sizeof change.request.key, "%s", key);
    return change;
}

static struct change signing_up(unsigned number) {
    char login[16];
    (void)snprintf(login, sizeof login, "user%u", number);
    return with_key(change_creating(login, number), login);
}

static int set_up(void **state) {
    (void)state;
    begin(&sides);
    abandoned = store_open_writer(sides.before, NULL);
    assert_non_null(abandoned);
    found_next(sides.now);
    return 0;
}

static int tear_down(void **state) {
    (void)state;
    end(&sides);
    return 0;
}

// Returns the number of conflicts. The cluster applies `racing`, if it is given, just before the merge's first change.
static uint64_t merge(const struct change *racing) {
    struct merger *merger;
    struct proposal *wanted;
    uint64_t count;
    int more;
    store_close(abandoned);
    mark_for_merge(&sides, SHARED);
    assert_int_equal(merger_open(&merger, sides.home, sides.scratch.directory, NULL), 1);
    for (unsigned step = 0; (more = merger_step(merger, &wanted, NULL)) > 0; step++) {
        assert_in_range(step, 0, STEPS_MAX);
        for (; wanted != NULL; wanted = wanted->next) {
            if (racing != NULL) apply(sides.now, *racing);
            racing = NULL;
            wanted->answer.outcome = try_apply(sides.now, &wanted->change);
            merger_take(merger, wanted);
        }
    }
    assert_int_equal(more, 0);
    count = merger_sum(merger).left;
    merger_close(merger);
    return count;
}

static void a_repeated_request_gets_the_response_of_the_merged_change(void **state) {
    (void)state;
    for (unsigned number = FIRST_NEW; number < FIRST_NEW + NEW_ACCOUNTS; number++)
        apply(abandoned, number % 3 == 0 ? with_key(signing_up(number), "") : signing_up(number));
    assert_int_equal(merge(NULL), 0);
    for (unsigned number = FIRST_NEW; number < FIRST_NEW + NEW_ACCOUNTS; number++) {
        struct change again = signing_up(number);
        struct answer answer;
        assert_int_equal(store_repeat(sides.now, &again.request, &answer, NULL), number % 3 != 0);
        if (number % 3 == 0) continue;
        assert_int_equal(answer.outcome, OUTCOME_REPEATED);
        assert_memory_equal(&answer.account.uuid, &again.uuid, sizeof again.uuid);
    }
}

// The merge creates the account as it is after the modification, and must not respond to that request with "created".
static void a_key_is_dropped_if_the_merge_makes_another_kind_of_change(void **state) {
    const struct change calling = with_key(change_calling(FIRST_NEW, "Eve"), "name");
    struct answer answer;
    (void)state;
    apply(abandoned, signing_up(FIRST_NEW));
    apply(abandoned, calling);
    assert_int_equal(merge(NULL), 0);
    assert_int_equal(store_repeat(sides.now, &calling.request, &answer, NULL), 0);
}

static void assert_merged_despite(const struct change *before, const struct change *racing) {
    const struct change created = signing_up(FIRST_NEW);
    struct account account;
    apply(abandoned, created);
    if (before != NULL) apply(sides.now, *before);
    assert_int_equal(merge(racing), 0);
    assert_int_equal(store_find_uuid(sides.now, &created.uuid, &account, NULL, NULL), 1);
}

static void a_change_is_merged_although_the_cluster_has_its_key(void **state) {
    const struct change other = with_key(change_creating("eve", FIRST_NEW + 1), "user10");
    (void)state;
    assert_merged_despite(&other, NULL);
}

static void a_change_is_merged_although_its_key_is_repeated_during_the_merge(void **state) {
    const struct change other = with_key(change_creating("eve", FIRST_NEW + 1), "user10");
    (void)state;
    assert_merged_despite(NULL, &other);
}

static void a_change_is_merged_although_its_key_is_reused_during_the_merge(void **state) {
    const struct change other = with_key(change_calling(ANN, "Ann"), "user10");
    (void)state;
    assert_merged_despite(NULL, &other);
}

static void a_damaged_key_does_not_block_the_merge(void **state) {
    const struct change created = signing_up(FIRST_NEW);
    struct account account;
    (void)state;
    apply(abandoned, created);
    assert_int_equal(store_exec(abandoned, "UPDATE requests SET scope = x'00'", NULL), 0);
    assert_int_equal(merge(NULL), 0);
    assert_int_equal(store_find_uuid(sides.now, &created.uuid, &account, NULL, NULL), 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(a_repeated_request_gets_the_response_of_the_merged_change),
        TEST(a_key_is_dropped_if_the_merge_makes_another_kind_of_change),
        TEST(a_change_is_merged_although_the_cluster_has_its_key),
        TEST(a_change_is_merged_although_its_key_is_repeated_during_the_merge),
        TEST(a_change_is_merged_although_its_key_is_reused_during_the_merge),
        TEST(a_damaged_key_does_not_block_the_merge),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
