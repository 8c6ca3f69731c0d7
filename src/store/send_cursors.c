// Stores the sender's cursors. See send_cursors.h.
#include "store/send_cursors.h"

#include "store/internal.h"

int store_send_cursor(struct store *store, const struct uuid *id, struct send_cursor *cursor,
                      struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_SEND_CURSOR, AS_ID(id));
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
    return STORE_RUN(store, STATEMENT_SEND_CURSOR_START, err, AS_ID(id), AS_NATURAL(position));
}

int send_cursor_delete(struct store *store, const struct uuid *id, struct err *err) {
    return STORE_RUN(store, STATEMENT_SEND_CURSOR_DELETE, err, AS_ID(id));
}

enum outcome apply_send_progress(struct store *store, const struct change *change, struct answer *answer,
                                 struct err *err) {
    (void)answer;
    for (struct coder coder = {.left = change->value}; coder.left.len > 0;) {
        struct send_cursor cursor = {0};
        send_cursor_code(&coder, &cursor);
        if (STORE_RUN(store, STATEMENT_SEND_CURSOR_SAVE, err, AS_ID(&cursor.id), AS_NATURAL(cursor.position),
                      AS_TEXT(cursor.error), AS_NUMBER(cursor.failing_ms), AS_NATURAL(cursor.skipped),
                      AS_NUMBER(cursor.skipped_ms)) != 0)
            return OUTCOME_FAILED;
    }
    return OUTCOME_DONE;
}
