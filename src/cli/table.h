// Prints a table with aligned columns to standard output.
#pragma once

#include "cli/say.h"

#define TABLE_COLUMNS_MAX 8

// Each line of `rows` has at most TABLE_COLUMNS_MAX cells, separated by tabs. Users' text must have passed through
// plain_append, so it has no tab, no newline, and not the two spaces that separate columns. Prints the cause unless
// it returns EXIT_DONE.
enum exits table_print(struct str rows);
