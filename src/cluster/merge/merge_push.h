// Merges push subscriptions, which bypass the change log.
//
// A subscription that the abandoned side removed, for example by a sign-out, is removed from the cluster too. Like
// sessions, new subscriptions are not merged. The web UI subscribes again at its next start.
#pragma once

#include "cluster/merge/merge.h"
#include "cluster/merge/merge_messages.h"

// Works like message_merge_step. *position starts at 0.
int merge_push_step(const struct merge *merge, uint64_t *position, merge_emit *emit, void *context,
                    struct err *err);
