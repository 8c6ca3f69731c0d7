// Whoever listens to a server, and what lies between them.
#include "ask/servers.h"

#include <netinet/in.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

static bool count_bytes(struct ask *ask, struct str bytes) {
    *(size_t *)ask->context += bytes.len;
    return true;
}

static int listen_here(char url[64]) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) abort();
    assert_true(bind(fd, (struct sockaddr *)&address, len) == 0 && listen(fd, 4) == 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &len), 0);
    snprintf(url, 64, "http://127.0.0.1:%u", ntohs(address.sin_port));
    return fd;
}

// The next connection, when something was asked on it.
static int await_question(struct servers *servers, int fd) {
    char request[4096];
    struct pollfd one = {.fd = fd, .events = POLLIN};
    while (poll(&one, 1, 0) == 0) assert_null(servers_wait(servers, 10, -1));
    one.fd = accept(fd, NULL, NULL);
    while (poll(&one, 1, 0) == 0) assert_null(servers_wait(servers, 10, -1));
    assert_true(read(one.fd, request, sizeof request) > 0);
    return one.fd;
}

// As when a router has forgotten the connection; and a proxy that holds back what it is to pass on is not called a loss of
// the server.
static void a_listener_that_hears_nothing_asks_again(void **state) {
    (void)state;
    static const char answer[] = "HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\n:\n\n";
    char url[64];
    size_t heard = 0;
    int fd = listen_here(url);
    const char *const urls[] = {url};
    const struct servers_options options = {.urls = urls, .count = 1};
    struct servers servers;
    assert_int_equal(servers_open(&servers, &options, NULL), 0);
    struct ask ask = {
        .method = "GET", .path = "/", .on_bytes = count_bytes, .silence_s = 1, .context = &heard};

    servers_start(&servers, &ask, 0);
    int deaf = await_question(&servers, fd), again = await_question(&servers, fd);
    assert_int_equal(write(again, answer, sizeof answer - 1), sizeof answer - 1);
    assert_ptr_equal(servers_wait(&servers, -1, -1), &ask);
    assert_int_equal(ask.end, ASK_ANSWERED);
    assert_int_equal(heard, 3);

    servers_start(&servers, &ask, 0);
    close(again);
    again = await_question(&servers, fd);
    assert_ptr_equal(servers_wait(&servers, -1, -1), &ask);
    assert_int_equal(ask.end, ASK_UNREACHED);
    assert_non_null(strstr(ask.why.data, "no data received; a reverse proxy"));
    ask_fini(&ask);
    servers_close(&servers);
    close(deaf);
    close(again);
    close(fd);
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_listener_that_hears_nothing_asks_again)};
    return cmocka_run_group_tests_name("ask roll", tests, NULL, NULL);
}
