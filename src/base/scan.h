// Helpers for parsers that walk through a slice of text. They are inline, because they run for each character.
#pragma once

#include "base/text.h"

#include <string.h>

// Returns false for NUL.
static inline bool character_is_in(uint32_t character, const char *ascii) {
    return character > 0 && character < 0x80 && strchr(ascii, (int)character) != NULL;
}

// Drops the first `count` bytes, which must exist.
static inline struct str str_skip(struct str text, size_t count) {
    return (struct str){text.ptr + count, text.len - count};
}

// Drops the listed characters from both ends.
static inline struct str str_trim(struct str text, const char *ascii) {
    while (text.len > 0 && character_is_in((unsigned char)text.ptr[0], ascii)) text = str_skip(text, 1);
    while (text.len > 0 && character_is_in((unsigned char)text.ptr[text.len - 1], ascii)) text.len--;
    return text;
}
