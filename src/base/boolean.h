// The spellings of yes and no that options, flags and settings accept.
#pragma once

#include "base/text.h"

enum boolean { BOOLEAN_INVALID, BOOLEAN_NO, BOOLEAN_YES };

// Accepts yes, true, on, enabled and 1, and their opposites, in any case.
enum boolean boolean_parse(struct str text);
