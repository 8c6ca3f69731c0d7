// The Unicode properties that decide where a word ends: a character's general category and its script.
#pragma once

#include <stdint.h>

enum character_class {
    CHARACTER_OTHER,
    CHARACTER_LETTER,
    CHARACTER_NUMBER,
    CHARACTER_MARK,
    CHARACTER_DASH,
    CHARACTER_PUNCTUATION, // other than a dash
    CHARACTER_SPACE,       // what `\s` matches in JavaScript
};
enum character_class character_class(uint32_t character);

enum script {
    SCRIPT_OTHER,
    SCRIPT_LATIN,
    // The scripts from here on put no space before the next word or particle.
    SCRIPT_HAN,
    SCRIPT_HIRAGANA,
    SCRIPT_KATAKANA,
    SCRIPT_HANGUL,
    SCRIPT_THAI,
    SCRIPT_LAO,
    SCRIPT_KHMER,
    SCRIPT_MYANMAR,
};
// utf8proc has no script property, so this goes by blocks. It is exact for the letters of modern text.
enum script character_script(uint32_t character);
