// Parses and encodes OAuth parameters. See form.h.
#include "oauth/form.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static const struct {
    struct str name;
    size_t offset;
} parameters[] = {
#define PARAMETER_ROW(name) {{#name, sizeof #name - 1}, offsetof(struct oauth_form, name)},
    OAUTH_PARAMETERS(PARAMETER_ROW)
#undef PARAMETER_ROW
};
#define PARAMETER_COUNT (sizeof parameters / sizeof *parameters)

static int hex_digit(char c) {
    if (c >= '0' && c <= '9') return c - '0';
    if (c >= 'a' && c <= 'f') return c - 'a' + 10;
    return c >= 'A' && c <= 'F' ? c - 'A' + 10 : -1;
}

bool oauth_form_unescape(struct str encoded, char *out, struct str *value) {
    size_t len = 0;
    for (size_t i = 0; i < encoded.len; i++) {
        int c = encoded.ptr[i] == '+' ? ' ' : (unsigned char)encoded.ptr[i];
        if (c == '%') {
            if (encoded.len - i < 3) return false;
            int high = hex_digit(encoded.ptr[++i]);
            int low = hex_digit(encoded.ptr[++i]);
            if (high < 0 || low < 0) return false;
            c = high * 16 + low;
        }
        out[len++] = (char)c;
    }
    *value = (struct str){out, len};
    return true;
}

bool oauth_form_decode(struct str encoded, char *out, struct str *value) {
    if (!oauth_form_unescape(encoded, out, value)) return false;
    for (size_t i = 0; i < value->len; i++)
        if ((unsigned char)out[i] < 0x20 || out[i] == 0x7f) return false;
    return text_is_utf8(*value);
}

int oauth_form_encode(struct str value, const char *keep, struct buf *out) {
    int rc = 0;
    for (size_t i = 0; i < value.len; i++) {
        char c = value.ptr[i];
        bool alphanumeric = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
        if (alphanumeric || (c != '\0' && (strchr("-._~", c) != NULL || strchr(keep, c) != NULL)))
            rc |= buf_append(out, &c, 1);
        else
            rc |= buf_printf(out, "%%%02X", (unsigned char)c);
    }
    return rc;
}

// Takes the text up to the first `separator` from *rest, and drops the separator.
static struct str take_until(struct str *rest, char separator) {
    const char *end = rest->len > 0 ? memchr(rest->ptr, separator, rest->len) : NULL;
    struct str head = {rest->ptr, end != NULL ? (size_t)(end - rest->ptr) : rest->len};
    *rest = end != NULL ? (struct str){end + 1, rest->len - head.len - 1} : (struct str){0};
    return head;
}

bool oauth_next_word(struct str *list, struct str *word) {
    while (list->len > 0) {
        size_t len = 0;
        while (len < list->len && list->ptr[len] != ' ' && list->ptr[len] != ',') len++;
        *word = len < list->len ? take_until(list, list->ptr[len]) : take_until(list, ' ');
        if (word->len > 0) return true;
    }
    return false;
}

// Returns the index of a known parameter, or PARAMETER_COUNT.
static size_t find_parameter(struct str name) {
    size_t i = 0;
    while (i < PARAMETER_COUNT && !str_equal(name, parameters[i].name)) i++;
    return i;
}

int oauth_form_parse(struct str encoded, struct oauth_form *form) {
    bool seen[PARAMETER_COUNT] = {0};
    // Decoding never makes the text longer, so the buffer does not move while values point into it.
    if (buf_reserve(&form->text, encoded.len + 1) != 0) return -1;
    while (encoded.len > 0) {
        char *space = form->text.data + form->text.len;
        struct str pair = take_until(&encoded, '&'), name;
        if (!oauth_form_decode(take_until(&pair, '='), space, &name) || pair.len == 0) continue;
        size_t index = find_parameter(name);
        if (index == PARAMETER_COUNT) continue;
        struct str *value = (struct str *)((char *)form + parameters[index].offset);
        if (seen[index] || !oauth_form_decode(pair, space, value)) {
            *value = (struct str){0};
            if (form->invalid == NULL) form->invalid = parameters[index].name.ptr;
        }
        seen[index] = true;
        form->text.len += value->len;
    }
    return 0;
}

void oauth_form_fini(struct oauth_form *form) {
    buf_wipe(&form->text);
    *form = (struct oauth_form){0};
}

struct oauth_error oauth_error(const char *code, const char *format, ...) {
    struct oauth_error error = {.code = code};
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(error.description, sizeof error.description, format, arguments);
    va_end(arguments);
    return error;
}

struct oauth_error oauth_form_error(const struct oauth_form *form) {
    if (form->invalid == NULL) return (struct oauth_error){0};
    return oauth_error("invalid_request",
                       "the parameter %s is repeated or malformed; send it once, as percent-encoded UTF-8",
                       form->invalid);
}
