// A real etcd for a test, on a socket in a folder of its own; killed with the test. Which program: HERALD_ETCD, which
// scripts/test sets (tests/house/etcd.py); without it the tests say so and are skipped.
#pragma once

#include "base/clock.h"
#include "etcd/etcd.h"

#include "../store/scratch.h"

#include <netinet/in.h>
#include <poll.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <cmocka.h>

#define MACHINE_PATIENCE_MS 20000

struct machine {
    struct scratch scratch;
    struct etcd_place place;
    pid_t pid;
    char peer[64]; // http://127.0.0.1:PORT
};

// Call it first in main: ends the program when there is no etcd.
static inline const char *machine_need(void) {
    const char *program = getenv("HERALD_ETCD");
    if (program && program[0]) return program;
    printf("skipped: this machine lacks etcd\n");
    exit(77); // meson's for a test that is skipped
}

// The socket stays bound until the program ends, so that the kernel gives its port to no other socket. It does not
// listen, so etcd can bind the same port with SO_REUSEADDR.
static inline unsigned free_port(void) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) abort();
    assert_int_equal(bind(fd, (struct sockaddr *)&address, len), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &len), 0);
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)), 0);
    return ntohs(address.sin_port);
}

// Something that will be so soon; the test fails when it is not. For use in a loop.
struct soon {
    uint64_t end;
};
static inline struct soon soon(void) {
    return (struct soon){clock_monotonic_ms() + MACHINE_PATIENCE_MS};
}
static inline void soon_wait(struct soon soon, const char *what) {
    if (clock_monotonic_ms() > soon.end) fail_msg("still not: %s", what);
    (void)poll(NULL, 0, 5);
}

// `more`: further flags, and NULL; NULL: none.
static inline void machine_run(struct machine *machine, const char *const *more) {
    const char *root = machine->scratch.root;
    char data[128], listen[160], peer[128], advertise[128], cluster[160];
    const char *words[24] = {machine_need(), data, listen, peer, advertise, cluster};
    size_t count = 6;
    snprintf(data, sizeof data, "--data-dir=%s/etcd", root);
    snprintf(listen, sizeof listen, "--listen-client-urls=unix://%s", machine->place.socket);
    snprintf(peer, sizeof peer, "--listen-peer-urls=%s", machine->peer);
    snprintf(advertise, sizeof advertise, "--initial-advertise-peer-urls=%s", machine->peer);
    snprintf(cluster, sizeof cluster, "--initial-cluster=default=%s", machine->peer);
    static const char *const always[] = {"--advertise-client-urls=http://127.0.0.1:1",
                                         "--experimental-watch-progress-notify-interval=1s",
                                         "--heartbeat-interval=10",
                                         "--election-timeout=50", // there is nobody to lose against
                                         "--enable-grpc-gateway=false",
                                         "--unsafe-no-fsync",
                                         "--log-level=error",
                                         NULL};
    for (const char *const *word = always; *word; word++) words[count++] = *word;
    for (; more && *more; more++) words[count++] = *more;
    machine->pid = fork();
    assert_true(machine->pid >= 0);
    if (machine->pid > 0) return;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    execv(words[0], (char *const *)(uintptr_t)words);
    _exit(127);
}

static inline void machine_make(struct machine *machine) {
    *machine = (struct machine){0};
    assert_int_equal(scratch_make(&machine->scratch), 0);
    snprintf(machine->place.socket, sizeof machine->place.socket, "%s/etcd.sock", machine->scratch.root);
    snprintf(machine->peer, sizeof machine->peer, "http://127.0.0.1:%u", free_port());
}

// Until it has a leader.
static inline void machine_wait(const struct machine *machine) {
    struct etcd *etcd = etcd_open(&machine->place, NULL);
    struct etcd_state state = {0};
    struct soon ready = soon();
    assert_non_null(etcd);
    while (etcd_status(etcd, &state, NULL) != 0 || state.leader == 0) soon_wait(ready, "etcd answers");
    etcd_close(etcd);
}

static inline void machine_open(struct machine *machine) {
    machine_make(machine);
    machine_run(machine, NULL);
    machine_wait(machine);
}

static inline void machine_kill(struct machine *machine) {
    if (machine->pid <= 0) return;
    kill(machine->pid, SIGKILL);
    waitpid(machine->pid, NULL, 0);
    machine->pid = 0;
}

// Every thread of it stands still when this returns.
static inline void machine_freeze(const struct machine *machine) {
    int status;
    assert_int_equal(kill(machine->pid, SIGSTOP), 0);
    assert_int_equal(waitpid(machine->pid, &status, WUNTRACED), machine->pid);
    assert_true(WIFSTOPPED(status));
}

static inline void machine_close(struct machine *machine) {
    machine_kill(machine);
    scratch_remove(&machine->scratch);
}
