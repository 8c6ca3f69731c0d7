// Checks that this node reaches the ports of the other nodes. etcd works as long as one side of each pair can connect,
// so a firewall would otherwise show only when a machine fails. The probes of a round run concurrently, on a
// thread of their own, because an iteration of the cluster thread takes seconds while etcd does not respond.
//
// Rules:
//  1. A probe succeeds only with a response, because the kernel also accepts connections for a stopped process.
//  2. The cluster port must be open on every node that is online and ready. The two ports of etcd must be open on every
//     working voter, and on every node that responds that its etcd runs, because presence is unknown without quorum.
//  3. A port is broken once its probes have failed for longer than a dead node can count as online. It is silent if a probe
//     after the first had a TCP connection, and otherwise blocked. A new firewall rule can cut the first after it has connected.
//  4. The probe of the cluster port requests the node's status. A node that is offline but responds runs without
//     quorum, and its response explains why.
#pragma once

#include "cluster/members/member_roster.h"
#include "cluster/members/member_state.h"

#define NODE_PORTS 3 // the cluster port, etcd's peer port and etcd's client port

struct member;

struct port_check { // It starts zeroed.
    struct probed_node {
        char address[ROSTER_ADDRESS];
        uint64_t failing_ms[NODE_PORTS]; // since when each port has failed, or 0
        unsigned silent;                 // a bit for each failing port that has accepted a connection
        char id[STORE_MEMBER_SIZE];      // This field and the next two are from the latest response.
        char trouble[ROSTER_TROUBLE];
        bool etcd_runs;
    } nodes[STATE_OTHERS];
    size_t count;
    struct probe_round *round; // NULL between two rounds
    uint64_t ended_ms;         // when the latest round ended
    size_t expected;           // the number of ports that the roster required at its start
    bool is_failing;           // A probe of the latest round has failed.
    bool is_peer_port_blocked, is_peer_port_silent; // etcd's peer port of another node
};

// Starts a round of probes or judges it, and updates TROUBLE_PORTS. Call these functions on the cluster thread.
void member_check_ports(struct member *member, uint64_t now_ms);
// Returns the explanation of a node that runs without quorum (rule 4), or an empty text.
const char *member_outside_trouble(const struct member *member, const char *id);
void member_stop_checking_ports(struct member *member);
