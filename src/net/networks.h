// A short list of networks in CIDR notation (10.0.0.0/8, 2001:db8::/32) or single addresses.
#pragma once

#include "base/address.h"
#include "base/buf.h"

#define NETWORKS_MAX 16

struct networks {
    struct {
        uint8_t bytes[16]; // IPv4 as ::ffff:a.b.c.d
        uint8_t bits;      // prefix length, out of 128
    } at[NETWORKS_MAX];
    unsigned count;
};

// Adds one network. Returns false and leaves the list unchanged if the text is malformed, has host bits set
// (10.0.0.1/8), or the list is full.
bool networks_add(struct networks *networks, struct str text);
// Appends network number `index` in the format that networks_add accepts.
int networks_print(const struct networks *networks, unsigned index, struct buf *out);
bool networks_hold(const struct networks *networks, const struct address *address);
