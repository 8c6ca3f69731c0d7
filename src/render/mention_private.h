// The rules for reading a message's text that mention.c shares with excerpt.c.
#pragma once

#include "base/scan.h"
#include "base/script.h"
#include "render/mention.h"

#include <string.h>

#define FULLWIDTH_AT 0xff20

// A run of decoded characters.
struct span {
    const uint32_t *characters;
    size_t len;
};

static inline struct span span_part(struct span span, size_t from, size_t to) {
    return (struct span){span.characters + from, to - from};
}

// Returns a line feed outside the span, which includes the position before 0.
static inline uint32_t at(struct span span, size_t i) {
    return i < span.len ? span.characters[i] : '\n';
}

static inline bool has_prefix(struct span span, size_t i, const char *ascii, bool any_case) {
    for (; *ascii != '\0'; ascii++, i++) {
        uint32_t character = at(span, i);
        if (any_case && character >= 'A' && character <= 'Z') character += 'a' - 'A';
        if (character != (uint32_t)*ascii) return false;
    }
    return true;
}

static inline bool is_space(uint32_t character) {
    return character_class(character) == CHARACTER_SPACE;
}

static inline bool is_alphanumeric(uint32_t character) {
    return character_class(character) == CHARACTER_LETTER || character_class(character) == CHARACTER_NUMBER;
}

static inline bool is_ascii_word(uint32_t character) {
    return character == '_' || (character < 0x80 && is_alphanumeric(character));
}

static inline bool is_latin_or_number(uint32_t character) {
    return character_script(character) == SCRIPT_LATIN || character_class(character) == CHARACTER_NUMBER;
}

static inline bool is_at_sign(uint32_t character) {
    return character == '@' || character == FULLWIDTH_AT;
}

static inline bool may_start_mention(struct span text, size_t i) {
    return is_at_sign(at(text, i)) && !is_latin_or_number(at(text, i - 1));
}

// Each function returns the position after the element, or `i` if no such element starts at `i`.
size_t mention_skip_escape(struct span text, size_t i);
size_t mention_skip_code(struct span text, size_t i);
size_t mention_skip_link(struct span text, size_t i);
size_t mention_skip_code_block(struct span text, size_t i);

// Returns the word after the @ sign at the position `sign`.
struct span mention_word_after(struct span text, size_t sign);
// Sets *len to the length of the login that starts the word, or to 0. Returns -1 if the search fails.
int mention_try_word(struct mention_search *search, struct span word, size_t *len);
