// The CRC of a file's bytes is zlib's CRC-32, however the bytes are split and aligned.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "store/files/file_bytes.h"

#include <sodium.h>
#include <zlib.h>

#define SIZE 70000

static void the_crc_equals_that_of_zlib_for_any_length_and_start(void **state) {
    (void)state;
    static char bytes[SIZE];
    // In words of 16 bytes: none, the least that are folded, twice that, and the ends of the first two blocks.
    static const size_t edges[] = {1, 301, 600, 300 + 1024, 300 + 2048, 4096};
    randombytes_buf_deterministic(bytes, sizeof bytes, (const uint8_t[randombytes_SEEDBYTES]){0});
    for (size_t i = 0; i < sizeof edges / sizeof *edges; i++) {
        for (size_t len = 16 * (edges[i] - 1); len <= 16 * (edges[i] + 1); len++) {
            size_t start = len % 19;
            uint32_t before = file_crc_add(0, (struct str){bytes, start});
            assert_int_equal(file_crc_add(before, (struct str){bytes + start, len}),
                             crc32_z(0, (const Bytef *)bytes, start + len));
        }
    }
}

static void no_bytes_leave_the_crc_unchanged(void **state) {
    (void)state;
    assert_int_equal(file_crc_add(7, (struct str){0}), 7);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_crc_equals_that_of_zlib_for_any_length_and_start),
        cmocka_unit_test(no_bytes_leave_the_crc_unchanged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
