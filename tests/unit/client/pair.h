// A session whose servers are the other ends of socket pairs: its whole rim without a network.
//
//   struct pair pair;            pair_open; pair_send(&pair, slot, bytes) ──► herald_step ──► pair_received
#pragma once

#include "client/session.h"

#include "base/clock.h"
#include "base/err.h"

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

struct pair {
    struct herald *session;
    int others[PLAN_SLOTS]; // -1: not connected
    unsigned dials;
    char error[256];
};

static struct pair *pair_current; // the plan's context is the session

static void pair_dial(void *context, unsigned slot, const struct where *where, unsigned skip) {
    struct herald *session = context;
    struct client_conn *conn = &session->conns[slot];
    int ends[2];
    (void)where, (void)skip;
    pair_current->dials++;
    conn_begin(conn, session->max_message, clock_monotonic_ms() + session->connect_timeout_ms);
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) != 0) abort();
    conn->fd = ends[0];
    conn->state = CONN_OPEN;
    conn_want(conn, true, false);
    pair_current->others[slot] = ends[1];
}

static void pair_hang_up(void *context, unsigned slot) {
    session_plan_ops.hang_up(context, slot);
    if (pair_current->others[slot] >= 0) close(pair_current->others[slot]);
    pair_current->others[slot] = -1;
}

// Two servers that refuse, for herald_open dials at once: ports of this process at which it does not listen.
static const char *const *pair_nowhere(void) {
    static char names[2][32];
    static const char *const servers[] = {names[0], names[1]};
    for (unsigned i = 0; i < 2 && !names[1][0]; i++) {
        struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
        socklen_t len = sizeof address;
        int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        if (fd < 0 || bind(fd, (struct sockaddr *)&address, len) ||
            getsockname(fd, (struct sockaddr *)&address, &len))
            abort();
        (void)snprintf(names[i], sizeof names[i], "127.0.0.1:%u", (unsigned)ntohs(address.sin_port));
    }
    return servers;
}

// False: herald_open failed, and pair->error says why.
static bool pair_open(struct pair *pair, struct herald_options options) {
    static struct plan_ops ops;
    options.size = sizeof options;
    options.servers = pair_nowhere();
    if (options.server_count == 0) options.server_count = 1;
    *pair = (struct pair){0};
    for (unsigned i = 0; i < PLAN_SLOTS; i++) pair->others[i] = -1;
    pair_current = pair;
    pair->session = herald_open(&options, pair->error, sizeof pair->error);
    if (!pair->session) return false;
    ops = session_plan_ops;
    ops.dial = pair_dial;
    ops.hang_up = pair_hang_up;
    pair->session->plan.ops = &ops;
    for (unsigned i = 0; i < PLAN_SLOTS; i++) { // what herald_open began, once more
        conn_close(&pair->session->conns[i]);
        if (pair->session->plan.slots[i].state == SLOT_DIALLING) pair_dial(pair->session, i, NULL, 0);
    }
    return true;
}

static void pair_close(struct pair *pair) {
    for (unsigned i = 0; i < PLAN_SLOTS; i++)
        if (pair->others[i] >= 0) close(pair->others[i]);
    herald_close(pair->session);
    pair->session = NULL;
}

// False: not connected, or no room.
static bool pair_send(struct pair *pair, unsigned slot, const void *bytes, size_t len) {
    return pair->others[slot] >= 0 && send(pair->others[slot], bytes, len, MSG_NOSIGNAL) == (ssize_t)len;
}

// What the session has sent, up to `capacity`.
static size_t pair_received(struct pair *pair, unsigned slot, char *bytes, size_t capacity) {
    ssize_t got = pair->others[slot] >= 0 ? recv(pair->others[slot], bytes, capacity, 0) : -1;
    return got > 0 ? (size_t)got : 0;
}
