// Converts Slack's messages into text. See slack.h.
#include "http/webhooks/slack.h"

#include "base/scan.h"
#include "http/proto/http.h"
#include "http/webhooks/slack_text.h"
#include "oauth/form.h"
#include "wire/value.h"

#include <string.h>

static struct str trim(struct str text) {
    return str_trim(text, " \t\r\n");
}

static struct str field(const struct value *object, const char *name) {
    return trim(value_member_text(object, name));
}

// Returns a field that is a string or a text object.
static struct str text_field(const struct value *object, const char *name) {
    const struct value *text = value_member(object, name);
    return value_kind(text) == VALUE_OBJECT ? field(text, "text") : trim(value_text(text));
}

static void put_line(struct slack_text *text, struct str markup) {
    slack_put_markup(text, markup);
    slack_end_line(text);
}

// Writes a title or an author's name, with its link if it has a link.
static void put_heading(struct slack_text *text, struct str label, struct str url) {
    if (label.len > 0 && url.len > 0)
        slack_put_link(text, label, url);
    else
        slack_put_markup(text, label);
    slack_end_line(text);
}

// --- blocks. SLACK_DEPTH_MAX bounds the recursion ----------------------------------------------------------

// Writes rich text or a table's cell on the current line. Such text has no markup.
static void put_inline(struct slack_text *text, const struct value *element) { // NOLINT(misc-no-recursion)
    struct str type = field(element, "type");
    if (str_equal_text(type, "link")) {
        slack_put_link(text, text_field(element, "text"), field(element, "url"));
    } else if (str_equal_text(type, "broadcast")) {
        slack_put_broadcast(text);
    } else if (text_has("user usergroup", type)) {
        slack_put_mention(text, field(element, str_equal_text(type, "user") ? "user_id" : "usergroup_id"));
    } else if (str_equal_text(type, "channel")) {
        slack_put(text, STR("#"));
        slack_put(text, field(element, "channel_id"));
    } else if (str_equal_text(type, "emoji")) {
        slack_put_emoji(text, field(element, "name"));
    } else if (str_equal_text(type, "date")) {
        slack_put(text, field(element, "fallback"));
    } else {
        slack_put(text, value_member_text(element, value_member(element, "text") != NULL ? "text" : "value"));
    }
    struct value_walk walk = value_walk(value_member(element, "elements"));
    for (const struct value *child; (child = value_next(&walk)) != NULL;) {
        put_inline(text, child);
        if (walk.left > 0 && value_member(child, "elements") != NULL) slack_put(text, STR(" "));
    }
}

static void put_table(struct slack_text *text, const struct value *table) {
    struct value_walk rows = value_walk(value_member(table, "rows"));
    put_line(text, field(table, "caption"));
    for (const struct value *row; (row = value_next(&rows)) != NULL; slack_end_line(text)) {
        struct value_walk cells = value_walk(row);
        for (const struct value *cell; (cell = value_next(&cells)) != NULL;) {
            put_inline(text, cell);
            if (cells.left > 0) slack_put(text, STR(" | "));
        }
    }
}

static void put_elements(struct slack_text *text, const struct value *elements);

// Writes a block, or a text object, button or image inside a block.
static void put_element(struct slack_text *text, const struct value *element) { // NOLINT(misc-no-recursion)
    struct str type = field(element, "type");
    if (text_has("rich_text_section rich_text_quote rich_text_preformatted", type)) {
        put_inline(text, element);
        slack_end_line(text);
        return;
    }
    put_heading(text, text_field(element, "title"), field(element, "title_url"));
    if (text_has("table data_table", type))
        put_table(text, element);
    else if (str_equal_text(type, "image"))
        slack_put_link(text, field(element, "alt_text"), field(element, "image_url"));
    else if (field(element, "url").len > 0)
        slack_put_link(text, text_field(element, "text"), field(element, "url"));
    else if (!text_has("button select", type)) // Without a URL, these work only in Slack.
        slack_put_markup(text, text_field(element, "text"));
    slack_end_line(text);
    put_line(text, text_field(element, "description"));
    put_elements(text, value_member(element, "fields"));
    put_elements(text, value_member(element, "elements"));
    if (value_member(element, "accessory") != NULL) put_element(text, value_member(element, "accessory"));
}

static void put_elements(struct slack_text *text, const struct value *elements) { // NOLINT(misc-no-recursion)
    struct value_walk walk = value_walk(elements);
    for (const struct value *element; (element = value_next(&walk)) != NULL;) put_element(text, element);
}

// --- attachments -------------------------------------------------------------------------------------------

// Writes `title: value`. A value that is not a string is written as JSON.
static void put_field(struct slack_text *text, struct parser *parser, const struct value *entry) {
    const struct value *value = value_member(entry, "value");
    struct str title = field(entry, "title"), markup = trim(value_text(value));
    struct buf json = {0};
    if (value_kind(value) > VALUE_NULL && value_kind(value) != VALUE_TEXT) {
        if (value_write(parser, value, &json) != 0) text->failed = true;
        markup = buf_str(&json);
    }
    slack_put_markup(text, title);
    if (title.len > 0 && markup.len > 0) slack_put(text, STR(": "));
    put_line(text, markup);
    buf_free(&json);
}

static void put_attachment(struct slack_text *text, struct parser *parser, const struct value *attachment) {
    put_line(text, field(attachment, "pretext"));
    size_t start = text->line;
    put_heading(text, field(attachment, "title"), field(attachment, "title_link"));
    put_line(text, field(attachment, "text"));
    struct value_walk walk = value_walk(value_member(attachment, "fields"));
    for (const struct value *entry; (entry = value_next(&walk)) != NULL;) put_field(text, parser, entry);
    put_elements(text, value_member(attachment, "blocks"));
    struct str fallback = field(attachment, "fallback");
    if (text->line == start && !str_equal(fallback, field(attachment, "pretext"))) put_line(text, fallback);
    put_line(text, field(attachment, "image_url"));
    put_elements(text, value_member(attachment, "actions"));
    // Slack shows the author above the title. Here the title comes first, because a push shows only the start.
    put_heading(text, field(attachment, "author_name"), field(attachment, "author_link"));
    put_line(text, field(attachment, "footer"));
}

// Returns -1 if out of memory.
static int write_payload(struct parser *parser, const struct value *payload, struct buf *out) {
    struct slack_text text = {.out = out};
    put_line(&text, field(payload, "text"));
    text.summary = text.line; // Senders copy `text` into a block.
    put_elements(&text, value_member(payload, "blocks"));
    text.quoted = true;
    struct value_walk walk = value_walk(value_member(payload, "attachments"));
    for (const struct value *attachment; (attachment = value_next(&walk)) != NULL;)
        put_attachment(&text, parser, attachment);
    return slack_text_finish(&text);
}

// --- the body ----------------------------------------------------------------------------------------------

// Copies JSON, and escapes the control characters in its strings. A backslash before such a character is text.
static int escape_controls(struct str json, struct buf *out) {
    bool in_string = false, escaped = false;
    int rc = buf_reserve(out, json.len + 1);
    for (size_t i = 0; rc == 0 && i < json.len; i++) {
        uint8_t byte = (uint8_t)json.ptr[i];
        rc = in_string && byte < ' ' ? buf_printf(out, "%s\\u%04x", escaped ? "\\" : "", byte)
                                     : buf_append(out, &byte, 1);
        if (byte == '"' && !escaped) in_string = !in_string;
        escaped = byte == '\\' && !escaped;
    }
    return rc;
}

static int convert_strict_json(struct str json, struct buf *out, struct err *err) {
    struct parser *parser = parser_open(json.len + 1, SLACK_DEPTH_MAX);
    if (parser == NULL) return err_set(err, ERR_MEMORY, "out of memory");
    const struct value *payload = value_read(parser, json, err);
    int rc = payload != NULL ? 0 : -1;
    if (rc == 0 && value_kind(payload) != VALUE_OBJECT)
        rc = err_set(err, ERR_INVALID, "the JSON must be an object, such as {\"text\":\"Hello\"}");
    if (rc == 0 && write_payload(parser, payload, out) != 0) rc = err_set(err, ERR_MEMORY, "out of memory");
    parser_close(parser);
    return rc;
}

static int convert_json(struct str json, struct buf *out, struct err *err) {
    struct buf strict = {0};
    int rc = escape_controls(json, &strict) == 0 ? convert_strict_json(buf_str(&strict), out, err)
                                                 : err_set(err, ERR_MEMORY, "out of memory");
    buf_free(&strict);
    return rc;
}

// Finds the field `payload` in a form. Text that merely contains "&payload=" after a space is no form.
static bool find_payload(struct str body, struct str *value) {
    struct str name;
    while (http_parameter(&body, &name, value)) {
        if (str_equal_text(name, "payload")) return true;
        if (memchr(name.ptr, ' ', name.len) != NULL || memchr(value->ptr, ' ', value->len) != NULL) break;
    }
    return false;
}

static int convert_form(struct str value, struct buf *out, struct err *err) {
    struct buf decoded = {0};
    struct str json;
    int rc = buf_reserve(&decoded, value.len + 1) != 0 ? err_set(err, ERR_MEMORY, "out of memory")
             : oauth_form_unescape(value, decoded.data, &json)
                 ? convert_json(json, out, err)
                 : err_set(err, ERR_INVALID,
                           "a %% in the field payload is not followed by two hexadecimal digits");
    buf_free(&decoded);
    return rc;
}

// Keeps the indentation of the first line.
static int convert_text(struct str text, struct buf *out, struct err *err) {
    if (!text_is_utf8(text))
        return err_set(err, ERR_INVALID, "the text is not valid UTF-8; convert it first");
    while (text.len > 0 && slack_is_space(text.ptr[text.len - 1])) text.len--;
    return buf_append_str(out, text) == 0 ? 0 : err_set(err, ERR_MEMORY, "out of memory");
}

static int convert(struct str body, enum slack_media media, struct buf *out, struct err *err) {
    struct str value;
    // Scripts often leave the JSON unencoded, as in curl -d 'payload={"text":"1+1 & 2"}'.
    if (str_starts_with(body, "payload={") && convert_json(str_skip(body, strlen("payload=")), out, err) == 0)
        return 0;
    buf_truncate(out, 0);
    bool is_object = str_starts_with(trim(body), "{");
    if (!is_object && find_payload(body, &value)) return convert_form(value, out, err);
    if (!is_object && media != SLACK_MEDIA_JSON) return convert_text(body, out, err);
    if (convert_json(body, out, err) == 0) return 0;
    return media == SLACK_MEDIA_TEXT && err->code == ERR_INVALID ? convert_text(body, out, err) : -1;
}

int slack_to_text(struct str body, enum slack_media media, struct buf *out, struct err *err) {
    if (str_starts_with(body, "\xef\xbb\xbf"))
        body = str_skip(body, 3); // PowerShell sends a byte order mark.
    if (trim(body).len > 0 && convert(body, media, out, err) != 0) return -1;
    if (out->len > 0) return 0;
    return err_set(err, ERR_INVALID,
                   "the message has no text; send plain text, or JSON with text, blocks or attachments");
}
