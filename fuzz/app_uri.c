// A URI that may be registered cannot break out of a header or out of the stored list, and runs no script.
#include "wire/app.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool starts_with(struct str uri, const char *prefix) {
    return uri.len >= strlen(prefix) && strncasecmp(uri.ptr, prefix, strlen(prefix)) == 0;
}

static void check_round_trip(struct str uri) {
    struct app_settings settings = {0}, decoded;
    struct buf encoded = {0};
    struct str line;
    memcpy(settings.redirects, uri.ptr, uri.len);
    settings.redirects[uri.len] = '\n';
    if (app_settings_encode(&settings, &encoded) != 0 ||
        app_settings_decode(buf_str(&encoded), &decoded) != 0)
        abort();
    struct str list = str_of(decoded.redirects);
    if (!text_line(&list, &line) || !str_equal(line, uri) || list.len > 0) abort();
    buf_free(&encoded);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct str uri = {(const char *)data, size};
    bool accepted = app_uri_problem(uri, true) == NULL, secure = app_uri_problem(uri, false) == NULL;
    if (secure && !accepted) abort();
    if (!accepted || size >= APP_URIS_MAX) return 0;
    if (starts_with(uri, "javascript:") || starts_with(uri, "data:") || memchr(data, '#', size) != NULL)
        abort();
    if (secure && starts_with(uri, "http:") && !starts_with(uri, "http://localhost") &&
        !starts_with(uri, "http://127.0.0.1") && !starts_with(uri, "http://[::1]"))
        abort();
    check_round_trip(uri);
    return 0;
}
