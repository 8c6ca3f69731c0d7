// Checks the lifetime and the integrity of the control socket's tokens.
#include "http/signin/local_token.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static const struct secret_key key = {.bytes = "this process"}, other_key = {.bytes = "another process"};

static void test_a_token_works_for_one_minute_and_only_with_its_key(void **state) {
    char token[LOCAL_TOKEN_SIZE];
    (void)state;
    local_token_make(&key, 5000, token);
    assert_true(local_token_is_valid(&key, 5000, str_of(token)));
    assert_true(local_token_is_valid(&key, 64999, str_of(token)));
    assert_false(local_token_is_valid(&key, 65000, str_of(token)));
    assert_false(local_token_is_valid(&other_key, 5000, str_of(token)));
}

static void test_a_truncated_or_changed_token_is_refused(void **state) {
    char token[LOCAL_TOKEN_SIZE];
    (void)state;
    for (size_t i = 0; i < sizeof token - 1; i++) {
        local_token_make(&key, 0, token);
        assert_false(local_token_is_valid(&key, 0, (struct str){token, i}));
        token[i] = token[i] == 'f' ? 'e' : 'f';
        assert_false(local_token_is_valid(&key, 0, str_of(token)));
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_token_works_for_one_minute_and_only_with_its_key),
        cmocka_unit_test(test_a_truncated_or_changed_token_is_refused),
    };
    return secret_init(NULL) != 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
