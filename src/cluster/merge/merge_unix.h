// The rules for merging Unix accounts and groups after a split. merge.h has the general rules.
//
//  1. An assignment of the abandoned side is a conflict, because the cluster may have given the same name or number to
//     another owner. Its values become reserved for their owner, since hosts may already have files with them.
//  2. A deletion on the abandoned side applies.
#pragma once

#include "cluster/merge/merge.h"

// Like merge_advise, for the kinds of FAMILY_UNIX.
int merge_advise_unix(const struct merge *merge, const struct logged *logged, struct change *change,
                      struct buf *value, struct err *err);
