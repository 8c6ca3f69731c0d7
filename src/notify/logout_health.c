// Describes failing and abandoned logouts. See logout_health.h.
#include "notify/logout_health.h"

#include "notify/webhook_health.h"
#include "store/signin/due_logouts.h"

#include <inttypes.h>
#include <stdio.h>

#define CHECK_APP "check the application, its log and its logout URL; "
#define SET_URL   "run herald app modify NAME --backchannel-logout URL" LISTED_AS_ADMIN
#define MORE_SIZE 32 // for the number of applications that do not fit into the cause

struct survey {
    int64_t now_ms;
    char cause[LISTED_TEXT_SIZE - MORE_SIZE];
    unsigned omitted;
    bool gave_up;
};

static void describe(const char *app, const struct send_cursor *status, bool waiting, void *context) {
    struct survey *survey = context;
    bool gave_up = status->skipped > 0 && status->skipped_ms > survey->now_ms - LOGOUT_GIVEN_UP_MS;
    bool failing =
        waiting && status->failing_ms != 0 && status->failing_ms <= survey->now_ms - WEBHOOK_FAILING_MS;
    char lost[64] = "";
    if (!gave_up && !failing) return;
    if (gave_up)
        (void)snprintf(lost, sizeof lost, "%s has missed %" PRIu64 " logout%s", failing ? " and" : "",
                       status->skipped, status->skipped == 1 ? "" : "s");
    survey->gave_up |= gave_up;
    size_t len = strlen(survey->cause), space = sizeof survey->cause - len;
    int needed =
        snprintf(survey->cause + len, space, "%sthe application %s%s%s (last error: %s)", len > 0 ? "; " : "",
                 app, failing ? " has undelivered logouts" : "", lost, status->error);
    if ((size_t)needed < space) return;
    survey->cause[len] = '\0';
    survey->omitted++;
}

void logout_health_check(struct store *store, int64_t now_ms) {
    struct survey survey = {.now_ms = now_ms};
    char more[MORE_SIZE] = "", cause[LISTED_TEXT_SIZE];
    if (store_logout_failures(store, describe, &survey, NULL) != 0) return;
    if (survey.omitted > 0) (void)snprintf(more, sizeof more, "; and %u more", survey.omitted);
    (void)snprintf(cause, sizeof cause, "%s%s", survey.cause, more);
    if (cause[0] == '\0')
        problem_list_clear(LISTED_LOGOUT);
    else if (survey.gave_up)
        problem_list_set(LISTED_LOGOUT, cause,
                         CHECK_APP
                         "a missed logout is not repeated, so search Herald's log for \"gave up\" and end "
                         "those users' sessions in the application; to dismiss this, " SET_URL);
    else
        problem_list_set(LISTED_LOGOUT, cause, CHECK_APP "to correct the URL or to retry at once, " SET_URL);
}
