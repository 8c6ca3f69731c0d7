// Sends and receives multicast datagrams. See multicast.h.
#include "net/multicast.h"

#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define PLACES 16

static struct address group_at(uint16_t port) {
    struct address group;
    (void)address_parse(MULTICAST_GROUP, port, &group);
    return group;
}

size_t multicast_places(struct address *all, size_t most) {
    struct ifaddrs *interfaces = NULL;
    size_t count = 0;
    if (getifaddrs(&interfaces) != 0) return 0;
    for (const struct ifaddrs *one = interfaces; one != NULL && count < most; one = one->ifa_next) {
        if (one->ifa_addr == NULL || one->ifa_addr->sa_family != AF_INET || !(one->ifa_flags & IFF_UP) ||
            !(one->ifa_flags & (IFF_MULTICAST | IFF_LOOPBACK)))
            continue;
        all[count] = (struct address){.len = sizeof all->storage.v4};
        memcpy(&all[count++].storage.v4, one->ifa_addr, sizeof all->storage.v4);
    }
    freeifaddrs(interfaces);
    return count;
}

// Picks a specific interface, because the wildcard address needs a multicast route, which some machines lack.
static struct in_addr first_interface(void) {
    struct address all[PLACES];
    size_t count = multicast_places(all, PLACES);
    for (size_t i = 0; i < count; i++)
        if (!address_is_loopback(&all[i])) return all[i].storage.v4.sin_addr;
    return (struct in_addr){htonl(INADDR_LOOPBACK)};
}

static int listen_in(int fd, struct in_addr at, uint16_t port) {
    const struct address group = group_at(port);
    const struct ip_mreqn where = {.imr_multiaddr = group.storage.v4.sin_addr, .imr_address = at};
    const int yes = 1, here = ntohl(at.s_addr) >> 24 == IN_LOOPBACKNET;
    // When listening on loopback, exclude datagrams for multicast groups that other processes joined on other
    // interfaces.
    const int all = !here;
    return setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) |
           bind(fd, &group.storage.any, group.len) |
           setsockopt(fd, IPPROTO_IP, IP_MULTICAST_ALL, &all, sizeof all) |
           setsockopt(fd, IPPROTO_IP, IP_ADD_MEMBERSHIP, &where, sizeof where) |
           setsockopt(fd, IPPROTO_IP, IP_MULTICAST_IF, &where, sizeof where);
}

int multicast_open(const struct address *at, uint16_t port, struct err *err) {
    if (at->storage.any.sa_family != AF_INET)
        return err_set(err, ERR_INVALID, "node discovery supports only IPv4");
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    struct in_addr where = address_is_wildcard(at) ? first_interface() : at->storage.v4.sin_addr;
    if (fd >= 0 && listen_in(fd, where, port) == 0) return fd;
    (void)err_system(err, errno, "cannot listen for multicast discovery messages");
    if (fd >= 0) close(fd);
    return -1;
}

void multicast_say(int fd, uint16_t port, struct str text) {
    const struct address group = group_at(port);
    (void)!sendto(fd, text.ptr, text.len, MSG_DONTWAIT, &group.storage.any, group.len);
}

bool multicast_hear(int fd, char text[MULTICAST_MAX], size_t *len) {
    ssize_t got = recv(fd, text, MULTICAST_MAX, MSG_DONTWAIT);
    *len = got > 0 ? (size_t)got : 0;
    return got >= 0 || errno == EINTR;
}
