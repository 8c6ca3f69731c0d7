// Stores and reads the last activity of accounts. Rule numbers refer to last_active.h.
#include "store/directory/last_active.h"

#include "base/clock.h"
#include "store/signin/signin_private.h"

#include <string.h>

#define EARLIEST_DAY 20454 // 1 January 2026, before the first release

static int64_t at_most(int64_t day, int64_t limit) {
    return day < limit ? day : limit;
}

// Returns the last day that rule 4 leaves alone. Another node may have passed midnight already, and a clock that is
// evidently behind must correct nothing.
static int64_t last_credible_day(int64_t now_ms) {
    return utc_day(now_ms) < EARLIEST_DAY ? INT64_MAX : utc_day(now_ms) + 1;
}

void day_format(int64_t day, char text[DAY_TEXT_SIZE]) {
    char time[CLOCK_RFC3339_SIZE];
    clock_rfc3339(day * 86400000, time);
    memcpy(text, time, DAY_TEXT_SIZE - 1);
    text[DAY_TEXT_SIZE - 1] = '\0';
}

// --- lookups -----------------------------------------------------------------------------------------------

int store_last_active(struct store *store, const struct account *account, int64_t now_ms,
                      struct last_active *last, struct err *err) {
    int64_t today = utc_day(now_ms);
    *last = (struct last_active){.is_older = true, .start_day = today};
    struct row row = ROW_BEGIN(store, STATEMENT_LAST_ACTIVE, AS_NATURAL(account->created));
    int begun = row_next(&row, err);
    if (begun == 1) {
        last->day = row_number(&row, 0);
        last->is_known = last->day >= 0;
        int64_t start_day = row_number(&row, 1);
        last->start_day = at_most(start_day, today);
        // A merged account has a new revision, but keeps its time of creation.
        last->is_older = account->created <= row_natural(&row, 2) ||
                         (utc_day(account->created_ms) < start_day && start_day <= today);
    }
    row_end(&row);
    return begun < 0 ? -1 : 0;
}

int store_use_is_news(struct store *store, const struct account_use *use, int64_t now_ms, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_LAST_ACTIVE_IS_NEWS, AS_ID(&use->account),
                               AS_NUMBER(use->day), AS_NUMBER(last_credible_day(now_ms)));
    return row_exists(&row, err);
}

int store_next_use(struct store *store, uint64_t *position, struct account_use *use, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_LAST_ACTIVE_NEXT, AS_NATURAL(*position));
    int found = row_next(&row, err);
    if (found == 1) {
        *position = row_natural(&row, 0);
        use->day = row_number(&row, 2);
        if (!row_id(&row, 1, &use->account)) found = row_damaged(&row, err);
    }
    row_end(&row);
    return found;
}

int store_last_active_needs_start(struct store *store, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_LAST_ACTIVE_NEEDS_START);
    return row_exists(&row, err);
}

// --- changes -----------------------------------------------------------------------------------------------

static int record_use(struct store *store, struct account_use use, int64_t now_ms, struct err *err) {
    return STORE_RUN(store, STATEMENT_LAST_ACTIVE_RAISE, err, AS_ID(&use.account),
                     AS_NUMBER(at_most(use.day, utc_day(now_ms))), AS_NUMBER(last_credible_day(now_ms)));
}

int last_active_follow(struct store *store, const struct change *change, struct err *err) {
    if (!change->extension.recorded && change->kind != CHANGE_LAST_ACTIVE) return 0;
    if (STORE_RUN(store, STATEMENT_LAST_ACTIVE_BEGIN, err, AS_NUMBER(utc_day(change->at_ms)),
                  AS_NATURAL(store->meta.clock)) != 0)
        return -1;
    bool signs_in = change->kind == CHANGE_GRANT_ADD ||
                    (change->kind == CHANGE_SESSION_ADD && change->session == SESSION_BROWSER);
    const struct account_use use = {change->member, utc_day(change->at_ms)};
    return signs_in ? record_use(store, use, change->at_ms, err) : 0;
}

int last_active_drop(struct store *store, uint64_t account, struct err *err) {
    return STORE_RUN(store, STATEMENT_LAST_ACTIVE_DROP, err, AS_NUMBER((int64_t)account));
}

enum outcome apply_last_active(struct store *store, const struct change *change, struct answer *answer,
                               struct err *err) {
    (void)answer;
    for (struct coder coder = {.left = change->value}; coder.left.len > 0;) {
        struct account_use use = {0};
        account_use_code(&coder, &use);
        if (record_use(store, use, change->at_ms, err) != 0) return OUTCOME_FAILED;
    }
    return OUTCOME_DONE;
}
