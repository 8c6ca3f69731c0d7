// Compares full names. See same_name.h.
#include "lists/same_name.h"

#include "base/glyph.h"

#define DIAERESIS 0x308

// These lowercase letters have no Unicode decomposition. Each has its plain spelling, and that with umlauts written out.
static const struct {
    uint32_t letter;
    const char *spellings[2];
} plain_letters[] = {
    {0x0e6, {"ae", "ae"}}, {0x0f0, {"d", "d"}}, {0x0f8, {"o", "oe"}},
    {0x0fe, {"th", "th"}}, {0x111, {"d", "d"}}, {0x127, {"h", "h"}},
    {0x131, {"i", "i"}},   {0x142, {"l", "l"}}, {0x153, {"oe", "oe"}},
};

// The marks of other scripts are vowels, or make another consonant, so they still count.
static bool is_ignored(struct glyph glyph) {
    uint32_t character = glyph.character;
    bool is_accent = character >= 0x300 && character <= 0x36f;
    bool is_apostrophe = character == '`' || (character >= 0x2b9 && character <= 0x2bf);
    return is_accent || is_apostrophe || glyph.kind != GLYPH_SHOWN || glyph_is_punctuation(character);
}

static int write_letter(struct glyph glyph, bool writes_umlauts, struct buf *out) {
    char bytes[GLYPH_MAX_BYTES];
    if (writes_umlauts && glyph.character == DIAERESIS) return buf_append_text(out, "e");
    for (size_t i = 0; i < sizeof plain_letters / sizeof *plain_letters; i++)
        if (glyph.character == plain_letters[i].letter)
            return buf_append_text(out, plain_letters[i].spellings[writes_umlauts]);
    return is_ignored(glyph) ? 0 : buf_append(out, bytes, glyph_encode(glyph.character, bytes));
}

static int write_letters(struct str name, bool writes_umlauts, struct buf *out) {
    struct buf compatible = {0}, folded = {0}, decomposed = {0};
    int status = normal_write(name, NORMAL_COMPATIBLE, &compatible) ||
                 normal_write(buf_str(&compatible), NORMAL_FOLDED, &folded) ||
                 normal_write(buf_str(&folded), NORMAL_DECOMPOSED, &decomposed);
    for (struct str rest = buf_str(&decomposed); rest.len > 0 && status == 0;) {
        struct glyph glyph = glyph_next(rest);
        status = write_letter(glyph, writes_umlauts, out);
        rest = (struct str){rest.ptr + glyph.len, rest.len - glyph.len};
    }
    buf_free(&compatible);
    buf_free(&folded);
    buf_free(&decomposed);
    return status;
}

static bool has_same_letters(struct str one, struct str other, bool writes_umlauts) {
    struct buf first = {0}, second = {0};
    bool same = write_letters(one, writes_umlauts, &first) == 0 &&
                write_letters(other, writes_umlauts, &second) == 0 && first.len > 0 &&
                str_equal(buf_str(&first), buf_str(&second));
    buf_free(&first);
    buf_free(&second);
    return same;
}

bool same_name(struct str one, struct str other) {
    if (str_equal(one, other)) return true;
    return one.len > 0 && other.len > 0 &&
           (has_same_letters(one, other, false) || has_same_letters(one, other, true));
}
