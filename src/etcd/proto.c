// The Protocol Buffers wire format. Each field starts with a key that holds its number and wire type.
#include "etcd/proto.h"

#include <assert.h>

enum { AS_NUMBER = 0, AS_EIGHT_BYTES = 1, AS_BYTES = 2, AS_FOUR_BYTES = 5 };

#define LENGTH_SIZE 4 // fixed size of a nested message's length, which is filled in afterwards

// --- writing ------------------------------------------------------------------------------------------------

static void put(struct proto *proto, const void *bytes, size_t len) {
    if (!proto->failed && buf_append(proto->out, bytes, len) != 0) proto->failed = true;
}

static void put_number(struct proto *proto, uint64_t number) {
    uint8_t bytes[10];
    size_t len = 0;
    for (; number > 127; number >>= 7) bytes[len++] = (uint8_t)(number | 128);
    bytes[len++] = (uint8_t)number;
    put(proto, bytes, len);
}

static void put_key(struct proto *proto, unsigned field, unsigned as) {
    put_number(proto, (uint64_t)field << 3 | as);
}

void proto_number(struct proto *proto, unsigned field, uint64_t number) {
    if (number == 0) return;
    put_key(proto, field, AS_NUMBER);
    put_number(proto, number);
}

void proto_bytes(struct proto *proto, unsigned field, struct str bytes) {
    if (bytes.len == 0) return;
    put_key(proto, field, AS_BYTES);
    put_number(proto, bytes.len);
    put(proto, bytes.ptr, bytes.len);
}

void proto_text(struct proto *proto, unsigned field, const char *text) {
    proto_bytes(proto, field, str_of(text));
}

size_t proto_begin(struct proto *proto, unsigned field) {
    put_key(proto, field, AS_BYTES);
    put(proto, "\0\0\0\0", LENGTH_SIZE);
    return proto->out->len;
}

// Fills in the length as a varint padded to LENGTH_SIZE bytes. The format allows such padding.
void proto_end(struct proto *proto, size_t begun) {
    if (proto->failed) return;
    size_t len = proto->out->len - begun;
    char *at = proto->out->data + begun - LENGTH_SIZE;
    assert(len <= PROTO_INNER_MAX);
    for (int i = 0; i < LENGTH_SIZE; i++, len >>= 7)
        at[i] = (char)((len & 127) | (i < LENGTH_SIZE - 1 ? 128 : 0));
}

// --- reading ------------------------------------------------------------------------------------------------

static bool take_number(struct str *message, uint64_t *number) {
    *number = 0;
    for (unsigned shift = 0; shift < 64 && message->len > 0; shift += 7) {
        uint8_t byte = (uint8_t)*message->ptr;
        message->ptr++, message->len--;
        if (shift == 63 && byte > 1) return false; // more than 64 bits
        *number |= (uint64_t)(byte & 127) << shift;
        if (byte < 128) return true;
    }
    return false;
}

static bool take_bytes(struct str *message, uint64_t len, struct str *bytes) {
    if (len > message->len) return false;
    *bytes = (struct str){message->ptr, (size_t)len};
    message->ptr += len;
    message->len -= (size_t)len;
    return true;
}

int proto_next(struct str *message, struct proto_field *field) {
    uint64_t key, len;
    struct str fixed;
    *field = (struct proto_field){0};
    if (message->len == 0) return 0;
    if (!take_number(message, &key) || key >> 3 == 0 || key >> 3 >= 1u << 29) return -1;
    field->field = (unsigned)(key >> 3);
    switch (key & 7) {
    case AS_NUMBER: return take_number(message, &field->number) ? 1 : -1;
    case AS_BYTES: return take_number(message, &len) && take_bytes(message, len, &field->bytes) ? 1 : -1;
    // Etcd uses no fixed-width fields, so skip the value.
    case AS_EIGHT_BYTES: return take_bytes(message, 8, &fixed) ? 1 : -1;
    case AS_FOUR_BYTES: return take_bytes(message, 4, &fixed) ? 1 : -1;
    default: return -1;
    }
}
