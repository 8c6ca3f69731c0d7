// Compares full names. See same_name.h.
#include "lists/same_name.h"

#include "base/glyph.h"

#include <string.h>

#define DIAERESIS  0x308
#define RING_ABOVE 0x30a

// A name is compared as case-folded letters. An ASCII capital among them is a letter that the other name may lack, so
// that "muEller" matches both "muller" and "mueller".

// These letters have no Unicode decomposition.
static const struct {
    uint32_t letter;
    const char *spelling;
} plain_letters[] = {
    {0x0e6, "ae"}, {0x0f0, "d"}, {0x0f8, "oE"}, {0x0fe, "th"}, {0x111, "dJ"},
    {0x127, "h"},  {0x131, "i"}, {0x142, "l"},  {0x153, "oe"},
};

// The marks of other scripts are vowels, or make another consonant, so they still count.
static bool is_ignored(struct glyph glyph) {
    uint32_t character = glyph.character;
    bool is_accent = character >= 0x300 && character <= 0x36f;
    bool is_apostrophe = character == '`' || (character >= 0x2b9 && character <= 0x2bf);
    return is_accent || is_apostrophe || glyph.kind != GLYPH_SHOWN || glyph_is_punctuation(character);
}

static int write_letter(struct glyph glyph, struct buf *out) {
    char bytes[GLYPH_MAX_BYTES], previous = ' ';
    if (out->len > 0) previous = out->data[out->len - 1];
    if (glyph.character == DIAERESIS && (previous == 'a' || previous == 'o' || previous == 'u'))
        return buf_append_text(out, "E");
    if (glyph.character == RING_ABOVE && previous == 'a') return buf_append_text(out, "A");
    for (size_t i = 0; i < sizeof plain_letters / sizeof *plain_letters; i++)
        if (glyph.character == plain_letters[i].letter)
            return buf_append_text(out, plain_letters[i].spelling);
    return is_ignored(glyph) ? 0 : buf_append(out, bytes, glyph_encode(glyph.character, bytes));
}

static int write_letters(struct str name, struct buf *out) {
    struct buf compatible = {0}, folded = {0}, decomposed = {0};
    int status = normal_write(name, NORMAL_COMPATIBLE, &compatible) ||
                 normal_write(buf_str(&compatible), NORMAL_FOLDED, &folded) ||
                 normal_write(buf_str(&folded), NORMAL_DECOMPOSED, &decomposed);
    for (struct str rest = buf_str(&decomposed); rest.len > 0 && status == 0;) {
        struct glyph glyph = glyph_next(rest);
        status = write_letter(glyph, out);
        rest = (struct str){rest.ptr + glyph.len, rest.len - glyph.len};
    }
    status = status || buf_append(out, "", 1);
    buf_free(&compatible);
    buf_free(&folded);
    buf_free(&decomposed);
    return status;
}

static bool is_optional(char letter) {
    return letter >= 'A' && letter <= 'Z';
}

// Returns true if the name must leave out its next letter, because the other name has no more of that letter.
static bool skips(const char *name, const char *other) {
    const char letter[] = {(char)(*name - 'A' + 'a'), '\0'};
    return is_optional(*name) && strspn(other, letter) <= strspn(name + 1, letter);
}

static bool has_same_letters(const char *one, const char *other) {
    while (*one != '\0' || *other != '\0') {
        if (skips(one, other)) {
            one++;
        } else if (skips(other, one)) {
            other++;
        } else if (*one == *other || is_optional(*one) || is_optional(*other)) {
            one++;
            other++;
        } else {
            return false;
        }
    }
    return true;
}

bool same_name(struct str one, struct str other) {
    if (str_equal(one, other)) return true;
    struct buf first = {0}, second = {0};
    bool same = one.len > 0 && other.len > 0 && write_letters(one, &first) == 0 &&
                write_letters(other, &second) == 0 && first.len > 1 &&
                has_same_letters(first.data, second.data);
    buf_free(&first);
    buf_free(&second);
    return same;
}
