// Characters as a terminal shows them: how wide, and whether they are safe to be shown as they are.
#pragma once

#include "base/buf.h"
#include "base/text.h"

#include <stdint.h>

enum glyph_kind {
    GLYPH_SHOWN,  // as it is
    GLYPH_SPACE,  // white space of any kind: a blank, a tab, a line's or paragraph's end
    GLYPH_HIDDEN, // controls, bidirectional overrides and whatever else acts without being seen
    GLYPH_BROKEN, // a byte that is not UTF-8
};

struct glyph {
    uint32_t character; // of GLYPH_BROKEN: the byte
    enum glyph_kind kind;
    unsigned len;   // bytes, at least 1
    unsigned width; // columns: 0 (a mark on the one before), 1 or 2
};

#define GLYPH_MAX_BYTES 4

struct glyph glyph_of(uint32_t character); // any value
struct glyph glyph_next(struct str text);  // the first of `text`, which is not empty
unsigned glyph_encode(uint32_t character,
                      char bytes[GLYPH_MAX_BYTES]); // of a character of Unicode; its bytes
// Returns the form that a character has at the start of a sentence.
uint32_t glyph_capital(uint32_t character);
bool glyph_is_punctuation(uint32_t character);
// Returns the text, or cuts it to length 0 if it has only white space and invisible characters.
struct str glyph_unless_blank(struct str text);

// --- text in one normal form, so that what looks the same is the same --------------------------------------

enum normal_form {
    NORMAL_COMPOSED,   // NFC, the one that is compared
    NORMAL_DECOMPOSED, // NFD
    NORMAL_FOLDED,     // NFC, without case
    NORMAL_COMPATIBLE, // NFKC
    NORMAL_LOOSE,      // NFKC, without case
};

// Returns true for a mark whose position among adjacent marks normalization may change.
bool glyph_is_reordered(uint32_t character);
// Returns the version of the Unicode tables behind this file, such as "15.1.0".
const char *glyph_unicode_version(void);

bool normal_is_ascii(struct str text); // such a text is the same in every form, but for its case

// Appends `text` in that form. -1: it is not UTF-8, or memory is out; `out` is then as it was. What lay in between is
// wiped: texts may be secrets.
int normal_write(struct str text, enum normal_form form, struct buf *out);
