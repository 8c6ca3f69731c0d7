// Tests lists of user attributes, and the first and last names that applications receive.
#include "wire/user_attributes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void a_list_has_one_valid_spelling(void **state) {
    static const char *const valid[] = {"", "first_name=\n", "last_name=a=b\n",
                                        "first_name=Zoë\nlast_name=de Wit\n"};
    static const char *const invalid[] = {"first_name=A",
                                          "first_name\n",
                                          "\n",
                                          "nickname=A\n",
                                          "last_name=B\nfirst_name=A\n",
                                          "first_name=A\nfirst_name=A\n",
                                          "first_name= A\n",
                                          "first_name=A\tB\n",
                                          "first_name=\xff\n"};
    (void)state;
    for (size_t i = 0; i < sizeof valid / sizeof *valid; i++)
        assert_true(user_list_is_valid(str_of(valid[i])));
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++)
        assert_false(user_list_is_valid(str_of(invalid[i])));
}

static void a_name_that_is_not_stored_comes_from_the_full_name(void **state) {
    static const struct {
        const char *full_name, *list, *first, *last;
    } cases[] = {
        {"Nora van der Veen", "", "Nora van der", "Veen"},
        {" Ann  Lee ", "", "Ann", "Lee"},
        {"Anna\u00a0Meyer", "", "Anna", "Meyer"},
        {"Ann\u3000Mei\u3000\u3000Lee\u3000", "", "Ann\u3000Mei", "Lee"},
        {"Jean de\u00a0Gaulle", "", "Jean", "de\u00a0Gaulle"},
        {"Cher", "", "", "Cher"},
        {"", "", "", "login"},
        {"Dr. V", "first_name=Nora\nlast_name=van der Veen\n", "Nora", "van der Veen"},
        {"Nora van der Veen", "first_name=Nora\n", "Nora", "van der Veen"},
        {"Nora van der Veen", "last_name=van der Veen\n", "Nora", "van der Veen"},
        {"Wang Xiu Ying", "first_name=Xiu Ying\n", "Xiu Ying", "Wang"},
        {"Wang Xiu Ying", "last_name=Wang\n", "Xiu Ying", "Wang"},
        {"Norah van Dam", "first_name=Nora\n", "Nora", "Dam"},
        {"van Dam", "last_name=van Dam\n", "", "van Dam"},
        {"Cher", "first_name=Cher\n", "Cher", "Cher"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct user_names user = {"login", cases[i].full_name, cases[i].list};
        if (!str_equal_text(user_attribute_for_apps(&user, USER_first_name), cases[i].first) ||
            !str_equal_text(user_attribute_for_apps(&user, USER_last_name), cases[i].last))
            fail_msg("\"%s\" is not split into \"%s\" and \"%s\"", user.full_name, cases[i].first,
                     cases[i].last);
    }
}

static void a_joined_name_is_shortened_between_characters(void **state) {
    char name[7];
    (void)state;
    user_list_join_name(STR("first_name=Anna\nlast_name=Öz\n"), name, sizeof name);
    assert_string_equal(name, "Anna");
    user_list_join_name(STR("first_name=Al\nlast_name=Öz\n"), name, sizeof name);
    assert_string_equal(name, "Al Öz");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_list_has_one_valid_spelling),
        cmocka_unit_test(a_name_that_is_not_stored_comes_from_the_full_name),
        cmocka_unit_test(a_joined_name_is_shortened_between_characters),
    };
    return cmocka_run_group_tests_name("user_attributes", tests, NULL, NULL);
}
