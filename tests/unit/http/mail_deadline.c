// The mailer gives up on an e-mail after its deadline, and reports why it could not be sent.
#include "notify/mailer.h"

#include "base/clock.h"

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

#define PATIENCE_MS 60000

// Returns a socket that holds a port but refuses connections, and points the settings at it.
static int refusing_server(struct smtp_settings *settings) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    if (fd < 0) abort();
    assert_int_equal(bind(fd, (struct sockaddr *)&address, size), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &size), 0);
    (void)snprintf(settings->url, sizeof settings->url, "smtp://127.0.0.1:%d", ntohs(address.sin_port));
    return fd;
}

static void submit(struct mailer *mailer, const char *to, uint32_t lasts_ms) {
    struct outgoing_email *email = calloc(1, sizeof *email);
    assert_non_null(email);
    email->kind = EMAIL_RESET;
    email->lasts_ms = lasts_ms;
    str_copy(str_of(to), email->to, sizeof email->to);
    assert_true(mailer_submit(mailer, email));
}

static struct mailer_status wait_for(struct mailer *mailer, uint64_t failed, bool unavailable) {
    uint64_t deadline_ms = clock_monotonic_ms() + PATIENCE_MS;
    for (;;) {
        struct mailer_status status;
        mailer_status(mailer, &status);
        if (status.failed == failed && (status.trouble[0] != '\0') == unavailable) return status;
        assert_true(clock_monotonic_ms() < deadline_ms);
        (void)poll(NULL, 0, 10);
    }
}

static void an_email_is_given_up_after_its_deadline_and_the_others_stay_queued(void **state) {
    struct smtp_settings settings = {.from = "herald@example.org"};
    int server = refusing_server(&settings);
    struct mailer *mailer = mailer_open(NULL);
    (void)state;
    assert_int_equal(mailer_configure(mailer, &settings, NULL), 0);

    submit(mailer, "late@example.org", 0);
    struct mailer_status status = wait_for(mailer, 1, false);
    assert_string_equal(status.last_failure.error, "it waited too long in the queue");

    submit(mailer, "patient@example.org", 10 * PATIENCE_MS);
    (void)wait_for(mailer, 1, true);
    submit(mailer, "hurried@example.org", 100);
    status = wait_for(mailer, 2, true);
    assert_string_equal(status.last_failure.to, "hurried@example.org");
    assert_non_null(strstr(status.last_failure.error, "check the host and port"));
    assert_int_equal(status.queued, 1);

    mailer_stop(mailer);
    mailer_close(mailer);
    close(server);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_email_is_given_up_after_its_deadline_and_the_others_stay_queued),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
