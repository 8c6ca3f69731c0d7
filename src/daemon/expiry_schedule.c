// Blocks and disables expired accounts, and runs the plan of lapses. Rule numbers refer to expiry_schedule.h.
#include "daemon/expiry_schedule.h"

#include "auth/audit.h"
#include "auth/blocked.h"
#include "auth/desk.h"
#include "auth/serving.h"
#include "base/atomic_file.h"
#include "base/expiry_date.h"
#include "base/problem_list.h"
#include "cluster/members/member_clock.h"
#include "daemon/lapse_plan.h"
#include "store/directory/account_expiry.h"

#include <stdio.h>
#include <stdlib.h>

#define WAIT_MS  INT64_C(3600000)
#define SAVE_MS  (24 * WAIT_MS)
#define JUMP_MS  (7 * SAVE_MS)
#define RETRY_MS 5000u   // the pause after a failed write
#define WARN_MS  600000u // the pause between warnings
#define PEERS_MS 10000u  // how long blocking waits for the time of the other nodes
#define BLOCK_MS 60000   // how often the time is saved while an account is only blocked
#define ROUND    64u     // rule 5

struct expiry_schedule {
    struct proposer *proposer;
    struct member *member;
    struct mailbox *home;
    struct store *store;
    char path[ATOMIC_FILE_PATH];

    uint64_t commits; // proposer_commits when `next_ms` was read
    int64_t next_ms;  // the earliest date of an enabled account, or 0
    int64_t due_ms;   // the earlier of that date and the next lapse, or 0
    struct lapse_plan lapses;

    int64_t trusted_ms; // the latest reading of the clock that was not in doubt
    int64_t jumped_ms;  // the reading at which the current wait began, or 0
    int64_t lead_ms;    // how far this node's clock is ahead of the confirmed time
    int64_t saved_ms;
    bool save_failed;
    bool peers_agree;    // The other nodes confirmed this node's clock when they last responded.
    bool jump_confirmed; // They have confirmed the current jump, or this is a single server.
    bool ever_confirmed; // They have confirmed `trusted_ms` since the start, so a slow peer cannot lower it.

    int64_t blocking_offset_ms; // the time of rule 6 minus the monotonic time, or 0 before the first tick
    uint64_t unanswered_ms; // the monotonic time since which a due account has awaited the peers' time, or 0
    bool is_contradicted;   // The other nodes were behind this node's clock when they last responded.

    unsigned outstanding;
    uint64_t retry_ms, warn_ms; // monotonic times
    bool stopped;
};

struct own_proposal {
    struct proposal proposal;
    struct expiry_schedule *schedule;
};

// --- trusting the clock ------------------------------------------------------------------------------------

// Returns the result of member_confirmed_time, or 0 if nothing needs it. Every node asks while its clock is in doubt,
// because the other nodes may be gone when an account is due.
static int64_t ask_peers(const struct expiry_schedule *schedule, int64_t now_ms) {
    if (schedule->member == NULL) return CLOCK_ALONE;
    bool asks =
        !schedule->peers_agree || schedule->jumped_ms != 0 || expiry_has_passed(schedule->due_ms, now_ms);
    return asks ? member_confirmed_time(schedule->member) : 0;
}

static void compare_with_peers(struct expiry_schedule *schedule, int64_t now_ms, int64_t peers_ms) {
    bool confirms = now_ms - peers_ms <= JUMP_MS, has_jumped = schedule->jumped_ms != 0;
    if (has_jumped && confirms && !schedule->jump_confirmed)
        log_info(L_MSG("another node confirms the jump of the clock"));
    schedule->peers_agree = now_ms - peers_ms < CLOCK_WRONG_MS;
    schedule->is_contradicted = !schedule->peers_agree;
    schedule->jump_confirmed = confirms;
    schedule->ever_confirmed |= confirms && !has_jumped;
    // Lowering the time exposes a clock that has been wrong since the first start.
    int64_t step_ms = peers_ms - schedule->trusted_ms;
    if (!confirms && step_ms <= JUMP_MS && (step_ms > 0 || !schedule->ever_confirmed))
        schedule->trusted_ms = peers_ms;
}

// Rule 3. A further jump starts the hour again.
static void watch_clock(struct expiry_schedule *schedule, int64_t now_ms, int64_t peers_ms) {
    if (peers_ms != 0 && peers_ms != CLOCK_ALONE) compare_with_peers(schedule, now_ms, peers_ms);
    if (llabs(now_ms - schedule->trusted_ms) > JUMP_MS) {
        int64_t waited_ms = now_ms - schedule->jumped_ms;
        if (schedule->jumped_ms == 0 || waited_ms < 0 || waited_ms > JUMP_MS) {
            schedule->jumped_ms = now_ms;
            schedule->jump_confirmed = schedule->member == NULL;
        }
        if (now_ms - schedule->jumped_ms < WAIT_MS || !schedule->jump_confirmed) return;
    }
    schedule->trusted_ms = now_ms;
    schedule->jumped_ms = 0;
}

static bool keeps_time(const struct expiry_schedule *schedule) {
    return schedule->member != NULL || schedule->due_ms != 0;
}

// Without the file, as after a restore, the last change is the only evidence.
static void load_time(struct expiry_schedule *schedule) {
    struct buf text = {0};
    struct store_meta meta;
    int64_t saved_ms;
    int status = atomic_file_read(schedule->path, false, &text, &(struct err){0});
    struct str rest = buf_str(&text), line;
    if (status == 0 && text_line(&rest, &line) && clock_parse(line, &saved_ms))
        schedule->trusted_ms = schedule->saved_ms = saved_ms;
    else if (schedule->due_ms != 0 && store_meta(schedule->store, &meta, NULL) == 0)
        schedule->trusted_ms = meta.at_ms;
    buf_free(&text);
}

// While the clock is in doubt, only the time of rule 6 advances.
static int64_t time_to_save(const struct expiry_schedule *schedule) {
    int64_t counted_ms = (int64_t)clock_monotonic_ms() + schedule->blocking_offset_ms;
    return schedule->jumped_ms != 0 && counted_ms > schedule->trusted_ms ? counted_ms : schedule->trusted_ms;
}

// Only the saved time keeps an overdue account blocked if the next run begins with a doubtful clock.
static int64_t save_interval(const struct expiry_schedule *schedule) {
    if (!blocked_any_overdue()) return SAVE_MS;
    return expiry_has_passed(schedule->next_ms, schedule->saved_ms) ? BLOCK_MS : 1;
}

// Rule 4. It writes if the saved time is at least `age_ms` off. The main thread must not wait for a sync.
static void save_time(struct expiry_schedule *schedule, int64_t age_ms) {
    char text[CLOCK_RFC3339_SIZE], temporary[ATOMIC_FILE_PATH + sizeof ".new"];
    struct atomic_file file;
    struct err err;
    int64_t time_ms = time_to_save(schedule);
    if (!keeps_time(schedule) || llabs(time_ms - schedule->saved_ms) < age_ms) return;
    schedule->saved_ms = time_ms;
    clock_rfc3339(time_ms, text);
    (void)snprintf(temporary, sizeof temporary, "%s.new", schedule->path);
    int status = atomic_file_begin(&file, schedule->path, temporary, &err);
    if (status == 0) {
        file.hasty = true;
        atomic_file_piece(&file, str_of(text));
        status = atomic_file_commit(&file, &err);
    }
    if (status != 0 && !schedule->save_failed)
        log_warn(L_MSG("cannot save the time, so the next start may misjudge whether the clock has jumped"),
                 L_STR("why", err.text));
    schedule->save_failed = status != 0;
}

// Rule 6. A node without quorum never gets the peers' time, so it eventually relies on its own clock.
static void block_due(struct expiry_schedule *schedule, int64_t now_ms, int64_t peers_ms) {
    uint64_t monotonic_ms = clock_monotonic_ms();
    if (peers_ms != 0 || !expiry_has_passed(schedule->next_ms, now_ms))
        schedule->unanswered_ms = 0;
    else if (schedule->unanswered_ms == 0)
        schedule->unanswered_ms = monotonic_ms;
    bool is_cut_off = schedule->unanswered_ms != 0 && monotonic_ms - schedule->unanswered_ms >= PEERS_MS;
    bool trusts_clock =
        schedule->jumped_ms == 0 && (peers_ms != 0 || (is_cut_off && !schedule->is_contradicted));
    if (trusts_clock || schedule->blocking_offset_ms == 0)
        schedule->blocking_offset_ms = schedule->trusted_ms - (int64_t)monotonic_ms;
    int64_t until_ms = expiry_earlier((int64_t)monotonic_ms + schedule->blocking_offset_ms, peers_ms);
    if (until_ms > now_ms) until_ms = now_ms;
    schedule->blocking_offset_ms = until_ms - (int64_t)monotonic_ms;
    blocked_set_time(expiry_has_passed(schedule->next_ms, until_ms) ? until_ms : 0);
}

static void report_jump(const struct expiry_schedule *schedule, bool is_alone) {
    char from[CLOCK_RFC3339_SIZE], to[CLOCK_RFC3339_SIZE], cause[LISTED_TEXT_SIZE];
    clock_rfc3339(schedule->trusted_ms, from);
    clock_rfc3339(schedule->jumped_ms, to);
    (void)snprintf(cause, sizeof cause,
                   "the clock jumped from %s to %s, or the server was stopped for that long%s", from, to,
                   is_alone ? ", and no other node confirms the time" : "");
    problem_list_set(
        LISTED_EXPIRY, cause,
        is_alone ? "if the clock is wrong, set it now; otherwise start another node, or stop this node, run "
                   "`date -u +%FT%TZ > last_running` in its data directory, and start it again"
                 : "if the clock is wrong, set it now; otherwise expired accounts are disabled an hour after "
                   "the jump");
}

// Returns the time up to which accounts are to be disabled now, or 0.
static int64_t choose_time(struct expiry_schedule *schedule, int64_t now_ms, int64_t peers_ms, bool leads) {
    bool is_due = leads && expiry_has_passed(schedule->due_ms, now_ms);
    int64_t until_ms = is_due ? peers_ms : 0;
    if (until_ms > now_ms) until_ms = now_ms;
    if (until_ms > schedule->trusted_ms) until_ms = schedule->trusted_ms;
    bool waits = now_ms - schedule->jumped_ms < WAIT_MS;
    bool lacks_quorum = peers_ms == 0 && problem_list_has(LISTED_QUORUM);
    bool is_alone = !schedule->jump_confirmed && (peers_ms == CLOCK_ALONE || lacks_quorum);
    if ((leads || lacks_quorum) && schedule->due_ms != 0 && schedule->jumped_ms != 0 && (waits || is_alone)) {
        report_jump(schedule, is_alone);
        return waits ? 0 : until_ms;
    }
    if (until_ms != 0 || !is_due) schedule->lead_ms = is_due ? now_ms - until_ms : 0;
    if (schedule->lead_ms >= CLOCK_WRONG_MS)
        problem_list_set(LISTED_EXPIRY,
                         "accounts have expired by this node's clock, but not by the other nodes' clocks",
                         "start all nodes, and synchronize their clocks with NTP");
    else if (blocked_any_overdue() && (problem_list_has(LISTED_WRITES) || lacks_quorum))
        problem_list_set(
            LISTED_EXPIRY,
            "expired accounts are blocked, but their users stay signed in to applications until "
            "the server can store changes",
            "solve the problem `writes` or `quorum`; Herald then disables the accounts and sends "
            "their logouts");
    else
        problem_list_clear(LISTED_EXPIRY);
    return until_ms;
}

// --- disabling ---------------------------------------------------------------------------------------------

static void warn_of_failure(struct expiry_schedule *schedule, const char *why) {
    if (schedule->stopped || clock_monotonic_ms() < schedule->warn_ms) return;
    schedule->warn_ms = clock_monotonic_ms() + WARN_MS;
    log_warn(L_MSG("cannot disable expired accounts; retrying"), L_STR("why", why));
}

static int read_expiring(struct expiry_schedule *schedule, int64_t until_ms,
                         struct expiring_account *accounts, unsigned limit) {
    struct err err;
    int count = store_expiring_accounts(schedule->store, until_ms, accounts, limit, &err);
    if (count < 0) warn_of_failure(schedule, err.text);
    return count;
}

static void on_result(struct proposal *proposal, void *context) {
    (void)context;
    struct expiry_schedule *schedule = ((struct own_proposal *)proposal)->schedule;
    enum outcome outcome = proposal->answer.outcome;
    // A refusal only means that the account has changed in the meantime.
    if (outcome == OUTCOME_FAILED || outcome == OUTCOME_UNKNOWN)
        warn_of_failure(schedule, proposal->err.text);
    if (outcome == OUTCOME_DONE)
        audit_change(&proposal->change, &proposal->answer, (struct audit){0});
    else
        schedule->retry_ms = clock_monotonic_ms() + RETRY_MS;
    if (outcome == OUTCOME_DONE && !schedule->stopped) lapse_plan_follow(&schedule->lapses, proposal);
    free(proposal);
    if (--schedule->outstanding == 0) expiry_schedule_tick(schedule);
}

// After a failure, a later tick finds the same accounts again.
static void submit(void *context, const struct change *change) {
    struct expiry_schedule *schedule = context;
    struct own_proposal *own = malloc(sizeof *own);
    if (own == NULL) return;
    *own = (struct own_proposal){{.home = schedule->home, .done = on_result, .change = *change}, schedule};
    schedule->outstanding++;
    propose(schedule->proposer, &own->proposal);
}

static void disable_due(struct expiry_schedule *schedule, int64_t until_ms) {
    struct expiring_account due[ROUND];
    int count = read_expiring(schedule, until_ms, due, ROUND);
    for (int i = 0; i < count; i++)
        submit(schedule, &(struct change){.kind = CHANGE_MODIFY,
                                          .at_ms = until_ms,
                                          .machine = true,
                                          .uuid = due[i].uuid,
                                          .sets = CHANGE_SETS_DISABLED,
                                          .disabled = true,
                                          .extension = {.expired = true, .expires_ms = due[i].expires_ms}});
}

static void find_next(struct expiry_schedule *schedule) {
    struct expiring_account first = {0};
    struct err err;
    uint64_t commits = proposer_commits(schedule->proposer);
    if (commits == schedule->commits || read_expiring(schedule, INT64_MAX, &first, 1) < 0) return;
    if (lapse_plan_read(&schedule->lapses, &err) == 0)
        schedule->commits = commits;
    else
        warn_of_failure(schedule, err.text);
    schedule->next_ms = first.expires_ms;
    schedule->due_ms = expiry_earlier(first.expires_ms, lapse_plan_next(&schedule->lapses));
}

void expiry_schedule_tick(struct expiry_schedule *schedule) {
    struct err err;
    if (schedule->stopped) return;
    int64_t now_ms = clock_wall_ms();
    find_next(schedule);
    int64_t peers_ms = ask_peers(schedule, now_ms);
    watch_clock(schedule, now_ms, peers_ms);
    block_due(schedule, now_ms, peers_ms);
    bool confirmed = true;
    bool leads = schedule->member == NULL || member_coordinator_term(schedule->member, &confirmed) != 0;
    int64_t until_ms = choose_time(schedule, now_ms, peers_ms, leads);
    save_time(schedule, save_interval(schedule));
    if (!leads || !confirmed || schedule->outstanding > 0 || clock_monotonic_ms() < schedule->retry_ms)
        return;
    if (expiry_has_passed(schedule->next_ms, until_ms))
        disable_due(schedule, until_ms);
    else if (lapse_plan_run(&schedule->lapses, schedule->jumped_ms == 0 ? now_ms : 0, until_ms, &err) != 0)
        warn_of_failure(schedule, err.text);
}

void expiry_schedule_use_http(struct expiry_schedule *schedule, struct http_server *http) {
    schedule->lapses.http = http;
}

bool expiry_schedule_is_busy(const struct expiry_schedule *schedule) {
    return schedule->outstanding > 0;
}

// --- opening and closing -----------------------------------------------------------------------------------

struct expiry_schedule *expiry_schedule_open(const struct serving *on, struct member *member,
                                             struct mailbox *home, struct err *err) {
    struct store *store = desk_store(on->desk);
    struct expiry_schedule *schedule = malloc(sizeof *schedule);
    if (schedule == NULL) {
        (void)err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    *schedule = (struct expiry_schedule){.proposer = on->proposer,
                                         .member = member,
                                         .home = home,
                                         .store = store,
                                         .commits = UINT64_MAX,
                                         .lapses = {.store = store,
                                                    .proposer = on->proposer,
                                                    .member = member,
                                                    .submit = submit,
                                                    .context = schedule},
                                         .trusted_ms = clock_wall_ms()};
    (void)snprintf(schedule->path, sizeof schedule->path, "%s/last_running", on->directory);
    find_next(schedule);
    if (keeps_time(schedule)) load_time(schedule); // Otherwise the file was not kept current.
    return schedule;
}

void expiry_schedule_stop(struct expiry_schedule *schedule) {
    if (schedule == NULL) return;
    schedule->stopped = true;
    find_next(schedule);
    save_time(schedule, 1);
}

void expiry_schedule_close(struct expiry_schedule *schedule) {
    free(schedule);
}
