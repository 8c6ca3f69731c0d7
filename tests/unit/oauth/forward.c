// The parsers and formats of forward authentication, with input that the HTTP API cannot produce.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/seal.h"
#include "oauth/forward.h"
#include "oauth/forward_cookie.h"
#include "oauth/sealed.h"

#include <string.h>

#define VERIFIER "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjX0"

static const struct uuid app_id = {{1}};
static const struct forward_site site = {&app_id, "tv", "https://tv.example"};

static void assert_written(struct buf *out, const char *expected) {
    assert_int_equal(buf_append(out, "", 1), 0);
    assert_string_equal(out->data, expected);
    buf_free(out);
}

static void control_characters_cannot_start_another_header(void **state) {
    (void)state;
    struct buf out = {0};
    assert_int_equal(
        forward_put_header(&out, "Remote-Name", STR("a\r\nRemote-User: b\0\x7f\xc2\x85\xc2\xa9")), 0);
    assert_written(&out, "Remote-Name: a  Remote-User: b   \xc2\xa9\r\n");
    assert_int_equal(forward_put_group(&out, STR(" a b,%\n\xc3\xa9 ")), 0);
    assert_written(&out, "%20a b%2C%25%0A\xc3\xa9%20");
}

static void the_longest_return_path_fits_into_the_state(void **state) {
    (void)state;
    const struct secret_key key = {{1}};
    char uri[FORWARD_RETURN_MAX + 1];
    struct buf path = {0}, sealed = {0};
    memset(uri, 'a', sizeof uri);
    uri[0] = '/';
    assert_int_equal(forward_return_path((struct str){uri, FORWARD_RETURN_MAX}, &path), 0);
    assert_int_equal(seal_encrypt(&key, "state", buf_str(&path), &sealed), 0);
    assert_int_equal(sealed.len, OAUTH_STATE_MAX);
    buf_free(&path);
    buf_free(&sealed);
    assert_int_equal(buf_append_text(&path, "https://tv"), 0);
    assert_int_equal(forward_return_path((struct str){uri, sizeof uri}, &path), 0);
    assert_written(&path, "https://tv/");
}

static void only_the_exact_callback_is_an_implicit_redirect_uri(void **state) {
    (void)state;
    static struct app_settings app;
    assert_false(oauth_redirect_allowed(&app, STR("/.herald/callback")));
    assert_false(oauth_logout_redirect_allowed(&app, STR("/")));
    (void)str_copy(STR("https://tv.example"), app.forward, sizeof app.forward);
    assert_true(oauth_redirect_allowed(&app, STR("https://tv.example/.herald/callback")));
    assert_true(oauth_logout_redirect_allowed(&app, STR("https://tv.example/")));
    assert_false(oauth_redirect_allowed(&app, STR("https://tv.example/")));
    assert_false(oauth_redirect_allowed(&app, STR("https://xx.example/.herald/callback")));
    assert_false(oauth_redirect_allowed(&app, STR("https://tv.example/.herald/callback?a")));
    assert_false(oauth_redirect_allowed(&app, STR("https://tv.example.org/.herald/callback")));
    assert_false(oauth_logout_redirect_allowed(&app, STR("https://tv.example.org/")));
}

static void a_cookie_belongs_to_one_site_and_one_kind(void **state) {
    (void)state;
    const struct forward_site shorter = {&app_id, "t", site.origin}, plain = {&app_id, "tv", "http://tv"};
    struct secret_digest challenge;
    struct forward_cookie cookie;
    struct buf line = {0};
    assert_int_equal(forward_set_start_cookie(&site, STR(VERIFIER), false, &line), 0);
    struct str list = {line.data + strlen("Set-Cookie:"), line.len - strlen("Set-Cookie:")};
    assert_true(forward_cookie_next(&list, &cookie));
    assert_true(forward_is_start_cookie(&site, &cookie, &challenge));
    assert_false(forward_is_site_cookie(&site, &cookie));
    assert_false(forward_is_start_cookie(&shorter, &cookie, &challenge));
    assert_false(forward_is_start_cookie(&plain, &cookie, &challenge));
    cookie.name = STR("__Host-herald-tv");
    assert_true(forward_is_site_cookie(&site, &cookie));
    assert_false(forward_is_site_cookie(&shorter, &cookie));
    assert_false(forward_is_start_cookie(&site, &cookie, &challenge));
    buf_free(&line);
}

static void the_purpose_keeps_the_end_of_the_longest_origin(void **state) {
    (void)state;
    char origin[APP_ORIGIN_MAX + 1] = {0}, purpose[FORWARD_PURPOSE_SIZE];
    memset(origin, 'o', APP_ORIGIN_MAX);
    forward_purpose(&(struct forward_site){&app_id, "tv", origin}, FORWARD_SITE_COOKIE, purpose);
    assert_non_null(strstr(purpose, origin));
}

static void a_visitor_returns_only_to_a_path_of_the_site(void **state) {
    (void)state;
    static const char *const uris[] = {"@other.example/", "/a\x7f"};
    for (size_t i = 0; i < sizeof uris / sizeof *uris; i++) {
        struct buf path = {0};
        assert_int_equal(forward_return_path(str_of(uris[i]), &path), 0);
        assert_written(&path, "/");
    }
}

static void the_version_header_alone_reveals_a_websocket_from_another_origin(void **state) {
    (void)state;
    static const struct app_settings app = {.forward = "https://tv.example"};
    struct forward_visit visit = {0};
    forward_visit_add(&visit, STR("X-Forwarded-Method"), STR("GET"));
    forward_visit_add(&visit, STR("X-Forwarded-Uri"), STR("/"));
    forward_visit_add(&visit, STR("Origin"), STR("https://other.example"));
    assert_int_equal(forward_classify(&visit, &app), FORWARD_BACKGROUND);
    forward_visit_add(&visit, STR("Sec-WebSocket-Version"), STR("13"));
    assert_int_equal(forward_classify(&visit, &app), FORWARD_FOREIGN_ORIGIN);
}

static void a_start_cookie_holds_only_a_verifier(void **state) {
    (void)state;
    struct secret_digest challenge;
    struct forward_cookie cookie;
    struct buf line = {0};
    assert_int_equal(forward_set_start_cookie(&site, STR(VERIFIER), true, &line), 0);
    struct str list = {line.data + strlen("Set-Cookie:"), line.len - strlen("Set-Cookie:")};
    assert_true(forward_cookie_next(&list, &cookie) && forward_is_start_cookie(&site, &cookie, &challenge));
    cookie.value.ptr = "!" VERIFIER;
    assert_false(forward_is_start_cookie(&site, &cookie, &challenge));
    buf_free(&line);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(control_characters_cannot_start_another_header),
        cmocka_unit_test(the_longest_return_path_fits_into_the_state),
        cmocka_unit_test(only_the_exact_callback_is_an_implicit_redirect_uri),
        cmocka_unit_test(a_cookie_belongs_to_one_site_and_one_kind),
        cmocka_unit_test(the_purpose_keeps_the_end_of_the_longest_origin),
        cmocka_unit_test(a_visitor_returns_only_to_a_path_of_the_site),
        cmocka_unit_test(the_version_header_alone_reveals_a_websocket_from_another_origin),
        cmocka_unit_test(a_start_cookie_holds_only_a_verifier),
    };
    return secret_init(NULL) != 0 || cmocka_run_group_tests(tests, NULL, NULL) != 0;
}
