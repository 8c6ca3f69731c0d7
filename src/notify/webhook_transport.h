// Delivers the events of the outgoing webhooks, as a transport of the sender (sender.h).
//
//   cursor ──► webhook_event_next ──► sign, POST ──► webhook_retry_judge ──► advance the cursor, wait, or pause
//
// Each webhook has at most one request under way, which keeps its events in order and its receiver from delaying
// others. The requests follow the Standard Webhooks specification.
#pragma once

#include "notify/sender.h"

struct webhook_transport;

// Adds the transport to a sender that has not started yet.
struct webhook_transport *webhook_transport_open(struct sender *sender, struct err *err);
void webhook_transport_close(struct webhook_transport *transport); // Call it after sender_stop. Accepts NULL.

// The requests that this node has sent since its start, and the events that it has skipped.
struct webhook_counts {
    uint64_t delivered, failed, skipped;
};
struct webhook_counts
webhook_transport_counts(struct webhook_transport *transport); // Any thread may call this.
