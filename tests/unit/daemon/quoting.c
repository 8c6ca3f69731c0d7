// Values of herald.conf with comments behind them, and with quotes around them.
#include "told.h"

static void a_comment_behind_a_value_is_no_part_of_it(void **state) {
    (void)state;
    static const struct {
        const char *written, *meant;
    } values[] = {
        {"North   # our gate", "North"},
        {"North\t;ours", "North"},
        {"North#1;2", "North#1;2"}, // only behind white space
        {"#1", "#1"},
        {";", ""}, // nothing, and a comment
        {"# not yet", ""},
        {"\"North ; South # both\"", "North ; South # both"},
        {"'North ; South'  # both", "North ; South"},
        {"\"say \\\"x\\\" \\\\ \\n\"", "say \"x\" \\ \\n"},
        {"'a\\'", "a\\"},
        {"\"North\" South", "\"North\" South"}, // quotes inside are as they are
        {"\"North\"#1", "\"North\"#1"},
        {"\"North", "\"North"},
        {"\"North # ours", "\"North"},
        {"\"a\" # \"b\"", "a"},
        {"it's", "it's"},
        {"\"\"", ""},
    };
    for (size_t i = 0; i < sizeof values / sizeof *values; i++) {
        char line[200];
        struct told told;
        snprintf(line, sizeof line, "advertise =\nallow_origin = %s\n", values[i].written);
        write_file("herald.conf", line, 0600);
        tell(&told, "-c", "herald.conf", NULL);
        assert_string_equal(told.config.http.allow_origin, values[i].meant);
        told_free(&told);
    }
}

static void a_comment_after_an_unquoted_secret_is_an_error(void **state) {
    (void)state;
    struct told told;
    write_file("herald.conf", "secret = a#b;c\n", 0600);
    tell(&told, "-c", "herald.conf", NULL);
    assert_string_equal(told.config.stream.tree.secret, "a#b;c");
    assert_string_equal(words(&told.complaints.warnings), "");
    told_free(&told);
    write_file("herald.conf", "secret = two words # three\n", 0600);
    tell(&told, "-c", "herald.conf", NULL);
    assert_string_equal(
        words(&told.complaints.errors),
        "herald.conf:1: a comment would cut off this secret; quote the whole value, or move the "
        "comment to its own line\n");
    told_free(&told);
    write_file("herald.conf", "secret = \"two words # three\" # four\n", 0600);
    tell(&told, "-c", "herald.conf", NULL);
    assert_string_equal(told.config.stream.tree.secret, "two words # three");
    assert_string_equal(words(&told.complaints.warnings), "");
    told_free(&told);
}

// Comments were parts of the path once, and a roll may lie there.
static void a_folder_that_has_the_comment_in_its_name_is_used_on(void **state) {
    (void)state;
    struct told told;
    write_file("herald.conf", "data = herald   # our roll\n", 0600);
    tell(&told, "-c", "herald.conf", NULL);
    assert_string_equal(told.config.data, "herald");
    assert_string_equal(words(&told.complaints.warnings), "");
    told_free(&told);
    assert_int_equal(mkdir("herald   # our roll", 0700), 0);
    tell(&told, "-c", "herald.conf", NULL);
    assert_string_equal(told.config.data, "herald   # our roll");
    assert_string_equal(words(&told.complaints.warnings),
                        "herald.conf:1: data is read literally, with any quotes and comment, because this "
                        "path exists: \"herald   # our roll\"; rename it to "
                        "\"herald\" if that was not intended\n");
    told_free(&told);
    assert_int_equal(rmdir("herald   # our roll"), 0);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_comment_behind_a_value_is_no_part_of_it),
        cmocka_unit_test(a_comment_after_an_unquoted_secret_is_an_error),
        cmocka_unit_test(a_folder_that_has_the_comment_in_its_name_is_used_on),
    };
    return cmocka_run_group_tests_name("comments and quotes", tests, own_folder, own_folder_gone);
}
