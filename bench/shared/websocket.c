// Frames around what a client says, and off what it hears. See websocket.h.
#include "websocket.h"

#include <string.h>

#define END  "\r\n\r\n"
#define HEAD 14u // bytes of a frame's head, with the mask, at most

int websocket_ask(struct buf *out, const char *path) {
    return buf_printf(out,
                      "GET %s HTTP/1.1\r\nHost: bench\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                      "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n",
                      path);
}

size_t websocket_wrap(struct buf *out, size_t at) {
    size_t len = out->len - at;
    unsigned wide = len < 126 ? 0 : len <= UINT16_MAX ? 2 : 8, size = 2 + wide + 4;
    unsigned char head[HEAD] = {0x81, (unsigned char)(0x80 | (wide == 0 ? len : wide == 2 ? 126 : 127))};
    for (unsigned i = 0; i < wide; i++) head[2 + i] = (unsigned char)(len >> (8 * (wide - 1 - i)));
    if (buf_reserve(out, size) != 0) return 0;
    memmove(out->data + at + size, out->data + at, len);
    memcpy(out->data + at, head, size);
    out->len += size;
    return size;
}

bool websocket_is_open(const struct websocket *websocket) {
    return websocket->ended == sizeof END - 1;
}

static void take_head(struct websocket *websocket, char byte) {
    unsigned char *head = websocket->head;
    head[websocket->head_len++] = (unsigned char)byte;
    if (websocket->head_len < 2) return;
    unsigned wide = head[1] < 126 ? 0 : head[1] == 126 ? 2 : 8;
    if (websocket->head_len < 2 + wide) return;
    websocket->left = wide == 0 ? head[1] : 0;
    for (unsigned i = 0; i < wide; i++) websocket->left = websocket->left << 8 | head[2 + i];
    websocket->head_len = 0;
}

size_t websocket_unwrap(struct websocket *websocket, char *data, size_t len) {
    size_t kept = 0;
    for (size_t at = 0; at < len;) {
        if (!websocket_is_open(websocket)) {
            websocket->ended = data[at] == END[websocket->ended] ? websocket->ended + 1 : data[at] == '\r';
            at++;
        } else if (websocket->left == 0) {
            take_head(websocket, data[at++]);
        } else {
            size_t part = websocket->left < len - at ? (size_t)websocket->left : len - at;
            memmove(data + kept, data + at, part);
            kept += part;
            at += part;
            websocket->left -= part;
        }
    }
    return kept;
}
