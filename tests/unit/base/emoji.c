// Which texts count as one emoji, and the form that each one gets.
#include "base/emoji.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define SELECTOR "\ufe0f"
#define JOINER   "\u200d"
#define KEYCAP   "\u20e3"
#define HEART    "\u2764"
#define THUMB    "\U0001f44d"
#define TONE     "\U0001f3fd"
#define WOMAN    "\U0001f469"
#define WALES    "\U0001f3f4\U000e0067\U000e0062\U000e0077\U000e006c\U000e0073"

static void assert_form(const char *text, const char *expected) {
    char emoji[EMOJI_MAX + 1];
    if (!emoji_parse(str_of(text), emoji)) fail_msg("%s is refused", text);
    assert_string_equal(emoji, expected);
}

static void assert_refused(struct str text) {
    char emoji[EMOJI_MAX + 1];
    if (emoji_parse(text, emoji)) fail_msg("%.*s is accepted", (int)text.len, text.ptr);
}

static void a_fully_qualified_emoji_stays_as_it_is(void **state) {
    (void)state;
    static const char *const emoji[] = {
        THUMB,
        THUMB TONE,
        HEART SELECTOR,
        "\u261d" TONE, // A skin tone takes the place of the selector.
        "#" SELECTOR KEYCAP,
        "\U0001f1e9\U0001f1ea",
        WALES "\U000e007f",
        WOMAN TONE JOINER HEART SELECTOR JOINER "\U0001f48b" JOINER WOMAN TONE,
        "\U0001faff", // Unicode has reserved this code point for a future emoji.
    };
    for (size_t i = 0; i < sizeof emoji / sizeof *emoji; i++) assert_form(emoji[i], emoji[i]);
}

static void the_selector_is_added_or_removed_as_needed(void **state) {
    (void)state;
    assert_form(HEART, HEART SELECTOR);
    assert_form(THUMB SELECTOR, THUMB);
    assert_form("\u261d" SELECTOR TONE, "\u261d" TONE);
    assert_form("1" KEYCAP, "1" SELECTOR KEYCAP);
    assert_form("\u3299", "\u3299" SELECTOR); // It is wide, but drawn as text by default.
    assert_form("\U0001f3f3" JOINER "\U0001f308", "\U0001f3f3" SELECTOR JOINER "\U0001f308");
}

static void other_text_is_refused(void **state) {
    (void)state;
    static const char *const texts[] = {
        "",
        "a",
        "1",
        "+1",
        ":smile:",
        "<",
        "\u4e2d",
        SELECTOR,
        TONE,
        THUMB THUMB,
        THUMB " ",
        THUMB TONE TONE,
        THUMB JOINER,
        JOINER THUMB,
        "\U0001f1e9",
        THUMB "\u0301",
        THUMB JOINER "a",
        HEART "\ufe0e",
        WALES,
        "\xf0\x9f",
        "\xa9",
        "a" KEYCAP,
        THUMB "\U000e0067\U000e007f",
    };
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) assert_refused(str_of(texts[i]));
    assert_refused(STR(THUMB "\0"));
}

#define FOUR(text) text JOINER text JOINER text JOINER text

static void the_limit_applies_to_both_forms(void **state) {
    (void)state;
    const char *longest = FOUR(WOMAN) JOINER FOUR(WOMAN) TONE JOINER WOMAN;
    assert_int_equal(str_of(longest).len, EMOJI_MAX);
    assert_form(longest, longest);
    assert_refused(STR(FOUR(WOMAN) JOINER FOUR(WOMAN) TONE JOINER WOMAN SELECTOR));
    assert_refused(STR(FOUR(HEART) JOINER FOUR(HEART))); // It has 45 bytes, and 69 with its selectors.
}

// The page would not recognize its own reaction in another form.
static void every_emoji_of_the_web_ui_stays_as_it_is(void **state) {
    (void)state;
    FILE *file = fopen(EMOJI_DATA, "re");
    assert_non_null(file);
    unsigned count = 0;
    for (char line[4096]; file != NULL && fgets(line, sizeof line, file) != NULL;) {
        if (!str_starts_with(str_of(line), "  \"")) continue;
        char *rest = line + strlen("  \""), *row = strsep(&rest, "\"");
        assert_non_null(row);
        for (unsigned column = 0; row != NULL; column++) {
            const char *item = strsep(&row, column < 4 ? "|" : " ");
            if (column > 0 && column < 4) continue; // These columns have the names.
            assert_form(item, item);
            count++;
        }
    }
    assert_true(file != NULL && fclose(file) == 0);
    assert_true(count >= 3773);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_emoji_of_the_web_ui_stays_as_it_is),
        cmocka_unit_test(a_fully_qualified_emoji_stays_as_it_is),
        cmocka_unit_test(the_selector_is_added_or_removed_as_needed),
        cmocka_unit_test(other_text_is_refused),
        cmocka_unit_test(the_limit_applies_to_both_forms),
    };
    return cmocka_run_group_tests_name("emoji", tests, NULL, NULL);
}
