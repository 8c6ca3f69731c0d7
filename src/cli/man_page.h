// Generates the reference part of herald(1). The program tests/unit/daemon/manual.c writes it into that page.
#pragma once

#include "cli/options.h"

extern const char *const man_option_details[CLI_OPTION_COUNT]; // NULL if the option's help is complete

// Appends the sections COMMANDS and OPTIONS, in mdoc.
void man_page_reference(struct buf *out);
