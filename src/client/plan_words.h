// Builds the error messages of the connection state machine (plan.h).
#pragma once

#include "client/plan_state.h"

// Appends to a string of `capacity` bytes. Truncated text ends in "...".
void plan_add(char *text, size_t capacity, const char *format, ...) __attribute__((format(printf, 3, 4)));
// Appends a server's error message, including any text after embedded NUL bytes.
void plan_add_words(char *text, size_t capacity, struct str words);
// Appends the number of unconfirmed messages to plan->text, unless it is 0.
void plan_add_doubt(struct plan *plan, uint64_t doubtful);
