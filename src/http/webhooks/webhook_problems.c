// Reports paused and failing webhooks. See webhook_problems.h.
#include "http/webhooks/webhook_problems.h"

#include "base/clock.h"
#include "base/problem_list.h"
#include "http/webhooks/webhook_admin.h"
#include "notify/webhook_health.h"
#include "store/messages/webhooks.h"

#include <stdio.h>

struct paused_webhooks {
    unsigned count;
    char name[WEBHOOK_NAME_MAX + 1]; // of the first one
    enum webhook_pause pause;
};

static bool count_paused(const struct webhook *webhook, void *context) {
    struct paused_webhooks *paused = context;
    enum webhook_pause pause = webhook->settings.pause;
    if (pause == WEBHOOK_ACTIVE || pause == WEBHOOK_PAUSED_BY_ADMIN || paused->count++ > 0) return true;
    paused->pause = pause;
    return str_copy(str_of(webhook->name), paused->name, sizeof paused->name);
}

static void check_paused(struct store *store) {
    struct paused_webhooks paused = {0};
    char more[80] = "", cause[LISTED_TEXT_SIZE], remedy[LISTED_TEXT_SIZE];
    if (store_webhooks(store, count_paused, &paused, NULL) < 0) return;
    if (paused.count == 0) {
        problem_list_clear(LISTED_WEBHOOK_PAUSED);
        return;
    }
    if (paused.count > 1)
        (void)snprintf(more, sizeof more, "; herald webhook list shows %u more", paused.count - 1);
    (void)snprintf(cause, sizeof cause, "the webhook %s is paused because %s%s", paused.name,
                   webhook_pause_cause(paused.pause), more);
    (void)snprintf(
        remedy, sizeof remedy,
        "check its URL, then delete it or run %sherald webhook resume %s" LISTED_AS_ADMIN,
        paused.pause == WEBHOOK_PAUSED_PRIVATE ? "herald room join ROOM" LISTED_AS_ADMIN " and then " : "",
        paused.name);
    problem_list_set(LISTED_WEBHOOK_PAUSED, cause, remedy);
}

struct incoming_survey {
    struct store *store;
    struct webhook_health *health;
    bool found, failed;
};

static bool check_incoming(const struct webhook *webhook, void *context) {
    struct incoming_survey *survey = context;
    const char *obstacle = NULL;
    if (webhook->settings.outgoing || webhook->settings.pause != WEBHOOK_ACTIVE) return true;
    survey->failed = webhook_find_obstacle(survey->store, webhook, &obstacle, NULL) != 0;
    if (obstacle != NULL) {
        survey->found = true;
        webhook_health_describe(survey->health, webhook->name, "cannot post", obstacle);
    }
    return !survey->failed;
}

#define OUTGOING_REMEDY                                                                                      \
    "check the receiver and its log; to retry at once, or to dismiss a skipped event, "                      \
    "run herald webhook resume NAME" LISTED_AS_ADMIN
#define INCOMING_REMEDY                                                                                      \
    "repair the room or the bot of the incoming webhook, or else pause or delete the webhook; "              \
    "see herald webhook list" LISTED_AS_ADMIN

static void check_failing(struct store *store) {
    struct webhook_health health;
    struct incoming_survey incoming = {.store = store, .health = &health};
    if (webhook_health_read(store, clock_wall_ms(), &health, NULL) != 0) return;
    bool has_outgoing = health.cause[0] != '\0';
    if (store_webhooks(store, check_incoming, &incoming, NULL) < 0 || incoming.failed) return;
    if (has_outgoing)
        problem_list_set(LISTED_WEBHOOK_FAILING, health.cause,
                         incoming.found ? OUTGOING_REMEDY "; " INCOMING_REMEDY : OUTGOING_REMEDY);
    else if (incoming.found)
        problem_list_set(LISTED_WEBHOOK_FAILING, health.cause, INCOMING_REMEDY);
    else
        problem_list_clear(LISTED_WEBHOOK_FAILING);
}

void webhook_problems_check(struct store *store) {
    check_paused(store);
    check_failing(store);
}
