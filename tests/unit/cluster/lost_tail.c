// An etcd that has lost the end of its log gives a node's next write a revision that the node has already applied.
#include "../store/place.h"

#include "cluster/log/order.h"
#include "etcd/journal.h"

#define MEMBER  "00112233445566aa"
#define APPLIED 7

// It confirms every write with the same revision, and delivers no batch.
struct forgetful_log {
    struct journal journal;
    uint64_t revision;
    struct journal_event response;
};

static void write_batch(struct journal *journal, unsigned slot, uint64_t version, struct str bytes,
                        uint32_t patience_ms) {
    struct forgetful_log *log = (struct forgetful_log *)journal;
    (void)bytes, (void)patience_ms;
    log->response = (struct journal_event){
        .kind = JOURNAL_WRITTEN, .slot = slot, .version = version, .revision = log->revision};
}

static void follow(struct journal *journal, uint64_t revision) {
    (void)journal;
    assert_int_equal(revision, APPLIED);
}

static bool next(struct journal *journal, struct journal_event *event) {
    struct forgetful_log *log = (struct forgetful_log *)journal;
    *event = log->response;
    log->response.kind = JOURNAL_BATCH;
    return event->kind == JOURNAL_WRITTEN;
}

static void close_log(struct journal *journal) {
    (void)journal;
}

static enum order_news news_after_write(struct store *store, uint64_t revision) {
    static const struct journal_ops ops = {
        .write = write_batch, .follow = follow, .next = next, .close = close_log};
    struct forgetful_log log = {{&ops}, revision};
    struct order *order = order_journal_open(&log.journal, MEMBER);
    struct batch *batch = calloc(1, sizeof *batch);
    struct ordered ordered;
    assert_true(order != NULL && batch != NULL);
    assert_int_equal(order->ops->resume(order, store, NULL), 0);
    (void)order->ops->step(order, 1);
    order->ops->append(order, batch);
    enum order_news news = order->ops->next(order, &ordered);
    order->ops->close(order);
    return news;
}

// The lost batch was in the node's other slot, so the write itself succeeds.
static void a_write_at_an_applied_revision_ends_the_log(void **state) {
    struct store *store = ((struct place *)*state)->store;
    assert_int_equal(store_begin(store, NULL), 0);
    assert_int_equal(store_journal_begin(store, &(struct store_journal){.identity = "cluster"}, NULL), 0);
    assert_int_equal(store_journal_on(store, &(struct store_slot){.member = MEMBER, .slot = 1, .version = 2},
                                      APPLIED, NULL),
                     0);
    assert_int_equal(store_commit(store, NULL), 0);
    assert_int_equal(news_after_write(store, APPLIED + 1), ORDER_NOTHING);
    assert_int_equal(news_after_write(store, APPLIED), ORDER_ENDED);
}

int main(void) {
    const struct CMUnitTest tests[] = {STORY(a_write_at_an_applied_revision_ends_the_log)};
    return cmocka_run_group_tests_name("cluster lost_tail", tests, NULL, NULL);
}
