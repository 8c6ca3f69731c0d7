// Any text parses without losing a word, and a labelled link keeps its address in the terminal. Both searches for @all
// agree, and after silencing, no text mentions everyone.
#include "render/markdown.h"
#include "render/excerpt.h"
#include "render/mention.h"

#include <assert.h>

static void check_roles(const struct markdown *markdown) {
    bool in_label = false;
    for (size_t i = 0; i < markdown->text.len; i++) {
        uint32_t character = at(markdown->text, i);
        uint8_t role = markdown->roles[i];
        assert(role != MARKDOWN_MARK || character_is_in(character, "*_#\\|:-> \t\n"));
        assert(role != MARKDOWN_BACKTICK || character == '`');
        assert(role != MARKDOWN_FENCE || !is_at_sign(character));
        assert(role != MARKDOWN_CELL || character == '|');
        assert(role != MARKDOWN_ROW || character == '\n');
        if (role == MARKDOWN_LABEL) {
            assert(character == '[' && !in_label);
            in_label = true;
        } else if (role == MARKDOWN_ADDRESS) {
            assert(in_label && has_prefix(markdown->text, i, "](", false));
            for (; markdown->roles[i + 1] == MARKDOWN_ADDRESS; i++) assert(at(markdown->text, i) != ' ');
            assert(at(markdown->text, i) == ')');
            in_label = false;
        }
    }
    assert(!in_label);
}

static size_t count(struct str text, char byte) {
    size_t found = 0;
    for (size_t i = 0; i < text.len; i++) found += text.ptr[i] == byte;
    return found;
}

static int look_up(const struct login *login, struct buf *out, void *context) {
    (void)out, (void)context;
    return login->fold[0] % 2 == 0;
}

static int find_nobody(const struct login *login, void *context) {
    (void)login, (void)context;
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct str text = {(const char *)data, size};
    struct markdown markdown;
    struct buf out = {0};
    assert(markdown_init(&markdown, text) == 0);
    check_roles(&markdown);
    markdown_fini(&markdown);

    // An address that equals its label is written once.
    assert(excerpt_append_whole(&out, text) == 0);
    assert(2 * count(buf_str(&out), '@') >= count(text, '@'));
    assert(excerpt_write(&out, text, look_up, NULL) == 0 && text_is_utf8(buf_str(&out)));

    struct mention_search search = {.visit = find_nobody};
    assert(mentions_find_in_text(&search, NULL, text) == 0);
    assert(search.names == MENTION_NAMES_MAX || search.everyone == mentions_everyone(text));

    buf_truncate(&out, 0);
    assert(buf_append_str(&out, text) == 0 && mentions_silence_everyone(&out) == 0);
    assert(!text_is_utf8(text) || mentions_everyone(buf_str(&out)) == 0);
    buf_free(&out);
    return 0;
}
