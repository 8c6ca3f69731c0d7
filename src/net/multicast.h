// Datagrams to all on this machine's network who listen to them: IPv4 multicast, that no router passes on.
#pragma once

#include "base/address.h"
#include "base/err.h"

#define MULTICAST_GROUP "239.255.37.82"
#define MULTICAST_MAX   1024 // bytes of one

// A socket that hears what is said there at `port`, also by itself, and by others on this machine; it does not block. `at`: the
// interface that has this address; a wildcard: the first one that leads to others. At a loopback address nothing is heard from other machines. -1: `err`.
int multicast_open(const struct address *at, uint16_t port, struct err *err);
// The addresses of this machine's interfaces at which one can be opened, those that lead nowhere else among them. How many.
size_t multicast_places(struct address *all, size_t most);
void multicast_say(int fd, uint16_t port,
                   struct str text); // what does not go out is not missed: it is said again
// The next one. False: there is none now.
bool multicast_hear(int fd, char text[MULTICAST_MAX], size_t *len);
// The address of this machine from which `to` is reached. False: it is not.
bool multicast_from(const struct address *to, struct address *from);
