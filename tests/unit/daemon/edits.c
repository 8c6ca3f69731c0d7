// Edits of herald.conf: appended options, repeated options, and mistyped lines with secrets.
#include "told.h"

static void an_option_may_be_in_any_known_section(void **state) {
    (void)state;
    struct told told;
    write_file("herald.conf", "max_depth = 5\n[limits]\n  log_level: debug\r\n[log]\nmax_message = 2KiB\n",
               0600);
    tell(&told, "--config", "herald.conf", NULL);
    assert_complaints(&told, "");
    assert_int_equal(told.config.stream.max_message, 2048);
    assert_int_equal(told.config.log_level, LOG_DEBUG);
    told_free(&told);
    write_file("herald.conf", "[limits]\nlog_level = debug\n[limit]\nmax_depth = 5\n", 0600);
    tell(&told, "-c", "herald.conf", NULL);
    assert_complaints(
        &told, "herald.conf:4: max_depth is in the unknown section \"limit\"; remove the section header\n");
    told_free(&told);
}

static void a_repeated_option_must_keep_its_value(void **state) {
    (void)state;
    struct told told;
    write_file("herald.conf", "max_depth = 5\nspeakers =\n[log]\nmax_depth = \"5\" # again\nspeakers =\n",
               0600);
    tell(&told, "-c", "herald.conf", NULL);
    assert_complaints(&told, "");
    assert_prints(&told.config, OPTION_max_depth, "5");
    told_free(&told);
    write_file("herald.conf",
               "plaintext = yes\nlisten = 127.0.0.1:1, [::]:1, [::1]:0, [::1]:0\nlisten = 0.0.0.0:1\n"
               "listen = [::1]:2\nlisten = [::1]:2\n",
               0600);
    tell(&told, "-c", "herald.conf", NULL);
    assert_complaints(
        &told, "herald.conf:5: listen has both 127.0.0.1:1 and 0.0.0.0:1, which overlap; remove one of them\n"
               "herald.conf:5: listen has both [::1]:2 and [::1]:2, which overlap; remove one of them\n");
    told_free(&told);
}

static void a_line_that_may_contain_a_secret_is_not_repeated(void **state) {
    (void)state;
    struct told told;
    write_file("herald.conf",
               "secret swordfish==\nsecrt swordfish==\nc3dvcmRmaXNoIQ==\nsmtp = \" smtps://a:swordfish@b\"\n",
               0600);
    tell(&told, "-c", "herald.conf", NULL);
    assert_complaint_has(
        &told, "herald.conf:1: = is missing after \"secret\"; write `key = value`\n"
               "herald.conf:2: unknown option \"secrt\"; did you mean secret?\n"
               "herald.conf:3: unknown option (not shown); heraldd --print-config lists all options\n"
               "herald.conf:4: smtp: the value (not shown) is not valid");
    told_free(&told);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_option_may_be_in_any_known_section),
        cmocka_unit_test(a_repeated_option_must_keep_its_value),
        cmocka_unit_test(a_line_that_may_contain_a_secret_is_not_repeated),
    };
    return cmocka_run_group_tests(tests, own_folder, own_folder_gone);
}
