// Converts a text file to UTF-8. See decode.h.
#include "lists/decode.h"

#include "lists/converters.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define READ_SIZE (64u * 1024)

// Runs before main in every program that can decode a file.
__attribute__((constructor)) static void prepare_iconv(void) {
    converters_locate();
}

static int set_encoding(struct decode *decode, const char *encoding, struct err *err) {
    if (decode->encoding) iconv_close(decode->converter);
    decode->encoding = NULL;
    if (!encoding || strcasecmp(encoding, "utf-8") == 0 || strcasecmp(encoding, "utf8") == 0) return 0;
    decode->converter = iconv_open("UTF-8", encoding);
    if (decode->converter == (iconv_t)-1)
        return err_set(err, ERR_INVALID,
                       "--encoding %s: unknown encoding; use windows-1252 or a name from iconv --list",
                       encoding);
    decode->encoding = encoding;
    return 0;
}

int decode_open(struct decode *decode, int fd, const char *encoding, struct err *err) {
    *decode = (struct decode){.fd = fd};
    return set_encoding(decode, encoding, err);
}

int decode_put(struct decode *decode, struct str text, struct err *err) {
    if (buf_append_str(&decode->raw, text)) return err_set(err, ERR_MEMORY, "out of memory");
    decode->in += text.len;
    return 0;
}

void decode_close(struct decode *decode) {
    if (decode->encoding) iconv_close(decode->converter);
    buf_wipe(&decode->raw);
    *decode = (struct decode){.fd = -1};
}

// --- the start of the file --------------------------------------------------------------------------------

struct sign {
    const char *bytes;
    size_t len;
    const char *means;
};

static const char *find_sign(struct str text, const struct sign *signs, size_t count) {
    for (size_t i = 0; i < count; i++)
        if (text.len >= signs[i].len && memcmp(text.ptr, signs[i].bytes, signs[i].len) == 0)
            return signs[i].means;
    return NULL;
}

bool decode_is_zip(struct str text) {
    return text.len >= 4 && memcmp(text.ptr, "PK\x03\x04", 4) == 0;
}

static int refuse_other_files(struct str text, struct err *err) {
    static const struct sign signs[] = {
        {"PK\x03\x04", 4, "the file is a spreadsheet; save it as CSV and import that file"},
        {"\xd0\xcf\x11\xe0", 4,
         "this is an xls spreadsheet or a password-protected one; save it as xlsx without a password, or as "
         "CSV"},
        {"\x1f\x8b", 2, "the file is compressed; run gunzip on it first"},
        {"%PDF", 4, "the file is a PDF; import a text file such as CSV"},
    };
    const char *why = find_sign(text, signs, sizeof signs / sizeof *signs);
    return why ? err_set(err, ERR_INVALID, "%s", why) : 0;
}

// A byte order mark overrides the encoding that the caller has named.
static int begin(struct decode *decode, struct err *err) {
    static const struct sign marks[] = {
        {"\xef\xbb\xbf", 3, "UTF-8"}, {"\xff\xfe\0\0", 4, "UTF-32LE"}, {"\0\0\xfe\xff", 4, "UTF-32BE"},
        {"\xff\xfe", 2, "UTF-16LE"},  {"\xfe\xff", 2, "UTF-16BE"},
    };
    struct str text = buf_str(&decode->raw);
    const char *marked = find_sign(text, marks, sizeof marks / sizeof *marks);
    decode->begun = true;
    if (decode->passes_zip && decode_is_zip(text)) return set_encoding(decode, NULL, err);
    if (refuse_other_files(text, err)) return -1;
    if (marked) return set_encoding(decode, marked, err);
    // ASCII letters in UTF-16 are also valid UTF-8, so no later check would name this cause.
    if (!decode->encoding && text.len >= 2 && memchr(text.ptr, '\0', 2))
        return err_set(err, ERR_INVALID,
                       "the file is not UTF-8, because it has NUL bytes; for UTF-16 without a byte order "
                       "mark, try --encoding utf-16le or utf-16be");
    return 0;
}

// --- reading and converting -------------------------------------------------------------------------------

static size_t unit_of(const struct decode *decode) {
    return strncasecmp(decode->encoding, "UTF-16", 6) == 0   ? 2
           : strncasecmp(decode->encoding, "UTF-32", 6) == 0 ? 4
                                                             : 1;
}

static int convert(struct decode *decode, struct buf *out, struct err *err) {
    size_t at = 0;
    while (at < decode->raw.len) {
        char *from = decode->raw.data + at;
        size_t left = decode->raw.len - at;
        if (buf_reserve(out, 2 * left + 16)) return err_set(err, ERR_MEMORY, "out of memory");
        char *to = out->data + out->len;
        size_t room = out->cap - out->len;
        bool failed = iconv(decode->converter, &from, &left, &to, &room) == (size_t)-1;
        int why = failed ? errno : 0;
        out->len = (size_t)(to - out->data);
        at = decode->raw.len - left;
        if (why == EINVAL && !decode->ended) break; // the rest of the character has not arrived yet
        if (why != EILSEQ && why != EINVAL) continue;
        at += left < unit_of(decode) ? left : unit_of(decode);
        if (buf_append(out, "\xff", 1)) return err_set(err, ERR_MEMORY, "out of memory");
    }
    buf_consume(&decode->raw, at);
    return 0;
}

// Waits for input if a read would block. Another process that shares the descriptor may have made it
// non-blocking.
static bool is_awaited(int fd) {
    struct pollfd ready = {.fd = fd, .events = POLLIN};
    return poll(&ready, 1, -1) >= 0 || errno == EINTR;
}

static int read_more(struct decode *decode, struct err *err) {
    if (decode->fd < 0) {
        decode->ended = true;
        return 0;
    }
    if (buf_reserve(&decode->raw, READ_SIZE)) return err_set(err, ERR_MEMORY, "out of memory");
    ssize_t got;
    do got = read(decode->fd, decode->raw.data + decode->raw.len, READ_SIZE);
    while (got < 0 && (errno == EINTR || (errno == EAGAIN && is_awaited(decode->fd))));
    if (got < 0) return err_system(err, errno, "cannot read the rest of the file");
    decode->ended = got == 0;
    decode->raw.len += (size_t)got;
    decode->in += (size_t)got;
    return 0;
}

// Returns true if enough bytes have arrived to recognize a byte order mark. Two ASCII bytes rule one out,
// and a pipe may send nothing more for hours.
static bool tells_enough(const struct decode *decode) {
    const unsigned char *raw = (const unsigned char *)decode->raw.data;
    return decode->ended || decode->raw.len >= 4 ||
           (decode->raw.len >= 2 && raw[0] > 0 && raw[0] < 0x80 && raw[1] > 0 && memcmp(raw, "PK", 2) != 0);
}

static int give(struct decode *decode, struct buf *out, struct err *err) {
    if (!decode->begun && begin(decode, err)) return -1;
    if (decode->encoding) return convert(decode, out, err);
    if (buf_append_str(out, buf_str(&decode->raw))) return err_set(err, ERR_MEMORY, "out of memory");
    buf_truncate(&decode->raw, 0);
    return 0;
}

int decode_more(struct decode *decode, struct buf *out, struct err *err) {
    size_t before = out->len;
    if (read_more(decode, err)) return -1;
    if (!decode->begun && !tells_enough(decode)) return 0;
    int status = give(decode, out, err);
    decode->out += out->len - before;
    return status;
}

int decode_whole(struct buf *text, struct err *err) {
    struct decode decode = {.fd = -1, .raw = *text, .ended = true};
    *text = (struct buf){0};
    int status = give(&decode, text, err);
    decode_close(&decode);
    return status;
}

struct str decode_unmarked(struct str text) {
    bool marked = text.len >= 3 && memcmp(text.ptr, "\xef\xbb\xbf", 3) == 0;
    return marked ? (struct str){text.ptr + 3, text.len - 3} : text;
}
