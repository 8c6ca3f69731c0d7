// Writes plain text or TLS records to a non-blocking socket, and buffers the bytes that do not fit.
#pragma once

#include "base/buf.h"

enum sent {
    SENT_ALL,
    SENT_PART, // the socket buffer is full; wait until the socket is writable
    SENT_LOST, // write error or out of memory; the connection is unusable
};

// Sends as much as possible, and advances *bytes past the bytes sent.
enum sent send_bytes(int fd, struct str *bytes);

// Sends the previously buffered bytes (`held`), then the new bytes (`fresh`), and keeps the unsent bytes in
// `held`. Wipes and frees `held` once it is empty.
enum sent send_held(int fd, struct buf *held, struct str fresh);
