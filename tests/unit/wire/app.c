// The encoding of application settings, their claim rules, and web origins.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "wire/app.h"
#include "wire/signin_change.h"

#include <string.h>

// The settings of an application that admits everyone and has the redirect URI "a:b".
#define RELEASED                                                                                             \
    "\4\0"                                                                                                   \
    "\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"                                                                       \
    "\0"                                                                                                     \
    "\4\0a:b\n"                                                                                              \
    "\0\0"

static struct app_settings decoded;

static void settings_without_later_fields_keep_their_released_bytes(void **state) {
    (void)state;
    struct app_settings settings = {.flags = APP_EVERYONE, .redirects = "a:b\n"};
    struct buf out = {0};
    assert_int_equal(app_settings_encode(&settings, &out), 0);
    assert_true(str_equal(buf_str(&out), STR(RELEASED)));
    buf_free(&out);
}

static void each_later_field_extends_the_encoding_and_is_decoded(void **state) {
    (void)state;
    static struct app_settings samples[] = {{.forward = "https://tv.example.net"},
                                            {.allowed_origins = "http://a\nhttps://[::1]:8\n"},
                                            {.display_name = "T\xc3\xa9l\xc3\xa9"},
                                            {.url = "https://a/b?c#d"},
                                            {.scopes = SCOPE_GROUPS},
                                            {0}};
    assert_true(app_claims_add(&samples[5].claims, &(struct app_claim){.name = "a", .value = STR("[1]")}));
    for (size_t i = 0; i < sizeof samples / sizeof *samples; i++) {
        struct buf out = {0};
        assert_int_equal(app_settings_encode(&samples[i], &out), 0);
        assert_true(out.len > sizeof RELEASED - sizeof "a:b\n");
        assert_int_equal(app_settings_decode(buf_str(&out), &decoded), 0);
        assert_memory_equal(&decoded, &samples[i], sizeof decoded);
        assert_int_equal(app_settings_decode((struct str){out.data, out.len - 1}, &decoded), -1);
        assert_int_equal(buf_append(&out, "", 1), 0);
        assert_int_equal(app_settings_decode(buf_str(&out), &decoded), -1);
        buf_free(&out);
    }
}

#define NO_TEXT  "\0\0"
#define NO_RULES "\0\0\0\0"
#define NO_GROUP "\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"

static void an_extension_that_the_encoder_would_not_write_is_refused(void **state) {
    (void)state;
    const struct str refused[] = {
        STR(RELEASED "\0" NO_TEXT NO_TEXT NO_TEXT NO_TEXT NO_RULES),
        STR(RELEASED "\40" NO_TEXT NO_TEXT NO_TEXT NO_TEXT NO_RULES),
        STR(RELEASED "\0"
                     "\11\0http://a;" NO_TEXT NO_TEXT NO_TEXT NO_RULES),
        STR(RELEASED "\0" NO_TEXT "\10\0http://a" NO_TEXT NO_TEXT NO_RULES),
        STR(RELEASED "\0" NO_TEXT "\2\0a\n" NO_TEXT NO_TEXT NO_RULES),
        STR(RELEASED "\0" NO_TEXT NO_TEXT "\2\0a\n" NO_TEXT NO_RULES),
        STR(RELEASED "\0" NO_TEXT NO_TEXT NO_TEXT "\14\0javascript:a" NO_RULES),
        STR(RELEASED "\0" NO_TEXT NO_TEXT NO_TEXT NO_TEXT "\30\0\0\0"
                     "\0" NO_GROUP "\1\0a"
                     "\0\0\0\0"),
        STR(RELEASED "\0" NO_TEXT NO_TEXT NO_TEXT NO_TEXT "\30\0\0\0"
                     "\5" NO_GROUP "\1\0a"
                     "\0\0\0\0"),
        STR(RELEASED "\0" NO_TEXT NO_TEXT NO_TEXT NO_TEXT "\30\0\0\0"
                     "\1" NO_GROUP "\1\0\""
                     "\0\0\0\0"),
    };
    struct str valid = STR(RELEASED "\0" NO_TEXT NO_TEXT NO_TEXT NO_TEXT "\30\0\0\0"
                                    "\1" NO_GROUP "\1\0a"
                                    "\0\0\0\0");
    assert_int_equal(app_settings_decode(valid, &decoded), 0);
    for (size_t i = 0; i < sizeof refused / sizeof *refused; i++)
        if (app_settings_decode(refused[i], &decoded) == 0) fail_msg("sample %zu was accepted", i);
}

static void claim_rules_keep_their_order_up_to_the_limit(void **state) {
    (void)state;
    struct app_claims claims = {0};
    struct app_claim rule = {.name = "roles", .value = STR("[\"admin\"]")};
    for (rule.group.bytes[0] = 0; rule.group.bytes[0] < APP_CLAIMS_MAX; rule.group.bytes[0]++)
        assert_true(app_claims_add(&claims, &rule));
    assert_false(app_claims_add(&claims, &rule));
    struct str rules = app_claims_rules(&claims);
    unsigned count = 0;
    while (app_claim_next(&rules, &rule)) {
        assert_int_equal(rule.group.bytes[0], count++);
        assert_string_equal(rule.name, "roles");
        assert_true(str_equal_text(rule.value, "[\"admin\"]"));
    }
    assert_int_equal(count, APP_CLAIMS_MAX);
}

static void claim_rules_can_fill_their_bytes_exactly(void **state) {
    (void)state;
    static char digits[APP_CLAIMS_BYTES];
    struct app_claims claims = {0};
    memset(digits, '1', sizeof digits);
    struct app_claim rule = {.name = "a", .value = {digits, APP_CLAIMS_BYTES - 23}};
    assert_false(app_claims_add(&claims, &rule));
    rule.value.len--;
    assert_true(app_claims_add(&claims, &rule));
    assert_int_equal(claims.len, APP_CLAIMS_BYTES);
}

static void an_origin_is_written_as_browsers_send_it(void **state) {
    (void)state;
    static const char *const samples[][3] = {
        {"HTTPS://TV.Example.NET:443/", "https://tv.example.net", "tv.example.net"},
        {"http://a_b:80", "http://a_b", "a_b"},
        {"http://a:443", "http://a:443", "a"},
        {"https://192.0.2.1:08443", "https://192.0.2.1:8443", "192.0.2.1"},
        {"http://[0:0:0:0:0:0:0:1]:81", "http://[::1]:81", "[::1]"},
        {"http://[2001:DB8:0:0:1:0:0:1]", "http://[2001:db8::1:0:0:1]", "[2001:db8::1:0:0:1]"},
        {"http://[1:0:2:3:4:5:0:0]", "http://[1:0:2:3:4:5::]", "[1:0:2:3:4:5::]"},
        {"http://[::ffff:192.0.2.1]", "http://[::ffff:c000:201]", "[::ffff:c000:201]"},
    };
    for (size_t i = 0; i < sizeof samples / sizeof *samples; i++) {
        char origin[APP_ORIGIN_MAX + 1];
        assert_null(app_origin_parse(str_of(samples[i][0]), origin));
        assert_string_equal(origin, samples[i][1]);
        assert_true(app_origin_is_safe(str_of(origin)));
        assert_true(str_equal_text(app_origin_host(origin), samples[i][2]));
    }
}

static void anything_but_an_origin_is_refused(void **state) {
    (void)state;
    static const char *const refused[] = {"",
                                          "tv.example.net",
                                          "ftp://a",
                                          "https://",
                                          "https:///",
                                          "https://:1",
                                          "https://a/b",
                                          "https://a//",
                                          "https://a?",
                                          "https://a#",
                                          "https://u@a",
                                          "https://*.a",
                                          "https://a.",
                                          "https://.a",
                                          "https://a..b",
                                          "https://a:",
                                          "https://a:0",
                                          "https://a:65536",
                                          "https://a:1:2",
                                          "https://a b",
                                          "https://a;b",
                                          "https://a\n",
                                          "https://a{",
                                          "https://$a",
                                          "https://a`",
                                          "https://\xc3\xa9.fr",
                                          "https://a%2e",
                                          "https://[",
                                          "https://[]",
                                          "https://[::1",
                                          "https://[::1]a",
                                          "https://[::1%25a]",
                                          "https://127.1",
                                          "https://0x7f",
                                          "https://1.2.3.256"};
    char origin[APP_ORIGIN_MAX + 1];
    for (size_t i = 0; i < sizeof refused / sizeof *refused; i++)
        if (app_origin_parse(str_of(refused[i]), origin) == NULL) fail_msg("%s was accepted", refused[i]);
    assert_non_null(app_origin_parse(STR("https://a\0b"), origin));
}

static void a_truncated_or_overlong_list_of_rooms_is_refused(void **state) {
    (void)state;
    struct app_settings settings = {.rooms = {.applies = true, .count = ROOM_LIMIT_MAX}};
    struct buf bytes = {0};
    assert_int_equal(app_settings_encode(&settings, &bytes), 0);
    assert_int_equal(app_settings_decode(buf_str(&bytes), &decoded), 0);
    assert_true(decoded.rooms.applies && decoded.rooms.count == ROOM_LIMIT_MAX && decoded.flags == 0);
    for (size_t len = 0; len < bytes.len; len++)
        assert_int_equal(app_settings_decode((struct str){bytes.data, len}, &decoded), -1);
    bytes.data[bytes.len - sizeof settings.rooms.rooms - 1]++;
    assert_int_equal(buf_append(&bytes, &(struct uuid){0}, sizeof(struct uuid)), 0);
    assert_int_equal(app_settings_decode(buf_str(&bytes), &decoded), -1);
    buf_free(&bytes);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(settings_without_later_fields_keep_their_released_bytes),
        cmocka_unit_test(each_later_field_extends_the_encoding_and_is_decoded),
        cmocka_unit_test(an_extension_that_the_encoder_would_not_write_is_refused),
        cmocka_unit_test(claim_rules_keep_their_order_up_to_the_limit),
        cmocka_unit_test(claim_rules_can_fill_their_bytes_exactly),
        cmocka_unit_test(an_origin_is_written_as_browsers_send_it),
        cmocka_unit_test(anything_but_an_origin_is_refused),
        cmocka_unit_test(a_truncated_or_overlong_list_of_rooms_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
