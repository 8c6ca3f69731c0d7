// Applies the user attributes (wire/user_attributes.h) that a CREATE or a MODIFY carries. Only `store` includes this file.
#pragma once

#include "store/store.h"

// Returns true if the change names an attribute that only admins may change.
bool attributes_need_admin(const struct change *change);

// Updates `account`, which already has the other fields of the change. `renamed` says that its full name has changed.
//   - A new full name removes the stored parts of the name, unless the change names one of them.
//   - An account that has a part of the name, but no full name, gets a full name from its parts.
// Returns the CHANGE_SETS_... bits of the attributes that the change names or removes, and of such a new full name. For
// an account and a change without attributes, it changes nothing and returns 0, so changes from old logs keep their effect.
unsigned attributes_apply(const struct change *change, bool renamed, struct account *account);

// Writes the rows in which the list `after` differs from `before`. Returns -1 on error.
int attributes_write(struct store *store, uint64_t account, const char *before, const char *after,
                     struct err *err);
