// No address, name, subject or body can change the headers of an e-mail, or produce a malformed line.
// The input is an address, a NUL byte and the text for all other fields.
#include "wire/mime.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define HEADERS 9

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_lines(struct str message) {
    unsigned headers = 0;
    bool in_body = false;
    for (struct str line; text_line(&message, &line);) {
        if (line.len == 0 || line.len > 999 || line.ptr[line.len - 1] != '\r') abort();
        line.len--;
        bool is_recipient = !in_body && line.len > 3 && memcmp(line.ptr, "To:", 3) == 0;
        for (size_t i = 0; i < line.len; i++) {
            unsigned char c = (unsigned char)line.ptr[i];
            if (c < ' ' || (c > '~' && !is_recipient) || (c == ',' && is_recipient)) abort();
        }
        in_body |= line.len == 0;
        headers += !in_body && line.ptr[0] != ' ';
    }
    if (headers != HEADERS || !in_body) abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const char *input = (const char *)data, *end = size > 0 ? memchr(input, '\0', size) : NULL;
    if (end == NULL) return 0;
    struct str text = {end + 1, size - (size_t)(end + 1 - input)};
    struct mime_message message = {
        .from = "herald@example.org", .to = input, .from_name = text, .subject = text, .body = text};
    struct buf out = {0};
    if ((mime_write(&message, &out) == 0) != mime_address_is_safe(input)) abort();
    if (out.len > 0) check_lines(buf_str(&out));
    buf_free(&out);
    return 0;
}
