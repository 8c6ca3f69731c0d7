// Checks the mention rule against the cases that the web UI's test also reads.
#include "render/mention.h"
#include "base/atomic_file.h"
#include "render/activity_text.h"
#include "render/markdown.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

// Bit N of `mentioned` stands for the user at index N.
struct directory {
    const struct value *users;
    unsigned mentioned;
};

static unsigned bit_of(const struct value *users, struct str login) {
    struct value_walk walk = value_walk(users);
    unsigned bit = 1;
    for (const struct value *user; (user = value_next(&walk)) != NULL; bit <<= 1)
        if (str_equal(value_text(user), login)) return bit;
    return 0;
}

static int visit(const struct login *login, void *context) {
    struct directory *directory = context;
    unsigned bit = bit_of(directory->users, str_of(login->fold));
    directory->mentioned |= bit;
    return bit != 0;
}

static unsigned mentioned_by(struct parser *parser, const struct value *users, const struct value *note,
                             struct buf *text) {
    struct activity_reader reader = {.verbatim = true};
    struct directory directory = {users, 0};
    struct mention_search search = {.visit = visit, .context = &directory};
    assert_int_equal(activity_render(&reader, parser, note, text), 0);
    assert_int_equal(mentions_find(&search, note, buf_str(text)), 0);
    buf_free(&reader.scratch);
    return search.everyone ? (1u << value_count(users)) - 1 : directory.mentioned;
}

static void the_shared_cases_mention_the_listed_users(void **state) {
    (void)state;
    struct parser *parser = parser_open(0, 16);
    struct buf file = {0}, text = {0};
    assert_int_equal(atomic_file_read(TEST_DATA "/mentions.json", false, &file, NULL), 0);
    const struct value *all = value_read(parser, buf_str(&file), NULL), *users = value_member(all, "users");
    struct value_walk cases = value_walk(value_member(all, "cases"));
    assert_true(cases.left > 0);
    for (const struct value *one; (one = value_next(&cases)) != NULL;) {
        struct value_walk listed = value_walk(value_member(one, "mentioned"));
        unsigned expected = 0, found = mentioned_by(parser, users, value_member(one, "note"), &text);
        while (listed.left > 0) expected |= bit_of(users, value_text(value_next(&listed)));
        if (found != expected)
            fail_msg("%.*s mentions %#x, not %#x", (int)text.len, text.data, found, expected);
    }
    buf_free(&file);
    buf_free(&text);
    parser_close(parser);
}

static int count_visit(const struct login *login, void *context) {
    (void)login;
    ++*(unsigned *)context;
    return 1;
}

static void a_text_above_the_limit_mentions_nobody(void **state) {
    (void)state;
    unsigned visits = 0;
    struct mention_search search = {.visit = count_visit, .context = &visits};
    struct buf text = {0};
    assert_int_equal(buf_printf(&text, "@ann%*s", MARKDOWN_TEXT_MAX - 4, ""), 0);
    assert_int_equal(mentions_find(&search, NULL, buf_str(&text)), 0);
    assert_int_equal(visits, 1);
    assert_int_equal(buf_append_text(&text, " "), 0);
    assert_int_equal(mentions_find(&search, NULL, buf_str(&text)), 0);
    assert_int_equal(visits, 1);
    buf_free(&text);
}

static void only_the_first_names_of_a_text_are_looked_up(void **state) {
    (void)state;
    unsigned visits = 0;
    struct mention_search search = {.visit = count_visit, .context = &visits};
    struct buf text = {0};
    for (unsigned i = 0; i <= MENTION_NAMES_MAX; i++) assert_int_equal(buf_append_text(&text, "@ann "), 0);
    assert_int_equal(mentions_find(&search, NULL, buf_str(&text)), 0);
    assert_int_equal(visits, MENTION_NAMES_MAX);
    buf_free(&text);
}

static int fail_visit(const struct login *login, void *context) {
    (void)login, (void)context;
    return -1;
}

static void a_failed_lookup_fails_the_search(void **state) {
    (void)state;
    assert_int_equal(mentions_find(&(struct mention_search){.visit = fail_visit}, NULL, STR("@ann")), -1);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_shared_cases_mention_the_listed_users),
        cmocka_unit_test(a_text_above_the_limit_mentions_nobody),
        cmocka_unit_test(only_the_first_names_of_a_text_are_looked_up),
        cmocka_unit_test(a_failed_lookup_fails_the_search),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
