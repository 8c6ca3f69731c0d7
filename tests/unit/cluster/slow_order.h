// Wraps the order of a single server, so that a test can count its batches and hold them back.
#pragma once

#include "cluster/log/order.h"

#include <poll.h>
#include <stdatomic.h>

// Each batch takes so long that the proposer then waits for further proposals (PAUSE_MAX_US).
static struct slow {
    struct order_ops ops;
    const struct order_ops *alone;
    _Atomic unsigned batches, turns; // `turns` counts batches and steps.
    atomic_bool held, noisy;         // With `noisy`, each step wakes the storage thread again.
    struct proposer *proposer;
} slow;

static inline void append_slowly(struct order *order, struct batch *batch) {
    if (batch->first == NULL) { // The replica appends an empty batch by itself after the order has changed.
        slow.alone->append(order, batch);
        return;
    }
    slow.batches++;
    slow.turns++;
    do (void)poll(NULL, 0, 12);
    while (slow.held);
    slow.alone->append(order, batch);
}

static inline uint64_t count_step(struct order *order, uint64_t now_ms) {
    slow.turns++;
    if (slow.noisy) proposer_news(slow.proposer);
    return slow.alone->step(order, now_ms);
}

static inline struct order *open_slow(void *context, struct proposer *proposer, struct err *err) {
    struct order *order = order_alone_open();
    (void)context, (void)err;
    slow.proposer = proposer;
    slow.alone = order->ops;
    slow.ops = *order->ops;
    slow.ops.append = append_slowly;
    slow.ops.step = count_step;
    order->ops = &slow.ops;
    return order;
}
