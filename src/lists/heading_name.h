// The form in which the headings of an import file are compared.
#pragma once

#include "base/text.h"

#define HEADING_NAME_MAX 128 // bytes; a longer heading matches no column

struct heading_name {
    char text[HEADING_NAME_MAX + 1];
};

// Returns the heading's case-folded letters and digits. They are empty if it is not UTF-8, or if memory runs out.
struct heading_name heading_fold(struct str text);
