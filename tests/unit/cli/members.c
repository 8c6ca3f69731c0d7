// Where the members are that a server tells of, and whether we may go there.
#include "cli/connect/known_nodes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void members_are_asked_as_the_one_that_told_of_them(void **state) {
    (void)state;
    static const struct {
        const char *teller, *http, *address, *url; // NULL: not at all
    } rows[] = {
        {"http://10.0.0.1:3781", "10.0.0.2:3781", "10.0.0.2:3782", "http://10.0.0.2:3781"},
        {"https://herald.example:3781", "10.0.0.2:3781", "10.0.0.2:3782", "https://10.0.0.2:3781"},
        {"https://10.0.0.1:3781", "0.0.0.0:4000", "10.0.0.2:3782",
         "https://10.0.0.2:4000"}, // at each of its addresses
        {"https://[2001:db8::1]:3781", "[::]:3781", "[2001:db8::2]:3782", "https://[2001:db8::2]:3781"},
        {"http://127.0.0.1:3781", "127.0.0.1:3791", "127.0.0.1:3792", "http://127.0.0.1:3791"},
        {"http://localhost:3781", "[::1]:3791", "[::1]:3792", "http://[::1]:3791"},
        {"https://127.0.0.1:3781", "10.0.0.2:3781", "10.0.0.2:3782",
         "https://10.0.0.2:3781"}, // it has to have the key
        {"http://127.0.0.1:3781", "10.0.0.2:3781", "10.0.0.2:3782",
         NULL}, // secrets would leave this machine in the clear
        {"http://10.0.0.1:3781", "127.0.0.1:3781", "10.0.0.2:3782", NULL}, // another machine's own
        {"https://127.0.0.1:3781", "127.0.0.1:3781", "10.0.0.2:3782", NULL},
        {"http://10.0.0.1:3781", "", "10.0.0.2:3782", NULL}, // it serves no HTTP
        {"http://10.0.0.1:3781", "a@b/c:1", "10.0.0.2:3782", NULL},
        {"http://10.0.0.1:3781", "0.0.0.0:3781", "", NULL},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        char url[KNOWN_NODES_URL_SIZE] = "";
        bool found = known_nodes_url(rows[i].teller, str_of(rows[i].http), str_of(rows[i].address), url);
        if (found != (rows[i].url != NULL))
            print_message("%s at %s: %s\n", rows[i].http, rows[i].teller, url);
        assert_int_equal(found, rows[i].url != NULL);
        if (found) assert_string_equal(url, rows[i].url);
    }
}

static void a_host_name_that_starts_like_a_loopback_address_is_remote(void **state) {
    (void)state;
    assert_false(known_nodes_is_here("http://127.example.org:3781"));
    assert_false(known_nodes_is_here("http://127.0.0.1.example.org"));
    assert_false(known_nodes_is_here("http://127.0.0.256"));
    assert_false(known_nodes_is_here("http://localhost.example.org"));
    assert_false(known_nodes_is_here("http://:3781"));
    assert_true(known_nodes_is_here("http://127.8.9.10/herald"));
    assert_true(known_nodes_is_here("http://127.1:3781"));
    assert_true(known_nodes_is_here("http://LocalHost"));
    assert_true(known_nodes_is_here("http://[::1]"));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(members_are_asked_as_the_one_that_told_of_them),
        cmocka_unit_test(a_host_name_that_starts_like_a_loopback_address_is_remote),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
