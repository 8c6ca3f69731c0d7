// Computes the CRC-32 of a file's bytes. See file_bytes.h.
//
// Long input is first shortened with XOR alone, which is several times as fast as zlib's tables. The method is known as
// Chorba. x^300 + x^155 + x^117 + x^89 + 1 is a multiple of the CRC's polynomial, and so is its 128th power, which has
// the same five terms in steps of 128 bits. The CRC therefore stays the same if a word of 128 bits is XORed into the
// words that follow it at the distances 145, 183, 211 and 300, and is then set to 0. Doing that from left to right
// leaves only the last 300 words for zlib.
#include "store/files/file_bytes.h"

#include <string.h>
#include <zlib.h>

#define REACH 300  // the largest distance, in words
#define BLOCK 1024 // words that are processed at a time

typedef uint8_t word __attribute__((vector_size(16)));

// Reads `count` words from `bytes`, and adds to each what earlier words pass on to it. earlier[i] is the word that lies
// REACH words before out[i]. The two arrays may overlap.
static void fold(word *out, const word *earlier, const char *bytes, size_t count) {
    for (size_t i = 0; i < count; i++) {
        word next;
        memcpy(&next, bytes + i * sizeof next, sizeof next);
        out[i] = next ^ earlier[i] ^ earlier[i + 89] ^ earlier[i + 117] ^ earlier[i + 155];
    }
}

// Continues a CRC with at least REACH words.
static uint32_t add_words(uint32_t crc, const char *bytes, size_t count) {
    word window[REACH + BLOCK];
    const size_t reach_bytes = REACH * sizeof(word);
    // The CRC's register holds the complement of `crc`, and acts as an XOR into the first four bytes.
    memset(window, 0, reach_bytes);
    for (unsigned i = 0; i < sizeof crc; i++) window[0][i] = (uint8_t)(~crc >> 8 * i);
    while (count > REACH) {
        size_t now = count - REACH < BLOCK ? count - REACH : BLOCK;
        fold(window + REACH, window, bytes, now);
        memmove(window, window + now, reach_bytes);
        bytes += now * sizeof(word);
        count -= now;
    }
    // The last words pass nothing on. zlib continues with an empty register, which is the complement of UINT32_MAX.
    memset(window + REACH, 0, reach_bytes);
    fold(window, window, bytes, REACH);
    return (uint32_t)crc32_z(UINT32_MAX, (const Bytef *)window, reach_bytes);
}

uint32_t file_crc_add(uint32_t crc, struct str bytes) {
    size_t words = bytes.len / sizeof(word), done = 0;
    if (words > REACH) {
        crc = add_words(crc, bytes.ptr, words);
        done = words * sizeof(word);
    }
    return done == bytes.len ? crc
                             : (uint32_t)crc32_z(crc, (const Bytef *)bytes.ptr + done, bytes.len - done);
}
