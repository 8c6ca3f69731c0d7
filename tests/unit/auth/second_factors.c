// The parts of second factors that depend on the time or on the server's address.
#include "auth/otp.h"
#include "auth/rate_table.h"
#include "auth/webauthn.h"
#include "wire/short_password.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static const struct uuid ANN = {{1}}, BOB = {{2}};

static bool accepts(const struct uuid *account, const char *typed, int64_t seconds, struct uuid *once) {
    struct otp_code code = otp_code_parse(str_of(typed));
    return totp_verify(STR("12345678901234567890"), account, &code, seconds * 1000, once);
}

// The codes are the last six digits of the SHA-1 test vectors of RFC 6238.
static void a_code_has_one_id_during_its_three_steps(void **state) {
    (void)state;
    struct uuid early, late, other;
    assert_true(accepts(&ANN, "287082", 59, &other));
    assert_true(accepts(&ANN, "353130", 20000000000, &other));
    assert_false(accepts(&ANN, "005924", 1234567890 - 31, &early));
    assert_true(accepts(&ANN, "005924", 1234567890 - 30, &early));
    assert_true(accepts(&ANN, "005 924", 1234567890 + 59, &late));
    assert_false(accepts(&ANN, "005924", 1234567890 + 60, &late));
    assert_false(accepts(&ANN, "5924", 1234567890, &late));
    assert_true(uuid_equal(&early, &late) && !uuid_equal(&early, &other));
    assert_true(accepts(&BOB, "005924", 1234567890, &other) && !uuid_equal(&early, &other));
}

static void the_window_slides_and_a_refund_frees_one_event(void **state) {
    (void)state;
    struct rate_table *table = rate_table_open(2, 1000);
    assert_int_equal(rate_table_take(table, &ANN, 0), 0);
    assert_int_equal(rate_table_take(table, &ANN, 600), 0);
    assert_int_equal(rate_table_take(table, &BOB, 700), 0);
    assert_int_equal(rate_table_take(table, &ANN, 999), 1);
    assert_int_equal(rate_table_take(table, &ANN, 1000), 0);
    assert_int_equal(rate_table_take(table, &ANN, 1100), 500);
    rate_table_refund(table, &ANN);
    assert_int_equal(rate_table_take(table, &ANN, 1100), 0);
    assert_int_equal(rate_table_take(table, &ANN, 1100), 500);
    rate_table_close(table);
}

static void a_full_table_evicts_the_oldest_id(void **state) {
    (void)state;
    struct rate_table *table = rate_table_open(1, 1000);
    struct uuid id = {{3}};
    assert_int_equal(rate_table_take(table, &ANN, 0), 0);
    assert_int_equal(rate_table_take(table, &BOB, 0), 0);
    for (uint32_t i = 1; i < RATE_TABLE_IDS; i++) {
        memcpy(id.bytes + 1, &i, sizeof i);
        assert_int_equal(rate_table_take(table, &id, 0), 0);
    }
    assert_int_equal(rate_table_take(table, &BOB, 0), 1000);
    assert_int_equal(rate_table_take(table, &ANN, 0), 0);
    rate_table_close(table);
}

static void the_relying_party_is_spelled_as_browsers_spell_it(void **state) {
    (void)state;
    static const char *const usable[][3] = {
        {"https://ID.Example.org:443/herald", "id.example.org", "https://id.example.org"},
        {"https://1.example.org:8443", "1.example.org", "https://1.example.org:8443"},
        {"https://example.org/a:443", "example.org", "https://example.org"},
        {"http://localhost:3781", "localhost", "http://localhost:3781"}};
    static const char *const unusable[] = {"", "https://", "https://192.0.2.7", "https://[2001:db8::a]:8443",
                                           "http://example.org"};
    struct webauthn_party party;
    for (size_t i = 0; i < sizeof usable / sizeof *usable; i++) {
        assert_true(webauthn_party_of(usable[i][0], &party));
        assert_string_equal(party.id, usable[i][1]);
        assert_string_equal(party.origin, usable[i][2]);
    }
    for (size_t i = 0; i < sizeof unusable / sizeof *unusable; i++)
        assert_false(webauthn_party_of(unusable[i], &party));
}

static void every_character_of_a_short_password_has_five_random_bits(void **state) {
    (void)state;
    bool seen[SHORT_PASSWORD_CHARS][128] = {0};
    char text[SHORT_PASSWORD_SIZE], normal[SHORT_PASSWORD_CHARS];
    unsigned count = 0;
    for (int round = 0; round < 2000; round++) { // The chance of missing a character is below 1e-24.
        short_password_make(text);
        assert_true(short_password_normalize(str_of(text), normal));
        for (size_t i = 0; i < sizeof normal; i++) {
            assert_int_equal(normal[i], text[i + i / 4]);
            count += !seen[i][(unsigned char)normal[i]];
            seen[i][(unsigned char)normal[i]] = true;
        }
    }
    assert_int_equal(count, 16 * 32);
}

static void a_short_password_may_be_typed_with_look_alikes(void **state) {
    (void)state;
    char normal[SHORT_PASSWORD_CHARS];
    assert_true(short_password_normalize(STR(" OoIi-Ll01_AbZz.2345\t"), normal));
    assert_memory_equal(normal, "00111101abzz2345", sizeof normal);
    assert_false(short_password_is_well_formed(STR("0011-1101-abzz-2345\0")));
    assert_false(short_password_is_well_formed(STR("0011-1101-abzz-2345!")));
    assert_false(short_password_is_well_formed(STR("0011-1101-abzz-234u")));
}

static void a_code_of_the_right_length_needs_the_right_alphabet(void **state) {
    (void)state;
    char recovery[RECOVERY_CODE_CHARS + 1] = {0};
    memset(recovery, 'a', RECOVERY_CODE_CHARS);
    assert_int_equal(otp_code_parse(str_of(recovery)).kind, OTP_RECOVERY);
    recovery[0] = '!';
    assert_int_equal(otp_code_parse(str_of(recovery)).kind, OTP_MALFORMED);
    assert_int_equal(otp_code_parse(STR("28708x")).kind, OTP_MALFORMED);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_code_has_one_id_during_its_three_steps),
        cmocka_unit_test(the_window_slides_and_a_refund_frees_one_event),
        cmocka_unit_test(a_full_table_evicts_the_oldest_id),
        cmocka_unit_test(the_relying_party_is_spelled_as_browsers_spell_it),
        cmocka_unit_test(every_character_of_a_short_password_has_five_random_bits),
        cmocka_unit_test(a_short_password_may_be_typed_with_look_alikes),
        cmocka_unit_test(a_code_of_the_right_length_needs_the_right_alphabet),
    };
    return secret_init(NULL) != 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
