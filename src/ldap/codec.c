// BER elements. See codec.h. liblber decodes the input. Responses need only one-byte tags and definite lengths,
// and are encoded here, because liblber's encoder took a fifth of the instructions of a search.
#include "ldap/codec.h"

#include <assert.h>
#include <endian.h>
#include <lber.h>
#include <limits.h>
#include <stdlib.h>

#define KEPT_BYTES ((size_t)64 * 1024) // The write buffer is freed after a message that is longer.
#define DEPTH_MAX  8                   // Responses nest at most five elements.

struct codec {
    BerElement *reader;
    struct buf message;       // that is being written
    size_t starts[DEPTH_MAX]; // where the contents of each unfinished element start in `message`
    unsigned depth;
    bool failed; // Writing the current message has failed.
};

struct codec *codec_open(void) {
    struct codec *codec = calloc(1, sizeof *codec);
    if (codec == NULL) return NULL;
    codec->reader = ber_alloc_t(0);
    if (codec->reader != NULL) return codec;
    codec_close(codec);
    return NULL;
}

void codec_close(struct codec *codec) {
    if (codec == NULL) return;
    if (codec->reader != NULL) ber_free(codec->reader, 0); // It only borrows its input.
    buf_free(&codec->message);
    free(codec);
}

// --- reading ----------------------------------------------------------------------------------------------

static struct berval berval_of(struct str text) {
    return (struct berval){.bv_len = text.len, .bv_val = (char *)text.ptr};
}

// Only ber_peek_element stays inside the input. The functions of liblber that advance also read the byte that
// follows an element.
bool codec_next(struct codec *codec, struct str *input, unsigned long *tag, struct str *contents) {
    if (input->len == 0) return false;
    struct berval all = berval_of(*input), element;
    ber_init2(codec->reader, &all, 0);
    *tag = ber_peek_element(codec->reader, &element);
    if (*tag == LBER_DEFAULT) return false;
    *contents = (struct str){element.bv_val, element.bv_len};
    size_t used = (size_t)(contents->ptr - input->ptr) + contents->len;
    *input = (struct str){input->ptr + used, input->len - used};
    return true;
}

bool codec_get(struct codec *codec, struct str *input, unsigned long tag, struct str *contents) {
    struct str rest = *input, found;
    unsigned long found_tag;
    if (!codec_next(codec, &rest, &found_tag, &found) || found_tag != tag) return false;
    *input = rest;
    *contents = found;
    return true;
}

bool codec_decode_int(struct str contents, int *number) {
    struct berval value = berval_of(contents);
    return contents.len > 0 && ber_decode_int(&value, number) == 0;
}

bool codec_get_int(struct codec *codec, struct str *input, unsigned long tag, int *number) {
    struct str rest = *input, contents;
    if (!codec_get(codec, &rest, tag, &contents) || !codec_decode_int(contents, number)) return false;
    *input = rest;
    return true;
}

bool codec_get_bool(struct codec *codec, struct str *input, bool *value) {
    struct str rest = *input, contents;
    if (!codec_get(codec, &rest, TAG_BOOLEAN, &contents) || contents.len != 1) return false;
    *value = contents.ptr[0] != 0;
    *input = rest;
    return true;
}

// --- writing ----------------------------------------------------------------------------------------------

// Returns how many bytes follow the first byte of a length. Short lengths fit into that byte.
static size_t extra_length_bytes(size_t length) {
    size_t count = 0;
    for (size_t rest = length < 0x80 ? 0 : length; rest > 0; rest >>= 8) count++;
    return count;
}

static void write_length(char *at, size_t length, size_t extra) {
    at[0] = (char)(extra == 0 ? length : 0x80 | extra);
    for (size_t i = extra; i > 0; i--, length >>= 8) at[i] = (char)length;
}

void codec_reserve(struct codec *codec, size_t bytes) {
    if (buf_reserve(&codec->message, bytes) != 0) codec->failed = true;
}

// Adds `count` uninitialized bytes to the message. Returns them, or NULL if writing has failed.
static char *extend(struct codec *codec, size_t count) {
    struct buf *message = &codec->message;
    if (message->cap - message->len < count) codec_reserve(codec, count);
    if (codec->failed) return NULL;
    message->len += count;
    return message->data + message->len - count;
}

void codec_put(struct codec *codec, unsigned long tag, struct str contents) {
    assert(tag <= UCHAR_MAX);
    size_t extra = extra_length_bytes(contents.len);
    char *at = extend(codec, 2 + extra + contents.len);
    if (at == NULL) return;
    at[0] = (char)tag;
    write_length(at + 1, contents.len, extra);
    if (contents.len > 0) memcpy(at + 2 + extra, contents.ptr, contents.len);
}

void codec_put_int(struct codec *codec, unsigned long tag, int number) {
    assert(number >= 0);
    const uint32_t big_endian = htobe32((uint32_t)number);
    size_t len = 1;
    while (len < sizeof big_endian && number >> (8 * len - 1) != 0) len++; // The highest bit is the sign.
    codec_put(codec, tag, (struct str){(const char *)&big_endian + sizeof big_endian - len, len});
}

void codec_begin(struct codec *codec, unsigned long tag) {
    assert(codec->depth < DEPTH_MAX);
    codec_put(codec, tag, (struct str){0});
    codec->starts[codec->depth++] = codec->message.len;
}

// codec_begin has left room for a short length, so the contents move only if they are long.
void codec_end(struct codec *codec) {
    assert(codec->depth > 0);
    size_t start = codec->starts[--codec->depth], length = codec->message.len - start;
    size_t extra = extra_length_bytes(length);
    if (codec->failed || extend(codec, extra) == NULL) return;
    char *contents = codec->message.data + start;
    if (extra > 0) memmove(contents + extra, contents, length);
    write_length(contents - 1, length, extra);
}

void codec_discard(struct codec *codec) {
    if (codec->message.cap > KEPT_BYTES) buf_free(&codec->message);
    buf_truncate(&codec->message, 0);
    codec->depth = 0;
    codec->failed = false;
}

int codec_flush(struct codec *codec, struct buf *out) {
    int rc = codec->failed || codec->depth > 0 ? -1 : 0;
    if (rc == 0 && out->len == 0 && out->cap < codec->message.len) { // This saves a copy of a large group.
        const struct buf unused = *out;
        *out = codec->message;
        codec->message = unused;
    } else if (rc == 0) {
        rc = buf_append_str(out, buf_str(&codec->message));
    }
    codec_discard(codec);
    return rc;
}
