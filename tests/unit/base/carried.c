// Passwords that go from one roll to another.
#include "base/hash_text.h"

#include "base/password.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define PASSWORD "Tulip-4471"
#define THEIRS   "$2y$10$abcdefghijklmnopqrstuuH1oDGdK6c3FmkmrhZo2iiWp5tTDePUe"

static const struct secret_key key = {{7}};

static void carry(const char *hash, struct buf *text) {
    struct secret_digest digest;
    char ours[SECRET_HASH_SIZE];
    password_digest(&key, STR(PASSWORD), &digest);
    assert_int_equal(secret_hash(&digest, ours), 0);
    assert_int_equal(hash_text_write(&key, hash ? hash : ours, text), 0);
}

static void a_password_is_right_on_the_other_roll_and_no_other(void **state) {
    (void)state;
    struct buf text = {0};
    struct secret_key read = {{0}};
    struct err err = {0};
    char hash[SECRET_HASH_SIZE];
    carry(NULL, &text);
    if (hash_text_read(buf_str(&text), &read, hash, &err) != 0) fail_msg("%s", err.text);
    assert_int_equal(password_verify(hash, &read, STR(PASSWORD)), 1);
    assert_int_equal(password_verify(hash, &read, STR("Tulip-4472")), 0);
    buf_free(&text);
}

static void what_others_have_made_goes_as_it_came(void **state) {
    (void)state;
    struct buf text = {0};
    struct secret_key read;
    char hash[SECRET_HASH_SIZE];
    assert_int_equal(hash_text_read(STR(THEIRS), &read, hash, NULL), 0);
    carry(hash, &text);
    assert_true(str_equal_text(buf_str(&text), THEIRS));
    buf_free(&text);
}

static void what_is_cut_short_or_costs_otherwise_is_refused(void **state) {
    (void)state;
    struct buf text = {0};
    struct secret_key read;
    struct err err = {0};
    char hash[SECRET_HASH_SIZE];
    carry(NULL, &text);
    for (size_t len = 0; len < text.len; len++)
        assert_int_equal(hash_text_read((struct str){text.data, len}, &read, hash, &err), -1);
    char *cost = memmem(text.data, text.len, "t=2", 3);
    assert_non_null(cost);
    cost[2] = '3';
    assert_int_equal(hash_text_read(buf_str(&text), &read, hash, &err), -1);
    buf_free(&text);
}

static int init(void **state) {
    (void)state;
    return secret_init(NULL);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_password_is_right_on_the_other_roll_and_no_other),
        cmocka_unit_test(what_others_have_made_goes_as_it_came),
        cmocka_unit_test(what_is_cut_short_or_costs_otherwise_is_refused),
    };
    return cmocka_run_group_tests(tests, init, NULL);
}
