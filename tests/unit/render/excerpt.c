// Checks excerpts against the cases that the web UI's test also reads.
#include "render/excerpt.h"
#include "base/atomic_file.h"
#include "wire/value.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static int look_up(const struct login *login, struct buf *out, void *users) {
    const struct value *name = value_member(users, login->fold);
    return users == NULL || buf_append_str(out, value_text(name)) != 0 ? -1 : name != NULL;
}

static void the_shared_cases_have_the_listed_excerpts(void **state) {
    (void)state;
    struct parser *parser = parser_open(0, 16);
    struct buf file = {0}, excerpt = {0};
    assert_int_equal(atomic_file_read(TEST_DATA "/excerpts.json", false, &file, NULL), 0);
    const struct value *all = value_read(parser, buf_str(&file), NULL);
    struct value_walk cases = value_walk(value_member(all, "cases"));
    assert_true(cases.left > 0);
    for (const struct value *expected; (expected = value_next(&cases)) != NULL;) {
        assert_int_equal(excerpt_write(&excerpt, cases.name, look_up, (void *)value_member(all, "users")), 0);
        if (!str_equal(buf_str(&excerpt), value_text(expected)))
            fail_msg("%.*s becomes %.*s", (int)cases.name.len, cases.name.ptr, (int)excerpt.len,
                     excerpt.data);
    }
    buf_free(&file);
    buf_free(&excerpt);
    parser_close(parser);
}

static void assert_excerpt(const char *text, const char *expected) {
    struct buf excerpt = {0};
    assert_int_equal(excerpt_write(&excerpt, str_of(text), look_up, NULL), 0);
    assert_int_equal(buf_append(&excerpt, "", 1), 0);
    assert_string_equal(excerpt.data, expected);
    buf_free(&excerpt);
}

static void a_host_that_needs_a_url_parser_is_shown_with_its_whole_address(void **state) {
    (void)state;
    assert_excerpt("[a](HTTPS://ci.example:8443?b)", "a (ci.example:8443)");
    assert_excerpt("[a](https://bank.example@evil.example/b)", "a (https://bank.example@evil.example/b)");
    assert_excerpt("[a](https://bank.example\\.evil.example)", "a (https://bank.example\\.evil.example)");
    assert_excerpt("[a](https://bank.example&#46;evil.example)", "a (https://bank.example&#46;evil.example)");
    assert_excerpt("[a](https:///evil.example)", "a (https:///evil.example)");
}

static void a_host_is_shown_whole_or_not_at_all(void **state) {
    (void)state;
    static const char *const links[] = {"[a](https://bank.example.evil.example/b)",
                                        "[www.a](https://bank.example.evil.example/b)",
                                        "[](https://bank.example.evil.example/b)",
                                        "https://bank.example@evil.example/b",
                                        "www.bank.example.evil.example",
                                        "\x01\x01[a](https://bank.example@evil.example)"};
    struct buf text = {0}, excerpt = {0};
    unsigned whole = 0, left_out = 0;
    for (size_t i = 0; i < sizeof links / sizeof *links; i++) {
        for (size_t len = 100; len < EXCERPT_LENGTH; len++) {
            buf_truncate(&text, 0);
            assert_int_equal(buf_printf(&text, "%0*d %s", (int)len, 0, links[i]), 0);
            assert_int_equal(excerpt_write(&excerpt, buf_str(&text), look_up, NULL), 0);
            assert_int_equal(buf_append(&excerpt, "", 1), 0);
            bool has_end = strstr(excerpt.data, "evil.example") != NULL;
            assert_int_equal(strstr(excerpt.data, "bank") != NULL, has_end);
            whole += has_end;
            left_out += !has_end;
        }
    }
    assert_true(whole > 0 && left_out > 0);
    buf_free(&text);
    buf_free(&excerpt);
}

static void a_long_address_does_not_use_up_the_excerpt(void **state) {
    (void)state;
    struct buf text = {0};
    assert_int_equal(buf_printf(&text, "[Disk](https://alerts.example/?q=%02000d) is full%c", 0, '\0'), 0);
    assert_excerpt(text.data, "Disk (alerts.example) is full");
    buf_free(&text);
}

static void a_failed_lookup_fails_the_excerpt(void **state) {
    (void)state;
    assert_int_equal(excerpt_write(&(struct buf){0}, STR("**@ann**"), look_up, NULL), -1);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_shared_cases_have_the_listed_excerpts),
        cmocka_unit_test(a_host_that_needs_a_url_parser_is_shown_with_its_whole_address),
        cmocka_unit_test(a_host_is_shown_whole_or_not_at_all),
        cmocka_unit_test(a_long_address_does_not_use_up_the_excerpt),
        cmocka_unit_test(a_failed_lookup_fails_the_excerpt),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
