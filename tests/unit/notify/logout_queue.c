// The order, retries and limits of one application's logouts, in virtual time.
#include "notify/logout_queue.h"

#include "../store/place.h"
#include "store/internal.h"

#define HOUR_MS UINT64_C(3600000)

static const struct uuid app = {{1}};

// The application responds with `status` to the logouts from the times `from` to `to`, and otherwise with 200.
struct trial {
    struct store *store;
    struct logout_queue queue;
    uint64_t now_ms;
    int64_t from, to; // A `sid` that begins with a zero always gets 200.
    unsigned status, attempts, delivered, given_up;
};

static struct trial begin_trial(void **state, unsigned status, int64_t from, int64_t to) {
    struct trial trial = {.store = ((struct place *)*state)->store, .status = status, .from = from, .to = to};
    logout_queue_init(&trial.queue, &app);
    assert_int_equal(store_begin(trial.store, NULL), 0);
    return trial;
}

static void end_trial(struct trial *trial) {
    store_rollback(trial->store);
    logout_queue_fini(&trial->queue);
}

static void add_logouts(struct trial *trial, int at_ms, unsigned users, unsigned sessions) {
    char sql[400];
    int64_t newest_ms;
    (void)snprintf(sql, sizeof sql,
                   "WITH n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n LIMIT %u) INSERT INTO logouts "
                   "SELECT CAST(format('%%16d', i / %u) AS BLOB), x'01%030d', "
                   "CAST(format('%%8d%%8d', i, %d) AS BLOB), 1, 0, %d, 1000, 0 FROM n",
                   users * sessions, sessions, 0, at_ms, at_ms);
    assert_int_equal(store_exec(trial->store, sql, NULL), 0);
    assert_int_equal(store_next_logout_app(trial->store, &(struct uuid){0}, &newest_ms, NULL), 1);
    logout_queue_refresh(&trial->queue, newest_ms);
}

static void remove_finished(struct trial *trial, bool succeeds) {
    struct buf value = {0};
    struct answer answer;
    logout_queue_take_finished(&trial->queue, &(struct coder){.out = &value});
    const struct change change = {.kind = CHANGE_LOGOUTS_FINISH, .value = buf_str(&value)};
    if (succeeds) assert_int_equal(store_apply(trial->store, &change, &answer, NULL), OUTCOME_DONE);
    logout_queue_note_removal(&trial->queue, succeeds);
    buf_free(&value);
}

// Makes the attempts that are due now, and returns the time of the next one.
static uint64_t send_due(struct trial *trial) {
    for (;;) {
        struct queued_logout *logout;
        uint64_t again_ms = UINT64_MAX;
        int found = logout_queue_next(&trial->queue, trial->store, trial->now_ms, &logout, &again_ms, NULL);
        assert_true(found >= 0 && trial->queue.count <= LOGOUT_QUEUE_MAX);
        if (found == 0) return again_ms;
        bool fails = logout->key.at_ms >= trial->from && logout->key.at_ms <= trial->to &&
                     logout->key.sid.bytes[0] != 0;
        enum webhook_verdict verdict =
            logout_queue_settle(&trial->queue, logout, fails ? trial->status : 200, 0, trial->now_ms);
        assert_true(++trial->attempts < 10000);
        trial->delivered += verdict == WEBHOOK_DELIVERED;
        trial->given_up += verdict == WEBHOOK_SKIP;
    }
}

static void run_for(struct trial *trial, uint64_t duration_ms) {
    uint64_t end_ms = trial->now_ms + duration_ms;
    while (trial->now_ms <= end_ms) {
        uint64_t again_ms = send_due(trial);
        if (trial->queue.in_state[LOGOUT_FINISHED] > 0)
            remove_finished(trial, true);
        else
            trial->now_ms = again_ms;
    }
    trial->now_ms = end_ms;
}

static void an_outage_costs_one_attempt_for_each_pause_and_loses_nothing(void **state) {
    static const unsigned statuses[] = {0, 302, 404, 408, 429, 500, 503};
    for (size_t i = 0; i < sizeof statuses / sizeof *statuses; i++) {
        struct trial trial = begin_trial(state, statuses[i], 1, 1);
        add_logouts(&trial, 1, 100, 3);
        run_for(&trial, 511000 + 24 * HOUR_MS); // The first nine pauses take 511 seconds.
        assert_int_equal(trial.attempts, LOGOUT_FAILURES_DOWN + 9 + 24 * 12);
        assert_int_equal(trial.queue.count, LOGOUT_FAILED_MAX);
        trial.status = 204;
        run_for(&trial, WEBHOOK_PAUSE_MAX_MS);
        assert_int_equal(trial.delivered, 300);
        assert_int_equal(send_due(&trial), UINT64_MAX);
        end_trial(&trial);
    }
}

static void each_rejected_logout_has_three_attempts(void **state) {
    static const unsigned statuses[] = {400, 401, 405, 410};
    for (size_t i = 0; i < sizeof statuses / sizeof *statuses; i++) {
        struct trial trial = begin_trial(state, statuses[i], 2, 2);
        add_logouts(&trial, 1, 1, 1);
        add_logouts(&trial, 2, 20, 1);
        run_for(&trial, 0);
        assert_int_equal(trial.delivered, 1);
        run_for(&trial, 2999);
        assert_int_equal(trial.given_up, 0);
        run_for(&trial, 1);
        assert_int_equal(trial.given_up, 20);
        assert_int_equal(trial.attempts, 61);
        end_trial(&trial);
    }
}

static void a_logout_that_always_fails_delays_no_older_or_newer_logout(void **state) {
    struct trial trial = begin_trial(state, 500, 2, 2);
    add_logouts(&trial, 2, 1, 1);
    run_for(&trial, HOUR_MS);
    add_logouts(&trial, 1, 5, 1);
    add_logouts(&trial, 3, 5, 1);
    run_for(&trial, 0);
    assert_int_equal(trial.delivered, 10);
    assert_true(logout_queue_is_failing(&trial.queue));

    trial.to = 4; // The next logout fails once.
    add_logouts(&trial, 4, 1, 1);
    run_for(&trial, 0);
    trial.to = 2;
    run_for(&trial, WEBHOOK_PAUSE_FIRST_MS);
    assert_int_equal(trial.delivered, 11);
    end_trial(&trial);
}

static void a_user_whose_400_logouts_fail_delays_others_by_one_pause(void **state) {
    struct trial trial = begin_trial(state, 500, 2, 2);
    add_logouts(&trial, 1, 5, 1);
    add_logouts(&trial, 2, 1, 400);
    run_for(&trial, WEBHOOK_PAUSE_FIRST_MS);
    assert_int_equal(trial.delivered, 5);
    run_for(&trial, HOUR_MS);
    add_logouts(&trial, 3, 1, 1);
    run_for(&trial, WEBHOOK_PAUSE_FIRST_MS);
    assert_int_equal(trial.delivered, 6);
    end_trial(&trial);
}

static void a_logout_behind_many_failing_ones_of_its_user_gets_its_attempt(void **state) {
    struct trial trial = begin_trial(state, 500, 2, 2);
    add_logouts(&trial, 2, 1, 100);
    const char *sql = "UPDATE logouts SET sid = x'00000000000000000000000000000001' "
                      "WHERE sid = (SELECT min(sid) FROM logouts)";
    assert_int_equal(store_exec(trial.store, sql, NULL), 0);
    run_for(&trial, 24 * HOUR_MS);
    assert_int_equal(trial.delivered, 1);
    end_trial(&trial);
}

static void a_failed_removal_repeats_no_delivery(void **state) {
    struct trial trial = begin_trial(state, 200, 0, 0);
    add_logouts(&trial, 1, 300, 1);
    (void)send_due(&trial);
    remove_finished(&trial, false);
    add_logouts(&trial, 2, 1, 1);
    run_for(&trial, 0);
    assert_int_equal(trial.attempts, 301);
    end_trial(&trial);
}

static void a_row_that_is_marked_again_replaces_its_finished_or_failed_logout(void **state) {
    struct trial trial = begin_trial(state, 500, 2, 2);
    add_logouts(&trial, 1, 1, 1);
    add_logouts(&trial, 2, 1, 1);
    (void)send_due(&trial);
    assert_int_equal(store_exec(trial.store, "UPDATE logouts SET at_ms = 3", NULL), 0);
    remove_finished(&trial, true);
    logout_queue_refresh(&trial.queue, 3);
    run_for(&trial, HOUR_MS);
    assert_int_equal(trial.delivered, 3);
    assert_int_equal(trial.attempts, 4);
    end_trial(&trial);
}

static void finding_the_next_logout_does_not_read_the_backlog(void **state) {
    struct trial trial = begin_trial(state, 200, 0, 0);
    struct logout_key key = {.app = app, .at_ms = INT64_MAX};
    add_logouts(&trial, 1, 500, 1);
    for (int i = 0; i < 500; i++) assert_int_equal(store_next_due_logout(trial.store, &key, NULL), 1);
    key.at_ms = INT64_MIN;
    assert_int_equal(store_next_overdue_logout(trial.store, &key, NULL), 0);
    sqlite3_stmt **statements = trial.store->statements;
    assert_in_range(sqlite3_stmt_status(statements[STATEMENT_DUE_LOGOUT_NEXT], SQLITE_STMTSTATUS_VM_STEP, 0),
                    1, 500 * 100);
    assert_in_range(
        sqlite3_stmt_status(statements[STATEMENT_OVERDUE_LOGOUT_NEXT], SQLITE_STMTSTATUS_VM_STEP, 0), 1, 100);
    assert_in_range(sqlite3_stmt_status(statements[STATEMENT_DUE_LOGOUT_APP], SQLITE_STMTSTATUS_VM_STEP, 0),
                    1, 100);
    end_trial(&trial);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        STORY(an_outage_costs_one_attempt_for_each_pause_and_loses_nothing),
        STORY(each_rejected_logout_has_three_attempts),
        STORY(a_logout_that_always_fails_delays_no_older_or_newer_logout),
        STORY(a_user_whose_400_logouts_fail_delays_others_by_one_pause),
        STORY(a_logout_behind_many_failing_ones_of_its_user_gets_its_attempt),
        STORY(a_failed_removal_repeats_no_delivery),
        STORY(a_row_that_is_marked_again_replaces_its_finished_or_failed_logout),
        STORY(finding_the_next_logout_does_not_read_the_backlog),
    };
    return cmocka_run_group_tests_name("notify logout_queue", tests, NULL, NULL);
}
