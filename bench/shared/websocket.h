// A client's side of WebSockets, as thin as can be: frames with a mask of zeros, which changes nothing of what is in them.
#pragma once

#include "base/buf.h"

#include <stdint.h>

// What is known of the frame that is arriving. Zeroed: the answer to the upgrade comes first.
struct websocket {
    unsigned ended;         // of "\r\n\r\n", with which that answer ends: so many
    unsigned char head[10]; // of a frame
    unsigned head_len;
    uint64_t left; // of what is in it
};

// The request that begins it. -1: memory is out.
int websocket_ask(struct buf *out, const char *path);
// What stands from `at` on becomes a frame. How many bytes that added; 0: memory is out.
size_t websocket_wrap(struct buf *out, size_t at);
// Moves what is in the frames to the front of `data`, as if there were none; how much that is. The answer to the upgrade is nothing.
size_t websocket_unwrap(struct websocket *websocket, char *data, size_t len);
// The answer has come.
bool websocket_is_open(const struct websocket *websocket);
