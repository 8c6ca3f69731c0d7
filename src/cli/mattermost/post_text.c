// Cleans texts, and turns emoji codes into emoji. See post_text.h.
#include "cli/mattermost/post_text.h"

#include "base/glyph.h"
#include "render/emoji_codes.h"

#define FENCE_MIN 3 // A code block has at least this many backticks or tildes.

int text_append_line(struct buf *out, struct str text, size_t most) {
    bool has_gap = true;
    for (size_t at = 0; at < text.len;) {
        struct glyph glyph = glyph_next((struct str){text.ptr + at, text.len - at});
        const struct str bytes = {text.ptr + at, glyph.len};
        at += glyph.len;
        if (glyph.kind == GLYPH_SPACE || !text_is_one_line(bytes)) {
            has_gap = true;
            continue;
        }
        size_t space = has_gap && out->len > 0;
        if (out->len + space + bytes.len > most) return 1;
        if (buf_append(out, " ", space) != 0 || buf_append_str(out, bytes) != 0) return -1;
        has_gap = false;
    }
    return 0;
}

// --- emoji ---------------------------------------------------------------------------------------------------

static bool is_alphanumeric(char byte) {
    return (byte >= '0' && byte <= '9') || ((byte | 0x20) >= 'a' && (byte | 0x20) <= 'z');
}

static bool is_one_of(char byte, const char *bytes) {
    return byte != '\0' && strchr(bytes, byte) != NULL;
}

// Returns the end of a code that starts with the colon at `at`, or 0.
static size_t end_of_code(struct str text, size_t at) {
    size_t end = at + 1;
    if (at >= text.len || text.ptr[at] != ':') return 0;
    while (end < text.len && end - at <= EMOJI_CODE_MAX &&
           (is_alphanumeric(text.ptr[end]) || is_one_of(text.ptr[end], "_+-")))
        end++;
    return end > at + 1 && end < text.len && text.ptr[end] == ':' ? end + 1 : 0;
}

// Colons beside these characters belong to times, addresses and paths, such as 12:100:45 and fe80::a:, as in the chat.
static bool may_start_code(struct str text, size_t at) {
    return at == 0 || !(is_alphanumeric(text.ptr[at - 1]) || is_one_of(text.ptr[at - 1], ":/\\[]="));
}

static bool may_end_code(struct str text, size_t end) {
    return end == text.len || !(is_alphanumeric(text.ptr[end]) || is_one_of(text.ptr[end], ":/")) ||
           end_of_code(text, end) != 0;
}

// --- code and links ------------------------------------------------------------------------------------------

static size_t end_of_run(struct str text, size_t at) {
    size_t end = at;
    while (end < text.len && text.ptr[end] == text.ptr[at]) end++;
    return end;
}

// Returns the end of the code that a run of backticks or tildes opens, or the end of the run if it opens none.
static size_t end_of_literal(struct str text, size_t at) {
    size_t opened = end_of_run(text, at), marks = opened - at;
    if (text.ptr[at] == '~' && marks < FENCE_MIN) return opened;
    for (size_t next = opened, end; next < text.len; next = end) {
        end = end_of_run(text, next);
        if (text.ptr[next] == text.ptr[at] &&
            (end - next == marks || (marks >= FENCE_MIN && end - next > marks)))
            return end;
    }
    return marks >= FENCE_MIN ? text.len : opened;
}

static size_t end_of_link(struct str text, size_t at) {
    while (at < text.len && !is_one_of(text.ptr[at], " \t\r\n`")) at++;
    return at;
}

static int append_without_nul(struct buf *out, struct str text) {
    for (size_t at = 0; at < text.len;) {
        size_t len = strnlen(text.ptr + at, text.len - at);
        if (buf_append(out, text.ptr + at, len) != 0) return -1;
        at += len + 1;
    }
    return 0;
}

int text_append_message(struct buf *out, struct str text) {
    size_t copied = 0,
           last_code = 0; // The bytes before `copied` are in `out`. `last_code` is where that code ends.
    for (size_t at = 0; at < text.len;) {
        char byte = text.ptr[at];
        size_t end = byte == ':' && (at == last_code || may_start_code(text, at)) ? end_of_code(text, at) : 0;
        if (end != 0 && may_end_code(text, end)) {
            const char *emoji = emoji_of_code((struct str){text.ptr + at + 1, end - at - 2});
            if (emoji != NULL &&
                (append_without_nul(out, (struct str){text.ptr + copied, at - copied}) != 0 ||
                 buf_append_text(out, emoji) != 0))
                return -1;
            if (emoji != NULL) copied = end;
            at = last_code = end;
        } else if (byte == '`' || byte == '~') {
            at = end_of_literal(text, at);
        } else if (byte == ':' && str_starts_with((struct str){text.ptr + at, text.len - at}, "://")) {
            at = end_of_link(text, at);
        } else {
            at++;
        }
    }
    return copied < text.len ? append_without_nul(out, (struct str){text.ptr + copied, text.len - copied})
                             : 0;
}
