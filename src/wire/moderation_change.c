// Selects and encodes the rules of moderation. See moderation_change.h.
#include "wire/change.h"

#include "wire/coder.h"

bool change_has_moderation_rules(const struct change *change) {
    switch (change->kind) {
    case CHANGE_ERASE:
    case CHANGE_REACT:
    case CHANGE_PIN:
    case CHANGE_UNPIN:
    case CHANGE_FILE_DELETE:
    case CHANGE_MEMBER_ADD: return true;
    case CHANGE_GROUP_MODIFY: return room_is_general(&change->uuid);
    default: return change_is_of_user_room(change->kind);
    }
}

void moderation_change_code(struct coder *coder, struct change *change) {
    struct moderation_fields *fields = &change->moderation;
    fields->enforced = true;
    coder_require(coder, change_has_moderation_rules(change));
    if (!change->machine) return;
    fields->locks = (unsigned)code_natural(coder, fields->locks, 1);
    fields->join = (enum join_kind)code_natural(coder, fields->join, 1);
    code_uuid(coder, &fields->added_by);
    coder_require(coder, fields->locks <= LOCKS_ALL && fields->join <= JOIN_BY_ADMIN);
}
