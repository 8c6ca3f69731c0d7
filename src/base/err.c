// Errors that travel: filling in the code and the sentence.
#include "base/err.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

// Returns the greatest length up to `len` that does not end within a UTF-8 character.
static size_t whole_characters(const char *text, size_t len) {
    while (len > 0 && ((unsigned char)text[len] & 0xc0) == 0x80) len--;
    return len;
}

static void fill(struct err *err, enum err_code code, const char *format, va_list args)
    __attribute__((format(printf, 3, 0)));

static void fill(struct err *err, enum err_code code, const char *format, va_list args) {
    err->code = code;
    char text[sizeof err->text + 1]; // The extra byte shows whether the last character is complete.
    if (vsnprintf(text, sizeof text, format, args) < 0) text[0] = '\0';
    size_t len = whole_characters(text, strnlen(text, sizeof err->text - 1));
    memcpy(err->text, text, len);
    err->text[len] = '\0';
}

int err_set(struct err *err, enum err_code code, const char *format, ...) {
    if (err) {
        va_list args;
        va_start(args, format);
        fill(err, code, format, args);
        va_end(args);
    }
    return -1;
}

int err_system(struct err *err, int errnum, const char *format, ...) {
    if (err) {
        va_list args;
        va_start(args, format);
        fill(err, ERR_SYSTEM, format, args);
        va_end(args);
        char room[128];
        size_t len = strlen(err->text);
        // A cut reason is better than none: the sentence gives way to it, never the other way round.
        const char *words = strerror_r(errnum, room, sizeof room);
        size_t need = strlen(words) + 2;
        if (len + need >= sizeof err->text) len = need < sizeof err->text ? sizeof err->text - 1 - need : 0;
        len = whole_characters(err->text, len);
        (void)snprintf(err->text + len, sizeof err->text - len, ": %s", words);
    }
    return -1;
}

const char *err_name(enum err_code code) {
    static const char *const names[] = {
#define ERR_NAME(name, text) text,
        ERR_CODES(ERR_NAME)
#undef ERR_NAME
    };
    assert((size_t)code < sizeof names / sizeof *names);
    return names[code];
}
