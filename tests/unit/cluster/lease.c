// The rules of member_lease.h, and how the other nodes judge a node by its lease.
#include "cluster/members/member_private.h"

#include "base/clock.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#define SELF  "0123456789abcdef"
#define OTHER "00000000000000ff"

static struct member node;
static struct roster *const roster = &node.view.roster;
static struct roster_member *const own = &node.view.roster.members[0], *const other = own + 1;
static struct roster_member report; // the node's current state
static uint64_t now_ms;
static bool etcd_fails, lease_is_lost;

// NOLINTBEGIN(*-reserved-identifier): the linker's names
int __wrap_etcd_lease(struct etcd *etcd, int64_t seconds, int64_t *lease, struct err *err);
int __wrap_etcd_lease_keep(struct etcd *etcd, int64_t lease, bool *lost, struct err *err);
uint64_t __wrap_clock_monotonic_ms(void);
int __wrap_kill(pid_t pid, int signal);
// NOLINTEND(*-reserved-identifier)

int __wrap_etcd_lease(struct etcd *etcd, int64_t seconds, int64_t *lease, struct err *err) {
    (void)etcd, (void)seconds, (void)err;
    if (!etcd_fails) *lease = 7;
    return etcd_fails ? -1 : 0;
}

int __wrap_etcd_lease_keep(struct etcd *etcd, int64_t lease, bool *lost, struct err *err) {
    (void)etcd, (void)lease, (void)err;
    *lost = lease_is_lost;
    return etcd_fails ? -1 : 0;
}

uint64_t __wrap_clock_monotonic_ms(void) {
    return now_ms;
}

int __wrap_kill(pid_t pid, int signal) {
    (void)pid, (void)signal;
    return 0;
}

// --- the node that holds the lease -------------------------------------------------------------------------

static enum lease_result pass_second(void) {
    now_ms += 1000;
    own->wall_ms += 1000;
    report.wall_ms += 1000;
    enum lease_result result = member_renew_lease(&node, own, &report, now_ms);
    if (result != LEASE_WRITE) return result;
    own->report = ++roster->revision;
    own->number = report.number;
    own->wall_ms = report.wall_ms;
    own->space = report.space;
    own->lease_term = node.lease.id != 0 ? roster->term : 0;
    return result;
}

static unsigned count_writes(unsigned seconds) {
    unsigned writes = 0;
    for (unsigned i = 0; i < seconds; i++) writes += pass_second() == LEASE_WRITE;
    return writes;
}

static int start_idle(void **state) {
    (void)state;
    now_ms = 100000;
    etcd_fails = lease_is_lost = false;
    node = (struct member){.number = 5, .state = {.id = SELF}};
    *roster = (struct roster){.revision = 10, .term = 2, .count = 2};
    *own = (struct roster_member){.id = SELF, .record = 1};
    *other = (struct roster_member){.id = OTHER, .record = 2, .report = 3, .lease_term = 2};
    report = (struct roster_member){.id = SELF, .ready = true, .number = 5, .wall_ms = 1700000000000};
    return count_writes(3) == 2 ? 0 : -1;
}

static void an_idle_node_rarely_repeats_its_report(void **state) {
    (void)state;
    assert_int_equal(count_writes(600), 2);
    memcpy(roster->coordinator, SELF, sizeof SELF);
    assert_int_equal(count_writes(200), 10);
}

static void assert_one_write(void) {
    assert_int_equal(pass_second(), LEASE_WRITE);
    assert_int_equal(count_writes(5), 0);
}

static void a_node_writes_once_for_each_change(void **state) {
    (void)state;
    report.applied++;
    assert_int_equal(pass_second(), LEASE_RENEWED);
    report.synced++;
    assert_one_write();
    report.clock++;
    assert_one_write();
    report.problems[LISTED_CLUSTER] = 1;
    assert_one_write();
    report.mail.mailed = LISTED_BIT(LISTED_CLUSTER);
    assert_one_write();
    report.wall_ms -= 5000;
    assert_one_write();
    report.wall_ms += 5000;
    assert_one_write();
    roster->term++;
    assert_one_write();
    roster->coordinator_since = ++roster->revision;
    assert_one_write();
    own->number = 9; // A second process runs as this node.
    assert_one_write();
}

static void only_a_large_change_of_the_free_space_causes_a_report(void **state) {
    const uint64_t mib = 1 << 20;
    (void)state;
    report.space = (struct file_space){.is_known = true, .free = FILE_SPACE_RESERVE + 1700 * mib};
    assert_one_write();
    for (int i = 0; i < 99; i++) {
        report.space.free -= mib;
        assert_int_equal(pass_second(), LEASE_RENEWED);
    }
    report.space.database += mib;
    assert_one_write();
    report.space = (struct file_space){.is_known = true, .free = FILE_SPACE_RESERVE};
    assert_one_write();
    report.space.free += 16 * mib;
    assert_int_equal(pass_second(), LEASE_RENEWED);
    report.space.free++;
    assert_one_write();
}

static void the_coordinator_writes_every_second_while_uploads_wait_for_compaction(void **state) {
    (void)state;
    node.log_size.used = SPACE_UPLOAD_LOG_BYTES;
    assert_int_equal(count_writes(10), 0);
    memcpy(roster->coordinator, SELF, sizeof SELF);
    assert_int_equal(count_writes(10), 10);
}

static void a_slow_write_is_repeated_until_the_disk_can_be_judged(void **state) {
    (void)state;
    for (node.slow.writes = 1; node.slow.writes < MEMBER_SLOW_WRITES; node.slow.writes++)
        assert_int_equal(pass_second(), LEASE_WRITE);
    assert_int_equal(count_writes(5), 0);
}

static void a_node_writes_every_second_until_it_is_ready(void **state) {
    (void)state;
    report.ready = false;
    assert_int_equal(count_writes(100), 100);
    assert_int_equal(own->lease_term, 0);
}

static void a_busy_node_has_no_lease(void **state) {
    (void)state;
    for (unsigned second = 1; second < 10; second++) {
        report.synced++;
        assert_int_equal(pass_second(), LEASE_WRITE);
        assert_int_equal(roster_is_leased(roster, own), second < 4);
    }
    assert_one_write();
}

static void a_node_writes_every_second_for_a_while_after_a_failure(void **state) {
    (void)state;
    etcd_fails = true;
    assert_int_equal(pass_second(), LEASE_FAILED);
    assert_int_equal(count_writes(4), 4);
    assert_int_equal(pass_second(), LEASE_FAILED);
    etcd_fails = false;
    assert_int_equal(count_writes(20), 5);
    lease_is_lost = true;
    assert_int_equal(pass_second(), LEASE_WRITE);
    assert_int_equal(own->lease_term, 0);
    lease_is_lost = false;
    assert_int_equal(count_writes(20), 5);
}

// --- the nodes that watch it -------------------------------------------------------------------------------

// Reads the roster every 100 ms, and returns for how long the other node stays online.
static uint64_t watch(uint64_t most_ms) {
    uint64_t began_ms = now_ms;
    for (; now_ms - began_ms < most_ms; now_ms += 100) {
        presence_hear(&node.presence, roster, now_ms);
        if (!presence_is_there(&node.presence, OTHER, now_ms)) break;
    }
    return now_ms - began_ms;
}

static void a_node_is_offline_soon_after_its_lease_has_expired(void **state) {
    (void)state;
    assert_int_equal(watch(60000), 60000);
    assert_true(presence_ms(&node.presence, OTHER, now_ms) > 60000);
    other->lease_term = 0;
    assert_int_equal(watch(60000), 500);
}

static void a_report_counts_for_three_seconds_even_if_its_lease_expires(void **state) {
    (void)state;
    assert_int_equal(watch(2000), 2000);
    other->lease_term = 0;
    assert_int_equal(watch(60000), PRESENCE_AWAY_MS - 2000);
}

static void a_new_etcd_leader_does_not_keep_a_dead_node_online(void **state) {
    (void)state;
    assert_int_equal(watch(60000), 60000);
    roster->term++;
    assert_in_range(watch(60000), 2000, PRESENCE_AWAY_MS);
}

static void a_node_that_did_not_respond_is_online_again_only_if_its_lease_lasts(void **state) {
    (void)state;
    assert_int_equal(watch(60000), 60000);
    presence_lose(&node.presence, OTHER, now_ms);
    for (uint64_t end_ms = now_ms + PRESENCE_AWAY_MS; now_ms < end_ms; now_ms += 100)
        assert_int_equal(watch(100), 0);
    assert_int_equal(watch(1000), 1000);
    assert_in_range(presence_ms(&node.presence, OTHER, now_ms), 1000, 1001);
}

static void a_lease_counts_only_for_the_report_that_it_was_written_with(void **state) {
    struct parser *parser = parser_open(4096, 8);
    struct etcd_pair pair = {.key = STR("online/" SELF), .value = STR("{\"term\":3}")};
    (void)state;
    roster->term = 3;
    pair.modified = own->report - 1;
    roster_add(roster, parser, &pair);
    assert_false(roster_is_leased(roster, own));
    pair.modified = own->report;
    roster_add(roster, parser, &pair);
    assert_true(roster_is_leased(roster, own));
    parser_close(parser);
}

static void the_clock_of_an_idle_node_keeps_running(void **state) {
    (void)state;
    other->wall_ms = 5000;
    struct roster read = *roster;
    member_advance_clocks(&node, &(struct roster){0});
    now_ms += 40000;
    read.members[0].report++;
    member_advance_clocks(&node, &read);
    assert_int_equal(read.members[0].wall_ms, own->wall_ms);
    assert_int_equal(read.members[1].wall_ms, 45000);
}

static void a_clone_stops_if_the_original_keeps_renewing_its_lease(void **state) {
    (void)state;
    (void)str_copy(STR("10.0.0.4:3782"), own->address, sizeof own->address);
    own->number = 9;
    for (unsigned second = 0; second < 12; second++, now_ms += 1000) {
        presence_hear(&node.presence, roster, now_ms);
        assert_true(member_has_twin(&node));
        assert_int_equal(node.gone, second >= 10);
    }
}

#define TEST(name) cmocka_unit_test_setup(name, start_idle)

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(an_idle_node_rarely_repeats_its_report),
        TEST(a_node_writes_once_for_each_change),
        TEST(only_a_large_change_of_the_free_space_causes_a_report),
        TEST(the_coordinator_writes_every_second_while_uploads_wait_for_compaction),
        TEST(a_slow_write_is_repeated_until_the_disk_can_be_judged),
        TEST(a_node_writes_every_second_until_it_is_ready),
        TEST(a_busy_node_has_no_lease),
        TEST(a_node_writes_every_second_for_a_while_after_a_failure),
        TEST(a_node_is_offline_soon_after_its_lease_has_expired),
        TEST(a_report_counts_for_three_seconds_even_if_its_lease_expires),
        TEST(a_new_etcd_leader_does_not_keep_a_dead_node_online),
        TEST(a_node_that_did_not_respond_is_online_again_only_if_its_lease_lasts),
        TEST(a_lease_counts_only_for_the_report_that_it_was_written_with),
        TEST(the_clock_of_an_idle_node_keeps_running),
        TEST(a_clone_stops_if_the_original_keeps_renewing_its_lease),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
