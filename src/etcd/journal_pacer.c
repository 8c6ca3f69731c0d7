// Paces the announcements of other nodes' batches. Rule numbers refer to journal_pacer.h.
#include "etcd/journal_pacer.h"

#include <stdbool.h>

void pacer_add(struct pacer *pacer, uint64_t now_ms) {
    if (now_ms - pacer->arrived_ms >= PACER_GAP_MS) pacer->suspended_ms = now_ms + PACER_SUSPEND_MS; // rule 2
    pacer->arrived_ms = now_ms;
    pacer->waiting++;
}

uint64_t pacer_due(const struct pacer *pacer) {
    return pacer->waiting > 0 ? pacer->next_ms : UINT64_MAX;
}

void pacer_announced(struct pacer *pacer, uint64_t now_ms) {
    if (pacer->waiting == 0) return;
    bool delayed = pacer->arrived_ms < pacer->next_ms && pacer->next_ms <= now_ms;
    if (pacer->waiting > 1) {
        pacer->lone = 0;
    } else if (delayed && ++pacer->lone == PACER_LONE_MAX) { // rule 3
        pacer->lone = 0;
        pacer->suspended_ms = now_ms + PACER_SUSPEND_MS;
    }
    pacer->next_ms = now_ms < pacer->suspended_ms ? now_ms : now_ms + PACER_INTERVAL_MS;
    pacer->waiting = 0;
}
