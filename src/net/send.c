// Writes to non-blocking sockets. See send.h.
#include "net/send.h"

#include <errno.h>
#include <sys/socket.h>

enum sent send_bytes(int fd, struct str *bytes) {
    while (bytes->len > 0) {
        ssize_t sent = send(fd, bytes->ptr, bytes->len, MSG_NOSIGNAL | MSG_DONTWAIT);
        if (sent < 0 && errno == EINTR) continue;
        if (sent < 0) return errno == EAGAIN || errno == EWOULDBLOCK ? SENT_PART : SENT_LOST;
        bytes->ptr += sent;
        bytes->len -= (size_t)sent;
        if (bytes->len > 0) return SENT_PART; // after a short write, another send would only return EAGAIN
    }
    return SENT_ALL;
}

enum sent send_held(int fd, struct buf *held, struct str fresh) {
    struct str rest = buf_str(held);
    enum sent sent = send_bytes(fd, &rest);
    buf_consume(held, held->len - rest.len);
    if (held->len == 0) buf_wipe(held);
    if (sent == SENT_ALL) sent = send_bytes(fd, &fresh);
    if (sent == SENT_PART && buf_append_str(held, fresh) != 0) return SENT_LOST;
    return sent;
}
