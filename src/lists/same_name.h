// Decides whether two full names are spellings of one name, so that a correction does not suggest another person.
#pragma once

#include "base/text.h"

// Ignores case, spacing, punctuation, the Unicode form, and the accents of Latin, Greek and Cyrillic letters. A
// letter also equals its usual transcription, as in Müller and Mueller, or Håland and Haaland. Returns false for different texts if out of memory.
bool same_name(struct str one, struct str other);
