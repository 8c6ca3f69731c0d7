// Formats a plain-text e-mail. See mime.h.
#include "wire/mime.h"

#include "base/base64.h"
#include "base/glyph.h"
#include "wire/email.h"

#include <string.h>
#include <time.h>

#define ENCODED_LINE_MAX 76  // characters in a line of quoted-printable text
#define PLAIN_LINE_MAX   998 // bytes in any line
#define PLAIN_HEADER_MAX 68  // A longer header text is encoded, so that it can be folded.
#define WORD_BYTES       39  // bytes in one encoded word, which then has 64 characters

bool mime_address_is_safe(const char *address) {
    struct email email;
    // Some mail software decodes "=?" even inside an address.
    return email_parse(str_of(address), &email, NULL) == 0 && strstr(address, "=?") == NULL;
}

int mime_append_line(struct buf *out, struct str text) {
    while (text.len > 0) {
        struct glyph glyph = glyph_next(text);
        if (buf_append_str(out, glyph.kind == GLYPH_SHOWN ? (struct str){text.ptr, glyph.len} : STR(" ")) !=
            0)
            return -1;
        text = (struct str){text.ptr + glyph.len, text.len - glyph.len};
    }
    return 0;
}

// --- headers ----------------------------------------------------------------------------------------------

static bool needs_encoding(struct str line) {
    if (line.len > PLAIN_HEADER_MAX || !normal_is_ascii(line)) return true;
    for (size_t i = 0; i < line.len; i++)
        if (line.ptr[i] == '"' || line.ptr[i] == '\\' || line.ptr[i] == '=') return true;
    return false;
}

// Writes RFC 2047 encoded words, each on its own line and with whole characters only.
static int put_encoded_words(struct buf *out, struct str line) {
    int rc = 0;
    while (line.len > 0) {
        size_t len = line.len < WORD_BYTES ? line.len : WORD_BYTES;
        while (len < line.len && ((unsigned char)line.ptr[len] & 0xc0) == 0x80) len--;
        rc |= buf_append_text(out, "=?UTF-8?B?");
        rc |= base64_encode((struct str){line.ptr, len}, out);
        rc |= buf_append_text(out, len < line.len ? "?=\r\n " : "?=");
        line = (struct str){line.ptr + len, line.len - len};
    }
    return rc;
}

// `quote` surrounds the text unless it is encoded.
static int put_header_text(struct buf *out, struct str text, const char *quote) {
    struct buf line = {0};
    int rc = mime_append_line(&line, text);
    if (needs_encoding(buf_str(&line))) {
        rc |= put_encoded_words(out, buf_str(&line));
    } else {
        rc |= buf_append_text(out, quote);
        rc |= buf_append_str(out, buf_str(&line));
        rc |= buf_append_text(out, quote);
    }
    buf_free(&line);
    return rc;
}

static int put_headers(struct buf *out, const struct mime_message *message) {
    char date[64], id[UUID_TEXT_SIZE];
    time_t seconds = (time_t)(message->date_ms / 1000);
    struct tm utc;
    // The server runs in the C locale, so the names of days and months are English.
    if (gmtime_r(&seconds, &utc) == NULL || strftime(date, sizeof date, "%a, %d %b %Y %H:%M:%S", &utc) == 0)
        return -1;
    uuid_format(&message->id, id);
    int rc = buf_printf(out, "Date: %s +0000\r\nFrom: ", date);
    rc |= put_header_text(out, message->from_name, "\"");
    rc |= buf_printf(out, "\r\n <%s>\r\nTo: <%s>\r\nSubject: ", message->from, message->to);
    rc |= put_header_text(out, message->subject, "");
    rc |= buf_printf(out, "\r\nMessage-ID: <%s%s>\r\n", id, strchr(message->from, '@'));
    if (message->language != NULL) rc |= buf_printf(out, "Content-Language: %s\r\n", message->language);
    return rc | buf_append_text(out, "Auto-Submitted: auto-generated\r\nMIME-Version: 1.0\r\n"
                                     "Content-Type: text/plain; charset=utf-8\r\n");
}

// --- the body ---------------------------------------------------------------------------------------------

static bool is_printable(char c) {
    return c >= ' ' && c <= '~';
}

static bool is_seven_bit(struct str body) {
    size_t column = 0;
    for (size_t i = 0; i < body.len; i++) {
        column = body.ptr[i] == '\n' ? 0 : column + 1;
        if (column > 0 && (column > PLAIN_LINE_MAX || !is_printable(body.ptr[i]))) return false;
    }
    return true;
}

static int put_quoted_printable(struct buf *out, struct str line) {
    size_t column = 0;
    int rc = 0;
    for (size_t i = 0; i < line.len; i++) {
        char c = line.ptr[i];
        bool literal = is_printable(c) && c != '=' && (c != ' ' || i + 1 < line.len);
        size_t width = literal ? 1 : 3;
        if (column + width >= ENCODED_LINE_MAX) {
            rc |= buf_append_text(out, "=\r\n");
            column = 0;
        }
        rc |= literal ? buf_append(out, &c, 1) : buf_printf(out, "=%02X", (unsigned char)c);
        column += width;
    }
    return rc;
}

int mime_write(const struct mime_message *message, struct buf *out) {
    if (!mime_address_is_safe(message->from) || !mime_address_is_safe(message->to)) return -1;
    bool plain = is_seven_bit(message->body);
    int rc = put_headers(out, message);
    rc |= buf_printf(out, "Content-Transfer-Encoding: %s\r\n\r\n", plain ? "7bit" : "quoted-printable");
    for (struct str rest = message->body, line; text_line(&rest, &line);) {
        rc |= plain ? buf_append_str(out, line) : put_quoted_printable(out, line);
        rc |= buf_append_text(out, "\r\n");
    }
    return rc != 0 ? -1 : 0;
}
