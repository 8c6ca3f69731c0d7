// The state that a node keeps across restarts, in DATA/cluster (mode 0700):
//
//   member.json   the node's identity and the last known addresses of the others   (0600)
//   secret        the cluster secret, which makes its holder a node                (0600)
//
// The two files change atomically: after a crash, either the old or the new state is intact.
#pragma once

#include "base/err.h"
#include "net/tls_authority.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define STATE_SECRET_SIZE  32
#define STATE_JOURNAL_SIZE 33  // 32 hex digits and the terminator
#define STATE_ADDRESS_SIZE 112 // HOST:PORT and the terminator
#define STATE_OTHERS       32
#define STATE_NAME_SIZE    64
#define STATE_ETCD_SIZE    8 // a major.minor version such as "3.5", and the terminator

struct state {
    char id[TLS_MEMBER_SIZE];   // empty if this server is not a node
    char name[STATE_NAME_SIZE]; // node name and number (member_roster.h); empty and 0 until known
    uint64_t rank;
    char address[STATE_ADDRESS_SIZE];
    bool detected; // The node has joined without a configured address, so clients also use `address`.
    char journal[STATE_JOURNAL_SIZE]; // ID of the replicated log that the node follows
    uint64_t generation;              // increases with each bootstrap or recovery
    uint64_t root;              // last generation that an operator, not --survive, began (recover_decide.h)
    char etcd[STATE_ETCD_SIZE]; // major.minor version of the cluster's etcd; empty means 3.5
    uint64_t began;             // database revision at which the last recovery started
    bool votes;                 // the node runs a voting etcd member
    bool founding;              // this node's bootstrap or recovery of the cluster is unfinished
    struct {                    // the other nodes; a node without its own etcd uses theirs
        char address[STATE_ADDRESS_SIZE];
        bool votes;
    } others[STATE_OTHERS];
    size_t count;
    // Possible addresses of nodes from which a recovery separated this node, and which it may have to rejoin.
    char lost[STATE_OTHERS][STATE_ADDRESS_SIZE];
    size_t lost_count;
    uint8_t secret[STATE_SECRET_SIZE];
};

// Adds `address` to state->lost, unless it is this node's own address or is in state->others.
void state_lose(struct state *state, const char *address);
void state_find(struct state *state); // removes from state->lost the addresses that are in state->others
// Copies only the fields that follow the roster. Other threads read a running node's ID, address and secret
// without a lock, so the whole struct must not be assigned, even if those fields keep their values.
void state_copy_roster(struct state *to, const struct state *from);

struct parser; // wire/message.h

// Reads the state from `home` (DATA/cluster). If the server is not a node, returns 0 with an empty state->id.
// Returns -1 with a remedy in `err`: ERR_VERSION if a newer Herald wrote the state, and ERR_INVALID if it is
// damaged or other users can read it.
int state_read(const char *home, struct parser *parser, struct state *state, struct err *err);
// Saves the state durably. Returns -1 on failure, and the old state then remains.
int state_write(const char *home, const struct state *state, struct err *err);
