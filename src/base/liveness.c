// The machine at the other end of a TCP connection. See liveness.h.
#include "base/liveness.h"

#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stddef.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#define ASKED_OFTEN 3 // tries without an answer: fewer may be lost on a bad line

void liveness_tune(int fd, int idle_s) {
    const struct {
        int level, name, value;
    } options[] = {
        {IPPROTO_TCP, TCP_NODELAY, 1}, {IPPROTO_TCP, TCP_KEEPIDLE, idle_s}, {IPPROTO_TCP, TCP_KEEPINTVL, 15},
        {IPPROTO_TCP, TCP_KEEPCNT, 4}, {SOL_SOCKET, SO_KEEPALIVE, 1},
    };
    for (size_t i = 0; i < sizeof options / sizeof *options; i++) // each is a help, none a need
        (void)setsockopt(fd, options[i].level, options[i].name, &options[i].value, sizeof options[i].value);
}

bool liveness_owes(int fd) {
    int bytes = 0;
    return ioctl(fd, SIOCOUTQ, &bytes) == 0 && bytes > 0;
}

bool liveness_gone(int fd, unsigned gone_ms) {
    struct tcp_info info = {0};
    socklen_t len = sizeof info;
    if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) != 0 || info.tcpi_last_ack_recv < gone_ms)
        return false;
    // Each try waits for twice as long as the one before: by now for as long as all of them together.
    if (info.tcpi_unacked > 0 && info.tcpi_retransmits >= ASKED_OFTEN) return info.tcpi_rto / 1000 >= gone_ms;
    return info.tcpi_probes >= ASKED_OFTEN; // it had no room, and has not said anything since
}
