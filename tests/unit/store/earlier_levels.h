// Gives a change the rules that an old log has.
#pragma once

#include "wire/batch_rules.h"

// Sets the flags that a cluster node of this batch level would set.
static inline void choose_rules_of_level(struct change *change, uint8_t level) {
    batch_choose_rules(change, true);
#define CLEAR_LATER(flag, since) change->extension.flag &= level >= (since);
    CHANGE_EXTENSIONS(CLEAR_LATER)
#undef CLEAR_LATER
}
