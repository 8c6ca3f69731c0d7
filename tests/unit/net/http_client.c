// Who may vouch for a server that is asked, and what is known of a request that nobody answered.
#include "net/http_client.h"

#include "net/tls_certificate.h"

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

// In place of OpenSSL's: libcurl has the directory of those that the machine trusts read by it.
int X509_STORE_load_path(void *store, const char *path);
static unsigned trusted_directories, others;
int X509_STORE_load_path(void *store, const char *path) {
    (void)store;
    if (strcmp(path, TLS_NOBODY) == 0)
        others++;
    else
        trusted_directories++;
    return 1;
}

// One that accepts and says nothing: whom to trust is settled before.
static int listen_silently(const char *scheme, char url[64]) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) abort();
    assert_int_equal(bind(fd, (struct sockaddr *)&address, len), 0);
    assert_int_equal(listen(fd, 4), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &len), 0);
    snprintf(url, 64, "%s://127.0.0.1:%u/", scheme, ntohs(address.sin_port));
    return fd;
}

static void ask(struct http_client *client, const char *url, const char *ca) {
    struct client_request request = {
        .method = "GET", .url = url, .ca = ca, .connect_ms = 200, .answer_ms = 200};
    assert_int_equal(http_client_send(client, &request, NULL), 0);
    while (http_client_wait(client, 10000, -1) == NULL) continue;
    assert_int_equal(request.end, HTTP_UNREACHED);
    assert_true(request.fault == HTTP_LATE);
    buf_free(&request.answer);
}

static void who_is_given_vouches_alone(void **state) {
    (void)state;
    if (access("/etc/ssl/certs/ca-certificates.crt", R_OK) != 0) {
        print_message("skipped: this machine lacks the package ca-certificates\n");
        skip();
    }
    char url[64];
    int fd = listen_silently("https", url);
    struct http_client *client = http_client_open(NULL);
    assert_non_null(client);
    ask(client, url, "/etc/ssl/certs/ca-certificates.crt");
    assert_true(trusted_directories == 0 && others > 0);
    ask(client, url, NULL);
    assert_true(trusted_directories > 0);
    http_client_close(client);
    close(fd);
}

// Sends it, and lets the client work until there is something to read: at a listener, or of a connection.
static void work_until(struct http_client *client, int readable) {
    struct pollfd one = {.fd = readable, .events = POLLIN};
    while (poll(&one, 1, 0) == 0) assert_null(http_client_wait(client, 10, readable));
}

// libcurl asks once more by itself when a connection that it has kept ends without an answer. That nobody listens any
// more says nothing of the first time.
static void a_request_that_was_sent_is_not_called_unsent(void **state) {
    (void)state;
    static const char answer[] = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";
    char url[64], request[4096];
    int fd = listen_silently("http", url);
    struct http_client *client = http_client_open(NULL);
    assert_non_null(client);
    struct client_request first = {.method = "GET", .url = url, .connect_ms = 10000, .answer_ms = 10000};
    struct client_request second = {
        .method = "POST", .url = url, .body = str_of("{}"), .connect_ms = 10000, .answer_ms = 10000};

    assert_int_equal(http_client_send(client, &first, NULL), 0);
    work_until(client, fd);
    int connection = accept(fd, NULL, NULL);
    work_until(client, connection);
    assert_true(read(connection, request, sizeof request) > 0);
    assert_int_equal(write(connection, answer, sizeof answer - 1), sizeof answer - 1);
    while (http_client_wait(client, 10000, -1) == NULL) continue;
    assert_int_equal(first.end, HTTP_ANSWERED);

    assert_int_equal(http_client_send(client, &second, NULL), 0);
    work_until(client, connection);
    assert_true(read(connection, request, sizeof request) > 0);
    close(fd);
    close(connection);
    while (http_client_wait(client, 10000, -1) == NULL) continue;
    assert_int_equal(second.end, HTTP_LOST);
    assert_string_equal(second.err.text, "the server closed the connection without a response");
    buf_free(&first.answer);
    buf_free(&second.answer);
    http_client_close(client);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_is_given_vouches_alone),
        cmocka_unit_test(a_request_that_was_sent_is_not_called_unsent),
    };
    return cmocka_run_group_tests_name("ask client", tests, NULL, NULL);
}
