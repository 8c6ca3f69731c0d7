// Implements order.h for a single server: it holds one batch of changes at a time and delivers it
// immediately.
#include "cluster/log/order.h"

#include "base/clock.h"

#include <assert.h>
#include <stdlib.h>

struct alone {
    struct order order;
    struct batch *batch; // NULL when ready for the next batch
    bool given;
};

static bool ready(const struct order *order) {
    return !((const struct alone *)order)->batch;
}

static void append(struct order *order, struct batch *batch) {
    struct alone *alone = (struct alone *)order;
    assert(!alone->batch);
    alone->batch = batch;
    alone->given = false;
}

static enum order_news next(struct order *order, struct ordered *ordered) {
    struct alone *alone = (struct alone *)order;
    if (!alone->batch || alone->given) return ORDER_NOTHING;
    alone->given = true;
    *ordered = (struct ordered){.own = alone->batch};
    return ORDER_BATCH;
}

static struct batch *applied(struct order *order) {
    struct alone *alone = (struct alone *)order;
    struct batch *batch = alone->given ? alone->batch : NULL;
    if (batch) alone->batch = NULL;
    return batch;
}

static int resume(struct order *order, struct store *store, struct err *err) {
    (void)store, (void)err;
    ((struct alone *)order)->given = false;
    return 0;
}

static bool withdraw(struct order *order, struct batch *batch) {
    struct alone *alone = (struct alone *)order;
    assert(alone->batch == batch);
    alone->batch = NULL;
    return true;
}

static uint64_t step(struct order *order, uint64_t now_ms) {
    const struct alone *alone = (const struct alone *)order;
    return alone->batch && !alone->given ? now_ms : UINT64_MAX; // no event announces a batch
}

static void close_alone(struct order *order) {
    struct alone *alone = (struct alone *)order;
    batch_free(alone->batch);
    free(alone);
}

static int begin(struct store *store, const char *identity, bool anew, struct err *err) {
    struct store_journal journal = {0};
    (void)str_copy(str_of(identity), journal.identity, sizeof journal.identity);
    if (store_begin(store, err) != 0) return -1;
    if ((!anew || store_epoch_begin(store, clock_wall_ms(), err) == 0) &&
        store_journal_begin(store, &journal, err) == 0 && store_commit(store, err) == 0)
        return 0;
    store_rollback(store);
    return -1;
}

int order_begin(struct store *store, const char *identity, bool anew, struct err *err) {
    struct store_journal before;
    if (store_journal(store, &before, err) != 0) return -1;
    return begin(store, identity, anew || before.identity[0], err);
}

int order_leave_journal(struct store *store, struct err *err) {
    struct store_journal before;
    if (store_journal(store, &before, err) != 0) return -1;
    return before.identity[0] ? begin(store, "", true, err) : 0;
}

struct order *order_alone_open(void) {
    static const struct order_ops ops = {
        .ready = ready,
        .append = append,
        .next = next,
        .applied = applied,
        .resume = resume,
        .withdraw = withdraw,
        .step = step,
        .close = close_alone,
    };
    struct alone *alone = calloc(1, sizeof *alone);
    if (!alone) return NULL;
    alone->order.ops = &ops;
    return &alone->order;
}
