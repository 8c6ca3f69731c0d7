// Any expiry date is refused with a cause, or lies in the permitted years and survives a round trip.
#include "base/expiry_date.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct str input = {(const char *)data, size};
    char text[EXPIRY_TEXT_SIZE];
    int64_t expires_ms, again_ms;
    struct err err = {0};
    if (expiry_parse(input, EXPIRY_MIN_MS, &expires_ms, &err) != 0) {
        assert(err.text[0] != '\0' && expiry_parse_date(input, &again_ms, NULL) != 0);
    } else if (!str_equal_caseless(input, STR("never"))) {
        assert(expires_ms >= EXPIRY_MIN_MS && expires_ms <= EXPIRY_MAX_MS);
        assert(expiry_parse_date(str_of(expiry_format(expires_ms, text)), &again_ms, NULL) == 0 &&
               again_ms == expires_ms);
    }
    return 0;
}
