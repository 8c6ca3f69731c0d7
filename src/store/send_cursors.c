// Stores the sender's cursors. See send_cursors.h.
#include "store/send_cursors.h"

#include "store/internal.h"

static struct row begin_with_id(struct store *store, enum statement which, const struct uuid *id) {
    struct row row = row_begin(store, which);
    row_put_bytes(&row, id->bytes, sizeof id->bytes);
    return row;
}

int store_send_cursor(struct store *store, const struct uuid *id, struct send_cursor *cursor,
                      struct err *err) {
    struct row row = begin_with_id(store, STATEMENT_SEND_CURSOR, id);
    *cursor = (struct send_cursor){.id = *id};
    int found = row_next(&row, err);
    if (found == 1) {
        cursor->position = row_natural(&row, 0);
        if (!row_text(&row, 1, cursor->error, sizeof cursor->error)) found = row_damaged(&row, err);
        cursor->failing_ms = row_number(&row, 2);
        cursor->skipped = row_natural(&row, 3);
        cursor->skipped_ms = row_number(&row, 4);
    }
    row_end(&row);
    return found;
}

int send_cursor_start(struct store *store, const struct uuid *id, uint64_t position, struct err *err) {
    struct row row = begin_with_id(store, STATEMENT_SEND_CURSOR_START, id);
    row_put_natural(&row, position);
    return row_run(&row, err);
}

int send_cursor_delete(struct store *store, const struct uuid *id, struct err *err) {
    struct row row = begin_with_id(store, STATEMENT_SEND_CURSOR_DELETE, id);
    return row_run(&row, err);
}

enum outcome apply_send_progress(struct store *store, const struct change *change, struct answer *answer,
                                 struct err *err) {
    (void)answer;
    for (struct coder coder = {.left = change->value}; coder.left.len > 0;) {
        struct send_cursor cursor = {0};
        send_cursor_code(&coder, &cursor);
        struct row row = begin_with_id(store, STATEMENT_SEND_CURSOR_SAVE, &cursor.id);
        row_put_natural(&row, cursor.position);
        row_put_text(&row, cursor.error);
        row_put_number(&row, cursor.failing_ms);
        row_put_natural(&row, cursor.skipped);
        row_put_number(&row, cursor.skipped_ms);
        if (row_run(&row, err) != 0) return OUTCOME_FAILED;
    }
    return OUTCOME_DONE;
}
