// Packs a fuzzer's input into a valid ZIP archive, because mutations of an archive rarely leave its entries readable.
#pragma once

#include "base/buf.h"

#include <assert.h>

static uint32_t crc_of(struct str text) {
    static uint32_t table[256];
    for (uint32_t byte = 0; table[255] == 0; byte++) {
        table[byte] = byte;
        for (int bit = 0; bit < 8; bit++)
            table[byte] = (table[byte] >> 1) ^ (table[byte] & 1 ? 0xedb88320 : 0);
    }
    uint32_t crc = UINT32_MAX;
    for (size_t i = 0; i < text.len; i++) crc = (crc >> 8) ^ table[(crc ^ (uint8_t)text.ptr[i]) & 0xff];
    return ~crc;
}

static void put(struct buf *out, struct str bytes) {
    assert(buf_append_str(out, bytes) == 0);
}

static void put_number(struct buf *out, uint64_t number, size_t bytes) {
    for (; bytes > 0; bytes--, number >>= 8) put(out, (struct str){&(char){(char)number}, 1});
}

// Writes the fields that a file's header shares with its entry in the directory.
static void describe(struct buf *out, const char *path, size_t size, uint32_t crc) {
    put_number(out, 20, 2); // the version
    put_number(out, 0, 8);  // no flags, compression, time or date
    put_number(out, crc, 4);
    put_number(out, size, 4);
    put_number(out, size, 4);
    put_number(out, strlen(path), 2);
    put_number(out, 0, 2); // no extra field
}

static void add_file(struct buf *archive, struct buf *directory, const char *path, struct str content) {
    uint32_t crc = crc_of(content);
    put(directory, STR("PK\1\2\24\0"));
    describe(directory, path, content.len, crc);
    put_number(directory, 0, 10); // no comment, disk number or attributes
    put_number(directory, archive->len, 4);
    put(directory, str_of(path));
    put(archive, STR("PK\3\4"));
    describe(archive, path, content.len, crc);
    put(archive, str_of(path));
    put(archive, content);
}

// Appends the directory of `count` files, and frees it.
static void end_archive(struct buf *archive, struct buf *directory, size_t count) {
    size_t directory_at = archive->len;
    put(archive, buf_str(directory));
    put(archive, STR("PK\5\6\0\0\0\0"));
    put_number(archive, count, 2);
    put_number(archive, count, 2);
    put_number(archive, directory->len, 4);
    put_number(archive, directory_at, 4);
    put_number(archive, 0, 2); // no comment
    buf_free(directory);
}
