// Validates and encodes topics, notification levels and blocks. See preference_change.h.
#include "wire/preference_change.h"

#include "wire/change.h"
#include "wire/coder.h"

static const char *const level_names[] = {
    [NOTIFY_ALL] = "all", [NOTIFY_MENTIONS] = "mentions", [NOTIFY_NONE] = "none"};

bool topic_is_valid(struct str topic) {
    return topic.len <= TOPIC_MAX && text_is_one_line(topic);
}

const char *notify_level_name(enum notify_level level) {
    return level_names[level];
}

enum notify_level notify_level_named(struct str name) {
    for (enum notify_level level = NOTIFY_ALL; level <= NOTIFY_NONE; level++)
        if (str_equal_text(name, level_names[level])) return level;
    return NOTIFY_DEFAULT;
}

struct str notify_choice_encode(const struct notify_choice *choice, char bytes[NOTIFY_CHOICE_SIZE]) {
    bytes[0] = (char)choice->level;
    bytes[1] = (char)choice->direct;
    return (struct str){bytes, NOTIFY_CHOICE_SIZE};
}

bool notify_choice_decode(struct str value, struct notify_choice *choice) {
    if (value.len != NOTIFY_CHOICE_SIZE) return false;
    unsigned level = (unsigned char)value.ptr[0], direct = (unsigned char)value.ptr[1];
    if (level > NOTIFY_NONE || direct > 1) return false;
    *choice = (struct notify_choice){.level = (enum notify_level)level, .direct = direct == 1};
    return true;
}

static bool has_valid_choice(const struct change *change) {
    struct notify_choice choice;
    if (!notify_choice_decode(change->value, &choice)) return false;
    if (change->kind == CHANGE_ROOM_NOTIFY_PUT && choice.direct) return false;
    return (choice.level == NOTIFY_DEFAULT) == (change->kind == CHANGE_NOTIFY_DELETE);
}

void preference_change_code(struct coder *coder, struct change *change) {
    code_uuid(coder, &change->uuid);
    code_bytes(coder, change->member.bytes, sizeof change->member.bytes);
    change->credential = code_natural(coder, change->credential, 8);
    if (change->kind == CHANGE_TOPIC_PUT) {
        code_value(coder, &change->value, TOPIC_MAX);
        coder_require(coder, coder->status != 0 || topic_is_valid(change->value));
    } else if (change->kind == CHANGE_NOTIFY_PUT || change->kind == CHANGE_NOTIFY_DELETE ||
               change->kind == CHANGE_ROOM_NOTIFY_PUT) {
        code_value(coder, &change->value, NOTIFY_CHOICE_SIZE);
        coder_require(coder, coder->status != 0 || has_valid_choice(change));
    }
}
