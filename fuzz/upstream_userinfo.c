// The response of the upstream provider's userinfo endpoint, after an ID token that had only the claim `sub`.
#include "upstream.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const struct str input = {(const char *)data, size};
    struct upstream_signin signin = signin_open();
    struct err err = {0};
    signin.sub[0] = 'u';
    signin_close(&signin, upstream_read_userinfo(&signin, 200, input, &err), input, &err);
    return 0;
}
