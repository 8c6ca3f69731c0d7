// Encodes the ends of sessions and grants. See session_end_change.h.
#include "wire/session_end_change.h"

#include "base/expiry_date.h"

void session_end_code(struct coder *coder, struct session_end *end) {
    code_uuid(coder, &end->account);
    code_uuid(coder, &end->id);
    code_uuid(coder, &end->app);
    end->scope = (enum end_scope)code_natural(coder, (uint64_t)end->scope, 1);
    end->at_ms = (int64_t)code_natural(coder, (uint64_t)end->at_ms, 8);
    end->keep_ms = (int64_t)code_natural(coder, (uint64_t)end->keep_ms, 8);
    coder_require(coder, end->scope >= END_ONE && end->scope <= END_LOGOUT);
    coder_require(coder, end->keep_ms >= 0 && end->keep_ms <= EXPIRY_MAX_MS);
}

void sessions_merge_code(struct coder *coder, struct str *value) {
    code_value(coder, value, (size_t)SESSION_ENDS_MAX * SESSION_END_BYTES);
    if (coder->status != 0) return;
    struct coder ends = {.left = *value};
    while (ends.status == 0 && ends.left.len > 0) session_end_code(&ends, &(struct session_end){0});
    coder_require(coder, ends.status == 0);
}
