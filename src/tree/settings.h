// What a server among servers can be told: the part of the stream's settings that the tree needs.
#pragma once

#include "base/address.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SETTINGS_MAX_CONNECT 16
#define SETTINGS_SECRET_MAX  256
#define SETTINGS_PLAINTEXT   "plaintext://" // before an address in the option `connect`

// lock_allowed_server: when LOCK_ALLOWED carries "server" (server-protocol.md, "Registration locks").
enum lock_allowed_server { LOCK_SERVER_AUTO, LOCK_SERVER_YES, LOCK_SERVER_NO };

struct settings_target { // one --connect, or a member
    char host[ADDRESS_HOST_MAX + 1];
    uint16_t port;
    bool member;    // of our cluster (tree/cluster_peers.h)
    bool plaintext; // The admin has chosen not to encrypt the link.
};
bool settings_target_equal(const struct settings_target *a, const struct settings_target *b);

// Returns whether others can connect to `text`: a host name or a numeric address, without a port, and no wildcard.
bool settings_host_is_usable(struct str text);

struct tree_settings {
    char secret[SETTINGS_SECRET_MAX + 1];                 // the server secret; wipe
    struct settings_target connect[SETTINGS_MAX_CONNECT]; // parent, then fallbacks
    size_t connect_count;
    uint64_t announce_interval_ms;
    uint64_t register_timeout_ms; // waiting for locks
    uint64_t lock_window_ms;      // how long a name recorded by a lock stays pending
    enum lock_allowed_server lock_allowed_server;
};
