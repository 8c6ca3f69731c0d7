// Plans lapses, reminders and heartbeats. Rule numbers refer to lapse_plan.h.
#include "daemon/lapse_plan.h"

#include "auth/lapse.h"
#include "base/expiry_date.h"
#include "base/problem_list.h"
#include "cluster/members/member_problems.h"
#include "http/mail/lapse_reminder.h"
#include "http/upstream/client.h"
#include "upstream/options.h"

#include <stdio.h>
#include <stdlib.h>

#define CHECK_LASTS_MS 60000u // One check of the provider serves the lapses within this time.
#define HEARTBEATS     6      // within the shortest interruption, which is therefore measured to a sixth

static bool has_provider(void) {
    return upstream_options()->issuer[0] != '\0';
}

// --- reading -----------------------------------------------------------------------------------------------

static int report_stranded(const struct lapse_plan *plan, struct err *err) {
    struct stranded_account account;
    char cause[2 * LISTED_TEXT_SIZE];
    int found = store_find_stranded(plan->store, upstream_options()->issuer, &account, err);
    if (found == 0) problem_list_clear(LISTED_OTHER_PROVIDER);
    if (found != 1) return found;
    (void)snprintf(
        cause, sizeof cause,
        "%s, and perhaps other users, cannot sign in and will lapse, because they are connected to %s, "
        "but the option provider %s",
        account.login, account.issuer, has_provider() ? "names another issuer" : "is not set");
    problem_list_set(LISTED_OTHER_PROVIDER, cause,
                     "set the option provider to that issuer again; or connect each such user to the current "
                     "provider, or run herald user disconnect LOGIN or herald user disable LOGIN");
    return 0;
}

int lapse_plan_read(struct lapse_plan *plan, struct err *err) {
    struct confirmation oldest = {0}, unreminded = {0};
    uint64_t version = proposer_access_version(plan->proposer);
    // Heartbeats, reminders and confirmations do not change that version.
    bool accounts_changed = version == 0 || version != plan->access_version;
    if (!accounts_changed && plan->oldest_ms == 0) return 0;
    int found = store_lapse_record(plan->store, &plan->record, err);
    if (found < 0) return -1;
    if (found == 1 && (store_confirmations(plan->store, &oldest, 1, err) < 0 ||
                       store_unreminded(plan->store, upstream_options()->issuer, &unreminded, 1, err) < 0 ||
                       (accounts_changed && report_stranded(plan, err) != 0)))
        return -1;
    if (found == 0) problem_list_clear(LISTED_OTHER_PROVIDER); // A snapshot has replaced the database.
    lapse_set_record(&plan->record);
    plan->access_version = version;
    plan->oldest_ms = oldest.confirmed_ms;
    plan->unreminded_ms = unreminded.confirmed_ms;
    return 0;
}

int64_t lapse_plan_next(const struct lapse_plan *plan) {
    return plan->oldest_ms != 0 ? lapse_time(plan->oldest_ms) : 0;
}

// --- proposing ---------------------------------------------------------------------------------------------

// Lets the accounts lapse for which `time_of` has passed by `until_ms`.
static int lapse_due(const struct lapse_plan *plan, int64_t (*time_of)(int64_t confirmed_ms),
                     int64_t until_ms, struct err *err) {
    struct confirmation due[LAPSE_ROUND];
    int count = store_confirmations(plan->store, due, LAPSE_ROUND, err);
    for (int i = 0; i < count && time_of(due[i].confirmed_ms) <= until_ms; i++)
        plan->submit(plan->context,
                     &(struct change){.kind = CHANGE_MODIFY,
                                      .at_ms = until_ms,
                                      .machine = true,
                                      .uuid = due[i].account,
                                      .sets = CHANGE_SETS_DISABLED,
                                      .disabled = true,
                                      .extension = {.lapse = true, .confirmed_ms = due[i].confirmed_ms}});
    return count < 0 ? -1 : 0;
}

static int remind_due(const struct lapse_plan *plan, int64_t now_ms, struct err *err) {
    struct confirmation due[LAPSE_ROUND];
    if (plan->unreminded_ms == 0 || lapse_reminder_time(plan->unreminded_ms) > now_ms || plan->http == NULL ||
        !lapse_reminder_has_room(plan->http))
        return 0;
    int count = store_unreminded(plan->store, upstream_options()->issuer, due, LAPSE_ROUND, err);
    for (int i = 0; i < count && lapse_reminder_time(due[i].confirmed_ms) <= now_ms; i++)
        plan->submit(plan->context, &(struct change){.kind = CHANGE_LAPSE_REMIND,
                                                     .at_ms = now_ms,
                                                     .uuid = due[i].account,
                                                     .extension.confirmed_ms = due[i].confirmed_ms});
    return count < 0 ? -1 : 0;
}

// Rule 2. The recovery of the provider is recorded at once.
static bool needs_heartbeat(const struct lapse_record *record, int64_t now_ms, bool fails) {
    return llabs(now_ms - record->running_ms) >= lapse_interruption_ms() / HEARTBEATS ||
           (!fails && record->working_ms != record->running_ms);
}

// Rule 3. Returns whether a check has passed that began after the lapses became due, and asks for such a check.
static bool has_passed_check(struct lapse_plan *plan, struct upstream_check latest) {
    uint64_t now_ms = clock_monotonic_ms();
    if (plan->check_ms == 0 || now_ms - plan->check_ms >= CHECK_LASTS_MS) {
        plan->check_ms = now_ms;
        upstream_check_request();
    }
    return latest.passed && latest.begun_ms >= plan->check_ms;
}

int lapse_plan_run(struct lapse_plan *plan, int64_t trusted_ms, int64_t until_ms, struct err *err) {
    int64_t next_ms = lapse_plan_next(plan);
    if (next_ms == 0 || next_ms > trusted_ms) plan->check_ms = 0;
    if (next_ms == 0) return 0;
    int64_t restored_ms = plan->record.restored_ms, now_ms = clock_wall_ms();
    if (restored_ms > now_ms) restored_ms = now_ms; // The clock ran ahead at the restore.
    if (next_ms <= restored_ms) return lapse_due(plan, lapse_time, restored_ms, err);
    if (trusted_ms == 0) return 0;
    struct upstream_check latest = upstream_check_latest();
    if (member_peer_has_problem(plan->member, LISTED_PROVIDER)) latest.passed = false; // rule 3
    bool fails = latest.begun_ms != 0 && !latest.passed;
    if (needs_heartbeat(&plan->record, trusted_ms, fails)) {
        plan->submit(plan->context, &(struct change){.kind = CHANGE_LAPSE_HEARTBEAT,
                                                     .at_ms = trusted_ms,
                                                     .lasts_ms = lapse_interruption_ms(),
                                                     .disabled = fails});
        return 0;
    }
    if (next_ms > trusted_ms) return latest.passed ? remind_due(plan, trusted_ms, err) : 0;
    bool works = !has_provider() || has_passed_check(plan, latest);
    int64_t (*time_of)(int64_t) = works ? lapse_time : lapse_latest_time;
    return time_of(plan->oldest_ms) <= until_ms ? lapse_due(plan, time_of, until_ms, err) : 0;
}

void lapse_plan_follow(const struct lapse_plan *plan, const struct proposal *proposal) {
    if (proposal->change.kind == CHANGE_LAPSE_REMIND)
        lapse_reminder_send(plan->http, plan->store, &proposal->answer.account,
                            lapse_time(proposal->change.extension.confirmed_ms));
}
