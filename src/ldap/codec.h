// Reads and writes BER elements. This is the only module that uses liblber.
//
// Reading works on slices: the contents of an element are a slice of the input, which is never copied or
// changed. Writing builds one message at a time in a buffer that is reused. A codec belongs to one thread.
#pragma once

#include "base/buf.h"

enum {
    TAG_BOOLEAN = 0x01,
    TAG_INTEGER = 0x02,
    TAG_STRING = 0x04,
    TAG_ENUMERATED = 0x0a,
    TAG_SEQUENCE = 0x30,
    TAG_SET = 0x31,
};

struct codec;
struct codec *codec_open(void);        // Returns NULL when out of memory.
void codec_close(struct codec *codec); // Accepts NULL.

// Each of these takes the first element off *input. They return false, and leave *input alone, if that element
// is missing, malformed, or has another tag than the expected one.
bool codec_next(struct codec *codec, struct str *input, unsigned long *tag, struct str *contents);
bool codec_get(struct codec *codec, struct str *input, unsigned long tag, struct str *contents);
bool codec_get_int(struct codec *codec, struct str *input, unsigned long tag, int *number);
bool codec_get_bool(struct codec *codec, struct str *input, bool *value);
// Decodes the contents of an integer element, which must fit into 32 bits.
bool codec_decode_int(struct str contents, int *number);

// Errors while writing are reported by codec_flush.
// Makes room for this many more bytes. A long message is otherwise copied several times while it grows.
void codec_reserve(struct codec *codec, size_t bytes);
void codec_begin(struct codec *codec, unsigned long tag); // Starts an element that contains other elements.
void codec_end(struct codec *codec);
void codec_put(struct codec *codec, unsigned long tag, struct str contents);
void codec_put_int(struct codec *codec, unsigned long tag, int number); // The number must not be negative.
// Appends the finished message to `out` and starts a new one. Returns -1 when out of memory.
int codec_flush(struct codec *codec, struct buf *out);
void codec_discard(struct codec *codec); // Drops an unfinished message.
