// A binary encoder and decoder in one. A single function walks over the fields of a structure in the order of
// their bytes, both to write and to read them, so the two directions cannot differ.
//
// Integers are little-endian, and a length precedes every text. After the first failure, all further calls do
// nothing, so the caller checks `status` only once, at the end.
#pragma once

#include "base/buf.h"
#include "base/uuid.h"

#include <stdbool.h>
#include <stdint.h>

struct coder {
    struct buf *out; // The output when encoding, or NULL when decoding.
    struct str left; // The input that has not been decoded yet.
    int status;      // It becomes -1 if the input is invalid or memory runs out.
};

// States a condition that every valid encoding meets. A violation is a bug when encoding, and is asserted.
// When decoding, it makes the input invalid.
void coder_require(struct coder *coder, bool holds);

void code_bytes(struct coder *coder, void *bytes, size_t len);
void code_uuid(struct coder *coder, struct uuid *uuid);
// Codes an unsigned integer of `width` bytes. Returns the value that was written or read.
uint64_t code_natural(struct coder *coder, uint64_t value, unsigned width);
bool code_flag(struct coder *coder, bool flag); // The same for a byte that is 0 or 1.
// Codes a terminated UTF-8 text of at least `least` bytes.
void code_text(struct coder *coder, char *text, size_t capacity, size_t least);
#define CODE_TEXT(coder, field, least) code_text(coder, field, sizeof(field), least)
// Codes at most `max` arbitrary bytes. A decoded value points into the input.
void code_value(struct coder *coder, struct str *value, size_t max);
