// Marks the English texts that src/languages translates, so that scripts/translations and lint find them.
//
// The mark itself translates nothing. The API sends a marked refusal in English, and the web UI looks it up.
#pragma once

#include "base/err.h"

#include <stdint.h>

// The argument must be a whole text of string literals, with placeholders such as {name} and no printf formats.
#define TRANSLATABLE(text) text

// Like err_set, for a marked sentence with exactly one placeholder, which `number` replaces.
int translatable_error(struct err *err, enum err_code code, const char *sentence, uint64_t number);
