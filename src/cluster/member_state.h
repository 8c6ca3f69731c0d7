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
#define STATE_ETCD_SIZE    8 // a release series such as "3.5", and the terminator

struct state {
    char id[TLS_MEMBER_SIZE];   // empty if this server is not a node
    char name[STATE_NAME_SIZE]; // name and rank (member_roster.h); empty and 0 until recorded
    uint64_t rank;
    char address[STATE_ADDRESS_SIZE];
    char journal[STATE_JOURNAL_SIZE]; // ID of the replicated log that the node follows
    uint64_t generation;              // increases with each bootstrap or recovery
    uint64_t root;                    // the generation's root (recover_decide.h)
    char etcd[STATE_ETCD_SIZE];       // the cluster's etcd release series; empty in old files means 3.5
    uint64_t began;                   // last revision of the previous generation at bootstrap
    bool votes;                       // the node runs a voting etcd member
    bool founding;                    // the bootstrap of this generation is unfinished
    struct {                          // the other nodes; a standby uses their etcd
        char address[STATE_ADDRESS_SIZE];
        bool votes;
    } others[STATE_OTHERS];
    size_t count;
    // Possible addresses of nodes of another generation that this node may have to rejoin.
    char lost[STATE_OTHERS][STATE_ADDRESS_SIZE];
    size_t lost_count;
    uint8_t secret[STATE_SECRET_SIZE];
};

// Adds `address` to `lost`, unless it belongs to this node or to one of `others`.
void state_lose(struct state *state, const char *address);
void state_find(struct state *state); // removes from `lost` the addresses that are in `others`

struct parser; // wire/message.h

// Reads the state from `home` (DATA/cluster). If the server is not a node, returns 0 with an empty state->id.
// Returns -1 with a remedy in `err`: ERR_VERSION if a newer Herald wrote the state, and ERR_INVALID if it is
// damaged or other users can read it.
int state_read(const char *home, struct parser *parser, struct state *state, struct err *err);
// Saves the state durably. Returns -1 on failure, and the old state then remains.
int state_write(const char *home, const struct state *state, struct err *err);
