// Uses the input as a range, a name and the start of a file. A range stays inside the file, and a name inside its quotes.
#include "base/media_type.h"
#include "http/files/download_headers.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_range(struct str value, uint64_t size) {
    struct byte_range range;
    if (range_parse(value, size, &range) == RANGE_PART)
        assert(range.start < range.end && range.end <= size);
    else
        assert(range.start == 0 && range.end == size);
}

static void check_name(struct str name) {
    struct buf line = {0};
    unsigned quotes = 0;
    int rc = disposition_write(&line, false, name);
    for (size_t i = 0; rc == 0 && i < line.len - strlen("\r\n"); i++) {
        assert(line.data[i] >= ' ' && line.data[i] <= '~' && line.data[i] != '\\' && line.data[i] != '/');
        quotes += line.data[i] == '"';
    }
    assert(rc == 0 && quotes == 2);
    buf_free(&line);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct str input = {(const char *)data, size};
    check_range(input, 0);
    check_range(input, 1000);
    check_name(input);
    (void)media_type_of(input);
    return 0;
}
