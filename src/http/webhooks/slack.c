// Converts Slack's messages into text. See slack.h.
#include "http/webhooks/slack.h"

#include "http/proto/http.h"
#include "oauth/form.h"
#include "wire/value.h"

#include <string.h>

// Collects the text. Running out of memory is reported once, at the end.
struct note {
    struct buf *out;
    bool failed;
    size_t line;    // where the current line starts, including the newline before it
    size_t summary; // the length of the first line if it is the payload's `text`, and otherwise 0
};

static struct str skip(struct str text, size_t count) {
    return (struct str){text.ptr + count, text.len - count};
}

static bool is_space(char byte) {
    return byte == ' ' || byte == '\t' || byte == '\r' || byte == '\n';
}

static struct str trim(struct str text) {
    while (text.len > 0 && is_space(text.ptr[text.len - 1])) text.len--;
    while (text.len > 0 && is_space(text.ptr[0])) text = skip(text, 1);
    return text;
}

// --- lines -------------------------------------------------------------------------------------------------

static void put(struct note *note, struct str text) {
    if (buf_append_str(note->out, text) != 0) note->failed = true;
}

// Ends the current line and starts the next. It drops a line that is empty, or that repeats the payload's `text`, which
// senders copy into a block.
static void end_line(struct note *note) {
    struct buf *out = note->out;
    while (out->len > note->line && is_space(out->data[out->len - 1])) buf_truncate(out, out->len - 1);
    if (note->summary > 0 && note->line > 0 && out->len - note->line == note->summary + 1 &&
        memcmp(out->data + note->line + 1, out->data, note->summary) == 0)
        buf_truncate(out, note->line);
    note->line = out->len;
    if (out->len > 0) put(note, STR("\n"));
}

// --- Slack's markup ----------------------------------------------------------------------------------------

static void put_unescaped(struct note *note, struct str text) {
    static const char *const entities[][2] = {{"&amp;", "&"}, {"&lt;", "<"}, {"&gt;", ">"}};
    while (text.len > 0) {
        struct str next = {text.ptr, 1};
        size_t taken = 1;
        for (size_t i = 0; i < sizeof entities / sizeof *entities; i++) {
            if (!str_starts_with(text, entities[i][0])) continue;
            next = str_of(entities[i][1]);
            taken = strlen(entities[i][0]);
        }
        put(note, next);
        text = skip(text, taken);
    }
}

static void put_link(struct note *note, struct str label, struct str url) {
    bool both = label.len > 0 && url.len > 0 && !str_equal(label, url);
    put_unescaped(note, label.len > 0 ? label : url);
    if (!both) return;
    put(note, STR(" ("));
    put_unescaped(note, url);
    put(note, STR(")"));
}

static bool is_url(struct str text) {
    size_t len = 0;
    while (len < text.len && (text.ptr[len] | 0x20) >= 'a' && (text.ptr[len] | 0x20) <= 'z') len++;
    return (len > 0 && str_starts_with(skip(text, len), "://")) || str_starts_with(text, "mailto:");
}

// Converts what stands between < and >. Returns false if it is ordinary text, as in List<String>.
static bool put_reference(struct note *note, struct str inside) {
    const char *bar = memchr(inside.ptr, '|', inside.len);
    struct str target = {inside.ptr, bar != NULL ? (size_t)(bar - inside.ptr) : inside.len};
    struct str label = skip(inside, bar != NULL ? target.len + 1 : inside.len);
    bool names = target.len > 1 && (target.ptr[0] == '@' || target.ptr[0] == '#');
    if (is_url(target)) {
        put_link(note, label, target);
    } else if (text_has("!channel !everyone !here", target)) {
        put(note, STR("@all"));
    } else if (names) {
        put(note, (struct str){target.ptr, 1});
        put_unescaped(note, label.len > 0 ? label : skip(target, 1));
    } else if (str_starts_with(target, "!") && label.len > 0) { // a date or a user group
        put_unescaped(note, label);
    } else {
        return false;
    }
    return true;
}

static void put_markup(struct note *note, struct str text) {
    size_t start = 0, open = SIZE_MAX; // The text from `start` on has not been written.
    for (size_t at = 0; at < text.len; at++) {
        if (text.ptr[at] == '<') open = at;
        if (text.ptr[at] != '>' || open == SIZE_MAX) continue;
        put_unescaped(note, (struct str){text.ptr + start, open - start});
        start = put_reference(note, (struct str){text.ptr + open + 1, at - open - 1}) ? at + 1 : open;
        open = SIZE_MAX;
    }
    if (start < text.len) put_unescaped(note, skip(text, start));
}

static struct str field(const struct value *object, const char *name) {
    return trim(value_member_text(object, name));
}

static void put_markup_line(struct note *note, struct str text) {
    put_markup(note, text);
    end_line(note);
}

// --- blocks ------------------------------------------------------------------------------------------------

// Returns `text`, which is a string or a text object.
static struct str text_of(const struct value *element) {
    const struct value *text = value_member(element, "text");
    return value_kind(text) == VALUE_OBJECT ? field(text, "text") : trim(value_text(text));
}

// The inline elements of rich text share a line, and their text has no markup.
static void put_rich_text(struct note *note, const struct value *elements) {
    struct value_walk walk = value_walk(elements);
    for (const struct value *element; (element = value_next(&walk)) != NULL;) {
        struct str type = field(element, "type");
        if (str_equal_text(type, "link")) {
            put_link(note, text_of(element), field(element, "url"));
        } else if (str_equal_text(type, "broadcast")) {
            put(note, STR("@all"));
        } else if (str_equal_text(type, "emoji")) {
            put(note, STR(":"));
            put(note, field(element, "name"));
            put(note, STR(":"));
        } else {
            put(note, value_member_text(element, "text"));
        }
    }
    end_line(note);
}

// Writes a block, or a text object, button or image inside one. SLACK_DEPTH_MAX bounds the recursion.
static void put_elements(struct note *note, const struct value *elements);

static void put_element(struct note *note, const struct value *element) { // NOLINT(misc-no-recursion)
    struct str type = field(element, "type");
    if (text_has("rich_text_section rich_text_quote rich_text_preformatted", type)) {
        put_rich_text(note, value_member(element, "elements"));
        return;
    }
    if (str_equal_text(type, "image"))
        put_link(note, field(element, "alt_text"), field(element, "image_url"));
    else if (!str_equal_text(type, "button"))
        put_markup(note, text_of(element));
    else if (field(element, "url").len > 0) // Other buttons work only in Slack.
        put_link(note, text_of(element), field(element, "url"));
    end_line(note);
    put_elements(note, value_member(element, "fields"));
    put_elements(note, value_member(element, "elements"));
    if (value_member(element, "accessory") != NULL) put_element(note, value_member(element, "accessory"));
}

static void put_elements(struct note *note, const struct value *elements) { // NOLINT(misc-no-recursion)
    struct value_walk walk = value_walk(elements);
    for (const struct value *element; (element = value_next(&walk)) != NULL;) put_element(note, element);
}

// --- attachments -------------------------------------------------------------------------------------------

static void put_attachment(struct note *note, const struct value *attachment) {
    put_markup_line(note, field(attachment, "pretext"));
    size_t start = note->line;
    struct str title = field(attachment, "title"), link = field(attachment, "title_link");
    if (title.len > 0 && link.len > 0)
        put_link(note, title, link);
    else
        put_markup(note, title);
    end_line(note);
    put_markup_line(note, field(attachment, "text"));
    struct value_walk walk = value_walk(value_member(attachment, "fields"));
    for (const struct value *entry; (entry = value_next(&walk)) != NULL;) {
        struct str name = field(entry, "title"), value = field(entry, "value");
        put_markup(note, name);
        if (name.len > 0 && value.len > 0) put(note, STR(": "));
        put_markup_line(note, value);
    }
    put_elements(note, value_member(attachment, "blocks"));
    struct str fallback = field(attachment, "fallback");
    if (note->line == start && !str_equal(fallback, field(attachment, "pretext")))
        put_markup_line(note, fallback);
    put_markup_line(note, field(attachment, "image_url"));
    put_markup_line(note, field(attachment, "footer"));
}

static void put_payload(struct note *note, const struct value *payload) {
    put_markup_line(note, field(payload, "text"));
    note->summary = note->line;
    put_elements(note, value_member(payload, "blocks"));
    struct value_walk walk = value_walk(value_member(payload, "attachments"));
    for (const struct value *attachment; (attachment = value_next(&walk)) != NULL;)
        put_attachment(note, attachment);
    buf_truncate(note->out, note->line);
}

// --- the body ----------------------------------------------------------------------------------------------

static int convert_json(struct str json, struct buf *out, struct err *err) {
    struct note note = {.out = out};
    struct parser *parser = parser_open(json.len + 1, SLACK_DEPTH_MAX);
    if (parser == NULL) return err_set(err, ERR_MEMORY, "out of memory");
    const struct value *payload = value_read(parser, json, err);
    int rc = payload != NULL ? 0 : -1;
    if (rc == 0 && value_kind(payload) != VALUE_OBJECT)
        rc = err_set(err, ERR_INVALID, "the JSON must be an object, such as {\"text\":\"Hello\"}");
    if (rc == 0) put_payload(&note, payload);
    parser_close(parser);
    return note.failed ? err_set(err, ERR_MEMORY, "out of memory") : rc;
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
    while (text.len > 0 && is_space(text.ptr[text.len - 1])) text.len--;
    return buf_append_str(out, text) == 0 ? 0 : err_set(err, ERR_MEMORY, "out of memory");
}

static int convert(struct str body, enum slack_media media, struct buf *out, struct err *err) {
    struct str value;
    // Scripts often leave the JSON unencoded, as in curl -d 'payload={"text":"1+1 & 2"}'.
    if (str_starts_with(body, "payload={") && convert_json(skip(body, strlen("payload=")), out, err) == 0)
        return 0;
    buf_truncate(out, 0);
    bool is_object = str_starts_with(trim(body), "{");
    if (!is_object && find_payload(body, &value)) return convert_form(value, out, err);
    if (!is_object && media != SLACK_MEDIA_JSON) return convert_text(body, out, err);
    if (convert_json(body, out, err) == 0) return 0;
    return media == SLACK_MEDIA_TEXT && err->code == ERR_INVALID ? convert_text(body, out, err) : -1;
}

int slack_to_text(struct str body, enum slack_media media, struct buf *out, struct err *err) {
    if (str_starts_with(body, "\xef\xbb\xbf")) body = skip(body, 3); // PowerShell sends a byte order mark.
    if (trim(body).len > 0 && convert(body, media, out, err) != 0) return -1;
    if (out->len > 0) return 0;
    return err_set(err, ERR_INVALID,
                   "the message has no text; send plain text, or JSON with text, blocks or attachments");
}
