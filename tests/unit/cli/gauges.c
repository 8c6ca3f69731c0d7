// What `herald top` makes of metrics.
#include "cli/manage/gauges.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static const char before[] = "# TYPE process_start_time_seconds gauge\n"
                             "process_start_time_seconds 1700000000.250\n"
                             "process_cpu_seconds_total 10.500\n"
                             "herald_stream_activities_total 100\n"
                             "herald_history_stored_total 700\n"
                             "herald_proposals_total{outcome=\"done\"} 5\n"
                             "herald_http_requests_total{operation=\"a\",status=\"200\"} 7\n"
                             "herald_apply_seconds_bucket{le=\"0.001\"} 50\n"
                             "herald_apply_seconds_bucket{le=\"0.01\"} 50\n"
                             "herald_apply_seconds_bucket{le=\"+Inf\"} 50\n";
static const char now[] = "process_start_time_seconds 1700000000.250\n"
                          "process_cpu_seconds_total 12.500\n"
                          "process_resident_memory_bytes 1572864\n"
                          "process_open_fds 30\n"
                          "process_max_fds 1024\n"
                          "herald_accounts 1000000\n"
                          "herald_roll_bytes 2147483648\n"
                          "herald_disk_free_bytes 500\n"
                          "herald_disk_bytes 1000\n"
                          "herald_connections 12\n"
                          "herald_stream_listeners 10\n"
                          "herald_stream_links 1\n"
                          "herald_stream_activities_total 10100\n"
                          "herald_history_stored_total 720\n"
                          "herald_stream_deliveries_total 6\n"
                          "herald_stream_behind 2\n"
                          "herald_stream_behind_bytes 1048576\n"
                          "herald_stream_behind_limit_bytes 4194304\n"
                          "herald_stream_closed_total{reason=\"lapped\"} 3\n"
                          "herald_stream_closed_total{reason=\"gone\"} 99\n"
                          "herald_proposals_total{outcome=\"done\"} 25\n"
                          "herald_proposals_total{outcome=\"failed\"} 4\n"
                          "herald_proposals_total{outcome=\"taken\"} 1000\n"
                          "herald_logins_succeeded_total 8\n"
                          "herald_hash_waiting 1\n"
                          "herald_http_requests_total{operation=\"a\",status=\"200\"} 27\n"
                          "herald_http_requests_total{operation=\"b\",status=\"404\"} 20\n"
                          "herald_apply_seconds_bucket{le=\"0.001\"} 148\n"
                          "herald_apply_seconds_bucket{le=\"0.01\"} 150\n"
                          "herald_apply_seconds_bucket{le=\"+Inf\"} 150";

static void assert_shown(const struct gauges *earlier, const struct gauges *later, const char *expected) {
    struct buf out = {0};
    assert_int_equal(gauges_write(earlier, later, &out), 0);
    assert_int_equal(buf_append(&out, "", 1), 0);
    assert_string_equal(out.data, expected);
    buf_free(&out);
}

static void it_shows_what_happened_in_between(void **state) {
    (void)state;
    struct gauges earlier, later;
    assert_true(gauges_read(str_of(before), 1000, &earlier));
    assert_true(gauges_read(str_of(now), 5000, &later));
    assert_shown(&earlier, &later,
                 "stream    messages 2,500/s  deliveries 1.5/s\n"
                 "rooms     messages 5/s\n"
                 "clients   10 subscribed  12 connections  1 linked server\n"
                 "slowest   1.0 MiB behind, 25% of the limit  2 clients stalled  total dropped 3\n"
                 "accounts  1,000,000  changes 5/s  failed 1/s  disk commit 99% within 10 ms\n"
                 "sign-ins  succeeded 2/s  failed 0/s  throttled 0/s  waiting 1\n"
                 "requests  10/s\n"
                 "storage   database 2.0 GiB  free 500 B (50%)\n"
                 "process   CPU 50%  memory 1.5 MiB  files 30 of 1,024\n");
}

static void what_is_slower_than_all_bounds_is_told_as_that(void **state) {
    (void)state;
    struct gauges earlier, later;
    struct buf out = {0};
    static const char slow[] = "process_start_time_seconds 1\n"
                               "herald_http_request_seconds_bucket{le=\"2.5\"} 1\n"
                               "herald_http_request_seconds_bucket{le=\"+Inf\"} 9\n";
    assert_true(gauges_read(STR("process_start_time_seconds 1\n"), 0, &earlier));
    assert_true(gauges_read(str_of(slow), 1000, &later));
    assert_int_equal(gauges_write(&earlier, &later, &out), 0);
    assert_non_null(memmem(out.data, out.len, "99% in more than 2.5 s\n", 23));
    buf_free(&out);
}

static void a_restored_database_shows_no_room_messages(void **state) {
    (void)state;
    struct gauges earlier = {.room_messages = 900}, later = {.room_messages = 700, .at_ms = 1000};
    struct buf out = {0};
    assert_int_equal(gauges_write(&earlier, &later, &out), 0);
    assert_int_equal(buf_append(&out, "", 1), 0);
    assert_non_null(strstr(out.data, "rooms     messages 0/s\n"));
    buf_free(&out);
}

static void what_is_no_metrics_of_herald_is_refused(void **state) {
    (void)state;
    struct gauges gauges;
    assert_false(gauges_read(STR(""), 0, &gauges));
    assert_false(gauges_read(STR("<html> 1\n\n \n{} x\n"), 0, &gauges));
    assert_false(gauges_read(STR("herald_accounts 7\nprocess_start_time_seconds nan\n"), 0, &gauges));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_shows_what_happened_in_between),
        cmocka_unit_test(what_is_slower_than_all_bounds_is_told_as_that),
        cmocka_unit_test(a_restored_database_shows_no_room_messages),
        cmocka_unit_test(what_is_no_metrics_of_herald_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
