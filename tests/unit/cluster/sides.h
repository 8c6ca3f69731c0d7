// Two rolls that were one: that of a member which went on by itself, or was abandoned, and that of the cluster.
#pragma once

#include "../store/empty_database.h"
#include "base/atomic_file.h"
#include "cluster/log/order.h"
#include "store/backup/image.h"

#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define SHARED 5 // changes

struct sides {
    struct scratch scratch;
    char home[100], before[120];
    struct store *now;
};

static inline enum outcome try_apply(struct store *store, const struct change *change) {
    struct answer answer;
    struct err err = {0};
    assert_int_equal(store_begin(store, &err), 0);
    enum outcome outcome = store_apply(store, change, &answer, &err);
    assert_int_equal(store_commit(store, &err), 0);
    return outcome;
}

static inline void apply(struct store *store, struct change change) {
    enum outcome outcome = try_apply(store, &change);
    if (outcome != OUTCOME_DONE) fail_msg("%s: %s", change_kind_name(change.kind), outcome_name(outcome));
}

// Both have these; the abandoned one is closed.
static inline void begin(struct sides *sides) {
    char path[140];
    struct err err = {0};
    assert_int_equal(scratch_make_with_database(&sides->scratch), 0);
    sides->now = store_open_writer(sides->scratch.directory, &err);
    assert_non_null(sides->now);
    apply(sides->now, change_creating("ann", 1));
    apply(sides->now, change_creating("bob", 2));
    apply(sides->now, change_setting(CHANGE_SETTING_PUT, "colour", "red"));
    apply(sides->now, change_setting(CHANGE_SETTING_PUT, "size", "small"));
    apply(sides->now, change_token(CHANGE_TOKEN_ADD, 3));
    (void)snprintf(sides->home, sizeof sides->home, "%s/cluster", sides->scratch.directory);
    (void)snprintf(sides->before, sizeof sides->before, "%s/abandoned-1", sides->home);
    (void)snprintf(path, sizeof path, "%s/" STORE_FILE, sides->before);
    assert_int_equal(mkdir(sides->home, 0700), 0);
    assert_int_equal(mkdir(sides->before, 0700), 0);
    assert_int_equal(store_image_make(sides->scratch.directory, path, NULL, &err), 0);
}

// The clocks of that side begin anew from here on.
static inline void found_next(struct store *store) {
    struct err err = {0};
    assert_int_equal(order_begin(store, "0123456789abcdef0123456789abcdef", true, &err), 0);
}

// Lets merger_open find the abandoned database, which has the changes up to `shared` in common with the cluster's.
static inline void mark_for_merge(const struct sides *sides, uint64_t shared) {
    char path[140], text[32];
    (void)snprintf(path, sizeof path, "%s/shared", sides->before);
    (void)snprintf(text, sizeof text, "%" PRIu64 "\n", shared);
    assert_int_equal(atomic_file_write(path, 0600, str_of(text), NULL), 0);
    (void)snprintf(path, sizeof path, "%s/merging", sides->before);
    assert_int_equal(atomic_file_write(path, 0600, STR("0\n"), NULL), 0);
}

static inline void end(struct sides *sides) {
    store_close(sides->now);
    scratch_remove(&sides->scratch);
}
