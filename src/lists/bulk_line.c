// Recognizes the lines of Mattermost's bulk export. See bulk_line.h.
#include "lists/bulk_line.h"

#include "base/scan.h"

#include <ctype.h>
#include <string.h>

#define START_MAX 256u // The result must not depend on how much of a long line has been read.

static struct str skip_spaces(struct str text) {
    while (text.len > 0 && (text.ptr[0] == ' ' || text.ptr[0] == '\t')) text = str_skip(text, 1);
    return text;
}

// Removes `token`, and the spaces before it, from the start of *text. Returns false if the text starts otherwise.
static bool take_token(struct str *text, const char *token) {
    *text = skip_spaces(*text);
    return str_take_prefix(text, token);
}

// Removes a quoted word such as "direct_post" from the start of *text.
static bool take_word(struct str *text, struct str *word) {
    size_t len = 0;
    if (!take_token(text, "\"")) return false;
    while (len < text->len && (text->ptr[len] == '_' || (text->ptr[len] >= 'a' && text->ptr[len] <= 'z')))
        len++;
    *word = (struct str){text->ptr, len};
    *text = str_skip(*text, len);
    return len > 0 && str_take_prefix(text, "\"");
}

enum bulk_line bulk_line_kind(struct str text) {
    struct str type, field;
    if (text.len > START_MAX) text.len = START_MAX;
    bool wraps = take_token(&text, "{") && take_token(&text, "\"type\"") && take_token(&text, ":") &&
                 take_word(&text, &type) && take_token(&text, ",") && take_word(&text, &field) &&
                 str_equal(type, field) && take_token(&text, ":");
    if (!wraps) return BULK_LINE_NONE;
    text = skip_spaces(text);
    if (text.len > 0 && isdigit((unsigned char)text.ptr[0]) && str_equal_text(type, "version"))
        return BULK_LINE_VERSION;
    if (!str_starts_with(text, "{")) return BULK_LINE_NONE;
    return str_equal_text(type, "user") ? BULK_LINE_USER : BULK_LINE_OTHER;
}

static void step(struct bulk_scan *scan, char byte) {
    if (scan->quoted) {
        scan->quoted = byte != '"' || scan->escaped;
        scan->escaped = byte == '\\' && !scan->escaped;
    } else if (scan->closed) {
        scan->trailing |= byte == '\0' || strchr(" \t\r\n", byte) == NULL;
    } else if (byte == '"') {
        scan->quoted = true;
    } else if (byte == '{' || byte == '[') {
        scan->depth++;
    } else if (byte == '}' || byte == ']') {
        scan->closed = --scan->depth == 0;
    } else if (byte == ',' && scan->depth == 1) {
        scan->commas++;
    }
}

void bulk_scan_add(struct bulk_scan *scan, struct str piece) {
    for (size_t i = 0; i < piece.len; i++) step(scan, piece.ptr[i]);
}

bool bulk_scan_is_complete(const struct bulk_scan *scan) {
    return scan->closed && !scan->trailing;
}
