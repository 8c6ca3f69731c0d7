// The rules of member_ports.h, with real sockets on loopback. The tests choose the time that the cluster thread sees.
#include "cluster/members/member_private.h"

#include "../store/scratch.h"
#include "base/clock.h"

#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#include <cmocka.h>

static struct scratch scratch;
static struct member node;
static struct roster_member *const other = &node.view.roster.members[0];
static int
    sockets[NODE_PORTS]; // They are bound, so the ports refuse connections until a test listens on them.
static unsigned first_port;
static uint64_t now_ms;

static bool bind_port(unsigned index) {
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons((uint16_t)(index == 0 ? 0 : first_port + index)),
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof address;
    sockets[index] = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (sockets[index] < 0) abort();
    bool is_bound = bind(sockets[index], (struct sockaddr *)&address, len) == 0 &&
                    getsockname(sockets[index], (struct sockaddr *)&address, &len) == 0;
    if (index == 0) first_port = ntohs(address.sin_port);
    return is_bound;
}

static void close_ports(void) {
    for (unsigned i = 0; i < NODE_PORTS; i++) close(sockets[i]);
}

// The other node is an online voter.
static int set_up(void **state) {
    static const char *const files[] = {TLS_AUTHORITY_FILE, TLS_NODE_FILE, TLS_NODE_KEY_FILE};
    (void)state;
    for (unsigned bound = 0; bound < NODE_PORTS;) {
        bound = 0;
        for (unsigned i = 0; i < NODE_PORTS; i++) bound += bind_port(i);
        if (bound < NODE_PORTS) close_ports();
    }
    if (scratch_make(&scratch) != 0 || mkdir(scratch.directory, 0700) != 0) return -1;
    memset(&node, 0, sizeof node);
    pthread_mutex_init(&node.mutex, NULL);
    node.parser = parser_open(4096, 8);
    strcpy(node.state.id, "0123456789abcdef");
    (void)str_copy(str_of(scratch.directory), node.home, sizeof node.home);
    for (unsigned i = 0; i < 3; i++) (void)scratch_file(&scratch, files[i], node.papers[i]);
    *other = (struct roster_member){.id = "other", .name = "s2", .role = ROSTER_VOTER, .ready = true};
    (void)snprintf(other->address, sizeof other->address, "127.0.0.1:%u", first_port);
    memcpy(node.state.others[0].address, other->address, sizeof other->address);
    node.state.count = node.view.roster.count = 1;
    node.state.others[0].votes = node.view.reached = node.view.there[0] = true;
    now_ms = 1000000;
    return member_make_papers(&node, NULL);
}

static int tear_down(void **state) {
    (void)state;
    member_stop_checking_ports(&node);
    tls_certificate_close(node.own);
    tls_certificate_close(node.authority);
    parser_close(node.parser);
    close_ports();
    scratch_remove(&scratch);
    return 0;
}

// Runs a whole round that begins this many seconds after the previous one, and returns the node's problem.
static const char *probe_after(unsigned seconds) {
    uint64_t deadline_ms = clock_monotonic_ms() + 30000;
    now_ms += seconds * 1000;
    member_check_ports(&node, now_ms);
    assert_non_null(node.ports.round);
    while (node.ports.round != NULL) {
        assert_true(clock_monotonic_ms() < deadline_ms);
        member_pause(1);
        member_check_ports(&node, now_ms);
    }
    return node.troubles[TROUBLE_PORTS];
}

static void assert_reported(const char *problem, const char *ports) {
    char expected[200];
    (void)snprintf(expected, sizeof expected, "this node cannot reach s2 (127.0.0.1) on %s, so ", ports);
    assert_memory_equal(problem, expected, strlen(expected));
}

static void closed_ports_of_a_voter_are_reported_after_ten_seconds(void **state) {
    char ports[64];
    (void)state;
    assert_string_equal(probe_after(0), "");
    assert_string_equal(probe_after(9), "");
    (void)snprintf(ports, sizeof ports, "ports %u, %u, %u", first_port, first_port + 1, first_port + 2);
    assert_reported(probe_after(3), ports);
    assert_true(node.ports.is_peer_port_blocked);
}

static void a_node_without_a_running_etcd_needs_only_its_cluster_port(void **state) {
    char ports[64];
    (void)state;
    (void)snprintf(ports, sizeof ports, "port %u", first_port);
    other->etcd_stopped = true;
    (void)probe_after(0);
    assert_reported(probe_after(10), ports);
    other->etcd_stopped = false;
    other->role = ROSTER_STANDBY;
    (void)probe_after(10);
    assert_reported(probe_after(10), ports);
    assert_false(node.ports.is_peer_port_blocked);
}

static void the_time_starts_again_after_a_node_was_offline_or_starting(void **state) {
    bool *const conditions[] = {&node.view.there[0], &other->ready};
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        assert_string_equal(probe_after(20), "");
        *conditions[i] = false;
        assert_string_equal(probe_after(20), "");
        *conditions[i] = true;
    }
}

static void a_dead_node_that_counts_as_online_because_of_a_slow_disk_is_not_reported(void **state) {
    (void)state;
    other->problems[LISTED_SLOW_DISK] = 1;
    (void)probe_after(0);
    assert_string_equal(probe_after((PRESENCE_AWAY_MS + PRESENCE_SLOWED_MS) / 1000), "");
    assert_string_not_equal(probe_after(10), "");
}

// For some rounds, the kernel accepts the connections and no process responds. Then it accepts no more, as with a full
// queue or a new firewall rule. Returns the problem after a further round.
static const char *probe_after_silent_rounds(unsigned rounds) {
    for (unsigned i = 0; i < NODE_PORTS; i++) assert_int_equal(listen(sockets[i], 8), 0);
    for (unsigned i = 0; i < rounds; i++) assert_string_equal(probe_after(3), "");
    for (unsigned i = 0; i < NODE_PORTS; i++) assert_int_equal(shutdown(sockets[i], SHUT_RD), 0);
    return probe_after(10);
}

static void a_port_whose_first_failed_probe_alone_had_a_connection_is_blocked(void **state) {
    (void)state;
    assert_non_null(strstr(probe_after_silent_rounds(1), "this node cannot reach s2 (127.0.0.1) on ports "));
    assert_true(node.ports.is_peer_port_blocked && !node.ports.is_peer_port_silent);
}

static void a_failing_port_that_has_accepted_a_connection_is_never_called_blocked(void **state) {
    (void)state;
    const char *problem = probe_after_silent_rounds(2);
    assert_non_null(strstr(problem, "this node gets no response from s2 (127.0.0.1) on ports "));
    assert_true(strstr(problem, "overloaded") && strstr(problem, "MTU") && !strstr(problem, "allow"));
    assert_true(node.ports.is_peer_port_silent && !node.ports.is_peer_port_blocked);
}

int main(void) {
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(closed_ports_of_a_voter_are_reported_after_ten_seconds),
        TEST(a_node_without_a_running_etcd_needs_only_its_cluster_port),
        TEST(the_time_starts_again_after_a_node_was_offline_or_starting),
        TEST(a_dead_node_that_counts_as_online_because_of_a_slow_disk_is_not_reported),
        TEST(a_port_whose_first_failed_probe_alone_had_a_connection_is_blocked),
        TEST(a_failing_port_that_has_accepted_a_connection_is_never_called_blocked),
    };
    return cmocka_run_group_tests_name("ports", tests, NULL, NULL);
}
