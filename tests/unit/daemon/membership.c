// What the options of a cluster bring with them: an address that other machines reach, and TLS there.
#include "told.h"

static void what_others_reach_is_reached_by_all_and_veiled(void **state) {
    (void)state;
    struct told told;
    tell(&told, "--cluster", "10.1.2.3", NULL);
    assert_complaints(&told, "");
    assert_prints(&told.config, OPTION_listen, "10.1.2.3:3780");
    assert_prints(&told.config, OPTION_http, "10.1.2.3:3781");
    assert_prints(&told.config, OPTION_tls, "auto");
    told_free(&told);
    tell(&told, "--cluster", "[fd00::1]:4000", "--listen", "127.0.0.1:0", "--plaintext", NULL);
    assert_complaints(&told, "");
    assert_prints(&told.config, OPTION_listen, "127.0.0.1:0"); // what was said is left alone
    assert_prints(&told.config, OPTION_tls, "off");
    told_free(&told);
    tell(&told, "--cluster", "alpha.example", NULL); // whose address may change
    assert_complaints(&told, "");
    assert_prints(&told.config, OPTION_listen, "0.0.0.0:3780");
    assert_prints(&told.config, OPTION_tls, "auto");
    told_free(&told);
    tell(&told, "--cluster", "127.0.0.1", NULL);
    assert_complaints(&told, "");
    assert_prints(&told.config, OPTION_tls, "off");
    told_free(&told);
}

static void an_address_that_nobody_reaches_is_refused(void **state) {
    (void)state;
    static const char *const wrong[] = {"0.0.0.0",    "[::]:3782",     "alpha example",
                                        "10.1.2.300", "10.1.2.3:port", "10.1.2.3:70000"};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        struct told told;
        tell(&told, "--cluster", wrong[i], NULL);
        assert_complaint_has(&told, "--cluster: expected HOST[:PORT], a name or address");
        assert_int_equal(told.rc, -1);
        told_free(&told);
    }
}

static void a_token_is_not_shown(void **state) {
    (void)state;
    struct told told;
    tell(&told, "--join", "a-token", "--join-file", "token", "--etcd", "/usr/local/bin/etcd", NULL);
    assert_complaints(&told, "");
    assert_string_equal(told.config.cluster.join, "a-token");
    assert_prints(&told.config, OPTION_etcd, "/usr/local/bin/etcd");
    assert_prints(&told.config, OPTION_join_file, "token");
    told_free(&told);
}

int main(void) {
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_others_reach_is_reached_by_all_and_veiled),
        cmocka_unit_test(an_address_that_nobody_reaches_is_refused),
        cmocka_unit_test(a_token_is_not_shown),
    };
    return cmocka_run_group_tests(tests, own_folder, own_folder_gone);
}
