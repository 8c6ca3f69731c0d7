// Machines that are slow and machines that are gone: base/liveness.h.
#include "base/liveness.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#define GONE_MS 300
#define PATIENT 400 // steps of 50 ms

static void open_pair(int pair[2]) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof address;
    int door = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (door < 0) abort();
    assert_int_equal(bind(door, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(listen(door, 1), 0);
    assert_int_equal(getsockname(door, (struct sockaddr *)&address, &len), 0);
    pair[0] = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (pair[0] < 0) abort();
    assert_int_equal(connect(pair[0], (struct sockaddr *)&address, sizeof address), 0);
    pair[1] = accept(door, NULL, NULL);
    assert_true(pair[1] >= 0);
    close(door);
}

static void close_pair(const int pair[2]) {
    close(pair[0]);
    close(pair[1]);
}

// From now on nothing that comes for this socket is heard, as if its machine had lost power.
static void vanish(int fd) {
    int ttl = 255; // The kernel silently drops packets with a lower TTL.
    assert_int_equal(setsockopt(fd, IPPROTO_IP, IP_MINTTL, &ttl, sizeof ttl), 0);
}

static void fill(int fd) {
    static char bytes[65536];
    while (send(fd, bytes, sizeof bytes, MSG_DONTWAIT | MSG_NOSIGNAL) > 0) continue;
}

// Whether it is found gone within so many steps.
static bool found_gone(int fd, int steps) {
    while (steps-- > 0 && !liveness_gone(fd, GONE_MS)) (void)poll(NULL, 0, 50);
    return steps >= 0;
}

static void who_does_not_acknowledge_is_gone(void **state) {
    int pair[2];
    (void)state;
    open_pair(pair);
    assert_false(liveness_owes(pair[0]));
    vanish(pair[1]);
    assert_int_equal(send(pair[0], "?", 1, MSG_NOSIGNAL), 1);
    assert_true(liveness_owes(pair[0]));
    assert_true(found_gone(pair[0], PATIENT));
    close_pair(pair);
}

static void who_reads_later_is_not_and_is_found_when_it_goes(void **state) {
    int pair[2];
    (void)state;
    open_pair(pair);
    fill(pair[0]);
    assert_false(found_gone(pair[0], 4 * GONE_MS / 50));
    vanish(pair[1]);
    assert_true(found_gone(pair[0], PATIENT));
    close_pair(pair);
}

static void nothing_in_the_kernel_cuts_off_who_reads_later(void **state) {
    int pair[2], value = -1;
    socklen_t len = sizeof value;
    (void)state;
    open_pair(pair);
    liveness_tune(pair[0], 100);
    assert_int_equal(getsockopt(pair[0], IPPROTO_TCP, TCP_USER_TIMEOUT, &value, &len), 0);
    assert_int_equal(value, 0);
    assert_int_equal(getsockopt(pair[0], SOL_SOCKET, SO_KEEPALIVE, &value, &len), 0);
    assert_int_equal(value, 1);
    close_pair(pair);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_does_not_acknowledge_is_gone),
        cmocka_unit_test(who_reads_later_is_not_and_is_found_when_it_goes),
        cmocka_unit_test(nothing_in_the_kernel_cuts_off_who_reads_later),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
