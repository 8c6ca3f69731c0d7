// Fuzzes the converter of Slack's messages, for each source. The input is used as markup, as each part of an attachment,
// and as JSON. The result is UTF-8 without NUL bytes, and its cards name ascending lines of it. An attachment of a webhook
// never mentions everyone unless it has Slack's syntax for that.
#include "render/slack_message.h"
#include "render/mention.h"

#include <assert.h>
#include <stdint.h>
#include <string.h>

#define DEPTH_MAX 32

static uint64_t next_line(const struct value *value, uint64_t previous) {
    uint64_t line;
    assert(text_parse_u64(value_text(value), &line) && line >= previous);
    return line;
}

static void check_cards(struct str json, struct str text) {
    struct parser *parser = parser_open(json.len + 1, DEPTH_MAX);
    struct value_walk cards = value_walk(value_read(parser, json, NULL));
    uint64_t line = 0, line_count = 1;
    assert(cards.left > 0 && cards.left <= SLACK_CARDS_MAX);
    for (const struct value *card; (card = value_next(&cards)) != NULL;) {
        struct value_walk fields = value_walk(value_member(card, "fields"));
        uint64_t start = next_line(value_member(card, "title"), line);
        line = next_line(value_member(card, "text"), start);
        while (fields.left > 0) line = next_line(value_next(&fields), line);
        line = next_line(value_member(card, "end"), next_line(value_member(card, "footer"), line));
        assert(line > start);
    }
    for (size_t i = 0; i < text.len; i++) line_count += text.ptr[i] == '\n';
    assert(line <= line_count);
    parser_close(parser);
}

// Returns whether the message mentions everyone as a webhook's post.
static bool check(struct str markup, struct str json) {
    struct parser *parser = parser_open(json.len + 1, DEPTH_MAX);
    const struct value *parts = value_read(parser, json, NULL);
    struct slack_message message = {0};
    bool notifies = false;
    for (enum slack_source source = SLACK_WEBHOOK; source <= SLACK_MATTERMOST; source++) {
        assert(slack_message_convert(source, markup, parser, parts, &message) == 0);
        struct str text = buf_str(&message.text);
        assert(text.len <= 6 * (markup.len + json.len) && text_is_utf8(text));
        assert(text.len == 0 ||
               (memchr(text.ptr, '\0', text.len) == NULL && !slack_is_space(text.ptr[text.len - 1])));
        if (message.cards.len > 0) check_cards(buf_str(&message.cards), text);
        if (source == SLACK_WEBHOOK) notifies = mentions_everyone(text) != 0;
    }
    slack_message_fini(&message);
    parser_close(parser);
    return notifies;
}

static void check_quoted(struct str quoted) {
    static const char *const parts[] = {
        "{\"attachments\":[{\"text\":", "},{\"title_link\":\"http://a\",\"title\":", ",\"image_url\":"};
    struct buf json = {0};
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
        assert(buf_append_text(&json, parts[i]) == 0 && value_write_text(&json, quoted) == 0);
    assert(buf_append_text(&json, "}]}") == 0);
    assert(!check(STR(""), buf_str(&json)) || memmem(quoted.ptr, quoted.len, "<!", 2) != NULL);
    buf_free(&json);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct str input = {(const char *)data, size};
    if (size == 0 || !text_is_utf8(input)) return 0;
    (void)check(input, input);
    check_quoted(input);
    return 0;
}
