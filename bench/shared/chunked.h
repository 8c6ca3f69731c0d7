// Decodes an HTTP response with chunked transfer encoding, such as a stream of Server-Sent Events.
#pragma once

#include <stddef.h>

// A zeroed decoder expects the response's headers, which it skips.
struct chunked {
    unsigned newlines; // consecutive line ends in the headers; two of them end the headers
    size_t size;       // the digits of the next chunk's size that have arrived
    size_t left;       // the bytes of the current chunk that have not arrived
};

// Moves the content of the chunks to the front of `data`, and returns its length.
size_t chunked_decode(struct chunked *chunked, char *data, size_t len);
