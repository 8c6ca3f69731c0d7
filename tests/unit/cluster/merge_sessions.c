// A session or grant that either side of a split has ended stays ended after the merge.
#include "cluster/merge/merge.h"

#include "../store/earlier_levels.h"
#include "../store/earlier_schemas.h"
#include "../store/signin_fixture.h"
#include "cluster/log/order.h"
#include "cluster/log/order_batch.h"
#include "cluster/merge/conflicts.h"
#include "store/backup/image.h"
#include "store/signin/ended_sessions.h"
#include "store/signin/logouts.h"

enum { OFFLINE = GRANT + 1, DERIVED, DERIVED_OFFLINE, TABLET, PASSKEY, MANY = 1000, STEPS_MAX = 100 };

static struct store *cluster, *alone;
static char data[100], home[120], alone_data[120];
static uint64_t shared;
static unsigned proposed; // the changes that merges have proposed
static int64_t now_ms;

static enum outcome write_as_node(struct store *store, struct change change) {
    struct buf bytes = {0};
    batch_choose_rules(&change, true);
    assert_true(change_encode(&change, &bytes) == 0 && change_decode(buf_str(&bytes), &change) == 0);
    enum outcome outcome = apply_to(store, &change, &last_answer);
    buf_free(&bytes);
    return outcome;
}

static void write_to(struct store *store, struct change change) {
    change.at_ms = ++now_ms;
    assert_string_equal(outcome_name(write_as_node(store, change)), "done");
}

static struct change ending(unsigned number) {
    return change_of(CHANGE_SESSION_END, number);
}

static struct change replacing(struct store *store, unsigned replaced, unsigned number, unsigned account) {
    struct change change = session(store, number, account);
    change.signin.lifetimes = true;
    change.signin.session = id_of(replaced);
    return change;
}

static void begin_split(void) {
    char path[140];
    (void)snprintf(path, sizeof path, "%s/" STORE_FILE, alone_data);
    store_close(alone);
    (void)unlink(path);
    shared = meta_of(cluster).clock;
    assert_int_equal(store_image_make(data, path, NULL, NULL), 0);
    alone = store_open_writer(alone_data, NULL);
    assert_int_equal(order_begin(alone, "fedcba9876543210fedcba9876543210", false, NULL), 0);
}

// On both sides, Ann is signed in on her laptop and her phone. The laptop has two grants, one with offline_access.
static int split(void **state) {
    const struct app_settings settings = {
        .group_count = 1, .groups = {id_of(STAFF)}, .backchannel_logout = "https://example.org/logout"};
    set_up(state);
    cluster = store_of(state);
    alone = NULL;
    proposed = 0;
    now_ms = NOW_MS + 1000; // after the changes of set_up
    (void)snprintf(data, sizeof data, "%s", ((struct place *)*state)->scratch.directory);
    (void)snprintf(home, sizeof home, "%s/cluster", data);
    (void)snprintf(alone_data, sizeof alone_data, "%s/alone", data);
    assert_int_equal(mkdir(home, 0700) | mkdir(alone_data, 0700), 0);
    write_to(cluster, change_app_to(CHANGE_APP_MODIFY, WIKI, &settings));
    write_to(cluster, session(cluster, PHONE, ANN));
    write_to(cluster, grant(GRANT, LAPTOP, 0));
    write_to(cluster, grant(OFFLINE, LAPTOP, SCOPE_OFFLINE));
    begin_split();
    return 0;
}

static int tear_down(void **state) {
    store_close(alone);
    return place_teardown(state);
}

static const char *save_alone(void) {
    static char path[CONFLICTS_PATH];
    uint64_t count;
    assert_int_equal(conflicts_keep(home, alone_data, 1, shared, SAVED_REJOIN, NULL), 0);
    assert_int_equal(conflicts_note(home, shared, path, &count, NULL), 0);
    return path;
}

// Returns the last result of merger_step. If `fails` is set, the cluster applies no change.
static int run_merge(bool fails) {
    struct merger *merger;
    struct proposal *wanted;
    int more;
    assert_int_equal(merger_open(&merger, home, data, NULL), 1);
    for (unsigned step = 0; (more = merger_step(merger, &wanted, &(struct err){0})) > 0; step++) {
        assert_in_range(step, 0, STEPS_MAX);
        for (; wanted != NULL; wanted = wanted->next) {
            proposed += change_family(wanted->change.kind) == FAMILY_SESSION;
            (void)err_set(&wanted->err, ERR_BUSY, "no quorum");
            wanted->answer.outcome = fails ? OUTCOME_UNKNOWN : write_as_node(cluster, wanted->change);
            merger_take(merger, wanted);
        }
    }
    merger_close(merger);
    return more;
}

static void merge(void) {
    (void)save_alone();
    assert_int_equal(run_merge(false), 0);
}

static int64_t ask(struct store *store, const char *sql) {
    int64_t number;
    assert_int_equal(store_ask(store, sql, &number, NULL), 0);
    return number;
}

static bool has(unsigned number) {
    const struct uuid id = id_of(number);
    struct account account;
    return store_session(cluster, &id, &(struct stored_session){0}, &account, NULL) == 1 ||
           store_grant(cluster, &id, &(struct grant){0}, &account, NULL) == 1;
}

// Checks that the cluster has exactly these sessions and grants.
#define assert_left(...)                                                                                     \
    do {                                                                                                     \
        const unsigned left[] = {__VA_ARGS__};                                                               \
        for (size_t i = 0; i < sizeof left / sizeof *left; i++) assert_true(has(left[i]));                   \
        assert_int_equal(ask(cluster, "SELECT count(*) FROM sessions"), sizeof left / sizeof *left);         \
        assert_int_equal(meta_of(cluster).sessions, sizeof left / sizeof *left);                             \
    } while (0)

static int is_due(unsigned sid) {
    return store_logout_is_pending(
        cluster, &(struct app_session){.account = id_of(ANN), .app = id_of(WIKI), .sid = id_of(sid)}, NULL);
}

static void deliver_logouts(struct store *store) {
    assert_int_equal(store_exec(store, "DELETE FROM logouts WHERE due", NULL), 0);
}

static int64_t remembered(struct store *store) {
    return ask(store, "SELECT count(*) FROM ended_sessions");
}

// --- what a merge ends -------------------------------------------------------------------------------------

static void a_sign_out_ends_what_the_cluster_derived_from_the_session(void **state) {
    (void)state;
    write_to(alone, ending(LAPTOP));
    deliver_logouts(alone);
    write_to(cluster, grant(DERIVED, LAPTOP, 0));
    write_to(cluster, grant(DERIVED_OFFLINE, LAPTOP, SCOPE_OFFLINE));
    write_to(cluster, replacing(cluster, LAPTOP, TABLET, ANN));
    merge();
    assert_left(PHONE, OFFLINE, DERIVED_OFFLINE);
    assert_true(is_due(LAPTOP));
}

static void a_revoked_grant_ends_alone_and_its_code_stays_used(void **state) {
    (void)state;
    write_to(alone, ending(GRANT));
    write_to(alone, grant(DERIVED, PHONE, 0));
    write_to(alone, ending(DERIVED));
    write_to(cluster, change_of(CHANGE_GRANT_REFRESH, GRANT));
    merge();
    assert_left(LAPTOP, PHONE, OFFLINE);
    assert_false(is_due(LAPTOP));
    expect(cluster, grant(DERIVED, PHONE, 0), TAKEN);
}

static void a_second_sign_in_ends_only_the_session_that_it_replaces(void **state) {
    (void)state;
    write_to(alone, replacing(alone, LAPTOP, TABLET, ANN));
    merge();
    assert_left(PHONE, GRANT, OFFLINE);
    assert_false(is_due(LAPTOP));
}

static void a_sign_out_after_a_second_sign_in_ends_the_first_session_and_its_grants(void **state) {
    (void)state;
    write_to(alone, replacing(alone, LAPTOP, TABLET, ANN));
    write_to(alone, ending(TABLET));
    merge();
    assert_left(PHONE, OFFLINE);
}

static void another_user_who_signs_in_signs_the_first_user_out(void **state) {
    (void)state;
    write_to(alone, replacing(alone, LAPTOP, TABLET, BOB));
    merge();
    assert_left(PHONE, OFFLINE);
}

static void a_logout_request_ends_a_session_that_only_the_cluster_has_extended(void **state) {
    struct change logout = ending(GRANT);
    (void)state;
    logout.extension.logs_out = true;
    logout.extension.logouts = (struct logout_selection){.account = id_of(ANN), .sid = id_of(LAPTOP)};
    wait_ms(alone, 2 * DAY_MS);
    write_to(alone, logout);
    merge();
    assert_left(PHONE, OFFLINE);
}

// The cluster changes the account too, so the merge does not repeat the change that has ended the sessions.
static void assert_conflict_ends_all_sessions(void) {
    deliver_logouts(alone);
    write_to(cluster, change_calling(ANN, "Ann Other"));
    write_to(cluster, grant(DERIVED_OFFLINE, PHONE, SCOPE_OFFLINE));
    write_to(cluster, session(cluster, TABLET, ANN));
    merge();
    assert_left(TABLET);
    assert_true(is_due(LAPTOP) && is_due(PHONE));
}

static void a_new_password_ends_the_sessions_despite_a_conflict(void **state) {
    struct change change = from_machine(change_of(CHANGE_MODIFY, ANN));
    (void)state;
    change.sets = CHANGE_SETS_SECRET;
    (void)snprintf(change.secret_hash, sizeof change.secret_hash, "another");
    write_to(alone, change);
    assert_conflict_ends_all_sessions();
}

static void enabling_an_account_again_revives_no_session(void **state) {
    struct change enabling = disabling(ANN);
    (void)state;
    enabling.disabled = false;
    write_to(alone, disabling(ANN));
    write_to(alone, enabling);
    assert_conflict_ends_all_sessions();
}

static void a_deletion_ends_the_sessions_despite_a_conflict(void **state) {
    (void)state;
    write_to(alone, from_machine(change_of(CHANGE_DELETE, ANN)));
    assert_conflict_ends_all_sessions();
}

static void an_authenticator_app_ends_the_sessions_although_it_was_removed_again(void **state) {
    struct change reset = from_machine(change_of(CHANGE_CREDENTIAL_RESET, 0));
    (void)state;
    reset.member = id_of(ANN);
    write_to(alone, change_credential(CREDENTIAL_TOTP, PASSKEY, ANN));
    write_to(alone, reset);
    assert_conflict_ends_all_sessions();
}

// After a manual recovery, the merge does not remove the passkey itself.
static void a_reset_of_second_factors_ends_the_session_of_a_passkey(void **state) {
    struct change with_passkey = session(cluster, TABLET, ANN);
    struct change reset = from_machine(change_of(CHANGE_CREDENTIAL_RESET, 0));
    (void)state;
    with_passkey.signin = (struct signin_fields){.factors = FACTOR_PASSKEY, .passkey = id_of(PASSKEY)};
    reset.member = id_of(ANN);
    write_to(cluster, change_credential(CREDENTIAL_PASSKEY, PASSKEY, ANN));
    write_to(cluster, with_passkey);
    begin_split();
    choose_rules_of_level(&reset, 34); // A later level ends all sessions.
    reset.at_ms = ++now_ms;
    expect(alone, reset, DONE);
    write_to(cluster, grant(DERIVED_OFFLINE, TABLET, SCOPE_OFFLINE));
    (void)save_alone();
    assert_int_equal(run_merge(false), 0);
    assert_left(LAPTOP, PHONE, GRANT, OFFLINE);
    assert_string_equal(credentials_of(cluster, ANN), "");
}

static struct change resetting(unsigned spared) {
    struct change reset = from_machine(change_of(CHANGE_CREDENTIAL_RESET, 0));
    reset.member = id_of(ANN);
    reset.signin.session = id_of(spared);
    return reset;
}

static void a_reset_of_second_factors_ends_all_other_sessions_from_level_35_on(void **state) {
    struct change old = resetting(PHONE);
    (void)state;
    choose_rules_of_level(&old, 34);
    expect(cluster, old, DONE);
    assert_left(LAPTOP, PHONE, GRANT, OFFLINE);
    write_to(alone, resetting(PHONE));
    write_to(cluster, grant(DERIVED_OFFLINE, LAPTOP, SCOPE_OFFLINE));
    merge();
    assert_left(PHONE);
    assert_true(is_due(LAPTOP));
}

static void an_expiry_or_an_eviction_ends_nothing_in_the_cluster(void **state) {
    (void)state;
    for (unsigned i = 0; i < ACCOUNT_SESSIONS_MOST; i++) write_to(alone, session(alone, MANY + i, ANN));
    wait_ms(alone, 40 * DAY_MS);
    merge();
    assert_left(LAPTOP, PHONE, GRANT, OFFLINE);
    assert_int_equal(proposed, 0);
}

// --- logouts -----------------------------------------------------------------------------------------------

static void an_undelivered_logout_becomes_due_in_the_cluster(void **state) {
    (void)state;
    write_to(alone, grant(DERIVED, PHONE, 0));
    write_to(alone, membership(CHANGE_MEMBER_REMOVE, ANN));
    write_to(alone, membership(CHANGE_MEMBER_ADD, ANN));
    merge();
    assert_true(is_due(LAPTOP) && is_due(PHONE));
    assert_int_equal(ask(cluster, "SELECT count(*) FROM logouts"), 2);
}

static void a_sign_out_in_the_cluster_logs_out_what_the_other_side_derived(void **state) {
    (void)state;
    write_to(alone, grant(DERIVED, PHONE, 0));
    write_to(cluster, ending(PHONE));
    assert_false(is_due(PHONE));
    merge();
    assert_left(LAPTOP, GRANT, OFFLINE);
    assert_true(is_due(PHONE) && !is_due(LAPTOP));
}

static void an_application_without_a_logout_url_gets_no_logout(void **state) {
    (void)state;
    write_to(alone, ending(LAPTOP));
    write_to(cluster, change_app(CHANGE_APP_MODIFY, WIKI, 0, STAFF));
    merge();
    assert_int_equal(store_has_logouts(cluster, NULL), 0);
}

// --- the course of a merge ---------------------------------------------------------------------------------

static void an_interrupted_merge_keeps_the_saved_database_and_starts_over(void **state) {
    (void)state;
    write_to(alone, ending(PHONE));
    const char *saved = save_alone();
    assert_int_equal(run_merge(true), -1);
    assert_int_equal(access(saved, F_OK), 0);
    assert_int_equal(run_merge(false), 0);
    assert_left(LAPTOP, GRANT, OFFLINE);
    assert_int_not_equal(access(saved, F_OK), 0);
}

// The cluster may be merged into a third side, which still has the sessions.
static void the_cluster_remembers_every_merged_end_and_is_not_told_twice(void **state) {
    (void)state;
    for (unsigned i = 0; i <= SESSION_ENDS_MAX; i++) {
        write_to(alone, session(alone, MANY + i, i % 2 == 0 ? ANN : BOB));
        write_to(alone, ending(MANY + i));
    }
    merge();
    assert_int_equal(remembered(cluster), SESSION_ENDS_MAX + 1);
    assert_int_equal(proposed, 2);
    merge();
    assert_int_equal(proposed, 2);
}

// --- the records -------------------------------------------------------------------------------------------

static void wait_days(struct store *store, unsigned days) {
    for (; days > 20; days -= 20) wait_ms(store, 20 * DAY_MS);
    wait_ms(store, days * DAY_MS);
}

static void an_end_is_remembered_for_90_days_or_while_its_session_could_be_extended(void **state) {
    struct change kept = session(cluster, TABLET, ANN);
    (void)state;
    kept.signin.lifetimes = kept.signin.kept = true;
    write_to(alone, from_machine(change_setting(CHANGE_SETTING_PUT, "herald.session.max", "200d")));
    write_to(alone, kept);
    write_to(alone, ending(TABLET));
    write_to(alone, ending(GRANT));
    wait_days(alone, 89);
    merge();
    assert_int_equal(remembered(cluster), 2);
    wait_days(cluster, 1);
    assert_int_equal(remembered(cluster), 1);
    wait_days(cluster, 109);
    assert_int_equal(remembered(cluster), 1);
    wait_days(cluster, 1);
    assert_int_equal(remembered(cluster), 0);
}

// Fills Ann's records of grants, as an intruder with her laptop's session could.
static void revoke_many_grants(void) {
    for (unsigned i = 0; i < ENDED_SESSIONS_MOST; i++) {
        write_to(alone, grant(MANY + i, LAPTOP, 0));
        write_to(alone, ending(MANY + i));
    }
}

static bool remembers(struct store *store, unsigned number) {
    const struct session_end end = {.account = id_of(ANN), .id = id_of(number), .scope = END_ONE};
    return store_remembers_end(store, &end, NULL) == 1;
}

static void revoked_grants_replace_the_oldest_ones_and_never_a_sign_out(void **state) {
    (void)state;
    write_to(alone, ending(PHONE));
    write_to(alone, ending(OFFLINE));
    revoke_many_grants();
    assert_int_equal(remembered(alone), ENDED_SESSIONS_MOST + 1);
    assert_true(remembers(alone, PHONE) && !remembers(alone, OFFLINE));
}

static void a_grant_whose_record_was_replaced_stays_ended(void **state) {
    (void)state;
    write_to(cluster, session(cluster, DERIVED, BOB));
    write_to(alone, ending(OFFLINE));
    revoke_many_grants();
    write_to(cluster, session(cluster, TABLET, ANN));
    merge();
    assert_left(LAPTOP, PHONE, GRANT, DERIVED, TABLET);
}

static void a_session_whose_record_was_replaced_stays_ended(void **state) {
    (void)state;
    write_to(alone, ending(LAPTOP));
    deliver_logouts(alone);
    for (unsigned i = 0; i < ENDED_SESSIONS_MOST; i++) {
        write_to(alone, session(alone, MANY + i, ANN));
        write_to(alone, ending(MANY + i));
    }
    write_to(cluster, grant(DERIVED, LAPTOP, 0));
    assert_false(remembers(alone, LAPTOP));
    merge();
    assert_left(PHONE, OFFLINE);
    assert_true(is_due(LAPTOP));
}

// The sign-out moves the record of the replaced session from the grants' records to those of the sign-outs.
static void a_later_sign_out_does_not_hide_that_records_were_replaced(void **state) {
    (void)state;
    write_to(alone, ending(OFFLINE));
    revoke_many_grants();
    write_to(alone, replacing(alone, PHONE, TABLET, ANN));
    write_to(alone, ending(TABLET));
    merge();
    assert_left(LAPTOP, GRANT);
}

static void an_erasure_removes_the_records_and_a_merge_does_not_bring_them_back(void **state) {
    (void)state;
    write_to(alone, ending(PHONE));
    write_to(cluster, ending(LAPTOP));
    write_to(cluster, from_machine(change_of(CHANGE_USER_ERASE, ANN)));
    merge();
    assert_int_equal(remembered(cluster), 0);
}

static void a_single_server_and_a_change_from_an_old_log_remember_nothing(void **state) {
    struct change change = ending(LAPTOP);
    (void)state;
    batch_choose_rules(&change, false);
    expect(cluster, change, DONE);
    expect(cluster, ending(PHONE), DONE);
    assert_int_equal(remembered(cluster), 0);
}

static void a_database_of_schema_26_keeps_its_sessions_and_then_remembers_their_ends(void **state) {
    const struct secret_digest before = digest_of(cluster);
    undo_migrations_after_26(cluster);
    assert_int_equal(store_exec(cluster, "PRAGMA user_version = 26", NULL), 0);
    place_reopen(*state);
    cluster = store_of(state);
    const struct secret_digest after = digest_of(cluster);
    assert_memory_equal(&before, &after, sizeof after);
    write_to(cluster, ending(LAPTOP));
    assert_int_equal(remembered(cluster), 1);
}

static void a_change_with_an_invalid_end_is_refused(void **state) {
    char value[SESSION_END_BYTES] = {[48] = END_LOGOUT};
    struct change change = {.kind = CHANGE_SESSIONS_MERGE, .value = {value, sizeof value}};
    struct buf bytes = {0};
    (void)state;
    assert_int_equal(change_encode(&change, &bytes), 0);
    char *end = bytes.data + bytes.len - SESSION_END_BYTES;
    const char invalid[][2] = {{48, 0}, {48, END_LOGOUT + 1}, {64, 0x7f}}; // an offset and its byte
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++) {
        memcpy(end, value, sizeof value);
        assert_int_equal(change_decode(buf_str(&bytes), &change), 0);
        end[(size_t)invalid[i][0]] = invalid[i][1];
        assert_int_equal(change_decode(buf_str(&bytes), &change), -1);
    }
    buf_free(&bytes);
}

#define SPLIT_TEST(name) cmocka_unit_test_setup_teardown(name, split, tear_down)

int main(void) {
    const struct CMUnitTest tests[] = {
        SPLIT_TEST(a_sign_out_ends_what_the_cluster_derived_from_the_session),
        SPLIT_TEST(a_revoked_grant_ends_alone_and_its_code_stays_used),
        SPLIT_TEST(a_second_sign_in_ends_only_the_session_that_it_replaces),
        SPLIT_TEST(a_sign_out_after_a_second_sign_in_ends_the_first_session_and_its_grants),
        SPLIT_TEST(another_user_who_signs_in_signs_the_first_user_out),
        SPLIT_TEST(a_logout_request_ends_a_session_that_only_the_cluster_has_extended),
        SPLIT_TEST(a_new_password_ends_the_sessions_despite_a_conflict),
        SPLIT_TEST(enabling_an_account_again_revives_no_session),
        SPLIT_TEST(a_deletion_ends_the_sessions_despite_a_conflict),
        SPLIT_TEST(an_authenticator_app_ends_the_sessions_although_it_was_removed_again),
        SPLIT_TEST(a_reset_of_second_factors_ends_the_session_of_a_passkey),
        SPLIT_TEST(a_reset_of_second_factors_ends_all_other_sessions_from_level_35_on),
        SPLIT_TEST(an_expiry_or_an_eviction_ends_nothing_in_the_cluster),
        SPLIT_TEST(an_undelivered_logout_becomes_due_in_the_cluster),
        SPLIT_TEST(a_sign_out_in_the_cluster_logs_out_what_the_other_side_derived),
        SPLIT_TEST(an_application_without_a_logout_url_gets_no_logout),
        SPLIT_TEST(an_interrupted_merge_keeps_the_saved_database_and_starts_over),
        SPLIT_TEST(the_cluster_remembers_every_merged_end_and_is_not_told_twice),
        SPLIT_TEST(an_end_is_remembered_for_90_days_or_while_its_session_could_be_extended),
        SPLIT_TEST(revoked_grants_replace_the_oldest_ones_and_never_a_sign_out),
        SPLIT_TEST(a_grant_whose_record_was_replaced_stays_ended),
        SPLIT_TEST(a_session_whose_record_was_replaced_stays_ended),
        SPLIT_TEST(a_later_sign_out_does_not_hide_that_records_were_replaced),
        SPLIT_TEST(an_erasure_removes_the_records_and_a_merge_does_not_bring_them_back),
        SPLIT_TEST(a_single_server_and_a_change_from_an_old_log_remember_nothing),
        SPLIT_TEST(a_database_of_schema_26_keeps_its_sessions_and_then_remembers_their_ends),
        SPLIT_TEST(a_change_with_an_invalid_end_is_refused),
    };
    return cmocka_run_group_tests_name("merge_sessions", tests, NULL, NULL);
}
