// The work that selecting the recipients of pushes takes. It is counted in steps of SQLite's virtual machine.
#include "notify/push_select.h"

#include "../store/chat.h"
#include "../store/user_room_changes.h"

#define CROWD 10000

enum { LUNCH = 30 };

struct page {
    unsigned offers;
    uint64_t steps;
    bool finished;
};

// Gives a subscription to each account that lacks one.
static void subscribe_all(struct store *store) {
    assert_int_equal(store_exec(store,
                                "INSERT INTO push_subscriptions (id, account, endpoint, public_key, auth) "
                                "SELECT uuid, created, created, zeroblob(65), zeroblob(16) FROM accounts "
                                "WHERE true ON CONFLICT DO NOTHING",
                                NULL),
                     0);
}

// Adds subscribed users who are only in General, and who have muted it.
static void add_crowd(struct store *store) {
    char *sql = sqlite3_mprintf(
        "WITH RECURSIVE n(i) AS (VALUES (1000001) UNION ALL SELECT i + 1 FROM n LIMIT %d) "
        "INSERT INTO accounts (created, version, uuid, login, fold, name, created_from, created_ms, "
        "modified_ms, "
        "credential_version) SELECT i, i, CAST(format('%%016d', i) AS BLOB), i, i, '', '', 0, 0, 1 FROM n;"
        "INSERT INTO notify_levels SELECT a.uuid, r.group_uuid, 0, %d FROM accounts a, rooms r "
        "WHERE a.created > 1000000 AND r.id = %d",
        CROWD, NOTIFY_NONE, ROOM_GENERAL);
    assert_int_equal(store_exec(store, sql, NULL), 0);
    sqlite3_free(sql);
    subscribe_all(store);
}

static void count_offer(const struct push_offer *offer, void *page) {
    (void)offer;
    ((struct page *)page)->offers++;
}

static int count_step(void *page) {
    ((struct page *)page)->steps++;
    return 0;
}

static struct page select_page(struct store *store, struct push_selector *selector) {
    struct push_reader reader = {0};
    struct page page = {0};
    sqlite3_progress_handler(store->db, 1, count_step, &page);
    assert_int_equal(push_select(selector, store, &reader, NOW_US / 1000, count_offer, &page, NULL), 0);
    sqlite3_progress_handler(store->db, 0, NULL, NULL);
    push_reader_fini(&reader);
    page.finished = selector->position == selector->due_id;
    return page;
}

static struct page select_message(struct store *store, struct room_ref room, const char *body) {
    struct push_selector selector = {.position = history_of(store).last_id};
    selector.due_id = post(store, ANN, room, body);
    return select_page(store, &selector);
}

static void subscribers_whom_a_message_does_not_concern_cost_nothing(void **state) {
    struct store *store = store_of(state);
    const struct {
        const char *body;
        unsigned offers;
        struct room_ref room;
    } cases[] = {{"{\"content\":\"Hello\"}", 0, general_room()},
                 {"{\"content\":\"@bob\"}", 1, general_room()},
                 {"{\"content\":\"@all\"}", 1, group_room(CLASS)},
                 {"{\"content\":\"@all\"}", 2, group_room(LUNCH)}};
    uint64_t steps[sizeof cases / sizeof *cases];
    done(store, creating_room(ANN, LUNCH, "lunch", false));
    done(store, joining_room(LUNCH, CEM));
    done(store, joining_room(LUNCH, DAN));
    subscribe_all(store);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        steps[i] = select_message(store, cases[i].room, cases[i].body).steps;
    add_crowd(store);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct page page = select_message(store, cases[i].room, cases[i].body);
        assert_int_equal(page.offers, cases[i].offers);
        assert_in_range(page.steps, 1, 2 * steps[i]);
    }
}

// Each comma can end a login, so such a text needs a lookup for every two characters.
static void messages_with_many_possible_mentions_are_spread_over_pages(void **state) {
    struct store *store = store_of(state);
    struct push_selector selector = {.position = history_of(store).last_id};
    struct buf body = {0};
    subscribe_all(store);
    assert_int_equal(buf_append_text(&body, "{\"content\":\""), 0);
    for (unsigned i = 0; i < 100; i++) assert_int_equal(buf_append_text(&body, "@a,a,a,a,a,a,a,a,a,a "), 0);
    assert_int_equal(buf_append(&body, "\"}", sizeof "\"}"), 0);
    uint64_t one = select_message(store, general_room(), body.data).steps;
    flood(store, ANN, general_room(), body.data, 29);
    selector.due_id = post(store, ANN, group_room(CLASS), "{\"content\":\"@bob\"}");
    flood(store, ANN, group_room(CLASS), body.data, 30); // These are not due, and could replace Bob's push.

    unsigned offers = 0;
    for (struct page page = {0}; !page.finished; offers += page.offers) {
        page = select_page(store, &selector);
        assert_in_range(page.steps, 1, 15 * one);
    }
    assert_int_equal(offers, 1);
    buf_free(&body);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        CHAT_TEST(subscribers_whom_a_message_does_not_concern_cost_nothing),
        CHAT_TEST(messages_with_many_possible_mentions_are_spread_over_pages),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
