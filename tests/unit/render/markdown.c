// Checks the role of each character. The second string of a case has one letter for each character of the first.
#include "render/markdown.h"
#include "base/buf.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static const char LETTERS[] = {
    [MARKDOWN_TEXT] = '.',     [MARKDOWN_LITERAL] = '-', [MARKDOWN_LINK] = 'u', [MARKDOWN_CODE] = 'c',
    [MARKDOWN_BACKTICK] = 'k', [MARKDOWN_FENCE] = 'f',   [MARKDOWN_MARK] = 'm', [MARKDOWN_LABEL] = 'l',
    [MARKDOWN_ADDRESS] = 'a',  [MARKDOWN_CELL] = '|',    [MARKDOWN_ROW] = ';'};

static void check(const char *text, const char *expected) {
    struct markdown markdown;
    char roles[100] = "";
    assert_int_equal(markdown_init(&markdown, str_of(text)), 0);
    for (size_t i = 0; i < markdown.text.len; i++) roles[i] = LETTERS[markdown.roles[i]];
    markdown_fini(&markdown);
    if (strcmp(roles, expected) != 0) fail_msg("%s has the roles %s, not %s", text, roles, expected);
}

static void only_marks_that_format_are_marks(void **state) {
    (void)state;
    check("", "");
    check("**a** *b _c_", "mm.mm....m.m");
    check("**(a)**重", "mm...mm.");
    check("(*.a*) ('*a) *b*", ".............m.m");
    check("* *a\n* b*", ".........");
    check("## a #\n#b # c\n    # d", ".....................");
    check("#\na", "...");
    check("a\n--\n<b> &lt; [c]: d", "....................");
}

static void a_backslash_is_a_mark_only_where_it_changes_something(void **state) {
    (void)state;
    check("\\*a* \\@b", "m-...m-.");
    check("a\\*b c\\@d", "..-....-.");
    check("C:\\@a \\@b", "......m-.");
    check("\\# a", "m-..");
}

static void code_hides_marks(void **state) {
    (void)state;
    check("`*a*` ``b`c``", "kccck.kkccckk");
    check("`a\nb`", ".....");
    check("`a ``b``\n`c`", "...kkckk.kck");
    check("a```sh\n*b*\n```c", ".fffffcccccfff.");
    check("```a\nb```", "fffcccfff");
    check("````\n```\n````", "ffffcccccffff");
    check("> ```\na```", "..........");
}

static void a_link_without_a_label_ends_before_closing_marks_and_brackets(void **state) {
    (void)state;
    check("*http://a/_b_c*", "muuuuuuuuuuuuum");
    check("(www.a/(b))@c d", ".uuuuuuuuu---..");
}

static void only_web_and_mail_addresses_make_labelled_links(void **state) {
    (void)state;
    check("[*a*](http://b/(c))d", "lm.maaaaaaaaaaaaaaa.");
    check("[a](mailto:b)", "l.aaaaaaaaaaa");
    check("[a](ftp://b)", "............");
    check("[[a](http://b)](http://c)", ".l.aaaaaaaaaaauuuuuuuuuuu");
}

static void a_possible_address_has_no_mentions_even_if_it_makes_no_link(void **state) {
    (void)state;
    check("](mailto:,@a)@b", ".-----------...");
    check("`[a](mailto:`,@b)", "kccccccccccck---.");
    check("[a](mailto:(,@b) @c", "...-------------...");
}

static void a_table_keeps_all_its_cells(void **state) {
    (void)state;
    check("a\n|#|b|\n|-|-|\n|`|`|*c*|d|\ne", "..m.|.mmmmmmm;mkck|m.m|.m..");
    check("> a|b\n> -|-\n> *c|d*", "...|.mmmmmm;....|..");
    check("a\\|b|c\n-|-", ".m..|.mmmm");
    check("|[a](mailto:\\|)\n|-", "ml.aaaaaaaaaaaammm");
    check("a|b\nc|d\n---", "...........");
}

static void carriage_returns_are_dropped(void **state) {
    (void)state;
    check("a|b\r\n-|-\r\n*c\r*|", ".|.mmmm;m.mm");
}

static void a_text_above_the_limit_is_not_formatted(void **state) {
    (void)state;
    struct buf text = {0};
    struct markdown markdown;
    assert_int_equal(buf_printf(&text, "*😀*%*s", MARKDOWN_TEXT_MAX - 4, ""), 0);
    for (int excess = 0; excess <= 1; excess++) {
        assert_int_equal(markdown_init(&markdown, buf_str(&text)), 0);
        assert_int_equal(markdown.roles[0], excess ? MARKDOWN_LITERAL : MARKDOWN_MARK);
        markdown_fini(&markdown);
        assert_int_equal(buf_append_text(&text, " "), 0);
    }
    buf_free(&text);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_marks_that_format_are_marks),
        cmocka_unit_test(a_backslash_is_a_mark_only_where_it_changes_something),
        cmocka_unit_test(code_hides_marks),
        cmocka_unit_test(a_link_without_a_label_ends_before_closing_marks_and_brackets),
        cmocka_unit_test(only_web_and_mail_addresses_make_labelled_links),
        cmocka_unit_test(a_possible_address_has_no_mentions_even_if_it_makes_no_link),
        cmocka_unit_test(a_table_keeps_all_its_cells),
        cmocka_unit_test(carriage_returns_are_dropped),
        cmocka_unit_test(a_text_above_the_limit_is_not_formatted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
