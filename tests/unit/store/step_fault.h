// Makes one call of sqlite3_step fail, in tests that have the dependency `step_fault` (meson.build).
#pragma once

#ifdef STEP_FAULT
#include "store/internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static unsigned steps_until_fault;

// NOLINTBEGIN(*-reserved-identifier): The linker chooses these names.
int __real_sqlite3_step(sqlite3_stmt *statement);
int __wrap_sqlite3_step(sqlite3_stmt *statement);

int __wrap_sqlite3_step(sqlite3_stmt *statement) {
    bool fails = steps_until_fault == 1;
    if (steps_until_fault > 0) steps_until_fault--;
    return fails ? SQLITE_IOERR : __real_sqlite3_step(statement);
}
// NOLINTEND(*-reserved-identifier)

// The call with this number fails. The next call is number 1.
static inline void step_fault_at(unsigned number) {
    steps_until_fault = number;
}

// Returns whether the failure has happened, and otherwise cancels it.
static inline bool step_fault_off(void) {
    bool happened = steps_until_fault == 0;
    steps_until_fault = 0;
    return happened;
}

// Fails each query of the change in turn, and rolls back. No failure may be taken for a permission or a refusal.
static inline void assert_fails_with_each_step(struct store *store, const struct change *change) {
    struct answer answer;
    for (unsigned step = 1;; step++) {
        assert_int_equal(store_begin(store, NULL), 0);
        step_fault_at(step);
        enum outcome outcome = store_apply(store, change, &answer, NULL);
        bool failed = step_fault_off();
        store_rollback(store);
        if (!failed) return;
        if (outcome != OUTCOME_FAILED)
            fail_msg("change kind %d ignores the failure of step %u", change->kind, step);
    }
}
#else
#define assert_fails_with_each_step(store, change) ((void)0)
#endif
