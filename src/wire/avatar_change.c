// Encodes the change of an avatar. See avatar_change.h.
#include "wire/avatar_change.h"

#include "wire/change.h"
#include "wire/coder.h"

void avatar_change_code(struct coder *coder, struct change *change) {
    code_uuid(coder, &change->uuid);
    code_uuid(coder, &change->member);
    change->credential = code_natural(coder, change->credential, 8);
    code_value(coder, &change->value, AVATAR_MAX);
}
