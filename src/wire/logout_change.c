// Encodes the keys of finished logouts. See logout_change.h.
#include "wire/logout_change.h"

void logout_key_code(struct coder *coder, struct logout_key *key) {
    code_uuid(coder, &key->app);
    code_uuid(coder, &key->account);
    code_uuid(coder, &key->sid);
    key->at_ms = (int64_t)code_natural(coder, (uint64_t)key->at_ms, 8);
}

void logouts_finish_code(struct coder *coder, struct str *value) {
    code_value(coder, value, CHANGE_VALUE_MAX);
    coder_require(coder, value->len % LOGOUT_KEY_BYTES == 0);
}
