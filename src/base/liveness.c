// Detects dead TCP peers. See liveness.h.
#include "base/liveness.h"

#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stddef.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#define ASKED_OFTEN 3 // unanswered retries that indicate a dead peer; a bad link may lose fewer

void liveness_tune(int fd, int idle_s) {
    const struct {
        int level, name, value;
    } options[] = {
        {IPPROTO_TCP, TCP_NODELAY, 1}, {IPPROTO_TCP, TCP_KEEPIDLE, idle_s}, {IPPROTO_TCP, TCP_KEEPINTVL, 15},
        {IPPROTO_TCP, TCP_KEEPCNT, 4}, {SOL_SOCKET, SO_KEEPALIVE, 1},
    };
    // A socket option that cannot be set is ignored.
    for (size_t i = 0; i < sizeof options / sizeof *options; i++)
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
    // The retransmission timeout doubles each time, so it now roughly equals the total time waited so far.
    if (info.tcpi_unacked > 0 && info.tcpi_retransmits >= ASKED_OFTEN) return info.tcpi_rto / 1000 >= gone_ms;
    return info.tcpi_probes >= ASKED_OFTEN; // the peer has not answered the zero-window probes
}
