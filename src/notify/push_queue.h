// The pushes that have been selected and not yet accepted by a push service. They exist only in the sender's memory.
//
//   offer ──► POSTED ── accepted, refused for good, or no longer wanted ──► FINISHED ──► freed
//              ▲   │ a temporary failure (push_health.h), or the device is throttled
//              └─ WAITING (1 s, 2 s, 4 s and so on, but at least until Retry-After)
//
// A device has at most one entry for each conversation. It holds only a message ID, which a newer offer replaces. The
// checks, the payload and the encryption happen when its request starts. Everything here belongs to the sender's
// thread, except for the counters.
#pragma once

#include "notify/push_request.h"
#include "notify/push_select.h"
#include "notify/sender.h"

#include <stdatomic.h>

#define PUSH_QUEUE_MAX       100000u // With this many waiting pushes, new pushes are dropped.
#define PUSH_PER_SERVICE_MAX 50000u  // A dead service therefore leaves room for the other services.

struct push_counters {
    _Atomic uint64_t sent, failed, dropped; // accepted pushes, failed attempts, and pushes that were given up
    _Atomic uint64_t pending;
};

struct push_queue {
    // The owner sets these fields, and zeroes the others.
    struct sender *sender;
    struct push_signer *signer;
    const struct push_settings *settings;

    struct push_counters counters;
    struct push_reader reader;
    struct push_entry *entries;
    struct push_service *services;
    struct push_failing_device *failing;
    struct push_payload payload;
};

push_offer_callback push_queue_offer; // Its context is the queue.
// Queues the warning that the device's account will lapse. It is a callback for store_push_of_account, and returns true.
bool push_queue_warn(const struct push_subscription *subscription, void *queue);
// Starts the retries that are due, and frees the finished entries that the selector at `position` cannot offer again.
void push_queue_sweep(struct push_queue *queue, uint64_t position);
bool push_queue_needs_sweep(const struct push_queue *queue);
// Lowers cursor->position so that a restart repeats the pushes that await their first response. Sets the cursor's
// status to that of the worst failing service (push_health_is_worse).
void push_queue_report(const struct push_queue *queue, struct send_cursor *cursor);
// Forgets the failures of a device and of its service, which has accepted a test notification.
void push_queue_note_recovery(struct push_queue *queue, const struct push_subscription *subscription);
void push_queue_clear(struct push_queue *queue); // Cancels all requests and frees all entries.
// Returns whether a subscription works, as push_reaches (push.h) defines it.
bool push_queue_reaches(const struct push_queue *queue, const struct push_subscription *subscription);
