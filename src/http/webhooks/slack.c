// Finds the message in the body of a request to an incoming webhook. See slack.h.
#include "http/webhooks/slack.h"

#include "base/scan.h"
#include "http/proto/http.h"
#include "oauth/form.h"
#include "wire/value.h"

#include <string.h>

static struct str trim(struct str text) {
    return str_trim(text, " \t\r\n");
}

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

static int convert_strict_json(struct str json, struct slack_message *out, struct err *err) {
    struct parser *parser = parser_open(json.len + 1, SLACK_DEPTH_MAX);
    if (parser == NULL) return err_set(err, ERR_MEMORY, "out of memory");
    const struct value *payload = value_read(parser, json, err);
    int rc = payload != NULL ? 0 : -1;
    if (rc == 0 && value_kind(payload) != VALUE_OBJECT)
        rc = err_set(err, ERR_INVALID, "the JSON must be an object, such as {\"text\":\"Hello\"}");
    if (rc == 0 && slack_message_convert(SLACK_WEBHOOK, trim(value_member_text(payload, "text")), parser,
                                         payload, out) != 0)
        rc = err_set(err, ERR_MEMORY, "out of memory");
    parser_close(parser);
    return rc;
}

static int convert_json(struct str json, struct slack_message *out, struct err *err) {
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

static int convert_form(struct str value, struct slack_message *out, struct err *err) {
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
static int convert_text(struct str text, struct slack_message *out, struct err *err) {
    if (!text_is_utf8(text))
        return err_set(err, ERR_INVALID, "the text is not valid UTF-8; convert it first");
    while (text.len > 0 && slack_is_space(text.ptr[text.len - 1])) text.len--;
    bool copied = buf_append_str(&out->text, text) == 0 && buf_append_str(&out->addressed, text) == 0;
    return copied ? 0 : err_set(err, ERR_MEMORY, "out of memory");
}

static int convert(struct str body, enum slack_media media, struct slack_message *out, struct err *err) {
    struct str value;
    // Scripts often leave the JSON unencoded, as in curl -d 'payload={"text":"1+1 & 2"}'.
    if (str_starts_with(body, "payload={") && convert_json(str_skip(body, strlen("payload=")), out, err) == 0)
        return 0;
    slack_message_fini(out);
    bool is_object = str_starts_with(trim(body), "{");
    if (!is_object && find_payload(body, &value)) return convert_form(value, out, err);
    if (!is_object && media != SLACK_MEDIA_JSON) return convert_text(body, out, err);
    if (convert_json(body, out, err) == 0) return 0;
    return media == SLACK_MEDIA_TEXT && err->code == ERR_INVALID ? convert_text(body, out, err) : -1;
}

int slack_read_body(struct str body, enum slack_media media, struct slack_message *out, struct err *err) {
    if (str_starts_with(body, "\xef\xbb\xbf"))
        body = str_skip(body, 3); // PowerShell sends a byte order mark.
    if (trim(body).len > 0 && convert(body, media, out, err) != 0) return -1;
    if (out->text.len > 0) return 0;
    return err_set(err, ERR_INVALID,
                   "the message has no text; send plain text, or JSON with text, blocks or attachments");
}
