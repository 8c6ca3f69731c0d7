// Any value of `since` is parsed or rejected, and a parsed time gives the same result when it is written out.
#include "base/clock.h"

#include <assert.h>

#define NOW_MS INT64_C(1772452800000)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    char text[CLOCK_RFC3339_SIZE];
    uint64_t since_ms, again_ms;
    if (!clock_parse_since((struct str){(const char *)data, size}, NOW_MS, &since_ms) ||
        since_ms > 2 * NOW_MS)
        return 0;
    clock_rfc3339((int64_t)since_ms, text);
    assert(clock_parse_since(str_of(text), NOW_MS, &again_ms) && again_ms == since_ms);
    return 0;
}
