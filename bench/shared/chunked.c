// Chunked transfer encoding. See chunked.h.
#include "chunked.h"

#include <ctype.h>
#include <string.h>

// Takes one byte between two chunks. The empty line after a chunk reads as a size of zero, which is harmless.
static void take_size(struct chunked *chunked, unsigned char byte) {
    if (isxdigit(byte)) {
        chunked->size = chunked->size * 16 + (size_t)(isdigit(byte) ? byte - '0' : tolower(byte) - 'a' + 10);
    } else if (byte == '\n') {
        chunked->left = chunked->size;
        chunked->size = 0;
    }
}

size_t chunked_decode(struct chunked *chunked, char *data, size_t len) {
    size_t kept = 0;
    for (size_t at = 0; at < len;) {
        if (chunked->newlines < 2) {
            if (data[at] != '\r') chunked->newlines = data[at] == '\n' ? chunked->newlines + 1 : 0;
            at++;
        } else if (chunked->left == 0) {
            take_size(chunked, (unsigned char)data[at++]);
        } else {
            size_t part = chunked->left < len - at ? chunked->left : len - at;
            memmove(data + kept, data + at, part);
            kept += part;
            at += part;
            chunked->left -= part;
        }
    }
    return kept;
}
