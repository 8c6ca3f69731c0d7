// The headers of a download that depend on untrusted input: the file's name and the requested range.
#pragma once

#include "base/buf.h"

#include <stdbool.h>

// Appends the header line Content-Disposition (RFC 6266 and 8187), in ASCII. An underscore replaces slashes, invisible
// characters and a leading dot, so that the name can neither choose a folder nor hide its extension. Returns -1 when out
// of memory.
int disposition_write(struct buf *out, bool is_inline, struct str name);

struct byte_range {
    uint64_t start, end; // `end` is exclusive.
};

enum range_result {
    RANGE_WHOLE, // The header is absent, or has another unit or several ranges, which RFC 9110 lets a server ignore.
    RANGE_PART,
    RANGE_INVALID, // The range is malformed, or has no byte of the file.
};

// Parses the value of Range for a file of `size` bytes. Unless the result is RANGE_PART, *range is the whole file.
enum range_result range_parse(struct str value, uint64_t size, struct byte_range *range);
