// Converts Slack's markup into the chat's text. See slack_text.h.
#include "http/webhooks/slack_text.h"

#include "base/glyph.h"
#include "base/scan.h"
#include "base/script.h"
#include "render/emoji_codes.h"
#include "render/markdown.h"
#include "render/mention.h"

#include <string.h>

#define EMPHASIS_MAX 500 // The chat formats at most this many characters between two marks.

static bool is_word_character(uint32_t character) {
    enum character_class class = character_class(character);
    return class == CHARACTER_LETTER || class == CHARACTER_NUMBER || class == CHARACTER_MARK;
}

static uint32_t last_character(const struct buf *out) {
    if (out->len == 0) return '\n';
    size_t start = out->len - 1;
    while (start > 0 && ((uint8_t)out->data[start] & 0xc0) == 0x80) start--;
    return glyph_next(str_skip(buf_str(out), start)).character;
}

void slack_put(struct slack_text *text, struct str literal) {
    if (buf_append_str(text->out, literal) != 0 ||
        (!text->quoted && buf_append_str(&text->unquoted, literal) != 0))
        text->failed = true;
}

// --- the space around a link or mention --------------------------------------------------------------------

// Returns the length of the formatting mark at `position` if the line opened it before, as in *<url|label>*, or 0.
static size_t closing_mark_length(const struct slack_text *text, size_t position) {
    struct str rest = str_skip(buf_str(text->out), position);
    size_t len = str_starts_with(rest, "~~") ? 2 : character_is_in((uint8_t)*rest.ptr, "*_`");
    size_t from = position - text->line > EMPHASIS_MAX ? position - EMPHASIS_MAX : text->line;
    if (len == 0 || from >= text->reference_end) return 0;
    return memmem(text->out->data + from, text->reference_end - from, rest.ptr, len) != NULL ? len : 0;
}

// Returns the end of the punctuation after the last reference. The chat leaves that punctuation out of a link or
// mention, but only if the word ends there.
static size_t punctuation_end(const struct slack_text *text) {
    size_t end = text->reference_end;
    for (size_t len = 1; len > 0 && end < text->out->len; end += len) {
        len = character_is_in((uint8_t)text->out->data[end], text->reference_is_link ? ".,;:!?')]" : "._+-/");
        if (len == 0 && text->reference_is_link) len = closing_mark_length(text, end);
    }
    return end;
}

// Inserts a space after the last reference if the text written since then would become part of it.
static void separate_reference(struct slack_text *text) {
    struct buf *out = text->out;
    size_t end = text->reference_end > 0 ? punctuation_end(text) : out->len;
    text->reference_end = 0;
    if (end >= out->len) return;
    uint32_t next = glyph_next(str_skip(buf_str(out), end)).character;
    if (text->reference_is_link ? markdown_ends_link(next) : !is_word_character(next) && next != '@') return;
    if (buf_append_text(out, " ") != 0) {
        text->failed = true;
        return;
    }
    memmove(out->data + end + 1, out->data + end, out->len - end - 1);
    out->data[end] = ' ';
}

static bool starts_bare_url(struct str text) {
    return str_starts_with(text, "://") || str_starts_with(text, "www.");
}

// Examines only the text after the last reference, which separate_reference handles.
static bool ends_in_bare_url(const struct slack_text *text) {
    for (size_t i = text->out->len; i > text->reference_end; i--) {
        struct str rest = str_skip(buf_str(text->out), i - 1);
        if (slack_is_space(*rest.ptr)) break;
        if (starts_bare_url(rest)) return true;
    }
    return false;
}

static void begin_reference(struct slack_text *text) {
    uint32_t before = last_character(text->out);
    if (is_word_character(before) || character_is_in(before, "@./\\") || ends_in_bare_url(text))
        slack_put(text, STR(" "));
}

static void end_reference(struct slack_text *text, bool is_link) {
    separate_reference(text);
    text->reference_end = text->out->len;
    text->reference_is_link = is_link;
}

// --- escapes and emoji -------------------------------------------------------------------------------------

// Takes one byte or one of Slack's three entities from `rest`, which is not empty.
static char take_unescaped(struct str *rest) {
    char byte = *rest->ptr;
    if (byte == '&' && str_take_prefix(rest, "&lt;")) return '<';
    if (byte == '&' && str_take_prefix(rest, "&gt;")) return '>';
    if (byte != '&' || !str_take_prefix(rest, "&amp;")) *rest = str_skip(*rest, 1);
    return byte;
}

// Converts an emoji at the start of `rest`. Code, and colons within a word such as root:x:0 or list[:-1:], stay as they are.
static bool take_emoji(struct slack_text *text, struct str *rest) {
    if (*rest->ptr != ':' || text->in_code) return false;
    uint32_t before = last_character(text->out);
    if ((before < 0x80 && is_word_character(before)) || character_is_in(before, ":/=[")) return false;
    const char *name = rest->ptr + 1, *end = memchr(name, ':', rest->len - 1);
    const char *emoji = end != NULL ? emoji_of_code((struct str){name, (size_t)(end - name)}) : NULL;
    if (emoji == NULL) return false;
    slack_put(text, str_of(emoji));
    *rest = str_skip(*rest, (size_t)(end - rest->ptr) + 1);
    return true;
}

static void put_words(struct slack_text *text, struct str rest) {
    for (bool in_url = false; rest.len > 0;) {
        in_url = in_url ? !slack_is_space(*rest.ptr) : starts_bare_url(rest);
        if (!in_url && take_emoji(text, &rest)) continue;
        char byte = take_unescaped(&rest);
        // The chat drops a carriage return, which could join the parts of an @all.
        if (byte == '\r' && text->quoted && !str_starts_with(rest, "\n")) continue;
        if (byte == '`' && last_character(text->out) != '`') text->in_code = !text->in_code;
        slack_put(text, (struct str){&byte, 1});
    }
}

void slack_put_emoji(struct slack_text *text, struct str name) {
    const char *emoji = emoji_of_code(name);
    if (emoji != NULL) {
        slack_put(text, str_of(emoji));
        return;
    }
    slack_put(text, STR(":"));
    slack_put(text, name);
    slack_put(text, STR(":"));
}

// --- links and mentions ------------------------------------------------------------------------------------

// Percent-encodes the characters at which the chat could end the link. Alertmanager's filters have raw quotes.
static void put_url(struct slack_text *text, struct str rest) {
    while (rest.len > 0) {
        char byte = take_unescaped(&rest);
        if (!character_is_in((uint8_t)byte, " \"<>()"))
            slack_put(text, (struct str){&byte, 1});
        else if (buf_printf(text->out, "%%%02X", (unsigned)byte) != 0)
            text->failed = true;
    }
}

void slack_put_link(struct slack_text *text, struct str label, struct str url) {
    bool quoted = text->quoted;
    if (buf_append_text(&text->unquoted, " ") != 0) text->failed = true;
    text->quoted = true;
    if (url.len == 0) {
        put_words(text, label);
    } else if (label.len == 0 || str_equal(label, url)) {
        begin_reference(text);
        put_url(text, url);
    } else {
        put_words(text, label);
        slack_put(text, STR(" ("));
        put_url(text, url);
        slack_put(text, STR(")"));
    }
    if (url.len > 0) end_reference(text, true);
    text->quoted = quoted;
}

void slack_put_mention(struct slack_text *text, struct str name) {
    (void)str_take_prefix(&name, "@");
    if (name.len == 0) return;
    begin_reference(text);
    slack_put(text, STR("@"));
    put_words(text, name);
    end_reference(text, false);
}

void slack_put_broadcast(struct slack_text *text) {
    text->broadcasts = true;
    slack_put_mention(text, STR("all"));
}

static bool is_url(struct str text) {
    size_t len = 0;
    while (len < text.len && (text.ptr[len] | 0x20) >= 'a' && (text.ptr[len] | 0x20) <= 'z') len++;
    return (len > 0 && str_starts_with(str_skip(text, len), "://")) || str_starts_with(text, "mailto:");
}

// Converts what stands between < and >. Returns false if it is ordinary text, as in List<String>.
static bool put_reference(struct slack_text *text, struct str inside) {
    const char *bar = memchr(inside.ptr, '|', inside.len);
    struct str target = {inside.ptr, bar != NULL ? (size_t)(bar - inside.ptr) : inside.len};
    struct str label = str_skip(inside, bar != NULL ? target.len + 1 : inside.len);
    if (is_url(target) && (bar != NULL || memchr(target.ptr, ' ', target.len) == NULL)) {
        slack_put_link(text, label, target);
    } else if (text_has("!channel !everyone !here", target)) {
        slack_put_broadcast(text);
    } else if (target.len > 1 && (str_take_prefix(&target, "@") || str_take_prefix(&target, "!subteam^"))) {
        slack_put_mention(text, label.len > 0 ? label : target);
    } else if (target.len > 1 && str_take_prefix(&target, "#")) {
        slack_put(text, STR("#"));
        put_words(text, label.len > 0 ? label : target);
    } else if (str_starts_with(target, "!") && label.len > 0) { // such as a date
        put_words(text, label);
    } else {
        return false;
    }
    return true;
}

void slack_put_markup(struct slack_text *text, struct str markup) {
    size_t start = 0, open = SIZE_MAX; // The markup from `start` on has not been written.
    for (size_t at = 0; at < markup.len; at++) {
        if (markup.ptr[at] == '<') open = at;
        if (markup.ptr[at] != '>' || open == SIZE_MAX) continue;
        put_words(text, (struct str){markup.ptr + start, open - start});
        start = put_reference(text, (struct str){markup.ptr + open + 1, at - open - 1}) ? at + 1 : open;
        open = SIZE_MAX;
    }
    if (start < markup.len) put_words(text, str_skip(markup, start));
}

// --- lines -------------------------------------------------------------------------------------------------

void slack_end_line(struct slack_text *text) {
    struct buf *out = text->out;
    separate_reference(text);
    while (out->len > text->line && slack_is_space(out->data[out->len - 1])) buf_truncate(out, out->len - 1);
    if (text->summary > 0 && text->line > 0 && out->len - text->line == text->summary + 1 &&
        memcmp(out->data + text->line + 1, out->data, text->summary) == 0)
        buf_truncate(out, text->line);
    text->line = out->len;
    text->in_code = false;
    if (out->len > 0) slack_put(text, STR("\n"));
}

int slack_text_finish(struct slack_text *text) {
    slack_end_line(text);
    buf_truncate(text->out, text->line);
    int intended = text->broadcasts ? 1 : mentions_everyone(buf_str(&text->unquoted));
    buf_free(&text->unquoted);
    if (text->failed || intended < 0) return -1;
    return intended ? 0 : mentions_silence_everyone(text->out);
}
