// Computes and tests the signatures of texts. See signature.h.
#include "store/messages/signature.h"

#include <endian.h>
#include <string.h>

#define SHORT_TEXT     256    // Beyond this many bytes, many n-grams are repeats.
#define FIRST_SYMBOL   0x2000 // From here on, one character can be a word.
#define CHARACTER_BITS 21
#define GRAMS_MAX      3 // that end with one character
#define RARE_WEIGHT    3 // The pairs of a rare character need as much space as this many bytes of text.

// --- n-grams -------------------------------------------------------------------------------------------------

struct gram_reader {
    const uint8_t *at, *end;
    uint64_t window; // The last three characters of the word. It has zeros before the word's start.
    bool after_rare;
};

static uint64_t last_characters(uint64_t window, unsigned count) {
    return window & ((UINT64_C(1) << (count * CHARACTER_BITS)) - 1);
}

static struct gram gram_of(uint64_t characters) {
    uint64_t hash = characters * UINT64_C(0x9e3779b97f4a7c15);
    hash = (hash ^ (hash >> 32)) * UINT64_C(0xd6e8feb86659fd93);
    uint32_t bits =
        1u << (hash >> 59) | 1u << (hash >> 54 & 31) | 1u << (hash >> 49 & 31) | 1u << (hash >> 44 & 31);
    return (struct gram){.place = (uint32_t)(hash >> 12), .bits = bits};
}

static inline uint32_t read_character(struct gram_reader *reader) {
    uint32_t character = *reader->at++;
    if (character < 0x80) return character;
    unsigned more = character >= 0xf0 ? 3 : character >= 0xe0 ? 2 : 1;
    character &= 0x3fu >> more;
    for (; more > 0 && reader->at < reader->end; more--) character = character << 6 | (*reader->at++ & 0x3fu);
    return character;
}

// It covers every byte, although only ASCII characters are rare.
static const bool is_rare[256] = {
    ['0'] = 1, ['1'] = 1, ['2'] = 1, ['3'] = 1, ['4'] = 1, ['5'] = 1, ['6'] = 1, ['7'] = 1, ['8'] = 1,
    ['9'] = 1, ['j'] = 1, ['q'] = 1, ['x'] = 1, ['z'] = 1, ['#'] = 1, ['&'] = 1, ['+'] = 1, ['@'] = 1};

// Reads one character, and returns the number of n-grams that end with it. A quote separates words like a space,
// because a query may use it to mark a phrase.
static inline unsigned read_grams(struct gram_reader *reader, struct gram grams[GRAMS_MAX]) {
    uint32_t character = read_character(reader);
    bool separates = character <= ' ' || character == '"';
    reader->window = separates ? 0 : last_characters(reader->window << CHARACTER_BITS | character, 3);
    uint64_t pair = last_characters(reader->window, 2);
    bool has_rare = reader->after_rare;
    reader->after_rare = character < sizeof is_rare && is_rare[character];
    if (character < FIRST_SYMBOL) {
        grams[0] = gram_of(reader->window);
        if (!(has_rare | reader->after_rare) || pair <= character) return reader->window != pair;
        // A query may have only this pair, and four bits would pass too many messages.
        grams[1] = gram_of(pair);
        grams[2] = gram_of(~pair);
        return 3;
    }
    grams[0] = gram_of(character);
    grams[1] = gram_of(pair);
    return pair == character ? 1 : 2;
}

static struct gram_reader reader_of(struct str text) {
    const uint8_t *start = (const uint8_t *)(text.len > 0 ? text.ptr : "");
    return (struct gram_reader){.at = start, .end = start + text.len};
}

// --- signatures ----------------------------------------------------------------------------------------------
// The bits of an n-gram lie within four consecutive bytes, so one load tests them all.

// Each size shuffles the places differently. Otherwise a rare n-gram next to a frequent one would often pass.
static size_t offset_of(struct gram gram, size_t size) {
    uint32_t place = gram.place * (2 * (uint32_t)size + 1);
    return (size_t)((uint64_t)place * (size - (SIGNATURE_MIN - 1)) >> 32);
}

static uint32_t load(const uint8_t *bytes) {
    uint32_t bits;
    memcpy(&bits, bytes, sizeof bits);
    return le32toh(bits);
}

static void set_bits(uint8_t *bytes, uint32_t bits) {
    bits = htole32(load(bytes) | bits);
    memcpy(bytes, &bits, sizeof bits);
}

size_t signature_size(size_t len) {
    size_t size = SIGNATURE_MIN + (len <= SHORT_TEXT ? len / 2 : (SHORT_TEXT + len) / 4);
    return size < SIGNATURE_MAX ? size : SIGNATURE_MAX;
}

size_t signature_size_of(struct str text) {
    size_t rare = 0;
    for (size_t i = 0; i < text.len; i++) rare += is_rare[(uint8_t)text.ptr[i]];
    return signature_size(text.len + RARE_WEIGHT * rare);
}

void signature_write(struct str text, uint8_t *signature) {
    size_t size = signature_size_of(text);
    struct gram grams[GRAMS_MAX];
    memset(signature, 0, size);
    for (struct gram_reader reader = reader_of(text); reader.at < reader.end;) {
        unsigned count = read_grams(&reader, grams);
        // The ends of words are unpredictable, so setting no bits is faster than a branch.
        set_bits(signature + offset_of(grams[0], size), grams[0].bits & -(uint32_t)(count > 0));
        if (count > 1) set_bits(signature + offset_of(grams[1], size), grams[1].bits);
        if (count > 2) set_bits(signature + offset_of(grams[2], size), grams[2].bits);
    }
}

void probe_init(struct probe *probe, struct str query) {
    struct gram grams[GRAMS_MAX];
    *probe = (struct probe){0};
    for (struct gram_reader reader = reader_of(query); reader.at < reader.end;)
        for (unsigned count = read_grams(&reader, grams); count > 0 && probe->count < PROBE_GRAMS;)
            probe->grams[probe->count++] = grams[--count];
}

static bool has_grams(const struct probe *probe, const uint8_t *signature, size_t size) {
    for (const struct gram *gram = probe->grams; gram < probe->grams + probe->count; gram++)
        if ((load(signature + offset_of(*gram, size)) & gram->bits) != gram->bits) return false;
    return true;
}

bool probe_passes(const struct probe *probe, const uint8_t *signature, size_t size) {
    while (probe != NULL && !has_grams(probe, signature, size)) probe = probe->alternative;
    return probe != NULL;
}
