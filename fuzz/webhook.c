// Any body of an incoming webhook is refused or becomes a valid activity with text, an accepted URL can be stored and
// has an origin without its secrets, and decoded settings encode to the same bytes.
#include "wire/webhook.h"
#include "http/webhooks/slack.h"
#include "wire/value.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_activity(struct str text, struct str cards) {
    struct buf activity = {0};
    struct err err;
    if (webhook_write_activity(&activity, text, cards, "bot") != 0 ||
        !webhook_wrote_activity(buf_str(&activity)))
        abort();
    struct parser *parser = parser_open(activity.len + 1, SLACK_DEPTH_MAX);
    const struct value *object = value_member(value_read(parser, buf_str(&activity), &err), "object");
    if (!str_equal(value_member_text(object, "content"), text)) abort();
    parser_close(parser);
    buf_free(&activity);
}

static void check_body(struct str body, enum slack_media media) {
    struct slack_message message = {0};
    struct err err = {0};
    if (slack_read_body(body, media, &message, &err) == 0) {
        struct str text = buf_str(&message.text);
        // A control character in a value that is written as JSON grows most, to six bytes.
        if (text.len == 0 || text.len > 6 * body.len || !text_is_utf8(text)) abort();
        char last = text.ptr[text.len - 1];
        if (last != '\0' && strchr(" \t\r\n", last) != NULL) abort();
        check_activity(text, buf_str(&message.cards));
    } else if (err.code != ERR_INVALID || !text_is_utf8(str_of(err.text))) {
        abort();
    }
    slack_message_fini(&message);
}

static void check_url(struct str url) {
    struct webhook_update update = {0};
    struct buf encoded = {0};
    char origin[APP_ORIGIN_MAX + 1];
    if (webhook_url_parse(url, origin) != NULL) return;
    if (!app_origin_is_safe(str_of(origin)) || strpbrk(strstr(origin, "://") + 3, "/?@") != NULL) abort();
    if (!str_copy(url, update.url, sizeof update.url) || webhook_update_encode(&update, &encoded) != 0)
        abort();
    if (webhook_update_decode(buf_str(&encoded), &update) != 0 || !str_equal_text(url, update.url)) abort();
    buf_free(&encoded);
}

static void check_encodings(struct str bytes) {
    struct webhook_settings settings;
    struct webhook_update update;
    struct buf encoded = {0};
    if (webhook_settings_decode(bytes, &settings) == 0 &&
        (webhook_settings_encode(&settings, &encoded) != 0 || !str_equal(buf_str(&encoded), bytes)))
        abort();
    buf_truncate(&encoded, 0);
    if (webhook_update_decode(bytes, &update) == 0 &&
        (webhook_update_encode(&update, &encoded) != 0 || !str_equal(buf_str(&encoded), bytes)))
        abort();
    buf_free(&encoded);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct str input = {(const char *)data, size};
    for (enum slack_media media = SLACK_MEDIA_OTHER; media <= SLACK_MEDIA_TEXT; media++)
        check_body(input, media);
    check_url(input);
    check_encodings(input);
    return 0;
}
