// Decides how often an idle server must advance time. See order_ticks.h.
#include "cluster/log/order_ticks.h"

#include "store/messages/messages.h"

static uint64_t interval_for_accounts(const struct store_meta *meta) {
    if (meta->reserved > 0) return REPLICA_TOCK_MS;
    return meta->requests > 0 || meta->sessions > 0 ? REPLICA_TICK_MS : UINT64_MAX;
}

// Messages age even without a limit, because an admin can set one later.
static uint64_t interval_for_messages(struct store *store) {
    struct history_state history;
    uint64_t due_ms;
    if (store_history_state(store, &history, NULL) != 0) return REPLICA_TICK_MS;
    if (history.last_id == 0) return UINT64_MAX;
    if (store_history_due(store, &due_ms, NULL) != 0) return REPLICA_TICK_MS;
    if (due_ms < REPLICA_TICK_MS) return due_ms > REPLICA_TOCK_MS ? due_ms : REPLICA_TOCK_MS;
    return history.rows > 0 ? REPLICA_TICK_MS : UINT64_MAX;
}

// A single server needs no ticks for keys, sessions and names, because its next write expires them first.
uint64_t tick_interval(struct store *store, const struct store_meta *meta, bool in_cluster) {
    uint64_t accounts_ms = in_cluster ? interval_for_accounts(meta) : UINT64_MAX;
    uint64_t messages_ms = interval_for_messages(store);
    return accounts_ms < messages_ms ? accounts_ms : messages_ms;
}
