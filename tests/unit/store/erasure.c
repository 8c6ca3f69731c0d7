// The erasure of a user in the database: who may ask for it, and that every node gets the same result.
#include "store/directory/erasure.h"

#include "file_changes.h"

static struct change erasing_user(unsigned account) {
    struct change change = change_of(CHANGE_USER_ERASE, account);
    change.machine = true;
    return change;
}

static void only_an_admin_erases_and_never_an_admin(void **state) {
    struct store *store = store_of(state);
    struct change promotion = disabling(ANN, false);
    promotion.sets = CHANGE_SETS_ADMIN;
    promotion.is_admin = true;
    done(store, promotion);
    expect(store, erasing_user(ANN), OUTCOME_FORBIDDEN);
    expect(store, change_of(CHANGE_USER_ERASE, BOB), OUTCOME_FORBIDDEN);

    struct change erasure = erasing_user(BOB);
    struct answer answer;
    assert_int_equal(apply_to(store, &erasure, &answer), OUTCOME_DONE);
    assert_true(answer.ended && uuid_equal(&answer.whose, &erasure.uuid));
    assert_string_equal(answer.account.login, "");
}

// A commit trims the change log, and nodes group the same changes into different commits.
static void the_result_does_not_depend_on_when_the_change_log_is_trimmed(void **state) {
    struct change changes[] = {joining(group_room(CLASS), CEM), disabling(DAN, true), disabling(DAN, false),
                               erasing_user(CEM)};
    struct secret_digest digests[2];
    (void)state;
    request(&changes[0], 1, "join", 1);
    for (size_t commits_each = 0; commits_each < 2; commits_each++) {
        struct place place;
        place_open(&place);
        populate(place.store);
        place.store->changes_kept = 2;
        assert_int_equal(store_begin(place.store, NULL), 0);
        for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
            assert_int_equal(store_apply(place.store, &changes[i], &(struct answer){0}, NULL), OUTCOME_DONE);
            if (commits_each)
                assert_true(store_commit(place.store, NULL) == 0 && store_begin(place.store, NULL) == 0);
        }
        assert_int_equal(store_commit(place.store, NULL), 0);
        digests[commits_each] = digest_of(place.store);
        place_close(&place);
    }
    assert_memory_equal(&digests[0], &digests[1], sizeof digests[0]);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        CHAT_TEST(only_an_admin_erases_and_never_an_admin),
        cmocka_unit_test(the_result_does_not_depend_on_when_the_change_log_is_trimmed),
    };
    return cmocka_run_group_tests_name("erasure", tests, NULL, NULL);
}
