// Connections are counted, in all and by address, and come to an end at the limits.
#include "serve/conn_limits.h"

#include "fault.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

static struct address at(const char *host) {
    struct address address;
    assert_true(address_parse(host, 1, &address));
    return address;
}

static void who_is_one_too_many_is_told_which_limit_it_was(void **state) {
    (void)state;
    const struct address north = at("10.0.0.1"), south = at("10.0.0.2");
    struct conn_limits *visitors =
        conn_limits_open(&(struct visitor_limits){.most = 3, .per_address = 2}, NULL);
    assert_null(conn_limits_enter(visitors, &north));
    assert_null(conn_limits_enter(visitors, &north));
    assert_non_null(strstr(conn_limits_enter(visitors, &north), "connections_per_address"));
    assert_null(conn_limits_enter(visitors, &south));
    assert_non_null(strstr(conn_limits_enter(visitors, &south), "max_connections"));
    assert_int_equal(conn_limits_now(visitors), 3);
    assert_int_equal(conn_limits_seen(visitors), 5);
    assert_int_equal(conn_limits_refused(visitors), 2);
    conn_limits_leave(visitors, &north);
    assert_null(conn_limits_enter(visitors, &south));
    conn_limits_set_limits(visitors, &(struct visitor_limits){0});
    for (int i = 0; i < 10; i++) assert_null(conn_limits_enter(visitors, &south));
    assert_int_equal(conn_limits_now(visitors), 13);
    conn_limits_close(visitors);
}

static void a_whole_network_of_ipv6_counts_as_one_address(void **state) {
    (void)state;
    const struct address one = at("2001:db8::1"), other = at("2001:db8::2"), away = at("2001:db8:0:1::1");
    struct conn_limits *visitors = conn_limits_open(&(struct visitor_limits){.per_address = 1}, NULL);
    assert_null(conn_limits_enter(visitors, &one));
    assert_non_null(conn_limits_enter(visitors, &other));
    assert_null(conn_limits_enter(visitors, &away));
    conn_limits_leave(visitors, &one);
    assert_null(conn_limits_enter(visitors, &other));
    conn_limits_close(visitors);
}

static void without_memory_nobody_is_counted(void **state) {
    (void)state;
    for (long n = 1;; n++) {
        const struct address north = at("10.0.0.1");
        struct conn_limits *visitors = conn_limits_open(&(struct visitor_limits){0}, NULL);
        fault_after(n);
        const char *why = conn_limits_enter(visitors, &north);
        bool failed = fault_off();
        assert_int_equal(why != NULL, failed);
        assert_int_equal(conn_limits_now(visitors), failed ? 0 : 1);
        conn_limits_close(visitors);
        if (!failed) break;
    }
}

static void a_connection_with_an_unread_request_is_not_evicted(void **state) {
    (void)state;
    const struct address from = at("10.0.0.1");
    struct conn_limits *limits = conn_limits_open(&(struct visitor_limits){.per_address = 2}, NULL);
    struct evictable places[2];
    int sockets[2][2];
    for (int i = 0; i < 2; i++) {
        assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, sockets[i]), 0);
        assert_null(conn_limits_enter(limits, &from));
        evictable_init(limits, &places[i], &from, sockets[i][0], EVICT_IF_SILENT);
        assert_true(evictable_set(&places[i], true));
    }
    assert_int_equal(write(sockets[0][1], "G", 1), 1);
    assert_null(conn_limits_enter(limits, &from));
    assert_non_null(conn_limits_enter(limits, &from));
    assert_true(evictable_set(&places[0], false));
    assert_false(evictable_set(&places[1], false));
    for (int i = 0; i < 2; i++) {
        evictable_fini(&places[i]);
        close(sockets[i][0]);
        close(sockets[i][1]);
    }
    conn_limits_close(limits);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_is_one_too_many_is_told_which_limit_it_was),
        cmocka_unit_test(a_whole_network_of_ipv6_counts_as_one_address),
        cmocka_unit_test(without_memory_nobody_is_counted),
        cmocka_unit_test(a_connection_with_an_unread_request_is_not_evicted),
    };
    return cmocka_run_group_tests_name("serve visitors", tests, NULL, NULL);
}
