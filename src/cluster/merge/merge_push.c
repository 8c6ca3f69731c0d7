// Repeats the removals of push subscriptions. See merge_push.h.
#include "cluster/merge/merge_push.h"

#include "store/signin/push_subscriptions.h"

#define STEP_ROWS 2000u

int merge_push_step(const struct merge *merge, uint64_t *position, merge_emit *emit, void *context,
                    struct err *err) {
    for (unsigned rows = 0; rows < STEP_ROWS; rows++) {
        struct change change = {.kind = CHANGE_PUSH_REMOVE};
        struct push_subscription subscription;
        int found = store_push_next_removed(merge->had, position, &change.uuid, err);
        if (found != 1) return found;
        found = store_push_subscription(merge->has, &change.uuid, &subscription, err);
        if (found < 0) return -1;
        if (found == 1 && !emit(&change, context)) break;
    }
    return 1;
}
