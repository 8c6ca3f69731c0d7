// IPv4 multicast on the local network. Routers do not forward these datagrams.
#pragma once

#include "base/address.h"
#include "base/err.h"

#define MULTICAST_GROUP "239.255.37.82"
#define MULTICAST_MAX   1024 // largest datagram, in bytes

// Opens a non-blocking socket that receives the group's datagrams on `port`, including those from this socket
// and this machine. `at` selects the interface by its address, and a wildcard selects the first external
// interface. A loopback address receives nothing from other machines. Returns -1 and sets `err` on failure.
int multicast_open(const struct address *at, uint16_t port, struct err *err);
// Lists the interface addresses that multicast_open can use, including loopback. Returns their number.
size_t multicast_places(struct address *all, size_t most);
// Sends a datagram. Errors are ignored, because callers repeat their datagrams.
void multicast_say(int fd, uint16_t port, struct str text);
// Receives the next datagram. Returns false if none is waiting.
bool multicast_hear(int fd, char text[MULTICAST_MAX], size_t *len);
