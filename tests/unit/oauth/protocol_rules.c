// The decisions of src/oauth at their boundaries, which the tests of whole servers cannot hit exactly.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "oauth/authorization.h"
#include "oauth/rotation.h"

#include <string.h>

#define NOW_MS INT64_C(1800000000000)

static void a_form_is_decoded_and_its_first_bad_parameter_is_named(void **state) {
    (void)state;
    static const struct {
        const char *encoded, *state, *invalid;
    } cases[] = {
        {"state=a+b%2Bc%C3%A9", "a b+c\xc3\xa9", NULL},
        {"&&st%61te=x=y&", "x=y", NULL},
        {"state=&state&state=x", "x", NULL},
        {"other=%zz&other=1&%zz=1&state=x", "x", NULL},
        {"state=x&state=x", "", "state"},
        {"state=x&state=y&state=z", "", "state"},
        {"nonce=%&state=x&scope=%4", "x", "nonce"},
        {"state=%00", "", "state"},
        {"state=%7f", "", "state"},
        {"state=%4z", "", "state"},
        {"state=%ff", "", "state"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct oauth_form form = {0};
        assert_int_equal(oauth_form_parse(str_of(cases[i].encoded), &form), 0);
        if (!str_equal_text(form.state, cases[i].state) ||
            !str_equal(str_of(form.invalid), str_of(cases[i].invalid)))
            fail_msg("%s", cases[i].encoded);
        oauth_form_fini(&form);
    }
}

static void origins_and_local_uris_are_recognized(void **state) {
    (void)state;
    static const struct {
        const char *uri, *origin;
        bool local;
    } cases[] = {
        {"https://a.example", "https://a.example", false},
        {"https://a.example:443/x", "https://a.example", false},
        {"http://a.example:443?x", "http://a.example:443", false},
        {"http://localhost.example/", "http://localhost.example", false},
        {"http://[::1]:80/", "http://[::1]", true},
        {"https://localhost:8443/", "https://localhost:8443", true},
        {"app.example://callback", "", true},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct str uri = str_of(cases[i].uri);
        if (!str_equal_text(oauth_uri_origin(uri), cases[i].origin) ||
            oauth_uri_is_local(uri) != cases[i].local)
            fail_msg("%s", cases[i].uri);
    }
}

// Returns the decision about a session of `then_ms`, after the browser had arrived with one of `before_ms`.
static enum oauth_decision decide(const char *query, int64_t before_ms, int64_t then_ms) {
    static const struct app_settings app;
    struct oauth_form form = {0};
    struct oauth_request request;
    struct oauth_session session = {.present = true, .id = {{1}}, .made_ms = before_ms, .admitted = true};
    assert_int_equal(oauth_form_parse(str_of(query), &form), 0);
    oauth_request_init(&request, &(struct uuid){{9}}, STR("https://a.example/"), form.state, NOW_MS);
    assert_null(oauth_authorization_read(&form, &app, NOW_MS, &request).code);
    oauth_form_fini(&form);
    oauth_authorization_begin(&request, &session, NOW_MS);
    if (then_ms != before_ms) session.id.bytes[0]++;
    session.made_ms = then_ms;
    return oauth_authorization_decide(&request, &app, &session, false);
}

static void a_new_sign_in_counts_even_at_a_node_whose_clock_is_late(void **state) {
    (void)state;
    const char *login = "response_type=code&prompt=login", *recent = "response_type=code&max_age=5";
    assert_int_equal(decide(login, NOW_MS + 1, NOW_MS + 1), OAUTH_NEEDS_SIGN_IN);
    assert_int_equal(decide(login, NOW_MS, NOW_MS - OAUTH_CLOCK_SKEW_MS), OAUTH_ISSUE_CODE);
    assert_int_equal(decide(login, NOW_MS, NOW_MS - OAUTH_CLOCK_SKEW_MS - 1), OAUTH_NEEDS_SIGN_IN);
    assert_int_equal(decide(recent, NOW_MS - 5000, NOW_MS - 5000), OAUTH_ISSUE_CODE);
    assert_int_equal(decide(recent, NOW_MS - 5001, NOW_MS - 5001), OAUTH_NEEDS_SIGN_IN);
}

static void only_the_last_used_token_works_again_and_only_for_a_day(void **state) {
    (void)state;
    const int64_t day_ms = 86400000;
    const struct {
        struct oauth_generations grant;
        uint64_t presented;
        enum oauth_refresh expected;
    } cases[] = {
        {{true, 5, 4, 0, 0}, 5, OAUTH_REFRESH_ROTATE},
        {{true, 5, 4, 0, 0}, 3, OAUTH_REFRESH_REUSED},
        {{true, 5, 4, 0, 0}, 6, OAUTH_REFRESH_UNKNOWN},
        {{true, 5, 4, 30000, 30000}, 4, OAUTH_REFRESH_AS_IS},
        {{true, 5, 4, 30001, 30001}, 4, OAUTH_REFRESH_RETRY},
        {{true, 5, 2, 30001, day_ms}, 2, OAUTH_REFRESH_RETRY},
        {{true, 5, 2, 0, day_ms + 1}, 2, OAUTH_REFRESH_REUSED},
        {{true, 5, 2, 0, 90000}, 4, OAUTH_REFRESH_REUSED},
        {{false, 5, 4, 30001, 30001}, 4, OAUTH_REFRESH_REUSED},
        {{.age_ms = OAUTH_GRANT_EXTEND_MS - 1}, 0, OAUTH_REFRESH_AS_IS},
        {{.age_ms = OAUTH_GRANT_EXTEND_MS}, 0, OAUTH_REFRESH_EXTEND},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_int_equal(oauth_refresh_decide(&cases[i].grant, cases[i].presented), cases[i].expected);
}

static void the_newest_key_that_is_due_signs(void **state) {
    (void)state;
    struct oauth_key_times plan = oauth_rotation_plan(NOW_MS, false);
    struct oauth_key_times keys[] = {{0, plan.withdrawn_ms}, {plan.signs_from_ms, INT64_MAX}};
    assert_int_equal(oauth_rotation_current(keys, 2, plan.signs_from_ms - 1), 0);
    assert_int_equal(oauth_rotation_current(keys, 2, plan.signs_from_ms), 1);
    assert_int_equal(oauth_rotation_current(keys, 1, plan.withdrawn_ms), 1);
    assert_true(plan.withdrawn_ms - plan.signs_from_ms >= OAUTH_GRANT_MS);

    plan = oauth_rotation_plan(NOW_MS, true);
    keys[0].withdrawn_ms = plan.withdrawn_ms;
    keys[1].signs_from_ms = plan.signs_from_ms;
    assert_int_equal(oauth_rotation_current(keys, 2, NOW_MS - OAUTH_CLOCK_SKEW_MS), 1);
}

static void a_public_client_may_vary_only_a_valid_port_of_a_loopback_uri(void **state) {
    (void)state;
    static const struct app_settings app = {.flags = APP_PUBLIC,
                                            .redirects = "https://a.example/cb\nhttp://[::1]/cb\n"};
    static const char *const refused[] = {"https://a.example:8443/cb", "http://[::1]:123456/cb",
                                          "http://[::1", "http://", "http://[::1]?/cb"};
    assert_true(oauth_redirect_allowed(&app, STR("http://[::1]:12345/cb")));
    for (size_t i = 0; i < sizeof refused / sizeof *refused; i++)
        if (oauth_redirect_allowed(&app, str_of(refused[i]))) fail_msg("%s", refused[i]);
}

static void a_redirect_uri_that_a_request_would_truncate_is_refused(void **state) {
    (void)state;
    static struct app_settings app;
    for (size_t len = OAUTH_URI_MAX; len <= OAUTH_URI_MAX + 1; len++) {
        memset(app.redirects, 'a', len);
        app.redirects[len] = '\n';
        assert_int_equal(oauth_redirect_allowed(&app, (struct str){app.redirects, len}),
                         len == OAUTH_URI_MAX);
    }
}

static void a_code_needs_its_redirect_uri_and_a_verifier_of_at_most_128_characters(void **state) {
    (void)state;
    struct oauth_code code = {.challenge.present = true};
    struct oauth_form form = {.redirect_uri = STR("https://a.example/cb")};
    char verifier[129];
    memset(verifier, 'v', sizeof verifier);
    secret_sha256(form.redirect_uri, &code.redirect_uri);
    assert_true(oauth_code_is_for(&code, &code.token.app, form.redirect_uri));
    assert_false(oauth_code_is_for(&code, &code.token.app, STR("https://b.example/cb")));
    for (size_t len = 128; len <= sizeof verifier; len++) {
        form.code_verifier = (struct str){verifier, len};
        secret_sha256(form.code_verifier, &code.challenge.digest);
        assert_int_equal(oauth_code_check(&code, &code.token.app, &form).code == NULL, len == 128);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_form_is_decoded_and_its_first_bad_parameter_is_named),
        cmocka_unit_test(origins_and_local_uris_are_recognized),
        cmocka_unit_test(a_new_sign_in_counts_even_at_a_node_whose_clock_is_late),
        cmocka_unit_test(only_the_last_used_token_works_again_and_only_for_a_day),
        cmocka_unit_test(the_newest_key_that_is_due_signs),
        cmocka_unit_test(a_public_client_may_vary_only_a_valid_port_of_a_loopback_uri),
        cmocka_unit_test(a_redirect_uri_that_a_request_would_truncate_is_refused),
        cmocka_unit_test(a_code_needs_its_redirect_uri_and_a_verifier_of_at_most_128_characters),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
