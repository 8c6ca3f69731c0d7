// The grammar of the durations and sizes that people type, in both programs. It is a decimal number, optional whitespace
// and a unit in any case. "Durations and sizes" in docs/reference/configuration.md lists the units.
//
// Stored values keep the narrower spelling of text_parse_size and text_parse_duration, which every release understands.
// The functions named quantity_spell_... write it.
#pragma once

#include "base/text.h"

#define QUANTITY_TEXT_SIZE 24 // fits any 64-bit number and its unit

// Both parsers round down. A result that is too large becomes UINT64_MAX, so that the caller's range check refuses it.
bool quantity_parse_size(struct str text, uint64_t *bytes); // A whole number without a unit is in bytes.
// Only 0 needs no unit. A capital M is refused, because other programs read it as months.
bool quantity_parse_duration(struct str text, uint64_t *ms);
bool quantity_parse_duration_within(struct str text, uint64_t least_ms, uint64_t most_ms, uint64_t *ms);
// Returns the end for the refusal of `text`: "; " and the spellings to use if it has no unit or means months, or else "".
const char *quantity_duration_hint(struct str text);

// These use the largest unit that divides the number, and return `text`.
const char *quantity_spell_size(uint64_t bytes, char text[QUANTITY_TEXT_SIZE]);
const char *quantity_spell_duration(uint64_t ms, char text[QUANTITY_TEXT_SIZE]);
