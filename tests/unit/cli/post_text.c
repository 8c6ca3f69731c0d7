// The texts of a bulk export: lines, and emoji codes in messages.
#include "cli/mattermost/post_text.h"
#include "render/emoji_codes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void assert_text(struct buf *text, const char *expected) {
    assert_int_equal(buf_append(text, "", 1), 0);
    assert_string_equal(text->data, expected);
    buf_free(text);
}

static void assert_message(struct str message, const char *expected) {
    struct buf text = {0};
    assert_int_equal(text_append_message(&text, message), 0);
    assert_text(&text, expected);
}

static void codes_become_emoji(void **state) {
    (void)state;
    assert_message(STR(":tada: done (:+1:), :-1::dog::nothing::tada:"), "🎉 done (👍), 👎🐶:nothing:🎉");
    assert_message(STR(":+1_medium_light_skin_tone: :man-shrugging: ~~:tada:~~"),
                   "👍🏼 🤷‍♂️ ~~🎉~~");
    assert_message(STR("a lone ` and :tada:"), "a lone ` and 🎉");
    assert_message(STR("`a` :tada: ```\nb\n``` :tada:"), "`a` 🎉 ```\nb\n``` 🎉");
}

static void codes_in_code_links_and_addresses_stay(void **state) {
    (void)state;
    static const char *const texts[] = {"`:tada:`",
                                        "``a ` :tada:``",
                                        "```\n:tada:\n```",
                                        "~~~\n:tada:\n~~~",
                                        "```\nnever closed :tada:",
                                        "https://example.org/?a-:tada:",
                                        "12:100:45",
                                        "fe80::a:",
                                        "list[:-1:]",
                                        ":tada:x",
                                        ":tada",
                                        "::",
                                        ""};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) assert_message(str_of(texts[i]), texts[i]);
}

static void a_message_loses_its_nul_bytes(void **state) {
    (void)state;
    assert_message(STR("\0a\0 :tada: `\0`b\0"), "a 🎉 ``b");
    assert_null(emoji_of_code(STR("tada\0a")));
}

static void a_line_has_single_spaces_and_is_cut_between_characters(void **state) {
    (void)state;
    struct buf line = {0};
    assert_int_equal(text_append_line(&line,
                                      STR(" a\r\n\0b\xc2\x9b"
                                          "c\t"),
                                      100),
                     0);
    assert_int_equal(text_append_line(&line, STR(""), 100), 0);
    assert_int_equal(text_append_line(&line, STR("äö"), 9), 1);
    assert_text(&line, "a b c ä");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(codes_become_emoji),
        cmocka_unit_test(codes_in_code_links_and_addresses_stay),
        cmocka_unit_test(a_message_loses_its_nul_bytes),
        cmocka_unit_test(a_line_has_single_spaces_and_is_cut_between_characters),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
