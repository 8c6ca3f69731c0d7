// The lines and values of herald.conf. See config_syntax.h.
#include "base/config_syntax.h"

#include <ctype.h>

bool config_take_line(struct str *text, struct str *line) {
    size_t len = 0;
    if (text->len == 0) return false;
    while (len < text->len && text->ptr[len] != '\n' && text->ptr[len] != '\r') len++;
    size_t taken = len < text->len ? len + 1 : len;
    if (taken < text->len && text->ptr[len] == '\r' && text->ptr[taken] == '\n') taken++;
    *line = (struct str){text->ptr, len};
    *text = (struct str){text->ptr + taken, text->len - taken};
    return true;
}

static struct str trimmed(struct str text) {
    while (text.len > 0 && isspace((unsigned char)text.ptr[0])) text.ptr++, text.len--;
    while (text.len > 0 && isspace((unsigned char)text.ptr[text.len - 1])) text.len--;
    return text;
}

bool config_take_option(struct str *text, const char *key, struct str *written) {
    (void)str_take_prefix(text, "\xef\xbb\xbf");
    for (struct str line; config_take_line(text, &line);) {
        line = trimmed(line);
        if (!str_take_prefix(&line, key)) continue;
        line = trimmed(line);
        if (!str_take_prefix(&line, "=") && !str_take_prefix(&line, ":")) continue;
        *written = trimmed(line);
        return true;
    }
    return false;
}

static bool blank(char c) {
    return c == ' ' || c == '\t';
}

// A comment follows whitespace. In place of a value, whitespace must also follow its sign, because `#1` is a name.
static bool comment_at(const char *text, size_t at) {
    if (text[at] != '#' && text[at] != ';') return false;
    return at > 0 ? blank(text[at - 1]) : text[1] == '\0' || blank(text[1]);
}

// Removes the quotes. Returns false, and changes nothing, if `text` is not a quoted value.
static bool unquote(char *text) {
    char quote = text[0];
    size_t from = 1, to = 0, end = 1;
    if (quote != '"' && quote != '\'') return false;
    while (text[end] && text[end] != quote) end += quote == '"' && text[end] == '\\' && text[end + 1] ? 2 : 1;
    if (text[end] != quote) return false;
    size_t rest = end + 1;
    while (blank(text[rest])) rest++;
    if (text[rest] && !comment_at(text, rest)) return false;
    for (; from < end; from++) {
        bool escape = quote == '"' && text[from] == '\\' && (text[from + 1] == '"' || text[from + 1] == '\\');
        text[to++] = text[from += escape];
    }
    text[to] = '\0';
    return true;
}

bool config_unquote(char *text) {
    if (unquote(text)) return false;
    for (size_t at = 0; text[at]; at++) {
        if (!comment_at(text, at)) continue;
        while (at > 0 && blank(text[at - 1])) at--;
        text[at] = '\0';
        return true;
    }
    return false;
}

int config_quote(struct buf *out, struct str value) {
    struct buf bare = {0};
    int rc = buf_append_str(&bare, value) | buf_append(&bare, "", 1);
    if (rc == 0) (void)config_unquote(bare.data);
    bool same = rc == 0 && str_equal_text(value, bare.data);
    buf_free(&bare);
    if (same || rc != 0) return rc | buf_append_str(out, value);
    rc = buf_append_text(out, "\"");
    for (size_t i = 0; i < value.len; i++) {
        if (value.ptr[i] == '"' || value.ptr[i] == '\\') rc |= buf_append_text(out, "\\");
        rc |= buf_append(out, &value.ptr[i], 1);
    }
    return rc | buf_append_text(out, "\"");
}
