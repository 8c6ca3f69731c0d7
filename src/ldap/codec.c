// BER on top of liblber. See codec.h.
#include "ldap/codec.h"

#include <lber.h>
#include <stdlib.h>

#define KEPT_BYTES ((size_t)64 * 1024) // The write buffer is freed after a message that is longer.

struct codec {
    BerElement *reader, *writer;
    bool failed; // Writing the current message has failed.
};

struct codec *codec_open(void) {
    struct codec *codec = calloc(1, sizeof *codec);
    if (codec == NULL) return NULL;
    codec->reader = ber_alloc_t(0);
    codec->writer = ber_alloc_t(LBER_USE_DER);
    if (codec->reader != NULL && codec->writer != NULL) return codec;
    codec_close(codec);
    return NULL;
}

void codec_close(struct codec *codec) {
    if (codec == NULL) return;
    if (codec->reader != NULL) ber_free(codec->reader, 0); // It only borrows its input.
    if (codec->writer != NULL) ber_free(codec->writer, 1);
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

void codec_begin(struct codec *codec, unsigned long tag) {
    codec->failed = codec->failed || ber_start_seq(codec->writer, tag) < 0;
}

void codec_end(struct codec *codec) {
    codec->failed = codec->failed || ber_put_seq(codec->writer) < 0;
}

void codec_put(struct codec *codec, unsigned long tag, struct str contents) {
    const char *bytes = contents.len > 0 ? contents.ptr : "";
    codec->failed = codec->failed || ber_put_ostring(codec->writer, bytes, contents.len, tag) < 0;
}

void codec_put_int(struct codec *codec, unsigned long tag, int number) {
    codec->failed = codec->failed || ber_put_int(codec->writer, number, tag) < 0;
}

void codec_discard(struct codec *codec) {
    ber_free_buf(codec->writer);
    ber_init2(codec->writer, NULL, LBER_USE_DER);
    codec->failed = false;
}

int codec_flush(struct codec *codec, struct buf *out) {
    struct berval message = {0};
    const ber_len_t start = 0;
    bool written = !codec->failed && ber_flatten2(codec->writer, &message, 0) == 0 &&
                   buf_append(out, message.bv_val, message.bv_len) == 0;
    if (written && message.bv_len <= KEPT_BYTES)
        (void)ber_set_option(codec->writer, LBER_OPT_BER_BYTES_TO_WRITE, &start);
    else
        codec_discard(codec);
    return written ? 0 : -1;
}
