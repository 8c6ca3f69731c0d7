// Converts a text file to UTF-8 from the encoding that a spreadsheet or Windows saved it in.
//
//   file ──► the encoding of its byte order mark ──► iconv ──► UTF-8
//            otherwise the encoding from --encoding; otherwise UTF-8, unchanged
//
// Undecodable input becomes an invalid UTF-8 byte, so that the later validation can report the line. A byte
// order mark is kept, converted to UTF-8.
#pragma once

#include "base/buf.h"
#include "base/err.h"

#include <iconv.h>
#include <stdbool.h>

struct decode {
    int fd;               // not owned; -1 if the input is in memory
    const char *encoding; // the source encoding, or NULL for UTF-8
    iconv_t converter;    // valid only if `encoding` is set
    struct buf raw;       // bytes read but not yet decoded
    uint64_t in, out;     // bytes consumed from the file; bytes produced
    bool begun, ended;    // the start of the file has been checked; the input has ended
    bool passes_zip;      // A ZIP archive is passed on unchanged instead of being refused.
};

// `encoding` is an iconv name, or NULL. Returns -1 and sets `err` if the encoding is unknown.
int decode_open(struct decode *decode, int fd, const char *encoding, struct err *err);
// Supplies a copy of the whole input when the descriptor is -1. Returns -1 and sets `err` if out of memory.
int decode_put(struct decode *decode, struct str text, struct err *err);
void decode_close(struct decode *decode); // wipes the buffer; accepts a zeroed struct

// Reads once and appends the decoded text. Returns -1 and sets `err` if the input is unreadable or is not
// text.
int decode_more(struct decode *decode, struct buf *out, struct err *err);

// Decodes a whole file in place. On failure, returns -1 and empties `text`.
int decode_whole(struct buf *text, struct err *err);

bool decode_is_zip(struct str text); // Returns true if the text begins like a ZIP archive.

struct str decode_unmarked(struct str text); // returns the text without a leading byte order mark
