// Normalizes column headings. See heading_name.h.
#include "lists/heading_name.h"

#include "base/buf.h"
#include "base/glyph.h"

// Returns the ASCII equivalent of a fullwidth character, as typed on Japanese and Chinese keyboards, or 0 for
// any other character.
static unsigned char narrow(const struct buf *text, size_t at) {
    const unsigned char *bytes = (const unsigned char *)text->data + at;
    if (text->len - at < 3 || bytes[0] != 0xef || (bytes[1] != 0xbc && bytes[1] != 0xbd)) return 0;
    unsigned offset = (bytes[1] - 0xbcu) * 64 + (bytes[2] & 0x3fu); // offset from U+FF00
    return offset >= 0x01 && offset <= 0x5e ? (unsigned char)(offset + 0x20) : 0;
}

static bool is_plain(unsigned char byte) {
    return byte >= 0x80 || (byte >= '0' && byte <= '9') || (byte >= 'a' && byte <= 'z');
}

// Normalizes an ASCII heading without allocating. This fast path matters when each record has its own fields,
// which takes thousands of comparisons per record.
static struct heading_name fold_ascii(struct str text) {
    struct heading_name name;
    size_t len = 0;
    for (size_t i = 0; i < text.len && len < HEADING_NAME_MAX; i++) {
        char byte = text.ptr[i];
        if (byte >= 'A' && byte <= 'Z') byte = (char)(byte - 'A' + 'a');
        if (is_plain((unsigned char)byte)) name.text[len++] = byte;
    }
    name.text[len] = '\0';
    return name;
}

struct heading_name heading_fold(struct str text) {
    if (normal_is_ascii(text)) return fold_ascii(text);
    struct heading_name name = {""};
    struct buf folded = {0};
    size_t len = 0;
    if (text_is_utf8(text) && normal_write(text, NORMAL_FOLDED, &folded) == 0) {
        for (size_t i = 0; i < folded.len && len < HEADING_NAME_MAX; i++) {
            unsigned char byte = (unsigned char)folded.data[i];
            bool blank = byte == 0xc2 && i + 1 < folded.len && (unsigned char)folded.data[i + 1] == 0xa0;
            bool quote = byte == 0xe2 && i + 2 < folded.len && (unsigned char)folded.data[i + 1] == 0x80;
            unsigned char wide = narrow(&folded, i);
            i += blank ? 1 : quote || wide ? 2 : 0; // a no-break space; typographic quotes and dashes
            if (wide) byte = wide;
            if (!blank && !quote && is_plain(byte)) name.text[len++] = (char)byte;
        }
    }
    buf_free(&folded);
    return name;
}
