// Collects the refusals of a list of users, and prints each piece of advice once, followed by one line for each user.
// lists/line_remedy.h describes the lines of such a refusal.
#pragma once

#include "base/text.h"

#include <stdint.h>

struct advice; // a list, which is empty if it is NULL

// Keeps the refusal of a line of the file. Returns false if it has no advice or if memory runs out, so that the caller
// prints it.
bool advice_add(struct advice **list, uint64_t line, struct str refusal);
// Prints the refusals, and empties the list. `file` precedes each line number, and may be NULL.
void advice_say(struct advice **list, const char *file);
