// Finds the outgoing webhooks that need attention. See webhook_health.h.
#include "notify/webhook_health.h"

#include "notify/refusal_reason.h"
#include "store/messages/webhooks.h"
#include "store/send_cursors.h"

#include <stdio.h>

struct survey {
    struct store *store;
    int64_t now_ms;
    struct webhook_health *health;
    struct err *err;
    bool failed;
};

void webhook_health_describe(struct webhook_health *health, const char *name, const char *state,
                             const char *cause) {
    size_t len = strlen(health->cause), space = sizeof health->cause - len;
    int needed = snprintf(health->cause + len, space, "%sthe webhook %s %s because %s", len > 0 ? "; " : "",
                          name, state, cause);
    if ((size_t)needed >= space) health->cause[len] = '\0';
}

static bool take_webhook(const struct webhook *webhook, void *context) {
    struct survey *survey = context;
    struct webhook_health *health = survey->health;
    struct send_cursor cursor;
    if (!webhook->settings.outgoing) return true;
    survey->failed = store_send_cursor(survey->store, &webhook->uuid, &cursor, survey->err) < 0;
    if (webhook->settings.pause != WEBHOOK_ACTIVE) {
        health->paused++;
    } else if (cursor.failing_ms != 0 && cursor.failing_ms <= survey->now_ms - WEBHOOK_FAILING_MS) {
        health->failing++;
        cursor.error[refusal_without_reason(cursor.error).len] = '\0'; // Problems are logged.
        webhook_health_describe(health, webhook->name, "is failing", cursor.error);
    } else if (cursor.skipped_ms > survey->now_ms - WEBHOOK_SKIPPED_MS) {
        webhook_health_describe(health, webhook->name, "has skipped an event",
                                "the receiver rejected it three times");
    }
    return !survey->failed;
}

int webhook_health_read(struct store *store, int64_t now_ms, struct webhook_health *health, struct err *err) {
    struct survey survey = {.store = store, .now_ms = now_ms, .health = health, .err = err};
    *health = (struct webhook_health){0};
    return store_webhooks(store, take_webhook, &survey, err) < 0 || survey.failed ? -1 : 0;
}
