// Recognizes a single emoji. See emoji.h.
#include "base/emoji.h"

#include "base/glyph.h"

#include <string.h>
#include <utf8proc.h>

#define JOINER         0x200du
#define KEYCAP         0x20e3u
#define EMOJI_SELECTOR 0xfe0fu // It asks for the picture of a character that also has a text form.
#define BLACK_FLAG     0x1f3f4u
#define TAG_OFFSET     0xe0000u // A tag character is an ASCII character plus this number.
#define CANCEL_TAG     0xe007fu

struct emoji_parser {
    struct str rest;
    uint32_t next; // the first character that has not been copied, or 0 at the end
    char *out;
    size_t len;
    bool too_long;
};

// --- classes of characters ---------------------------------------------------------------------------------

static const utf8proc_property_t *property_of(uint32_t character) {
    return utf8proc_get_property((utf8proc_int32_t)character);
}

// Unicode reserves the free code points of these blocks for future emoji, but utf8proc has no class for them.
static bool is_pictograph(uint32_t character) {
    const utf8proc_property_t *property = property_of(character);
    if (property->category == UTF8PROC_CATEGORY_CN) return character >= 0x1f300 && character <= 0x1faff;
    return property->boundclass == UTF8PROC_BOUNDCLASS_EXTENDED_PICTOGRAPHIC;
}

static bool is_regional_indicator(uint32_t character) {
    return property_of(character)->boundclass == UTF8PROC_BOUNDCLASS_REGIONAL_INDICATOR;
}

static bool is_skin_tone(uint32_t character) {
    return character >= 0x1f3fb && character <= 0x1f3ff;
}

static bool is_digit(uint32_t character) {
    return character >= '0' && character <= '9';
}

static bool is_tag(uint32_t character) {
    return is_digit(character - TAG_OFFSET) ||
           (character >= TAG_OFFSET + 'a' && character <= TAG_OFFSET + 'z');
}

// utf8proc lacks the property Emoji_Presentation. The pictographs that have it are the wide ones, except for six
// Japanese signs. Every new emoji has it, so nodes with tables of different ages agree.
static bool needs_selector(uint32_t pictograph) {
    const utf8proc_property_t *property = property_of(pictograph);
    if ((pictograph >= 0x3030 && pictograph <= 0x3299) || pictograph == 0x1f202 || pictograph == 0x1f237)
        return true;
    return property->category != UTF8PROC_CATEGORY_CN && property->charwidth < 2;
}

// --- parsing -----------------------------------------------------------------------------------------------

static void put(struct emoji_parser *parser, uint32_t character) {
    char bytes[GLYPH_MAX_BYTES];
    unsigned len = glyph_encode(character, bytes);
    parser->too_long |= parser->len + len > EMOJI_MAX;
    if (parser->too_long) return;
    memcpy(parser->out + parser->len, bytes, len);
    parser->len += len;
}

static void read_next(struct emoji_parser *parser) {
    parser->next = 0;
    if (parser->rest.len == 0) return;
    struct glyph glyph = glyph_next(parser->rest);
    parser->next = glyph.character;
    parser->rest = (struct str){parser->rest.ptr + glyph.len, parser->rest.len - glyph.len};
}

// Copies the next character if `wanted` is true, and drops a selector that follows it. Returns `wanted`.
static bool take_if(struct emoji_parser *parser, bool wanted) {
    if (!wanted) return false;
    put(parser, parser->next);
    read_next(parser);
    if (parser->next == EMOJI_SELECTOR) read_next(parser);
    return true;
}

static bool take_tags(struct emoji_parser *parser) {
    while (take_if(parser, is_tag(parser->next))) continue;
    return take_if(parser, parser->next == CANCEL_TAG);
}

static bool take_sequence(struct emoji_parser *parser) {
    do {
        uint32_t pictograph = parser->next;
        if (!take_if(parser, is_pictograph(pictograph))) return false;
        if (pictograph == BLACK_FLAG && is_tag(parser->next)) return take_tags(parser);
        if (!take_if(parser, is_skin_tone(parser->next)) && needs_selector(pictograph))
            put(parser, EMOJI_SELECTOR);
    } while (take_if(parser, parser->next == JOINER));
    return true;
}

static bool take_emoji(struct emoji_parser *parser) {
    if (take_if(parser, is_digit(parser->next) || parser->next == '#' || parser->next == '*')) {
        put(parser, EMOJI_SELECTOR);
        return take_if(parser, parser->next == KEYCAP);
    }
    if (take_if(parser, is_regional_indicator(parser->next)))
        return take_if(parser, is_regional_indicator(parser->next));
    return take_sequence(parser);
}

bool emoji_parse(struct str text, char emoji[EMOJI_MAX + 1]) {
    struct emoji_parser parser = {.rest = text, .out = emoji};
    if (text.len == 0 || text.len > EMOJI_MAX || memchr(text.ptr, '\0', text.len) || !text_is_utf8(text))
        return false;
    read_next(&parser);
    bool valid = take_emoji(&parser) && parser.next == 0 && !parser.too_long;
    emoji[parser.len] = '\0';
    return valid;
}
