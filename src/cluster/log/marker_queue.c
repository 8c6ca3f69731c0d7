// Collects read markers. See marker_queue.h.
#include "cluster/log/marker_queue.h"

#include "base/clock.h"

#include <stdlib.h>

// A READ change with the markers of many clients. It frees itself when its result arrives.
struct marker_bundle {
    struct proposal proposal; // Must be the first field.
    struct buf value;
    unsigned count;
};

void marker_queue_hold(struct marker_queue *markers, struct proposal *proposal) {
    proposal->next = markers->waiting;
    markers->waiting = proposal;
}

// A lost marker is harmless, because the client's next one replaces it.
static void free_bundle(struct mail *mail, void *context) {
    struct marker_bundle *bundle = (struct marker_bundle *)mail;
    (void)context;
    buf_free(&bundle->value);
    free(bundle);
}

static bool open_bundle(struct marker_queue *markers, uint64_t now_us) {
    struct marker_bundle *bundle = markers->bundles < MARKER_BUNDLES_MAX ? calloc(1, sizeof *bundle) : NULL;
    if (!bundle) return false;
    message_change_init(&bundle->proposal.change, CHANGE_READ, clock_wall_us());
    bundle->proposal.mail.deliver = free_bundle;
    bundle->proposal.proposed_us = now_us;
    marker_queue_hold(markers, &bundle->proposal);
    markers->open = bundle;
    markers->bundles++;
    return true;
}

bool marker_queue_add(struct marker_queue *markers, const struct read_marker *marker, uint64_t now_us) {
    if ((!markers->open || markers->open->count == READ_MARKERS_MAX) && !open_bundle(markers, now_us))
        return false;
    struct marker_bundle *bundle = markers->open;
    if (read_marker_append(&bundle->value, marker) != 0) return false;
    bundle->proposal.change.value = buf_str(&bundle->value);
    bundle->count++;
    return true;
}

uint64_t marker_queue_due(const struct marker_queue *markers) {
    return markers->waiting ? markers->due_us : UINT64_MAX;
}

void marker_queue_release(struct marker_queue *markers, struct propose_queue *queue, uint64_t now_us) {
    struct proposal *next = markers->waiting;
    *markers = (struct marker_queue){.due_us = now_us + MARKER_INTERVAL_US};
    while (next) {
        struct proposal *proposal = next;
        next = proposal->next;
        queue_add(queue, proposal);
    }
}
