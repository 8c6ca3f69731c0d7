// Sums up the replicated status of the outgoing webhooks, for the list of problems and the metrics of any node.
#pragma once

#include "base/problem_list.h"
#include "store/store.h"

#define WEBHOOK_FAILING_MS 10000 // A shorter failure, such as a receiver's restart, is not reported.
// A skipped event is reported for this long, or until an admin resumes the webhook.
#define WEBHOOK_SKIPPED_MS 86400000

struct webhook_health {
    unsigned failing, paused;
    // Describes the active webhooks that are failing or have skipped an event, as many as fit, or is empty.
    char cause[LISTED_TEXT_SIZE];
};

// Appends "the webhook NAME STATE because CAUSE" to health->cause if it fits.
void webhook_health_describe(struct webhook_health *health, const char *name, const char *state,
                             const char *cause);
// `now_ms` is the Unix time. Returns 0 or -1.
int webhook_health_read(struct store *store, int64_t now_ms, struct webhook_health *health, struct err *err);
