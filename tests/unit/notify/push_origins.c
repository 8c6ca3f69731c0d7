// Checks which endpoints the option push_origins permits. These are pure functions, so nothing is sent.
#include "notify/push_origins.h"

#include "base/buf.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void the_default_permits_the_push_services_of_the_browsers(void **state) {
    (void)state;
    static const char *const origins[] = {
        "https://fcm.googleapis.com", "https://jmt17.google.com", "https://web.push.apple.com",
        "https://updates.push.services.mozilla.com", "https://wns2-par02p.notify.windows.com"};
    assert_true(push_origins_are_valid(PUSH_ORIGINS_DEFAULT));
    for (size_t i = 0; i < sizeof origins / sizeof *origins; i++) {
        struct buf endpoint = {0};
        assert_int_equal(buf_printf(&endpoint, "%s/w/?token=a:b@c", origins[i]), 0);
        assert_true(str_equal_text(push_origins_match(PUSH_ORIGINS_DEFAULT, buf_str(&endpoint)), origins[i]));
        assert_int_equal(push_origins_match("", buf_str(&endpoint)).len, 0);
        buf_free(&endpoint);
    }
}

static void the_default_refuses_everything_that_only_resembles_them(void **state) {
    (void)state;
    static const char *const endpoints[] = {"",
                                            "/",
                                            "https:///",
                                            "fcm.googleapis.com/a",
                                            "https://fcm.googleapis.com",
                                            "http://fcm.googleapis.com/a",
                                            "https://FCM.googleapis.com/a",
                                            "https://fcm.googleapis.com:8443/a",
                                            "https://fcm.googleapis.com./a",
                                            "https://fcm.googleapis.com.example.org/a",
                                            "https://fcm.googleapis.com@example.org/a",
                                            "https://afcm.googleapis.com/a",
                                            "https://fcm.googleapis.com/a b",
                                            "https://fcm.googleapis.com/a\r\n",
                                            "https://fcm.googleapis.com/\xc3\xa9",
                                            "https://jmt.google.com/a",
                                            "https://push.apple.com/a",
                                            "https://.push.apple.com/a",
                                            "https://a.b.push.apple.com/a",
                                            "https://*.push.apple.com/a",
                                            "https://example.org/.push.apple.com/a",
                                            "https://example.org#.push.apple.com/a",
                                            "https://example.org?.push.apple.com/a",
                                            "https://example.org\\.push.apple.com/a",
                                            "https://example%2eorg.push.apple.com/a",
                                            "https://a@b.push.apple.com/a"};
    for (size_t i = 0; i < sizeof endpoints / sizeof *endpoints; i++)
        if (push_origins_match(PUSH_ORIGINS_DEFAULT, str_of(endpoints[i])).len > 0)
            fail_msg("%s is permitted", endpoints[i]);
}

static void a_star_matches_part_of_one_label(void **state) {
    (void)state;
    const char *list = " http://a*z.*:80 ,https://b";
    assert_true(push_origins_are_valid(list));
    assert_int_not_equal(push_origins_match(list, STR("http://az-z.c:80/")).len, 0);
    assert_int_not_equal(push_origins_match(list, STR("https://b/")).len, 0);
    assert_int_equal(push_origins_match(list, STR("http://az.c:80/")).len, 0);
    assert_int_equal(push_origins_match(list, STR("http://abzy.c:80/")).len, 0);
    assert_int_equal(push_origins_match(list, STR("http://abz.c:8080/")).len, 0);
}

static void an_origin_has_at_most_255_bytes(void **state) {
    (void)state;
    struct buf endpoint = {0};
    for (int len = PUSH_ORIGIN_MAX; len <= PUSH_ORIGIN_MAX + 1; len++) {
        buf_truncate(&endpoint, 0);
        assert_int_equal(buf_printf(&endpoint, "https://%0*d/", len - 8, 0), 0);
        assert_int_equal(push_origins_match("https://*", buf_str(&endpoint)).len,
                         len > PUSH_ORIGIN_MAX ? 0 : len);
    }
    buf_free(&endpoint);
}

static void malformed_lists_are_refused(void **state) {
    (void)state;
    static const char *const lists[] = {"*",           " ",
                                        "example.org", "ftp://a",
                                        "https://",    "https://a/",
                                        "https://A",   "https://a..b",
                                        "https://a:",  "https://a:*",
                                        "https://*a*", "https://u@a",
                                        "https://a,",  "https://a https://b"};
    assert_true(push_origins_are_valid(""));
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
        if (push_origins_are_valid(lists[i])) fail_msg("%s is accepted", lists[i]);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_default_permits_the_push_services_of_the_browsers),
        cmocka_unit_test(the_default_refuses_everything_that_only_resembles_them),
        cmocka_unit_test(a_star_matches_part_of_one_label),
        cmocka_unit_test(an_origin_has_at_most_255_bytes),
        cmocka_unit_test(malformed_lists_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
