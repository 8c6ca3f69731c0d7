// Shortens the loops of random and exhaustive tests. The stage `unit` of scripts/test sets HERALD_BRIEF. The
// stage `long`, and a program that is started by hand, run every repetition.
#pragma once

#include <stdlib.h>

// Returns the step of a loop over all positions.
static inline unsigned repetition_step(void) {
    return getenv("HERALD_BRIEF") != NULL ? 5 : 1;
}

// Returns how many of `all` rounds or seeds to run, which is at least one.
static inline unsigned repetitions(unsigned all) {
    return (all + repetition_step() - 1) / repetition_step();
}
