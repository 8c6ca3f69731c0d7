// The bytes of a text file as UTF-8, whatever a spreadsheet or Windows has saved it in.
//
//   file ──► what it says of itself: a byte order mark, zeros between letters ──► iconv ──► UTF-8
//            else what it was said to be (--encoding), else UTF-8, as it is
//
// What cannot be decoded becomes a byte that is not UTF-8, so that whoever checks a line can name it. A byte
// order mark stays, as that of UTF-8.
#pragma once

#include "base/buf.h"
#include "base/err.h"

#include <iconv.h>
#include <stdbool.h>

struct decode {
    int fd;               // not ours; -1: all that there is was in memory
    const char *encoding; // what it is taken for; NULL: UTF-8
    iconv_t converter;    // only with an encoding
    struct buf raw;       // read, and not decoded yet
    uint64_t in, out;     // bytes taken from the file and given
    bool begun, ended;    // nothing more comes
    bool passes_zip;      // A ZIP archive is passed on unchanged instead of being refused.
};

// `encoding`: a name that iconv knows, or NULL. -1: it does not know it; `err`.
int decode_open(struct decode *decode, int fd, const char *encoding, struct err *err);
// With a descriptor of -1, the whole file; copied. -1: memory is out; `err`.
int decode_put(struct decode *decode, struct str text, struct err *err);
void decode_close(struct decode *decode); // wipes; zeroed is fine

// Reads once, and appends what there is. -1: `err`: it cannot be read, or is no text.
int decode_more(struct decode *decode, struct buf *out, struct err *err);

int decode_whole(struct buf *text, struct err *err); // the same of a file that was read; -1: `text` is empty

bool decode_is_zip(struct str text); // Returns true if the text begins like a ZIP archive.

struct str decode_unmarked(struct str text); // without the byte order mark that it may begin with
