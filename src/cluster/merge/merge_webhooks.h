// Merges the webhooks of an abandoned database. merge.h has the general rules.
//
//  1. A webhook that either side has deleted stays deleted.
//  2. A webhook that only the abandoned side has is created. If it is outgoing, it starts paused, because the cluster
//     may have revoked the rights of its creator.
//  3. A webhook that was paused on the abandoned side is paused. A new URL and a resumption are conflicts.
#pragma once

#include "cluster/merge/merge.h"

// Works like merge_advise.
int merge_advise_webhook(const struct merge *merge, const struct logged *logged, struct change *change,
                         struct buf *value, struct err *err);
