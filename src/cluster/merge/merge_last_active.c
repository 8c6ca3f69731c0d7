// Repeats the uses that only the abandoned side has recorded. See merge_last_active.h.
#include "cluster/merge/merge_last_active.h"

#include "base/clock.h"
#include "store/directory/last_active.h"

int merge_last_active_step(struct store *had, struct store *has, uint64_t *position, merge_emit *emit,
                           void *context, struct err *err) {
    struct buf value = {0};
    struct coder coder = {.out = &value};
    struct account_use use;
    int more = 1;
    for (unsigned rows = 0; rows < ACCOUNT_USES_MAX && more == 1; rows++) {
        more = store_next_use(had, position, &use, err);
        int is_news = more == 1 ? store_use_is_news(has, &use, clock_wall_ms(), err) : 0;
        if (is_news == 1) account_use_code(&coder, &use);
        if (is_news < 0) more = -1;
    }
    if (coder.status != 0) more = err_set(err, ERR_MEMORY, "out of memory");
    const struct change change = {
        .kind = CHANGE_LAST_ACTIVE, .at_ms = clock_wall_ms(), .value = buf_str(&value)};
    if (more >= 0 && value.len > 0) (void)emit(&change, context);
    buf_free(&value);
    return more;
}
