// The upstream provider's discovery document. The fuzzer checks that every accepted endpoint is one line with HTTPS.
#include "upstream.h"

static void check_endpoint(const char *url) {
    check(str_starts_with(str_of(url), "https://") && text_is_one_line(str_of(url)) &&
          strpbrk(url, " #\\") == NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct parser *parser = parser_open(4096, 32);
    struct upstream_metadata metadata;
    struct err err = {0};
    check(parser != NULL);
    if (upstream_read_discovery(&fuzz_options, parser, 200, (struct str){(const char *)data, size}, &metadata,
                                &err) == 0) {
        check_endpoint(metadata.authorization);
        check_endpoint(metadata.token);
        if (metadata.userinfo[0] != '\0') check_endpoint(metadata.userinfo);
    } else {
        check(err.text[0] != '\0' && text_is_one_line(str_of(err.text)));
    }
    parser_close(parser);
    return 0;
}
