// Validates and encodes the changes of files. See file_change.h.
#include "wire/file_change.h"

#include "wire/change.h"
#include "wire/coder.h"

#include <assert.h>
#include <string.h>

#define SIZE_BYTES 8

bool file_name_is_valid(struct str name) {
    return name.len > 0 && name.len <= FILE_NAME_MAX && text_is_one_line(name);
}

struct str file_header_encode(const struct file_header *header, char bytes[FILE_HEADER_SIZE]) {
    assert(header->size <= FILE_SIZE_MAX && file_name_is_valid(header->name));
    for (unsigned i = 0; i < SIZE_BYTES; i++) bytes[i] = (char)(uint8_t)(header->size >> (8 * i));
    memcpy(bytes + SIZE_BYTES, header->name.ptr, header->name.len);
    return (struct str){bytes, SIZE_BYTES + header->name.len};
}

bool file_header_decode(struct str value, struct file_header *header) {
    struct coder coder = {.left = value};
    header->size = code_natural(&coder, 0, SIZE_BYTES);
    header->name = coder.left;
    return coder.status == 0 && header->size <= FILE_SIZE_MAX && file_name_is_valid(header->name);
}

void file_change_code(struct coder *coder, struct change *change) {
    code_uuid(coder, &change->uuid);
    code_uuid(coder, &change->member);
    change->credential = code_natural(coder, change->credential, 8);
    if (change->kind == CHANGE_FILE_ADD) {
        code_value(coder, &change->value, FILE_HEADER_SIZE);
        coder_require(coder,
                      coder->status != 0 || file_header_decode(change->value, &(struct file_header){0}));
        change->message.restricted = code_flag(coder, change->message.restricted);
    } else if (change->kind == CHANGE_FILE_WRITE) {
        change->file_offset = code_natural(coder, change->file_offset, 8);
        code_value(coder, &change->value, FILE_CHUNK_MAX);
        coder_require(coder, change->file_offset <= FILE_SIZE_MAX && change->value.len > 0);
    } else {
        change->message.now_us = code_natural(coder, change->message.now_us, 8);
        change->message.restricted = code_flag(coder, change->message.restricted);
    }
}
