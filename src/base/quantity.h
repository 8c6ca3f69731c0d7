// The grammar of the durations and sizes that people type, in both programs. It is a decimal number, optional whitespace
// and a unit in any case. "Durations and sizes" in docs/reference/configuration.md lists the units.
//
// Stored values and requests keep the narrower spelling of text_parse_size and text_parse_duration, which every release
// understands. The functions named quantity_spell_... write it.
#pragma once

#include "base/text.h"

#define QUANTITY_TEXT_SIZE 24 // fits any 64-bit number and its unit

// Both parsers round down. A result that is too large becomes UINT64_MAX, so that the caller's range check refuses it.
bool quantity_parse_size(struct str text, uint64_t *bytes);  // A whole number without a unit is in bytes.
bool quantity_parse_duration(struct str text, uint64_t *ms); // The unit is required.

// These use the largest unit that divides the number, and return `text`.
const char *quantity_spell_size(uint64_t bytes, char text[QUANTITY_TEXT_SIZE]);
const char *quantity_spell_duration(uint64_t ms, char text[QUANTITY_TEXT_SIZE]);
// Translates a duration such as "2w" for a request. Returns `typed`, which may be NULL, if it needs or has no translation.
const char *quantity_respell_duration(const char *typed, char text[QUANTITY_TEXT_SIZE]);
