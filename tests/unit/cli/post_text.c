// The names and topics of a bulk export become single lines.
#include "cli/mattermost/post_text.h"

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
        cmocka_unit_test(a_line_has_single_spaces_and_is_cut_between_characters),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
