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

static void erase_with_conversations(struct store *store, unsigned account) {
    struct change erasure = erasing_user(account);
    erasure.extension.erases_conversations = true;
    assert_int_equal(apply_to(store, &erasure, &(struct answer){0}), OUTCOME_DONE);
}

static void conversations_are_hidden_at_once_and_removed_in_bounded_steps(void **state) {
    struct store *store = store_of(state);
    flood(store, ANN, direct_room(BOB), "received", 2500);
    post(store, BOB, direct_room(CEM), "sent");
    post(store, CEM, direct_room(BOB), "reply");
    post(store, ANN, direct_room(CEM), "unrelated");
    erase_with_conversations(store, BOB);
    assert_history(store, ANN, direct_room(BOB), "");
    assert_history(store, CEM, direct_room(BOB), "");
    assert_in_range(history_of(store).rows, 1500, 2500);
    tick(store, 1000);
    assert_in_range(history_of(store).rows, 500, 1500);
    tick(store, 1000);
    assert_int_equal(history_of(store).rows, 1);
    assert_history(store, CEM, direct_room(ANN), "unrelated ");
}

static void a_user_who_only_received_messages_is_found_after_the_change_log_is_trimmed(void **state) {
    struct store *store = store_of(state);
    const struct uuid bob = uuid_of(BOB);
    struct erasure_extent extent;
    struct buf predecessors = {0};
    post(store, ANN, direct_room(BOB), "received");
    done(store, change_of(CHANGE_DELETE, BOB));
    store->changes_kept = 1;
    done(store, disabling(DAN, true));
    assert_int_equal(store_erasure_extent(store, &bob, &extent, &predecessors, NULL), 1);
    assert_string_equal(extent.login, "");
    buf_free(&predecessors);
}

static void the_index_of_names_keeps_no_word_of_an_erased_user(void **state) {
    struct store *store = store_of(state);
    const char *sql = "SELECT count(*) FROM found_data WHERE instr(block, CAST('quixote' AS BLOB))";
    struct change erasure = erasing_user(BOB);
    int64_t before, after;
    // SQLite would merge the index by itself if a tenth of its accounts were deleted.
    for (unsigned number = 100; number < 130; number++) {
        char login[16];
        (void)snprintf(login, sizeof login, "user%u", number);
        done(store, change_creating(login, number));
    }
    done(store, change_calling(BOB, "Quixote"));
    grow_old(store);
    assert_int_equal(store_ask(store, sql, &before, NULL), 0);
    assert_int_equal(apply_to(store, &erasure, &(struct answer){0}), OUTCOME_DONE);
    assert_int_equal(store_ask(store, sql, &after, NULL), 0);
    assert_true(before > 0 && after == 0);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        CHAT_TEST(only_an_admin_erases_and_never_an_admin),
        CHAT_TEST(the_index_of_names_keeps_no_word_of_an_erased_user),
        CHAT_TEST(conversations_are_hidden_at_once_and_removed_in_bounded_steps),
        CHAT_TEST(a_user_who_only_received_messages_is_found_after_the_change_log_is_trimmed),
        cmocka_unit_test(the_result_does_not_depend_on_when_the_change_log_is_trimmed),
    };
    return cmocka_run_group_tests_name("erasure", tests, NULL, NULL);
}
