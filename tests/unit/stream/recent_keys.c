// Idempotency keys of public messages are remembered for ten minutes, in bounded memory.
#include "stream/ring/recent_keys.h"

#include "base/err.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static const struct uuid ann = {{1}}, bob = {{2}};

static int open_keys(void **state) {
    *state = recent_keys_open();
    return *state != NULL ? 0 : -1;
}

static int close_keys(void **state) {
    recent_keys_close(*state);
    return 0;
}

static enum key_status claim_number(struct recent_keys *keys, uint32_t number, struct key_claim *claim) {
    return recent_keys_claim(keys, &ann, (struct str){(const char *)&number, sizeof number}, STR("a"), 0,
                             claim);
}

static void a_key_belongs_to_one_account_and_one_message_for_ten_minutes(void **state) {
    struct key_claim first, again;
    assert_int_equal(recent_keys_claim(*state, &ann, STR("k"), STR("a"), 0, &first), KEY_NEW);
    assert_int_equal(recent_keys_claim(*state, &ann, STR("k"), STR("a"), 0, &again), KEY_PENDING);
    recent_keys_finish(*state, &first, 7);
    assert_int_equal(recent_keys_claim(*state, &ann, STR("k"), STR("b"), 0, &again), KEY_REUSED);
    assert_int_equal(recent_keys_claim(*state, &bob, STR("k"), STR("a"), 0, &again), KEY_NEW);
    assert_int_equal(recent_keys_claim(*state, &ann, STR("k"), STR("a"), 599999, &again), KEY_PUBLISHED);
    assert_int_equal(again.sequence, 7);
    assert_int_equal(recent_keys_claim(*state, &ann, STR("k"), STR("a"), 600000, &again), KEY_NEW);
}

static void a_refused_message_releases_its_key(void **state) {
    struct key_claim claim;
    assert_int_equal(claim_number(*state, 1, &claim), KEY_NEW);
    recent_keys_finish(*state, &claim, 0);
    assert_int_equal(claim_number(*state, 1, &claim), KEY_NEW);
}

static void the_oldest_key_is_forgotten_at_the_limit(void **state) {
    struct key_claim claim;
    for (uint32_t i = 0; i <= RECENT_KEYS_MAX; i++) {
        assert_int_equal(claim_number(*state, i, &claim), KEY_NEW);
        recent_keys_finish(*state, &claim, i + UINT64_C(1));
    }
    assert_int_equal(claim_number(*state, 1, &claim), KEY_PUBLISHED);
    assert_int_equal(claim_number(*state, 0, &claim), KEY_NEW);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_key_belongs_to_one_account_and_one_message_for_ten_minutes,
                                        open_keys, close_keys),
        cmocka_unit_test_setup_teardown(a_refused_message_releases_its_key, open_keys, close_keys),
        cmocka_unit_test_setup_teardown(the_oldest_key_is_forgotten_at_the_limit, open_keys, close_keys),
    };
    struct err err;
    return secret_init(&err) != 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
