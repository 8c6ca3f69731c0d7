// The names that no new or renamed group can take. Routes, lists and site files check them before they propose a change,
// because groups of earlier releases may have these names.
#pragma once

#include "wire/change.h"
#include "wire/message_change.h"

#include <string.h>

#define GROUP_NAME_RESERVED "this name is reserved for the room of all users; choose another name"

// `name` comes from group_name_parse.
static inline bool group_name_is_reserved(const struct login *name) {
    return strcmp(name->fold, GENERAL_ALIAS) == 0 || strcmp(name->fold, "general") == 0;
}
