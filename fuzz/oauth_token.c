// Tokens, codes and ID tokens. The same input is tried as the contents of each kind of sealed message, as a
// sealed text, and as the claims of an ID token. Whatever decodes must encode to the same bytes, and no input
// may open without the key.
#include "base/base64.h"
#include "base/seal.h"
#include "oauth/claims.h"
#include "oauth/sealed.h"
#include "world.h"

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct parser *parser;

static void check_same(struct str input, struct buf *encoded) {
    check(str_equal(input, buf_str(encoded)));
    buf_free(encoded);
}

static void check_contents(struct str input) {
    struct oauth_token token;
    struct oauth_code code;
    struct oauth_request request;
    struct buf out = {0};
    if (oauth_token_decode(input, &token) && oauth_token_encode(&token, &out) == 0) check_same(input, &out);
    if (oauth_code_decode(input, &code) && oauth_code_encode(&code, &out) == 0) check_same(input, &out);
    if (oauth_request_decode(input, &request) && oauth_request_encode(&request, &out) == 0)
        check_same(input, &out);
}

static void check_seal(struct str input) {
    const struct secret_key key = {{1}};
    char plain[128];
    struct buf sealed = {0};
    size_t len;
    check(!seal_decrypt(&key, "code", input, plain, sizeof plain, &len));
    if (input.len > SEAL_PLAIN_MAX) return;
    check(seal_encrypt(&key, "code", input, &sealed) == 0);
    bool opened = seal_decrypt(&key, "code", buf_str(&sealed), plain, sizeof plain, &len);
    check(opened ? str_equal(input, (struct str){plain, len}) : input.len > sizeof plain);
    buf_free(&sealed);
}

static void check_hint(struct str input) {
    struct oauth_hint hint;
    struct buf token = {0};
    (void)oauth_hint_read(parser, input, "https://id", &hint);
    check(buf_append_text(&token, "e30.") == 0 && base64url_encode(input, &token) == 0);
    if (oauth_hint_read(parser, buf_str(&token), "https://id", &hint))
        check(!oauth_hint_read(parser, buf_str(&token), "https://other", &hint));
    buf_free(&token);
}

int LLVMFuzzerInitialize(int *argc, char ***argv) {
    (void)argc, (void)argv;
    parser = parser_open((size_t)64 * 1024, 8);
    check(secret_init(NULL) == 0 && parser != NULL);
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct str input = {(const char *)data, size};
    check_contents(input);
    check_seal(input);
    check_hint(input);
    return 0;
}
