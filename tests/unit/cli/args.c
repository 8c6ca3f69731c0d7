// The command line, read.
#include "parsing.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static void options_stand_before_and_behind_the_command(void **state) {
    (void)state;
    static const char *const lines[] = {
        "herald -u alice --server h:1 post hello world",
        "herald post -u alice hello --server h:1 world",
        "herald post hello world --user=alice --server=h:1",
        "herald post --server h:1 -u alice -- hello world",
    };
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        parse(lines[i]);
        assert_int_equal(args.command, CLI_post);
        assert_string_equal(target.user, "alice");
        assert_string_equal(contacted()->items[0], "h:1");
        assert_int_equal(args.word_count, 2);
        assert_string_equal(args.words[0], "hello");
        assert_string_equal(args.words[1], "world");
    }
}

static void after_two_dashes_all_is_text(void **state) {
    (void)state;
    parse("herald post -- -5 degrees --json");
    assert_int_equal(args.word_count, 3);
    assert_string_equal(args.words[0], "-5");
    assert_false(args.json);
    parse("herald post -");
    assert_string_equal(args.words[0], "-");
}

static void the_course_s_flags_make_a_server(void **state) {
    (void)state;
    parse("herald -u alice -s hush -rh h -rp 4711");
    assert_int_equal(args.command, CLI_course);
    assert_string_equal(contacted()->items[0], "h:4711");
    parse("herald -rp 4711");
    assert_string_equal(contacted()->items[0], "localhost:4711");
    parse("herald -rh ::1");
    assert_string_equal(contacted()->items[0], "[::1]:3780");
}

static void servers_come_from_options_else_the_environment_else_here(void **state) {
    (void)state;
    struct err err = {0};
    assert_int_equal(parse_in("herald follow --server a:1,b:2 --server c:3", "d:4", &err), 0);
    assert_int_equal(contacted()->count, 3);
    assert_string_equal(contacted()->items[2], "c:3");
    assert_int_equal(parse_in("herald follow", "d:4,e:5", &err), 0);
    assert_int_equal(contacted()->count, 2);
    assert_string_equal(contacted()->items[1], "e:5");
    assert_int_equal(parse_in("herald follow", "", &err), 0);
    assert_string_equal(contacted()->items[0], "127.0.0.1:3780");
}

static void a_secret_is_taken_out_of_argv(void **state) {
    (void)state;
    parse("herald login alice -s hush");
    assert_string_equal(args.secret.data, "hush");
    assert_memory_equal(copies[4], "\0\0\0\0", 4);
    parse("herald login alice --secret=hush");
    assert_string_equal(args.secret.data, "hush");
    assert_string_equal(copies[3], "--secret=");
}

static void a_secret_left_out_is_asked_for(void **state) {
    (void)state;
    parse("herald login alice -s");
    assert_true(args.ask_secret && !args.has_secret);
    parse("herald login --secret --timeout 3s alice");
    assert_true(args.ask_secret && !args.has_secret);
    assert_int_equal(args.timeout_ms, 3000);
}

static void a_name_is_the_user(void **state) {
    (void)state;
    parse("herald register alice");
    assert_string_equal(target.user, "alice");
    parse("herald register -u alice");
    assert_string_equal(target.user, "alice");
    assert_wrong("herald register alice -u alice", "--user: is given twice");
    parse("herald login -u Anonymous");
    assert_true(target_is_anonymous(&target));
}

static void help_is_given_whatever_else_is_wrong(void **state) {
    (void)state;
    parse("herald --help");
    assert_true(args.help && args.command == CLI_course);
    parse("herald post -h");
    assert_true(args.help && args.command == CLI_post);
    parse("herald follow surplus --raw --help");
    assert_true(args.help && args.command == CLI_follow);
    parse("herald --version");
    assert_true(args.version);
}

static void a_mistake_names_what_was_meant(void **state) {
    (void)state;
    assert_wrong("herald folow", "folow: unknown command; did you mean follow?");
    assert_wrong("herald xyzzy", "xyzzy: unknown command; herald --help lists the commands");
    assert_wrong("herald follow --cuont 3", "--cuont: unknown option; did you mean --count?");
    assert_wrong("herald follow --nonsense",
                 "--nonsense: unknown option; herald help follow lists the options");
    assert_wrong("herald post -5 degrees", "-5: unknown option; put -- before a message that starts with -");
    assert_wrong("herald settings set zero -5",
                 "-5: unknown option; put -- before a value that starts with -");
    assert_wrong(
        "herald settings set theme --dark",
        "--dark: unknown option; did you mean --data? Otherwise put -- before a value that starts with -");
    assert_wrong("herald follow -n", "--count: needs a value: --count N");
    assert_wrong("herald follow -n 0", "--count: needs a positive integer, such as 10");
    assert_wrong("herald follow --json=yes", "--json: takes no value");
    assert_wrong("herald post x --count 3", "--count: is not an option of post; see herald post --help");
    assert_wrong("herald chat -n 3", "-n: is not an option of chat; see herald chat --help");
    assert_wrong("herald --count 3", "--count: needs a command; herald --help lists the commands");
    assert_wrong("herald login a b", "b: unexpected argument; use: herald login [USER]");
    assert_wrong("herald login a --timeout soon",
                 "--timeout: needs a duration of at most 24d, such as 500ms, 30s or 5m");
    assert_wrong(
        "herald follow --since 5",
        "--since: needs a duration, such as 30s, 5m or 2h, a date or time, such as 2027-07-31 or 17:00, "
        "a message ID, a cursor or start; the unit is missing: add ms, s, min, h or d");
    parse("herald follow --since 2h");
    assert_string_equal(args.since, "2h");
    parse("herald chat --since AQ1zL0aJx3Rw.5-1f");
    parse("herald follow --since 2026-01-31");
    parse("herald follow -u alice --to 7b --since start");
    assert_string_equal(args.since, "start");
    static const char *const since[] = {"yesterday", "0", "0s", "April", "August", "Abril"};
    for (size_t i = 0; i < sizeof since / sizeof *since; i++) {
        char line[60];
        (void)snprintf(line, sizeof line, "herald follow --since %s", since[i]);
        assert_wrong(
            line,
            "--since: needs a duration, such as 30s, 5m or 2h, a date or time, such as 2027-07-31 or 17:00, "
            "a message ID, a cursor or start");
    }
    assert_wrong("herald follow --since 2026-02-30",
                 "--since: this date does not exist; check the month and the day in YYYY-MM-DD");
    assert_wrong("herald -rp 0", "-rp: needs a port number from 1 to 65535");
    assert_wrong("herald --server ,", "--server: needs a server address, such as 127.0.0.1:3780");
    assert_wrong("herald follow \033[2J", "\\u001b[2J: unexpected argument; use: herald follow");
}

static void no_mistake_gives_a_secret_away(void **state) {
    (void)state;
    struct err err = {0};
    static const char *const lines[] = {"herald -s my hush", "herald login -s my hush hush",
                                        "herald -s my -hush login", "herald login a -s my hush",
                                        "herald --secret=my hush more"};
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        assert_int_equal(parse_in(lines[i], NULL, &err), -1);
        assert_null(strstr(err.text, "hush"));
    }
}

static void a_room_has_a_name_and_somebody_who_is_in_it(void **state) {
    (void)state;
    parse("herald chat -u ann --to 7b");
    assert_string_equal(args.to, "7b");
    assert_int_equal(target.source, SOURCE_DEFAULT_ADDRESS);
    parse("herald post -u ann -rp 1 --to 0190a1b2-0000-7000-8000-000000000001 hello");
    assert_int_equal(target.source, SOURCE_OPTION);
    assert_wrong("herald follow -u ann --to 0190a1b2-0000-7000-8000-000000000001",
                 "--to: needs the group's name here, not its UUID");
    assert_wrong("herald post -u ann --to '' hello", "--to: needs a group's name, such as 7b");
    assert_wrong("herald follow --to 7b", "--to: anonymous users cannot use rooms; log in with -u USER");
    assert_wrong("herald -u ann --to 7b", "--to: needs a command; herald --help lists the commands");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(options_stand_before_and_behind_the_command),
        cmocka_unit_test(after_two_dashes_all_is_text),
        cmocka_unit_test(the_course_s_flags_make_a_server),
        cmocka_unit_test(servers_come_from_options_else_the_environment_else_here),
        cmocka_unit_test(a_secret_is_taken_out_of_argv),
        cmocka_unit_test(a_secret_left_out_is_asked_for),
        cmocka_unit_test(a_name_is_the_user),
        cmocka_unit_test(help_is_given_whatever_else_is_wrong),
        cmocka_unit_test(a_mistake_names_what_was_meant),
        cmocka_unit_test(no_mistake_gives_a_secret_away),
        cmocka_unit_test(a_room_has_a_name_and_somebody_who_is_in_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
