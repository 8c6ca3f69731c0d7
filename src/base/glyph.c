// Characters as a terminal shows them.
#include "base/glyph.h"

#include "base/secret.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <utf8proc.h>

#define REPLACEMENT   0xFFFD
#define BRAILLE_BLANK 0x2800

// Format characters that belong to honest text: the joiners (emoji, Persian, Indic scripts) and the marks of
// direction, which turn nothing around but neutral characters beside them.
static bool is_welcome(uint32_t character) {
    return (character >= 0x200C && character <= 0x200F) || character == 0x061C;
}

static enum glyph_kind kind_of(uint32_t character, utf8proc_category_t category) {
    switch (category) {
    case UTF8PROC_CATEGORY_ZS:
    case UTF8PROC_CATEGORY_ZL:
    case UTF8PROC_CATEGORY_ZP: return GLYPH_SPACE;
    case UTF8PROC_CATEGORY_CC:
        return (character >= '\t' && character <= '\r') || character == 0x85 ? GLYPH_SPACE : GLYPH_HIDDEN;
    case UTF8PROC_CATEGORY_CF: return is_welcome(character) ? GLYPH_SHOWN : GLYPH_HIDDEN;
    case UTF8PROC_CATEGORY_CS: return GLYPH_HIDDEN;
    default: return GLYPH_SHOWN;
    }
}

struct glyph glyph_of(uint32_t character) {
    if (character > 0x10FFFF) character = REPLACEMENT;
    utf8proc_int32_t point = (utf8proc_int32_t)character;
    int width = utf8proc_charwidth(point);
    return (struct glyph){
        .character = character,
        .kind = kind_of(character, utf8proc_category(point)),
        .len = character < 0x80      ? 1
               : character < 0x800   ? 2
               : character < 0x10000 ? 3
                                     : 4,
        .width = width > 0 ? (unsigned)width : 0,
    };
}

struct glyph glyph_next(struct str text) {
    assert(text.len > 0);
    utf8proc_int32_t character;
    utf8proc_ssize_t len = utf8proc_iterate((const utf8proc_uint8_t *)text.ptr,
                                            text.len < 4 ? (utf8proc_ssize_t)text.len : 4, &character);
    if (len > 0) return glyph_of((uint32_t)character);
    return (struct glyph){
        .character = (unsigned char)text.ptr[0], .kind = GLYPH_BROKEN, .len = 1, .width = 1};
}

unsigned glyph_encode(uint32_t character, char bytes[GLYPH_MAX_BYTES]) {
    bool is_one = character <= 0x10FFFF && !(character >= 0xD800 && character <= 0xDFFF);
    utf8proc_uint8_t encoded[4];
    unsigned len =
        (unsigned)utf8proc_encode_char(is_one ? (utf8proc_int32_t)character : REPLACEMENT, encoded);
    for (unsigned i = 0; i < len; i++) bytes[i] = (char)encoded[i];
    return len;
}

// --- text in one normal form, over utf8proc ----------------------------------------------------------------

static uint8_t combining_class(utf8proc_int32_t character) {
    return (uint8_t)utf8proc_get_property(character)->combining_class;
}

uint32_t glyph_capital(uint32_t character) {
    return (uint32_t)utf8proc_totitle((utf8proc_int32_t)character);
}

bool glyph_is_punctuation(uint32_t character) {
    utf8proc_category_t category = utf8proc_category((utf8proc_int32_t)character);
    return category >= UTF8PROC_CATEGORY_PC && category <= UTF8PROC_CATEGORY_PO;
}

struct str glyph_unless_blank(struct str text) {
    for (size_t at = 0; at < text.len;) {
        struct glyph glyph = glyph_next((struct str){text.ptr + at, text.len - at});
        bool is_invisible = glyph.character == BRAILLE_BLANK ||
                            utf8proc_get_property((utf8proc_int32_t)glyph.character)->ignorable;
        if (glyph.kind == GLYPH_BROKEN || (glyph.kind != GLYPH_SPACE && !is_invisible)) return text;
        at += glyph.len;
    }
    return (struct str){text.ptr, 0};
}

bool glyph_is_reordered(uint32_t character) {
    return combining_class((utf8proc_int32_t)character) != 0;
}

const char *glyph_unicode_version(void) {
    return utf8proc_unicode_version();
}

bool normal_is_ascii(struct str text) {
    for (size_t i = 0; i < text.len; i++)
        if ((unsigned char)text.ptr[i] >= 0x80) return false;
    return true;
}

static int append_ascii(struct str text, bool fold, struct buf *out) {
    size_t start = out->len;
    if (buf_append_str(out, text)) return -1;
    for (size_t i = start; fold && i < out->len; i++)
        if (out->data[i] >= 'A' && out->data[i] <= 'Z') out->data[i] = (char)(out->data[i] + ('a' - 'A'));
    return 0;
}

static const utf8proc_option_t options_of[] = {
    [NORMAL_COMPOSED] = UTF8PROC_COMPOSE | UTF8PROC_STABLE,
    [NORMAL_DECOMPOSED] = UTF8PROC_DECOMPOSE | UTF8PROC_STABLE,
    [NORMAL_FOLDED] = UTF8PROC_COMPOSE | UTF8PROC_STABLE | UTF8PROC_CASEFOLD,
    [NORMAL_COMPATIBLE] = UTF8PROC_COMPOSE | UTF8PROC_STABLE | UTF8PROC_COMPAT,
    [NORMAL_LOOSE] = UTF8PROC_COMPOSE | UTF8PROC_STABLE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD,
};

// Sorts marks by their combining class, and keeps the order within each class.
static void sort_marks(utf8proc_int32_t *marks, size_t count, utf8proc_int32_t *scratch) {
    size_t starts[UINT8_MAX + 2] = {0};
    for (size_t i = 0; i < count; i++) starts[combining_class(marks[i]) + 1]++;
    for (size_t i = 1; i <= UINT8_MAX; i++) starts[i] += starts[i - 1];
    for (size_t i = 0; i < count; i++) scratch[starts[combining_class(marks[i])]++] = marks[i];
    memcpy(marks, scratch, count * sizeof *marks);
}

// Writes the `count` characters that utf8proc_decompose has counted, and needs as much space again behind them.
// That function sorts marks in quadratic time, so it would need minutes for a long message that consists of marks.
static void decompose(struct str text, utf8proc_option_t options, utf8proc_int32_t *characters,
                      size_t count) {
    int boundary = 0;
    for (size_t at = 0, written = 0; at < text.len;) {
        utf8proc_int32_t character;
        at += (size_t)utf8proc_iterate((const utf8proc_uint8_t *)text.ptr + at,
                                       (utf8proc_ssize_t)(text.len - at), &character);
        written += (size_t)utf8proc_decompose_char(character, characters + written,
                                                   (utf8proc_ssize_t)(count - written), options, &boundary);
    }
    for (size_t start = 0, end; start < count; start = end + 1) {
        for (end = start; end < count && combining_class(characters[end]) != 0;) end++;
        if (end - start > 1) sort_marks(characters + start, end - start, characters + count);
    }
}

int normal_write(struct str text, enum normal_form form, struct buf *out) {
    const utf8proc_uint8_t *bytes = (const utf8proc_uint8_t *)text.ptr;
    const utf8proc_option_t options = options_of[form];
    int status = -1;
    if (normal_is_ascii(text)) return append_ascii(text, (options & UTF8PROC_CASEFOLD) != 0, out);
    utf8proc_ssize_t count = utf8proc_decompose(bytes, (utf8proc_ssize_t)text.len, NULL, 0, options);
    if (count < 0) return -1;
    size_t size = (2 * (size_t)count + 1) * sizeof(utf8proc_int32_t);
    utf8proc_int32_t *characters = malloc(size); // then, in their place, UTF-8
    if (!characters) return -1;
    decompose(text, options, characters, (size_t)count);
    count = utf8proc_reencode(characters, count, options);
    if (count >= 0) status = buf_append(out, characters, (size_t)count);
    secret_wipe(characters, size);
    free(characters);
    return status;
}
