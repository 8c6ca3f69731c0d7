// Remembers ended sessions and grants, and applies SESSIONS_MERGE. See ended_sessions.h.
#include "store/signin/ended_sessions.h"

#include "store/signin/lifetimes.h"
#include "store/signin/logouts.h"
#include "store/signin/signin_private.h"

#include <assert.h>

#define EXPIRY_ROWS_MAX 1000 // One tick removes at most this many rows, so that other writes do not wait.

static_assert(END_ONE == 1, "STATEMENT_ENDED_SESSIONS_TRIM needs this value");

// --- lookups -----------------------------------------------------------------------------------------------

int store_has_ended_sessions(struct store *store, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_ENDED_SESSIONS_ANY);
    return row_exists(&row, err);
}

int store_next_ended_session(struct store *store, struct session_end *end, struct err *err) {
    const struct session_end after = *end;
    struct row row = ROW_BEGIN(store, STATEMENT_ENDED_SESSION_NEXT, AS_ID(&after.account), AS_ID(&after.id));
    int found = row_next(&row, err);
    if (found == 1) {
        int64_t scope = row_number(&row, 2);
        *end = (struct session_end){
            .scope = (enum end_scope)scope, .at_ms = row_number(&row, 3), .keep_ms = row_number(&row, 4)};
        if (!row_id(&row, 0, &end->account) || !row_id(&row, 1, &end->id) || scope < END_ONE ||
            scope > END_REVOKED)
            found = row_damaged(&row, err);
    }
    row_end(&row);
    return found;
}

int store_remembers_end(struct store *store, const struct session_end *end, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_ENDED_SESSION, AS_ID(&end->account), AS_ID(&end->id),
                               AS_NUMBER(end->scope));
    return row_exists(&row, err);
}

// Rows can leave a full list again, because a sign-out raises the scope of a replaced session's row.
int store_has_replaced_ends(struct store *store, const struct uuid *account, int64_t *until_ms,
                            struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_ENDED_SESSIONS_TRIMMED, AS_ID(account),
                               AS_NUMBER(ENDED_SESSIONS_MOST - ACCOUNT_SESSIONS_MOST));
    int found = row_next(&row, err);
    if (found == 1) *until_ms = row_number(&row, 0);
    row_end(&row);
    return found;
}

int store_next_session_to_end(struct store *store, struct uuid *id, struct session_end *end,
                              struct err *err) {
    const struct uuid after = *id;
    struct row row = ROW_BEGIN(store, STATEMENT_SESSION_NEXT_UNTIL, AS_ID(&end->account), AS_ID(&after),
                               AS_NUMBER(end->at_ms));
    int found = row_next(&row, err);
    if (found == 1) {
        end->scope = row_number(&row, 2) == SESSION_BROWSER ? END_SIGN_OUT : END_ONE;
        if (!row_id(&row, 0, id) || !row_id(&row, end->scope == END_ONE ? 0 : 1, &end->id))
            found = row_damaged(&row, err);
    }
    row_end(&row);
    return found;
}

int store_has_session(struct store *store, const struct uuid *id, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_SESSION_EXISTS, AS_ID(id));
    return row_exists(&row, err);
}

// --- recording and ageing ----------------------------------------------------------------------------------

static int remember(struct store *store, const struct session_end *end, struct err *err) {
    if (STORE_RUN(store, STATEMENT_ENDED_SESSION_ADD, err, AS_ID(&end->account), AS_ID(&end->id),
                  AS_NUMBER(end->scope), AS_NUMBER(end->at_ms),
                  AS_NUMBER(store->meta.elapsed_ms + end->keep_ms)) != 0)
        return -1;
    return STORE_RUN(store, STATEMENT_ENDED_SESSIONS_TRIM, err, AS_ID(&end->account),
                     AS_NUMBER(end->scope == END_ONE), AS_NUMBER(ENDED_SESSIONS_MOST));
}

// The other side can extend a kept session up to the longest lifetime that the settings allow.
static int remember_for_lifetime(struct store *store, struct session_end end, bool kept, int64_t lasts_ms,
                                 struct err *err) {
    struct session_lifetimes lifetimes = {0};
    if (kept && store_lifetimes(store, &lifetimes, err) != 0) return -1;
    end.keep_ms = lasts_ms > ENDED_SESSIONS_KEEP_MS ? lasts_ms : ENDED_SESSIONS_KEEP_MS;
    if (lifetimes.max_ms > end.keep_ms) end.keep_ms = lifetimes.max_ms;
    return remember(store, &end, err);
}

// Reads the columns of RETURNING_ENDED.
static int remember_row(struct row *row, const struct change *change, enum end_scope scope, struct err *err) {
    struct session_end end = {.scope = row_number(row, 3) == SESSION_BROWSER ? scope : END_ONE,
                              .at_ms = change->at_ms};
    if (!row_id(row, 0, &end.account) || !row_id(row, end.scope == END_ONE ? 1 : 2, &end.id))
        return row_damaged(row, err);
    return remember_for_lifetime(row->store, end, row_number(row, 4) != 0, row_number(row, 5), err);
}

int sessions_revoke(struct row *row, const struct change *change, enum end_scope scope, struct err *err) {
    int more = 0, rc = 0;
    while (rc == 0 && (more = row_next(row, err)) == 1) {
        row->store->meta.sessions--;
        if (change->extension.remembers_ends) rc = remember_row(row, change, scope, err);
    }
    row_end(row);
    return more < 0 ? -1 : rc;
}

int ended_sessions_follow_logout(struct store *store, const struct change *change, struct err *err) {
    const struct logout_selection *selection = &change->extension.logouts;
    if (!change->extension.remembers_ends || uuid_is_nil(&selection->sid) || !uuid_is_nil(&selection->app))
        return 0;
    const struct session_end end = {
        .account = selection->account, .id = selection->sid, .scope = END_SIGN_OUT, .at_ms = change->at_ms};
    return remember_for_lifetime(store, end, false, 0, err);
}

int ended_sessions_age(struct store *store, int64_t elapsed_ms, struct err *err) {
    if (cleanup_is_suspended(store, CLEANUP_ENDED_SESSIONS)) return 1;
    int found = store_has_ended_sessions(store, err);
    if (found == 1 && STORE_RUN(store, STATEMENT_ENDED_SESSIONS_EXPIRE, err, AS_NUMBER(elapsed_ms),
                                AS_NUMBER(EXPIRY_ROWS_MAX)) != 0)
        found = -1;
    return cleanup_result(store, CLEANUP_ENDED_SESSIONS, found);
}

// --- merging -----------------------------------------------------------------------------------------------

// A grant's ID is that of its authorization code, which this side may never have seen.
static int end_one(struct store *store, const struct session_end *end, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_MERGED_END_OF_ONE, AS_ID(&end->account), AS_ID(&end->id));
    return sessions_drop(store, &row, err) == 0 ? once_note(store, &end->id, err) : -1;
}

static int end_sid(struct store *store, const struct change *change, const struct session_end *end,
                   struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_MERGED_END_OF_SID, AS_ID(&end->account), AS_ID(&end->id),
                               AS_NUMBER(end->scope == END_SIGN_OUT ? SCOPE_OFFLINE : 0));
    return sessions_drop(store, &row, err) == 0 ? logouts_follow_merge(store, change, end, err) : -1;
}

// The end is remembered even if nothing was left to end, because this side may be merged into a third one.
static int merge_end(struct store *store, const struct change *change, const struct session_end *end,
                     struct err *err) {
    if (end->scope == END_LOGOUT) return logouts_follow_merge(store, change, end, err);
    int found = store_find_uuid(store, &end->account, &(struct account){0}, NULL, err);
    if (found != 1) return found; // The user may have been erased.
    int rc = end->scope == END_ONE ? end_one(store, end, err) : end_sid(store, change, end, err);
    return rc == 0 ? remember(store, end, err) : -1;
}

enum outcome apply_sessions_merge(struct store *store, const struct change *change, struct answer *answer,
                                  struct err *err) {
    (void)answer;
    for (struct coder coder = {.left = change->value}; coder.left.len > 0;) {
        struct session_end end = {0};
        session_end_code(&coder, &end);
        assert(coder.status == 0); // change_decode has checked the value.
        if (merge_end(store, change, &end, err) != 0) return OUTCOME_FAILED;
    }
    return OUTCOME_DONE;
}
