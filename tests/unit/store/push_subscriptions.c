// Push subscriptions: what ends them, what only makes them lapse, and how many an account keeps.
#include "store/signin/push_subscriptions.h"

#include "place.h"
#include "signin_changes.h"

#include <stdio.h>

enum { ANN = 1, BOB, SESSION = 100, SUBSCRIPTION = 200, HOUR_MS = 3600000 };
enum state { GONE, LAPSED, SUBSCRIBED };

static void sign_in(struct store *store, unsigned account, unsigned number, uint32_t lasts_ms) {
    struct change change = from_machine(change_of(CHANGE_SESSION_ADD, SESSION + number));
    change.session = SESSION_BROWSER;
    change.member = id_of(account);
    change.token = lookup_of(SESSION + number);
    change.lasts_ms = lasts_ms;
    assert_done(store, &change, NULL);
}

// The session, the subscription and the endpoint all have this number.
static struct change subscribing(unsigned number) {
    struct change change = change_of(CHANGE_PUSH_SUBSCRIBE, SUBSCRIPTION + number);
    struct push_device device = {.session = id_of(SESSION + number)};
    struct buf value = {0};
    (void)snprintf(device.endpoint, sizeof device.endpoint, "http://127.0.0.1/%u", number);
    assert_int_equal(push_device_encode(&device, &value), 0);
    change.value = borrowed(value.data, value.len);
    buf_free(&value);
    return change;
}

static void add_device(struct store *store, unsigned account, unsigned number, uint32_t lasts_ms) {
    struct change change = subscribing(number);
    sign_in(store, account, number, lasts_ms);
    assert_done(store, &change, NULL);
}

static enum state state_of(struct store *store, unsigned number) {
    struct push_subscription subscription;
    struct uuid id = id_of(SUBSCRIPTION + number);
    int found = store_push_subscription(store, &id, &subscription, NULL);
    assert_in_range(found, 0, 1);
    return found == 0 ? GONE : subscription.until_ms == 0 ? LAPSED : SUBSCRIBED;
}

static void pass_time(struct store *store, uint32_t ms) {
    assert_int_equal(store_begin(store, NULL), 0);
    assert_int_equal(store_tick(store, 1, NULL), 0); // A session's lifetime begins with the next tick.
    assert_int_equal(store_tick(store, ms, NULL), 0);
    assert_int_equal(store_commit(store, NULL), 0);
}

static int64_t count_rows(struct store *store, const char *condition) {
    char sql[100];
    int64_t count;
    (void)snprintf(sql, sizeof sql, "SELECT count(*) FROM push_subscriptions WHERE %s", condition);
    assert_int_equal(store_ask(store, sql, &count, NULL), 0);
    return count;
}

static struct store *with_accounts(void **state) {
    struct store *store = ((struct place *)*state)->store;
    struct change ann = change_creating("ann", ANN), bob = change_creating("bob", BOB);
    assert_done(store, &ann, NULL);
    assert_done(store, &bob, NULL);
    return store;
}

static void the_first_key_stays(void **state) {
    struct store *store = with_accounts(state);
    const struct push_key first = {.private_key = {1}}, second = {.private_key = {2}};
    struct change change = {.kind = CHANGE_PUSH_KEY, .value = {(const char *)&first, sizeof first}};
    assert_done(store, &change, NULL);
    change.value.ptr = (const char *)&second;
    assert_refused(store, &change, NULL, OUTCOME_TAKEN);
}

static void subscribing_needs_a_session_and_a_new_id(void **state) {
    struct store *store = with_accounts(state);
    struct change change = subscribing(0), removal = change_of(CHANGE_PUSH_REMOVE, SUBSCRIPTION);
    assert_refused(store, &change, NULL, OUTCOME_ABSENT);
    add_device(store, ANN, 0, HOUR_MS);
    assert_done(store, &removal, NULL);
    assert_refused(store, &change, NULL, OUTCOME_TAKEN);
    assert_refused(store, &removal, NULL, OUTCOME_ABSENT);
    assert_int_equal(store_push_any(store, NULL), 0);
}

static void expiry_makes_a_subscription_lapse_and_ending_the_session_removes_it(void **state) {
    struct store *store = with_accounts(state);
    struct change sign_out = change_of(CHANGE_SESSION_END, SESSION + 1);
    add_device(store, ANN, 0, HOUR_MS);
    add_device(store, ANN, 1, 3 * HOUR_MS);
    add_device(store, ANN, 2, 3 * HOUR_MS);
    pass_time(store, 2 * HOUR_MS);
    assert_done(store, &sign_out, NULL);
    assert_int_equal(state_of(store, 0), LAPSED);
    assert_int_equal(state_of(store, 1), GONE);
    assert_int_equal(state_of(store, 2), SUBSCRIBED);
    assert_int_equal(meta_of(store).sessions, 1);
    assert_int_equal(count_rows(store, "auth NOT NULL"), 2);
}

// The server has no session left by then.
static void a_new_password_also_deletes_lapsed_subscriptions(void **state) {
    struct store *store = with_accounts(state);
    struct change change = from_machine(change_of(CHANGE_MODIFY, ANN));
    add_device(store, ANN, 0, HOUR_MS);
    add_device(store, BOB, 1, HOUR_MS);
    pass_time(store, 2 * HOUR_MS);
    change.sets = CHANGE_SETS_SECRET;
    assert_done(store, &change, NULL);
    assert_int_equal(state_of(store, 1), LAPSED);
    assert_int_equal(count_rows(store, "true"), 1);
}

static void the_limit_evicts_removed_and_then_lapsed_subscriptions(void **state) {
    struct store *store = with_accounts(state);
    struct change removal = change_of(CHANGE_PUSH_REMOVE, SUBSCRIPTION + 3);
    add_device(store, ANN, 0, 3 * HOUR_MS);
    for (unsigned i = 1; i < PUSH_SUBSCRIPTIONS_MAX; i++) add_device(store, ANN, i, HOUR_MS);
    pass_time(store, 2 * HOUR_MS);
    assert_done(store, &removal, NULL);
    add_device(store, ANN, PUSH_SUBSCRIPTIONS_MAX, HOUR_MS);
    assert_int_equal(state_of(store, 1), LAPSED);
    add_device(store, ANN, PUSH_SUBSCRIPTIONS_MAX + 1, HOUR_MS);
    assert_int_equal(state_of(store, 0), SUBSCRIBED);
    assert_int_equal(state_of(store, 1), GONE);
    assert_int_equal(state_of(store, 2), LAPSED);
    assert_int_equal(count_rows(store, "true"), PUSH_SUBSCRIPTIONS_MAX);
}

static void a_password_reset_link_cannot_subscribe(void **state) {
    struct store *store = ((struct place *)*state)->store;
    struct change ann = change_creating("ann", ANN), subscription = subscribing(1);
    struct change link = from_machine(change_of(CHANGE_SESSION_ADD, SESSION + 1));
    link.session = SESSION_LINK;
    link.member = ann.uuid;
    link.lasts_ms = HOUR_MS;
    assert_done(store, &ann, NULL);
    assert_done(store, &link, NULL);
    assert_refused(store, &subscription, NULL, OUTCOME_ABSENT);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        STORY(the_first_key_stays),
        STORY(subscribing_needs_a_session_and_a_new_id),
        STORY(expiry_makes_a_subscription_lapse_and_ending_the_session_removes_it),
        STORY(a_new_password_also_deletes_lapsed_subscriptions),
        STORY(the_limit_evicts_removed_and_then_lapsed_subscriptions),
        STORY(a_password_reset_link_cannot_subscribe),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
