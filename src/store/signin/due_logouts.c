// Reads and removes due logouts. See due_logouts.h.
#include "store/signin/due_logouts.h"

#include "store/send_cursors.h"
#include "store/signin/signin_private.h"
#include "wire/app.h"

#define AS_KEY(key) AS_ID(&(key)->app), AS_NUMBER((key)->at_ms), AS_ID(&(key)->account), AS_ID(&(key)->sid)

int store_next_logout_app(struct store *store, struct uuid *app, int64_t *newest_ms, struct err *err) {
    const struct uuid previous = *app;
    struct row row = ROW_BEGIN(store, STATEMENT_DUE_LOGOUT_APP, AS_ID_OR_NULL(&previous));
    int found = row_next(&row, err);
    if (found == 1) {
        *newest_ms = row_number(&row, 1);
        if (!row_id(&row, 0, app) || uuid_is_nil(app)) found = row_damaged(&row, err);
    }
    row_end(&row);
    return found;
}

static int next_key(struct store *store, enum statement which, struct logout_key *key, struct err *err) {
    const struct logout_key previous = *key;
    struct row row = ROW_BEGIN(store, which, AS_KEY(&previous));
    int found = row_next(&row, err);
    if (found == 1) {
        key->at_ms = row_number(&row, 0);
        if (!row_id(&row, 1, &key->account) || !row_id(&row, 2, &key->sid)) found = row_damaged(&row, err);
    }
    row_end(&row);
    return found;
}

int store_next_due_logout(struct store *store, struct logout_key *key, struct err *err) {
    return next_key(store, STATEMENT_DUE_LOGOUT_NEXT, key, err);
}

int store_next_overdue_logout(struct store *store, struct logout_key *key, struct err *err) {
    return next_key(store, STATEMENT_OVERDUE_LOGOUT_NEXT, key, err);
}

int store_logout_is_due(struct store *store, const struct logout_key *key, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_DUE_LOGOUT, AS_KEY(key));
    return row_exists(&row, err);
}

int store_logout_failures(struct store *store,
                          void (*each)(const char *app, const struct send_cursor *status, bool waiting,
                                       void *context),
                          void *context, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_LOGOUT_FAILURES);
    int more;
    while ((more = row_next(&row, err)) == 1) {
        char name[APP_NAME_MAX + 1];
        struct uuid app;
        struct send_cursor status;
        bool intact = row_id(&row, 0, &app) && row_text(&row, 1, name, sizeof name);
        more = intact ? store_send_cursor(store, &app, &status, err) : row_damaged(&row, err);
        if (more != 1) break;
        each(name, &status, row_number(&row, 2) != 0, context);
    }
    row_end(&row);
    return more;
}

int logout_status_follow(struct store *store, const struct change *change, struct err *err) {
    bool has_settings = change->kind == CHANGE_APP_ADD || change->kind == CHANGE_APP_MODIFY;
    if (has_settings && app_encoding_has_logout_url(change->value))
        return send_cursor_start(store, &change->uuid, store->meta.clock + 1, err);
    bool may_end = change->kind == CHANGE_APP_MODIFY || change->kind == CHANGE_APP_DELETE;
    return may_end ? send_cursor_delete(store, &change->uuid, err) : 0;
}

enum outcome apply_logouts_finish(struct store *store, const struct change *change, struct answer *answer,
                                  struct err *err) {
    (void)answer;
    for (struct coder coder = {.left = change->value}; coder.left.len > 0;) {
        struct logout_key key = {0};
        logout_key_code(&coder, &key);
        if (STORE_RUN(store, STATEMENT_DUE_LOGOUT_DELETE, err, AS_KEY(&key)) != 0) return OUTCOME_FAILED;
    }
    return OUTCOME_DONE;
}
