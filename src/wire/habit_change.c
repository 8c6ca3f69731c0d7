// Encodes and decodes the changes of marks, favourites and statuses. See habit_change.h.
#include "wire/habit_change.h"

#include "wire/change.h"
#include "wire/coder.h"

#define STATUS_VALUE_MAX (STATUS_TEXT_MAX + 32)

bool user_status_text_is_valid(struct str text) {
    size_t characters = 0;
    for (size_t i = 0; i < text.len; i++) characters += ((unsigned char)text.ptr[i] & 0xc0) != 0x80;
    return characters <= STATUS_CHARACTERS_MAX && text_is_one_line(text);
}

bool user_status_is_empty(const struct user_status *status) {
    return status->text[0] == '\0' && status->paused_until_ms == 0;
}

void user_status_expire(struct user_status *status, int64_t now_ms) {
    if (status->paused_until_ms <= now_ms) status->paused_until_ms = 0;
    if (status->text_until_ms == 0 || status->text_until_ms > now_ms) return;
    status->text[0] = '\0';
    status->text_until_ms = 0;
}

static void code_status(struct coder *coder, struct user_status *status) {
    status->text_until_ms = (int64_t)code_natural(coder, (uint64_t)status->text_until_ms, 8);
    status->paused_until_ms = (int64_t)code_natural(coder, (uint64_t)status->paused_until_ms, 8);
    CODE_TEXT(coder, status->text, 0);
    coder_require(coder, status->text_until_ms >= 0 && status->paused_until_ms >= 0);
}

int user_status_encode(const struct user_status *status, struct buf *value) {
    struct coder coder = {.out = value};
    struct user_status copy = *status;
    code_status(&coder, &copy);
    return coder.status;
}

bool user_status_decode(struct str value, struct user_status *status) {
    struct coder coder = {.left = value};
    *status = (struct user_status){0};
    code_status(&coder, status);
    return coder.status == 0 && coder.left.len == 0;
}

void habit_change_code(struct coder *coder, struct change *change) {
    struct message_change *message = &change->message;
    change->credential = code_natural(coder, change->credential, 8);
    if (change->kind == CHANGE_STATUS_PUT) {
        code_uuid(coder, &change->uuid);
        code_value(coder, &change->value, STATUS_VALUE_MAX);
        coder_require(coder,
                      coder->status != 0 || user_status_decode(change->value, &(struct user_status){0}));
        return;
    }
    code_uuid(coder, &message->author);
    code_uuid(coder, &message->room.uuid);
    message->room.direct = code_flag(coder, message->room.direct);
    if (change->kind != CHANGE_MARK) return;
    message->id = code_natural(coder, message->id, 8);
    change->extension.thread = code_natural(coder, change->extension.thread, 8);
}
