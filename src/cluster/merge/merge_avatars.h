// Merges avatars and the logo after a split, by rules 1 to 3 of merge.h. An avatar that the cluster has changed since
// the split stays, and so does one whose image this node has lost. Neither is listed as a conflict.
#pragma once

#include "cluster/merge/merge.h"

// Works like merge_advise, for an AVATAR_PUT.
int merge_advise_avatar(const struct merge *merge, const struct logged *logged, struct change *change,
                        struct buf *value, struct err *err);
