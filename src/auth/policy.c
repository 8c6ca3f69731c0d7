// The rule for new passwords. See policy.h.
#include "auth/policy.h"

#include "base/glyph.h"
#include "base/translatable.h"

static size_t count_characters(struct str text) {
    size_t count = 0;
    for (; text.len > 0; count++) {
        unsigned len = glyph_next(text).len;
        text = (struct str){text.ptr + len, text.len - len};
    }
    return count;
}

int policy_check_password(struct str password, unsigned least, struct err *err) {
    struct buf composed = {0};
    bool changes = !normal_is_ascii(password) && normal_write(password, NORMAL_COMPOSED, &composed) == 0;
    size_t count = count_characters(changes ? buf_str(&composed) : password);
    buf_wipe(&composed);
    if (count >= least) return 0;
    return translatable_error(
        err, ERR_INVALID,
        TRANSLATABLE("the password is too short; choose one with at least {number} characters"), least);
}
