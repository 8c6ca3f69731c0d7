// Matches room messages against a search. See message_search.h.
#include "store/messages/message_search.h"

#include "base/glyph.h"
#include "base/uninitialized.h"
#include "store/directory/directory.h"
#include "wire/activity_fields.h"

#include <stdlib.h>
#include <string.h>

// Nearly every message has some of these fields, and users do not see their values.
static const char ignored_fields[] =
    "authenticated_user type verb objectType @context mediaType id published updated inReplyTo";

// Ranges of characters, in ascending order, that a search treats as another text. `fold` in
// src/web/chat/chat_people.js has the same rules. They cannot go into search_fold, because the stored index of
// accounts depends on its output. A change here or in is_hidden needs a new SIGNATURE_VERSION.
static const struct {
    uint32_t first, last;
    const char *text;
} equivalents[] = {
    {0xab, 0xab, "\""},
    {0xb4, 0xb4, "'"},
    {0xbb, 0xbb, "\""},
    {0x2bb, 0x2bc, "'"},
    // Hebrew: vowel points, cantillation marks and punctuation
    {0x591, 0x5bd, ""},
    {0x5be, 0x5be, "-"},
    {0x5bf, 0x5bf, ""},
    {0x5c1, 0x5c2, ""},
    {0x5c4, 0x5c5, ""},
    {0x5c7, 0x5c7, ""},
    {0x5f3, 0x5f3, "'"},
    {0x5f4, 0x5f4, "\""},
    // Arabic: vowel marks, the tatweel, and letters that keyboards and writers interchange
    {0x610, 0x61a, ""},
    {0x61c, 0x61c, ""},
    {0x629, 0x629, "\u0647"},
    {0x640, 0x640, ""},
    {0x649, 0x649, "\u064a"},
    {0x64b, 0x65f, ""},
    {0x670, 0x670, ""},
    {0x671, 0x671, "\u0627"},
    {0x6a9, 0x6a9, "\u0643"},
    {0x6cc, 0x6cc, "\u064a"},
    // Joiners, direction marks, typographic punctuation and variation selectors
    {0x200c, 0x200f, ""},
    {0x2010, 0x2015, "-"},
    {0x2018, 0x201b, "'"},
    {0x201c, 0x201f, "\""},
    {0x2026, 0x2026, "..."},
    {0x2212, 0x2212, "-"},
    {0x300c, 0x300f, "\""},
    {0xfe00, 0xfe0f, ""},
};

static int append_equivalent(uint32_t character, struct str bytes, struct buf *out) {
    char ascii = 0;
    if (character >= 0x660 && character <= 0x669) ascii = (char)(character - 0x660 + '0'); // Arabic digits
    if (character >= 0x6f0 && character <= 0x6f9) ascii = (char)(character - 0x6f0 + '0'); // Persian digits
    if (ascii) return buf_append(out, &ascii, 1);
    for (size_t i = 0; i < sizeof equivalents / sizeof *equivalents && character >= equivalents[i].first; i++)
        if (character <= equivalents[i].last) return buf_append_text(out, equivalents[i].text);
    return buf_append_str(out, bytes);
}

// --- folding -------------------------------------------------------------------------------------------------

// Appends the folded text, in which each run of whitespace is one space. This function defines the result.
static int fold_whole(struct str text, struct buf *scratch, struct buf *out) {
    size_t kept = out->len;
    int rc = search_fold(text, out);
    if (rc == 0 && !normal_is_ascii(text) && out->len > kept) {
        buf_truncate(scratch, 0);
        rc = buf_append(scratch, out->data + kept, out->len - kept);
        buf_truncate(out, kept);
        for (struct str rest = buf_str(scratch); rc == 0 && rest.len > 0;) {
            struct glyph glyph = glyph_next(rest);
            rc = append_equivalent(glyph.character, (struct str){rest.ptr, glyph.len}, out);
            rest = (struct str){rest.ptr + glyph.len, rest.len - glyph.len};
        }
    }
    for (size_t i = kept; i < out->len; i++)
        if (out->data[i] != ' ' || kept == 0 || out->data[kept - 1] != ' ') out->data[kept++] = out->data[i];
    buf_truncate(out, kept);
    return rc;
}

// Unicode normalization takes ten times as long as the rest of indexing a message, so the result for each character
// is cached. A character's result depends on its neighbours only where two marks meet, which may be reordered.
#define CACHED_CHARACTERS 16384
#define FOLDED_MAX        9      // bytes; a Hangul syllable becomes three letters
#define HANGUL_O_YAE      0x11a7 // Some versions of utf8proc drop this letter after a syllable.

struct folded {
    uint32_t source; // the character's UTF-8 bytes, or 0 in an unused slot
    uint8_t len;     // It is above FOLDED_MAX if the character needs fold_whole.
    bool starts_with_mark, ends_with_mark;
    char bytes[FOLDED_MAX];
};

static int fill_slot(struct message_search *search, struct str character, struct folded *slot) {
    struct buf text = {0};
    int rc = fold_whole(character, &search->scratch, &text);
    *slot = (struct folded){.len = FOLDED_MAX + 1};
    if (rc == 0 && text.len <= FOLDED_MAX && glyph_next(character).character != HANGUL_O_YAE) {
        slot->len = (uint8_t)text.len;
        if (text.len > 0) memcpy(slot->bytes, text.data, text.len);
        for (size_t at = 0; at < text.len;) {
            struct glyph glyph = glyph_next((struct str){text.data + at, text.len - at});
            slot->ends_with_mark = glyph_is_reordered(glyph.character);
            if (at == 0) slot->starts_with_mark = slot->ends_with_mark;
            at += glyph.len;
        }
    }
    buf_free(&text);
    return rc;
}

// Takes a character that is not ASCII from the start of `rest`. Returns NULL if the text needs fold_whole.
static const struct folded *take_folded(struct message_search *search, struct str *rest) {
    uint8_t lead = (uint8_t)*rest->ptr;
    struct str character = {rest->ptr, lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : 2};
    uint32_t source = 0, place = 0;
    if (!search->cache) search->cache = calloc(CACHED_CHARACTERS, sizeof *search->cache);
    if (!search->cache || character.len > rest->len) return NULL;
    for (size_t i = 0; i < character.len; i++) {
        source = source << 8 | (uint8_t)character.ptr[i];
        place = place << 6 | (source & 0x3f);
    }
    struct folded *slot = &search->cache[place % CACHED_CHARACTERS];
    if (slot->source != source && fill_slot(search, character, slot) != 0) return NULL;
    slot->source = source;
    *rest = (struct str){rest->ptr + character.len, rest->len - character.len};
    return slot->len <= FOLDED_MAX ? slot : NULL;
}

// Takes the ASCII characters from the start of `rest`, and returns the new end of the folded text.
static char *take_ascii(struct str *rest, char *to, bool after_space) {
    const char *from = rest->ptr, *end = from + rest->len;
    for (; from < end && (uint8_t)*from < 0x80; from++) {
        uint8_t byte = (uint8_t)*from;
        if (byte < ' ' || byte == 0x7f) {
            if (byte < '\t' || byte > '\r') continue;
            byte = ' ';
        }
        *to = (char)(byte | ((uint8_t)(byte - 'A') < 26) << 5);
        to += !(after_space & (byte == ' '));
        after_space = byte == ' ';
    }
    *rest = (struct str){from, (size_t)(end - from)};
    return to;
}

// Has the same result as fold_whole.
static int append_folded(struct message_search *search, struct str text, struct buf *out) {
    size_t start = out->len;
    bool after_mark = false;
    for (struct str rest = text; rest.len > 0;) {
        if (out->cap - out->len < rest.len + FOLDED_MAX && buf_reserve(out, rest.len + FOLDED_MAX) != 0)
            return -1;
        char *to = out->data + out->len;
        bool after_space = out->len > 0 && to[-1] == ' ';
        if ((uint8_t)*rest.ptr < 0x80) {
            out->len = (size_t)(take_ascii(&rest, to, after_space) - out->data);
            after_mark = false;
            continue;
        }
        const struct folded *folded = take_folded(search, &rest);
        if (!folded || (after_mark && folded->starts_with_mark)) {
            buf_truncate(out, start);
            return fold_whole(text, &search->scratch, out);
        }
        if (folded->len == 0 || (after_space && folded->bytes[0] == ' ')) continue;
        memcpy(to, folded->bytes, FOLDED_MAX);
        out->len += folded->len;
        after_mark = folded->ends_with_mark;
    }
    return 0;
}

// --- matching ------------------------------------------------------------------------------------------------

int message_search_init(struct message_search *search, struct str query) {
    *search = (struct message_search){.parser = parser_open(STORED_MESSAGE_MAX, PARSER_DEPTH_MAX)};
    if (!search->parser || fold_whole(query, &search->scratch, &search->words) != 0) return -1;
    probe_init(&search->probe, buf_str(&search->words));
    return 0;
}

void message_search_fini(struct message_search *search) {
    if (search->parser) parser_close(search->parser);
    buf_free(&search->words);
    buf_free(&search->text);
    buf_free(&search->fields);
    buf_free(&search->scratch);
    free(search->cache);
    *search = (struct message_search){0};
}

// Returns whether the current value of a walk is technical, or a reference that clients add: the path of an uploaded
// file, the tag that notifies the author of a quoted message, or the sender's username as the actor.
static bool is_hidden(struct str sender, const struct value_walk *walk, const struct value *value) {
    struct str field = value_kind(walk->whole) == VALUE_OBJECT ? walk->name : STR("");
    if (field.len > 0 && text_has(ignored_fields, field)) return true;
    if (str_equal(field, STR("url"))) return str_starts_with(value_text(value), "/v1/files/");
    if (value_kind(value) != VALUE_OBJECT) return false;
    if (str_equal(field, STR("actor")))
        return sender.len > 0 && str_equal(value_member_text(value, "name"), sender);
    return !str_equal(field, STR("object")) && str_equal(value_member_text(value, "type"), STR("Mention"));
}

// An older signature that includes the colour of a card still rules out no match.
static bool is_card_color(const struct value_walk *stack, size_t depth) {
    return depth >= 3 && str_equal(stack[depth - 1].name, STR("color")) &&
           str_equal(stack[depth - 3].name, STR("cards"));
}

// Appends every string within a value, each followed by a line break, which no phrase contains. The parser limits the depth.
// With `shows_fields`, it skips the strings that collect_fields appends.
static int collect_text(struct message_search *search, const struct value *root, bool shows_fields) {
    struct buf *text = &search->text;
    struct str sender = value_member_text(root, "authenticated_user");
    UNINITIALIZED struct value_walk stack[PARSER_DEPTH_MAX + 1];
    size_t depth = 0;
    stack[depth++] = value_walk(root);
    while (depth > 0) {
        struct value_walk *walk = &stack[depth - 1];
        const struct value *value = value_next(walk);
        enum value_kind kind = value_kind(value);
        if (!value)
            depth--;
        else if (is_hidden(sender, walk, value) || is_card_color(stack, depth))
            continue;
        else if ((kind == VALUE_ARRAY || kind == VALUE_OBJECT) && depth <= PARSER_DEPTH_MAX)
            stack[depth++] = value_walk(value);
        else if (kind == VALUE_TEXT && (!shows_fields || activity_fields_omit(stack[0].name, depth)) &&
                 (append_folded(search, value_text(value), text) != 0 || buf_append_text(text, "\n") != 0))
            return -1;
    }
    return 0;
}

// Users also see the type, the field names and the numbers of a message that is shown as its fields.
static int collect_fields(struct message_search *search, const struct value *root) {
    struct buf *fields = &search->fields;
    buf_truncate(fields, 0);
    if (buf_append_text(fields, "[") != 0 || buf_append_str(fields, value_member_text(root, "type")) != 0 ||
        buf_append_text(fields, "] ") != 0 || activity_write_fields(root, fields) != 0)
        return -1;
    return append_folded(search, buf_str(fields), &search->text);
}

static bool contains(struct str text, struct str part) {
    return text.len >= part.len && memmem(text.ptr, text.len, part.ptr, part.len) != NULL;
}

static bool contains_words(struct str text, struct str query) {
    for (struct str word; search_next_word(&query, &word);)
        if (!contains(text, word)) return false;
    return true;
}

// A quote at the start of a word opens a phrase, which ends at the next quote or with the query. Quotes are ordinary
// characters in a query that has nothing else.
static bool contains_phrases(struct str text, struct str query) {
    const struct str whole = query;
    bool found = false;
    for (struct str term; search_next_word(&query, &term);) {
        if (*term.ptr == '"') {
            const char *start = term.ptr + 1, *end = query.ptr + query.len;
            const char *quote = memchr(start, '"', (size_t)(end - start));
            term = (struct str){start, (size_t)((quote ? quote : end) - start)};
            query = quote ? (struct str){quote + 1, (size_t)(end - quote - 1)} : (struct str){end, 0};
            if (term.len > 0 && *term.ptr == ' ') term = (struct str){term.ptr + 1, term.len - 1};
            if (term.len > 0 && term.ptr[term.len - 1] == ' ') term.len--;
        }
        if (term.len > 0 && !contains(text, term)) return false;
        found |= term.len > 0;
    }
    return found || contains_words(text, whole);
}

int message_search_text(struct message_search *search, struct str activity, struct str *text) {
    struct err err;
    const struct value *root = value_read(search->parser, activity, &err);
    int rc = root ? 1 : err.code == ERR_MEMORY ? -1 : 0;
    bool shows_fields = root && activity_shows_fields(root);
    buf_truncate(&search->text, 0);
    if (root && collect_text(search, root, shows_fields) != 0) rc = -1;
    if (rc == 1 && shows_fields && collect_fields(search, root) != 0) rc = -1;
    parser_forget(search->parser); // A parsed message can take ten times its size.
    *text = buf_str(&search->text);
    return rc;
}

int message_search_matches(struct message_search *search, struct str activity) {
    struct str text, query = buf_str(&search->words);
    int valid = message_search_text(search, activity, &text);
    return valid == 1 ? contains_phrases(text, query) : valid;
}
