// Encodes the sender's cursors. See send_cursor.h.
#include "wire/send_cursor.h"

#include "wire/change.h"

// SQLite's integers are signed.
static uint64_t code_count(struct coder *coder, uint64_t value) {
    value = code_natural(coder, value, 8);
    coder_require(coder, value <= INT64_MAX);
    return value;
}

void send_cursor_code(struct coder *coder, struct send_cursor *cursor) {
    code_uuid(coder, &cursor->id);
    cursor->position = code_count(coder, cursor->position);
    CODE_TEXT(coder, cursor->error, 0);
    cursor->failing_ms = (int64_t)code_natural(coder, (uint64_t)cursor->failing_ms, 8);
    cursor->skipped = code_count(coder, cursor->skipped);
    cursor->skipped_ms = (int64_t)code_natural(coder, (uint64_t)cursor->skipped_ms, 8);
}

bool send_cursors_are_valid(struct str value) {
    struct coder coder = {.left = value};
    do {
        send_cursor_code(&coder, &(struct send_cursor){0});
    } while (coder.left.len > 0);
    return coder.status == 0;
}

void send_progress_code(struct coder *coder, struct str *value) {
    code_value(coder, value, CHANGE_VALUE_MAX);
    coder_require(coder, coder->status != 0 || send_cursors_are_valid(*value));
}
