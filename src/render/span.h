// A text as decoded characters, and the classes of characters that the rules for messages use.
#pragma once

#include "base/scan.h"
#include "base/script.h"

#define FULLWIDTH_AT 0xff20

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

// Returns the position of the next line feed, or the length of the span.
static inline size_t end_of_line(struct span span, size_t i) {
    while (at(span, i) != '\n') i++;
    return i;
}

// Returns the position after the repetitions of the character at `i`.
static inline size_t end_of_run(struct span span, size_t i) {
    size_t end = i + 1;
    while (end < span.len && at(span, end) == at(span, i)) end++;
    return end;
}

static inline bool is_space(uint32_t character) {
    return character_class(character) == CHARACTER_SPACE;
}

static inline bool is_alphanumeric(uint32_t character) {
    return character_class(character) == CHARACTER_LETTER || character_class(character) == CHARACTER_NUMBER;
}

static inline bool is_ascii_alphanumeric(uint32_t character) {
    return (character | 0x20) - 'a' < 26 || character - '0' < 10;
}

static inline bool is_ascii_word(uint32_t character) {
    return character == '_' || is_ascii_alphanumeric(character);
}

static inline bool is_latin_or_number(uint32_t character) {
    return character_script(character) == SCRIPT_LATIN || character_class(character) == CHARACTER_NUMBER;
}

static inline bool is_at_sign(uint32_t character) {
    return character == '@' || character == FULLWIDTH_AT;
}
