// The response of the upstream provider's token endpoint. The input serves as a whole response, as a refusal, and as the
// claims of an ID token.
#include "base/base64.h"
#include "upstream.h"

static void read_response(unsigned status, struct str body, struct str claims) {
    struct upstream_signin signin = signin_open();
    struct err err = {0};
    enum upstream_verdict verdict = upstream_read_tokens(&signin, status, body, &err);
    check(status == 200 || (verdict != UPSTREAM_OK && verdict != UPSTREAM_NEEDS_USERINFO));
    signin_close(&signin, verdict, claims, &err);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const struct str input = {(const char *)data, size};
    struct buf body = {0};
    read_response(200, input, STR("\"staff\"")); // The real claims are encoded.
    read_response(400, input, input);
    check(buf_append_text(&body, "{\"access_token\":\"a\",\"id_token\":\"e30.") == 0 &&
          base64url_encode(input, &body) == 0 && buf_append_text(&body, ".x\"}") == 0);
    read_response(200, buf_str(&body), input);
    buf_free(&body);
    return 0;
}
