// Applies USER_ERASE. See erasure.h.
#include "store/directory/erasure.h"

#include "store/messages/messages_private.h"

int store_erasure_extent(struct store *store, const struct uuid *user, struct erasure_extent *extent,
                         struct buf *predecessors, struct err *err) {
    struct str logins;
    struct row row = ROW_BEGIN(store, STATEMENT_ERASURE_NAMES, AS_ID(user));
    int found = row_next(&row, err);
    if (found == 1 && (!row_text(&row, 0, extent->login, sizeof extent->login) ||
                       !row_text(&row, 1, extent->name, sizeof extent->name)))
        found = row_damaged(&row, err);
    row_end(&row);
    if (found != 1) return found;

    row = ROW_BEGIN(store, STATEMENT_ERASURE_COUNTS, AS_ID(user));
    found = row_next(&row, err);
    if (found == 1) {
        extent->messages = row_number(&row, 0);
        extent->reactions = row_number(&row, 1);
        extent->files = row_number(&row, 2);
        if (!row_str(&row, 3, &logins) || buf_append_str(predecessors, logins) != 0 ||
            buf_append(predecessors, "", 1) != 0)
            found = err_set(err, ERR_MEMORY, "out of memory");
    }
    row_end(&row);
    return found;
}

int store_erasure_received(struct store *store, const struct uuid *user, struct erasure_received *received,
                           struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_ERASURE_RECEIVED, AS_ID(user));
    int found = row_next(&row, err);
    if (found == 1) *received = (struct erasure_received){row_number(&row, 0), row_number(&row, 1)};
    row_end(&row);
    return found < 0 ? -1 : 0;
}

int store_erasure_hidden_replies(struct store *store, const struct uuid *user, int64_t *count,
                                 struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_ERASURE_HIDDEN_REPLIES, AS_ID(user));
    int found = row_next(&row, err);
    if (found == 1) *count = row_number(&row, 0);
    row_end(&row);
    return found < 0 ? -1 : 0;
}

// Only the end of the account's connections passes into the answer, which must not carry the user's names.
static enum outcome delete_account(struct store *store, const struct change *erasure, struct answer *answer,
                                   struct err *err) {
    struct answer deleted;
    const struct change deletion = {.kind = CHANGE_DELETE,
                                    .at_ms = erasure->at_ms,
                                    .uuid = erasure->uuid,
                                    .strict = true,
                                    .revised = true,
                                    .extension.remembers_login = erasure->extension.remembers_login};
    // This deletion has no admin behind it, so it refuses an admin's account.
    enum outcome outcome = store_apply(store, &deletion, &deleted, err);
    if (outcome == OUTCOME_FORBIDDEN) return answer_refuse(answer, outcome, ERASURE_OF_ADMIN);
    answer->ended = deleted.ended;
    answer->whose = deleted.whose;
    return outcome == OUTCOME_ABSENT ? OUTCOME_DONE : outcome;
}

static enum outcome purge_messages(struct store *store, const struct change *erasure, struct err *err) {
    const struct change purge = {.kind = CHANGE_ERASE,
                                 .at_ms = erasure->at_ms,
                                 .machine = true,
                                 .message = {.scope = ERASE_AUTHOR,
                                             .author = erasure->uuid,
                                             .now_us = (uint64_t)erasure->at_ms * 1000}};
    return store_apply(store, &purge, &(struct answer){0}, err);
}

static int blank_names(struct store *store, const struct uuid *user, struct err *err) {
    static const enum statement readers_of_events[] = {STATEMENT_ERASURE_OF_RESPONSES,
                                                       STATEMENT_ERASURE_OF_RELEASES};
    for (size_t i = 0; i < sizeof readers_of_events / sizeof *readers_of_events; i++) {
        if (STORE_RUN(store, readers_of_events[i], err, AS_ID(user),
                      AS_NUMBER((int64_t)store->meta.clock - (int64_t)store->changes_kept)) != 0)
            return -1;
    }
    if (STORE_RUN(store, STATEMENT_ERASURE_OF_EVENTS, err, AS_ID(user)) != 0 ||
        STORE_RUN(store, STATEMENT_ACCOUNT_EVENTS_ERASE_ACTOR, err, AS_ID(user)) != 0)
        return -1;
    return search_flush(store, err) == 0 ? STORE_RUN(store, STATEMENT_ERASURE_OF_WORDS, err) : -1;
}

enum outcome apply_user_erase(struct store *store, const struct change *change, struct answer *answer,
                              struct err *err) {
    if (!admin_allows(change)) return OUTCOME_FORBIDDEN;
    enum outcome outcome = delete_account(store, change, answer, err);
    if (outcome == OUTCOME_DONE) outcome = purge_messages(store, change, err);
    if (outcome != OUTCOME_DONE) return outcome;
    // The purge has advanced the message IDs to the time of the change, so the rooms are cleared up to that time.
    if (change->extension.erases_conversations &&
        retention_clear_conversations(store, &change->uuid, err) != 0)
        return OUTCOME_FAILED;
    if (STORE_RUN(store, STATEMENT_ENDED_SESSIONS_ERASE, err, AS_ID(&change->uuid)) != 0 ||
        STORE_RUN(store, STATEMENT_FORMER_LOGINS_ERASE, err, AS_ID(&change->uuid)) != 0)
        return OUTCOME_FAILED;
    return blank_names(store, &change->uuid, err) == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}
