// Base 64, over libsodium.
#include "base/base64.h"

#include <sodium.h>

// libsodium 1.0.18 takes every byte above 127 for the last character of the alphabet.
static bool is_ascii(struct str text) {
    unsigned bits = 0;
    for (size_t i = 0; i < text.len; i++) bits |= (unsigned char)text.ptr[i];
    return bits < 0x80;
}

static bool decode_into(struct str encoded, int variant, void *bytes, size_t capacity, size_t *len) {
    return is_ascii(encoded) &&
           sodium_base642bin(bytes, capacity, encoded.ptr, encoded.len, NULL, len, NULL, variant) == 0;
}

static int decode(struct str encoded, int variant, struct buf *out) {
    size_t most = encoded.len / 4 * 3 + 3, len;
    if (buf_reserve(out, most) != 0 || !decode_into(encoded, variant, out->data + out->len, most, &len))
        return -1;
    out->len += len;
    return 0;
}

static int encode(struct str bytes, int variant, struct buf *out) {
    size_t size = sodium_base64_encoded_len(bytes.len, variant); // with a terminator
    if (buf_reserve(out, size) != 0) return -1;
    (void)sodium_bin2base64(out->data + out->len, size, (const unsigned char *)bytes.ptr, bytes.len, variant);
    out->len += size - 1;
    return 0;
}

int base64_decode(struct str encoded, struct buf *out) {
    return decode(encoded, sodium_base64_VARIANT_ORIGINAL, out);
}

int base64_encode(struct str bytes, struct buf *out) {
    return encode(bytes, sodium_base64_VARIANT_ORIGINAL, out);
}

int base64url_decode(struct str encoded, struct buf *out) {
    return decode(encoded, sodium_base64_VARIANT_URLSAFE_NO_PADDING, out);
}

int base64url_encode(struct str bytes, struct buf *out) {
    return encode(bytes, sodium_base64_VARIANT_URLSAFE_NO_PADDING, out);
}

bool base64_unpadded_into(struct str encoded, void *bytes, size_t capacity, size_t *len) {
    return decode_into(encoded, sodium_base64_VARIANT_ORIGINAL_NO_PADDING, bytes, capacity, len);
}

bool base64url_into(struct str encoded, void *bytes, size_t capacity, size_t *len) {
    return decode_into(encoded, sodium_base64_VARIANT_URLSAFE_NO_PADDING, bytes, capacity, len);
}
