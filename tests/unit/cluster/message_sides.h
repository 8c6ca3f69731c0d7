// Two databases with the same users and rooms, which a test splits, writes messages to, and merges.
#pragma once

#include "base/clock.h"
#include "cluster/log/order_batch.h"
#include "cluster/merge/merge.h"
#include "sides.h"
#include "store/directory/directory.h"
#include "store/messages/messages.h"

#include <inttypes.h>

enum { ANN = 1, BOB = 2, CAT = 4, DAN = 5, EVE = 6, TEAM = 10, CLUB = 11, PLOT = 12, CHAT = 13 };

static struct sides sides;
static struct store *alone, *cluster; // the writers of the abandoned database and of the cluster's
static uint64_t shared;
static int64_t now_us;

static inline struct uuid uuid_of(unsigned number) {
    return change_of(CHANGE_CREATE, number).uuid;
}

static inline struct change group_change(enum change_kind kind, unsigned group, unsigned sets,
                                         struct room_options options) {
    struct change change = change_of(kind, group);
    if (kind == CHANGE_GROUP_ADD)
        change.login = change_creating(group == TEAM ? "team" : "club", group).login;
    change.room = (struct room_change){.sets = sets, .options = options};
    return change;
}

static inline struct change joining(unsigned group, unsigned account) {
    struct change change = change_of(CHANGE_MEMBER_ADD, group);
    change.member = uuid_of(account);
    return change;
}

static inline struct change message_change(enum change_kind kind, unsigned author, const char *text) {
    struct change change;
    message_change_init(&change, (int)kind, now_us += 1500);
    change.message.author = uuid_of(author);
    change.value = str_of(text);
    return change;
}

// Returns the ID of the message.
static inline uint64_t post(struct store *store, unsigned group, unsigned author, const char *text) {
    struct change change = message_change(CHANGE_MESSAGE, author, text);
    change.message.room.uuid = uuid_of(group);
    apply(store, change);
    return (uint64_t)now_us;
}

static inline void alter(struct store *store, enum change_kind kind, uint64_t id, const char *text) {
    struct change change = message_change(kind, ANN, text);
    change.message.id = id;
    apply(store, change);
}

static inline bool append_body(const struct stored_message *message, void *text) {
    return buf_printf(text, "%.*s ", (int)message->body.len, message->body.ptr) == 0;
}

// Compares what the account reads in the cluster's database with `expected`. Root 0 stands for the whole room.
static inline void assert_thread(unsigned account, unsigned group, uint64_t root, const char *expected) {
    struct message_query query = {.kinds = MESSAGES_HISTORY, .scan_max = 10000, .thread = root};
    struct room_ref room = {.uuid = uuid_of(group)};
    struct uuid reader = uuid_of(account);
    struct room_view view;
    struct buf text = {0};
    assert_int_equal(store_room_view(cluster, &reader, &room, &view, NULL), 1);
    assert_true(store_messages_in(cluster, &view, 1, &query, append_body, &text, NULL) >= 0);
    assert_int_equal(buf_append(&text, "", 1), 0);
    assert_string_equal(text.data, expected);
    buf_free(&text);
}

static inline void assert_reads(unsigned account, unsigned group, const char *expected) {
    assert_thread(account, group, 0, expected);
}

// Creates a group with ann and bob. The tests then call `split`.
static inline int setup(void **state) {
    (void)state;
    now_us = clock_wall_us() - INT64_C(3600) * 1000000;
    begin(&sides);
    cluster = sides.now;
    apply(cluster, change_creating("cat", CAT));
    apply(cluster, change_creating("dan", DAN));
    apply(cluster, change_creating("eve", EVE));
    apply(cluster, group_change(CHANGE_GROUP_ADD, TEAM, 0, (struct room_options){0}));
    apply(cluster, joining(TEAM, ANN));
    apply(cluster, joining(TEAM, BOB));
    return 0;
}

static inline int teardown(void **state) {
    (void)state;
    store_close(alone);
    alone = NULL;
    end(&sides);
    return 0;
}

// Copies the cluster's database. The copy continues in a generation of its own.
static inline void split(void) {
    char path[140];
    (void)snprintf(path, sizeof path, "%s/" STORE_FILE, sides.before);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(store_image_make(sides.scratch.directory, path, NULL, NULL), 0);
    assert_int_equal(store_clock(cluster, &shared, NULL), 0);
    alone = store_open_writer(sides.before, NULL);
    assert_non_null(alone);
    found_next(alone);
}

// Runs one attempt at the merge, in which the cluster refuses every message after the first `accepted`. Returns
// the result of the last step.
static inline int attempt_merge(unsigned accepted, struct merger_sum *sum) {
    struct merger *merger;
    struct proposal *wanted;
    struct err err = {0};
    int more;
    assert_int_equal(merger_open(&merger, sides.home, sides.scratch.directory, &err), 1);
    for (unsigned steps = 0; (more = merger_step(merger, &wanted, &err)) > 0; steps++) {
        assert_true(steps < 1000);
        assert_int_equal(store_begin(cluster, NULL), 0);
        for (; wanted; wanted = wanted->next) {
            bool is_message = change_is_of_messages(wanted->change.kind);
            if (is_message && accepted == 0) {
                wanted->answer.outcome = OUTCOME_FAILED;
                (void)err_set(&wanted->err, ERR_BUSY, "no quorum");
            } else {
                accepted -= is_message;
                batch_choose_rules(&wanted->change, true);
                wanted->answer.outcome = store_apply(cluster, &wanted->change, &wanted->answer, NULL);
            }
            merger_take(merger, wanted);
        }
        assert_int_equal(store_commit(cluster, NULL), 0);
    }
    *sum = merger_sum(merger);
    merger_close(merger);
    return more;
}

static inline void rejoin(void) {
    store_close(alone);
    alone = NULL;
    mark_for_merge(&sides, shared);
}

static inline struct merger_sum merge(void) {
    struct merger_sum sum;
    rejoin();
    assert_int_equal(attempt_merge(UINT32_MAX, &sum), 0);
    return sum;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
