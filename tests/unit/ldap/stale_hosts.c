// Tests of the problem `linux_hosts` (ldap/stale_hosts.h), and of the retired secrets behind it.
#include "ldap/stale_hosts.h"

#include "../store/chat.h"
#include "../store/signin_changes.h"
#include "base/problem_list.h"
#include "store/signin/apps.h"

static void note(struct stale_hosts *stale, const char *app, unsigned number, uint64_t now_ms) {
    struct stale_host host = {.seen_ms = now_ms};
    (void)str_copy(str_of(app), host.app, sizeof host.app);
    (void)snprintf(host.address, sizeof host.address, "192.0.2.%u", number);
    stale_hosts_note(stale, &host);
}

// Returns the cause without its introduction, or "" if there is no problem.
static const char *cause_at(struct stale_hosts *stale, uint64_t now_ms) {
    static struct listed_problem problems[LISTED_COUNT];
    stale_hosts_expire(stale, now_ms);
    return problem_list_read(problems) > 0 ? strchr(problems[0].cause, ';') + 2 : "";
}

static void a_host_is_listed_until_it_stops_trying(void **state) {
    (void)state;
    struct stale_hosts stale;
    stale_hosts_init(&stale);
    note(&stale, "web", 2, 0);
    note(&stale, "lab", 2, 0);
    note(&stale, "web", 1, 0);
    note(&stale, "web", 2, 1000);
    assert_string_equal(
        cause_at(&stale, STALE_HOST_MS - 1),
        "the application lab has a new secret, but the old one is used by 192.0.2.2; "
        "the application web has a new secret, but the old one is used by 192.0.2.1, 192.0.2.2");
    assert_string_equal(cause_at(&stale, STALE_HOST_MS),
                        "the application web has a new secret, but the old one is used by 192.0.2.2");
    assert_string_equal(cause_at(&stale, STALE_HOST_MS + 1000), "");
    stale_hosts_fini(&stale);
}

static void hosts_beyond_the_limit_keep_the_problem_listed(void **state) {
    (void)state;
    struct stale_hosts stale;
    stale_hosts_init(&stale);
    for (unsigned i = 0; i < STALE_HOSTS_MOST; i++) note(&stale, "web", i, 0);
    assert_null(strstr(cause_at(&stale, 0), "further hosts"));
    note(&stale, "web", 200, 1000);
    assert_non_null(strstr(cause_at(&stale, STALE_HOST_MS), "further hosts"));
    note(&stale, "web", 200, STALE_HOST_MS);
    assert_string_equal(cause_at(&stale, STALE_HOST_MS + 1000),
                        "the application web has a new secret, but the old one is used by 192.0.2.200");
    stale_hosts_fini(&stale);
}

static void a_long_cause_ends_after_a_whole_address(void **state) {
    (void)state;
    for (int width = 2; width <= APP_NAME_MAX; width++) {
        struct stale_hosts stale;
        char app[APP_NAME_MAX + 1];
        stale_hosts_init(&stale);
        for (unsigned i = 0; i < STALE_HOSTS_MOST; i++) {
            assert_int_equal(snprintf(app, sizeof app, "%0*u", width, i), width);
            note(&stale, app, 123, 0);
        }
        assert_non_null(
            strstr(cause_at(&stale, 0), ".123; the log has further hosts, under \"LDAP bind refused\""));
        stale_hosts_fini(&stale);
    }
}

static struct secret_digest digest_number(unsigned number) {
    struct secret_digest digest = {0};
    memcpy(digest.bytes, &number, sizeof number);
    return digest;
}

static int is_retired(struct store *store, unsigned number) {
    struct secret_digest digest = digest_number(number);
    char app[APP_NAME_MAX + 1];
    return store_retired_secret(store, STR("app1"), &digest, app, NULL);
}

static void replace_secret(struct store *store, unsigned number, bool has_flag) {
    struct change change = change_app_secret(1, 0);
    change.token = digest_number(number);
    change.extension.retires_secret = has_flag;
    done(store, change);
}

static void only_flagged_changes_retire_a_secret_and_the_oldest_is_forgotten(void **state) {
    struct store *store = ((struct place *)*state)->store;
    done(store, change_app(CHANGE_APP_ADD, 1, APP_UNIX, 0));
    replace_secret(store, 1, false);
    assert_int_equal(is_retired(store, 0), 0);
    for (unsigned i = 0; i <= RETIRED_SECRETS_MOST; i++) replace_secret(store, i + 2, true);
    assert_int_equal(is_retired(store, 1), 0);
    assert_int_equal(is_retired(store, 2), 1);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_host_is_listed_until_it_stops_trying),
        cmocka_unit_test(hosts_beyond_the_limit_keep_the_problem_listed),
        cmocka_unit_test(a_long_cause_ends_after_a_whole_address),
        STORY(only_flagged_changes_retire_a_secret_and_the_oldest_is_forgotten),
    };
    return cmocka_run_group_tests_name("stale_hosts", tests, NULL, NULL);
}
