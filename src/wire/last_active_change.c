// Encodes the uses of accounts. See last_active_change.h.
#include "wire/last_active_change.h"

#define LAST_DAY 2932896 // 31 December 9999

int64_t utc_day(int64_t wall_ms) {
    int64_t day = wall_ms > 0 ? wall_ms / 86400000 : 0;
    return day < LAST_DAY ? day : LAST_DAY;
}

void account_use_code(struct coder *coder, struct account_use *use) {
    code_uuid(coder, &use->account);
    use->day = (int64_t)code_natural(coder, (uint64_t)use->day, 4);
}

void last_active_code(struct coder *coder, struct str *value) {
    code_value(coder, value, CHANGE_VALUE_MAX);
    coder_require(coder, value->len % ACCOUNT_USE_BYTES == 0);
}
