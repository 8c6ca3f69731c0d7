// Where a server listens, and where others are told to find it.
#include "told.h"

static void a_server_may_listen_at_several_addresses(void **state) {
    (void)state;
    struct told told, again;
    struct buf text = {0};
    write_file("herald.conf", "listen = 127.0.0.1:1\nlisten = [::1]:2, localhost:3\n", 0600);
    tell(&told, "-c", "herald.conf", NULL);
    assert_complaints(&told, "");
    assert_prints(&told.config, OPTION_listen, "127.0.0.1:1, [::1]:2, 127.0.0.1:3");
    config_print(&told.config, &text);
    assert_non_null(strstr(words(&text), "\nlisten = 127.0.0.1:1\nlisten = [::1]:2\nlisten = 127.0.0.1:3\n"));
    told_free(&told);
    tell(&again, "-c", "herald.conf", "--listen", "127.0.0.1:4", "--listen", "127.0.0.1:5", NULL);
    assert_prints(&again.config, OPTION_listen, "127.0.0.1:4, 127.0.0.1:5"); // flags replace the file's
    told_free(&again);
    tell(&again, "--listen", "127.0.0.1:4,0.0.0.0:5", NULL); // each is looked at
    assert_complaint_has(&again, "--listen: other machines can reach 0.0.0.0:5");
    told_free(&again);
    buf_free(&text);
}

static void others_may_be_told_another_port(void **state) {
    (void)state;
    static const char *const values[][3] = {{"herald.example:443", "herald.example", "herald.example:443"},
                                            {"[2001:db8::1]:443", "2001:db8::1", "[2001:db8::1]:443"},
                                            {"2001:db8::1", "2001:db8::1", "2001:db8::1"}};
    for (size_t i = 0; i < sizeof values / sizeof *values; i++) {
        struct told told;
        tell(&told, "--advertise", values[i][0], NULL);
        assert_complaints(&told, "");
        assert_string_equal(told.config.stream.advertise, values[i][1]);
        assert_int_equal(told.config.stream.advertise_port, i < 2 ? 443 : 0);
        assert_prints(&told.config, OPTION_advertise, values[i][2]);
        told_free(&told);
    }
}

static void the_public_address_is_a_base_url(void **state) {
    (void)state;
    static const char *const given[] = {"https://herald.example.org",
                                        "http://[::1]:3781",
                                        "https://a/",
                                        "https://a:8443/apps/herald-1.0/",
                                        "herald.example.org",
                                        "https:///herald",
                                        "https://a/b;Domain=c",
                                        "https://a/b?c",
                                        "https://a/b#c",
                                        "https://a//b",
                                        "https://a/b/../c",
                                        "null://a",
                                        "https://a,https://b",
                                        "*"};
    for (size_t i = 0; i < sizeof given / sizeof *given; i++) {
        struct told told;
        tell(&told, "--address", given[i], NULL);
        assert_int_equal(told.rc, i < 4 ? 0 : -1);
        told_free(&told);
    }
}

static void the_two_lists_of_proxies_are_independent(void **state) {
    (void)state;
    struct told told;
    write_file("herald.conf", "proxy_from = 10.0.0.1\nforwarded_from = 10.0.0.2\n", 0600);
    tell(&told, "-c", "herald.conf", "--forwarded-from", "10.0.0.3", "--forwarded-from", "::1", NULL);
    assert_complaints(&told, "");
    assert_prints(&told.config, OPTION_proxy_from, "10.0.0.1");
    assert_prints(&told.config, OPTION_forwarded_from, "10.0.0.3, ::1");
    told_free(&told);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_server_may_listen_at_several_addresses),
        cmocka_unit_test(others_may_be_told_another_port),
        cmocka_unit_test(the_public_address_is_a_base_url),
        cmocka_unit_test(the_two_lists_of_proxies_are_independent),
    };
    return cmocka_run_group_tests_name("places", tests, own_folder, own_folder_gone);
}
