// Encodes and decodes binary fields. See coder.h.
#include "wire/coder.h"

#include <assert.h>
#include <string.h>

static void coder_fail(struct coder *coder) {
    coder->status = -1;
    coder->left.len = 0;
}

void coder_require(struct coder *coder, bool holds) {
    assert(!coder->out || holds);
    if (!holds) coder_fail(coder);
}

// Consumes the next `len` bytes of the input. Returns NULL after a failure.
static const char *take(struct coder *coder, size_t len) {
    const char *bytes = coder->left.ptr;
    if (coder->status == 0 && len > coder->left.len) coder_fail(coder);
    if (coder->status != 0) return NULL;
    coder->left = (struct str){bytes + len, coder->left.len - len};
    return bytes;
}

void code_bytes(struct coder *coder, void *bytes, size_t len) {
    if (coder->out) {
        if (coder->status == 0) coder->status = buf_append(coder->out, bytes, len);
    } else {
        const char *from = take(coder, len);
        if (from) memcpy(bytes, from, len);
    }
}

void code_uuid(struct coder *coder, struct uuid *uuid) {
    code_bytes(coder, uuid->bytes, sizeof uuid->bytes);
}

uint64_t code_natural(struct coder *coder, uint64_t value, unsigned width) {
    uint8_t bytes[8] = {0};
    for (unsigned i = 0; i < width; i++) bytes[i] = (uint8_t)(value >> (8 * i));
    code_bytes(coder, bytes, width);
    value = 0;
    for (unsigned i = 0; i < width; i++) value |= (uint64_t)bytes[i] << (8 * i);
    return value;
}

bool code_flag(struct coder *coder, bool flag) {
    uint64_t byte = code_natural(coder, flag, 1);
    coder_require(coder, byte <= 1);
    return byte == 1;
}

void code_text(struct coder *coder, char *text, size_t capacity, size_t least) {
    size_t len = (size_t)code_natural(coder, coder->out ? strnlen(text, capacity) : 0, 2);
    coder_require(coder, len < capacity && len >= least);
    if (coder->out) {
        code_bytes(coder, text, len);
        return;
    }
    const char *bytes = take(coder, len);
    if (!bytes) return;
    coder_require(coder, !memchr(bytes, '\0', len) && text_is_utf8((struct str){bytes, len}));
    if (coder->status != 0) return;
    memcpy(text, bytes, len);
    text[len] = '\0';
}

void code_value(struct coder *coder, struct str *value, size_t max) {
    size_t len = (size_t)code_natural(coder, value->len, 4);
    coder_require(coder, len <= max);
    if (coder->out)
        code_bytes(coder, (void *)value->ptr, len);
    else
        *value = (struct str){take(coder, len), len};
}
