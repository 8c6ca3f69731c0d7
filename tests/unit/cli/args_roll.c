// The command line of the commands for identities: the course's forms, servers as URLs, passwords.
#include "cli/other_tools.h"
#include "cli/output.h"
#include "parsing.h"

#include "cli/help.h"
#include "render/plain.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static void assert_server(const char *given, const char *url) {
    char line[400];
    (void)snprintf(line, sizeof line, "herald lookup alice --server %s", given);
    parse(line);
    assert_string_equal(contacted()->items[0], url);
}

static void assert_environment(const char *line, const char *servers, const char *first, size_t count) {
    struct err err = {0};
    if (parse_in(line, servers, &err)) fail_msg("%s: %s", servers, err.text);
    assert_string_equal(contacted()->items[0], first);
    assert_int_equal(contacted()->count, count);
}

static void the_course_s_forms_are_the_commands(void **state) {
    (void)state;
    static const struct {
        const char *line;
        enum cli_command command;
    } forms[] = {
        {"herald --create alice", CLI_create},
        {"herald -c alice", CLI_create},
        {"herald --lookup alice", CLI_lookup},
        {"herald -l alice", CLI_lookup},
        {"herald --delete alice", CLI_delete},
        {"herald -d alice", CLI_delete},
        {"herald --modify alice bo", CLI_modify},
        {"herald -m alice bo", CLI_modify},
        {"herald --reverse-lookup 7c9e", CLI_reverse_lookup},
        {"herald -r 7c9e", CLI_reverse_lookup},
        {"herald --get users", CLI_list},
        {"herald -g all", CLI_list},
    };
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        parse(forms[i].line);
        assert_int_equal(args.command, forms[i].command);
        assert_int_equal(args.word_count, forms[i].command == CLI_modify ? 2 : 1);
    }
}

static void the_course_s_command_line_is_understood(void **state) {
    (void)state;
    parse("herald --server host --numport 5555 --create alice Alice Liddell --password hush");
    assert_int_equal(args.command, CLI_create);
    assert_string_equal(contacted()->items[0], "https://host:5555");
    assert_int_equal(args.word_count, 3);
    assert_string_equal(args.words[2], "Liddell");
    assert_string_equal(args.new_password.text.data, "hush");
    parse("herald -s 127.0.0.1 -n 5555 -m alice bo -p hush");
    assert_string_equal(contacted()->items[0], "http://127.0.0.1:5555");
    assert_string_equal(args.login, "bo");
    assert_string_equal(args.password.text.data, "hush");
}

static void short_forms_mean_what_the_command_has_them_mean(void **state) {
    (void)state;
    parse("herald -u alice -s hush follow -n 3"); // the stream's
    assert_string_equal(args.secret.data, "hush");
    assert_int_equal(args.count, 3);
    parse("herald -s localhost -n 3 lookup alice"); // HTTP's
    assert_string_equal(contacted()->items[0], "http://localhost:3");
    assert_false(args.has_secret);
}

static void a_form_of_another_command_is_no_option(void **state) {
    (void)state;
    assert_wrong("herald post -d text", "-d: unknown option; put -- before a message that starts with -");
    assert_wrong("herald lookup --create alice",
                 "--create: unknown option; herald help lookup lists the options");
    assert_wrong("herald lookup alice --new-password x",
                 "--new-password: is not an option of lookup; see herald lookup --help");
    assert_wrong("herald lookup alice --raw", "--raw: is not an option of lookup; see herald lookup --help");
    assert_wrong("herald lookup", "lookup: missing argument; use: herald lookup LOGIN");
    assert_wrong("herald lookup alice bob", "bob: unexpected argument; use: herald lookup LOGIN");
    assert_wrong("herald modify a b --login c", "--login: is given twice");
}

static void a_server_becomes_a_url(void **state) {
    (void)state;
    assert_server("127.0.0.1", "http://127.0.0.1:3781"); // this machine
    assert_server("localhost:80", "http://localhost:80");
    assert_server("::1", "http://[::1]:3781");
    assert_server("[::1]:99", "http://[::1]:99");
    assert_server("herald.example", "https://herald.example:3781"); // others: encrypted
    assert_server("10.1.2.3:99", "https://10.1.2.3:99");
    assert_server("127.example.org", "https://127.example.org:3781");
    assert_server("127.1", "http://127.1:3781");
    assert_server("http://10.1.2.3:99/ --plaintext", "http://10.1.2.3:99");
    assert_server("10.1.2.3 --plaintext", "http://10.1.2.3:3781");
    assert_server("HTTPS://herald.example", "https://herald.example");
    assert_server("https://example.org/Apps/herald/", "https://example.org/Apps/herald");
    assert_server("http://[::1]:99/herald", "http://[::1]:99/herald");
    parse("herald lookup alice --server https://herald.example -n 99");
    assert_string_equal(contacted()->items[0], "https://herald.example:99");
}

// On a terminal it is asked about.
static void a_server_that_may_be_a_password_is_noted(void **state) {
    (void)state;
    static const char *const sure[] = {
        "-s a.example", "-s humbug:1", "-s humbug -n 1", "-s localhost", "-s ::1", "-s https://humbug", "",
        "-s 10.1.2.3"};
    char line[80];
    parse("herald create scrooge -s humbug");
    assert_string_equal(target.doubtful_url, "https://humbug:3781");
    for (size_t i = 0; i < sizeof sure / sizeof *sure; i++) {
        (void)snprintf(line, sizeof line, "herald create scrooge %s", sure[i]);
        parse(line);
        if (target.doubtful_url) fail_msg("%s", line);
    }
    struct err err = {0};
    assert_int_equal(parse_in("herald lookup scrooge", "humbug", &err),
                     0); // HERALD_SERVERS is no slip of the hand
    assert_int_equal(target.doubtful_url, 0);
}

static void assert_advice_parses(const char *advice) {
    char copy[512];
    assert_true(str_copy(str_of(advice), copy, sizeof copy));
    char *left = copy;
    for (char *line; left; left = line ? line + 5 : NULL) {
        line = strstr(left, ", or ");
        if (line) *line = '\0';
        if (strncmp(left, "herald ", 7) == 0) parse(left);
    }
}

static void a_guessed_subcommand_gets_a_valid_command_as_advice(void **state) {
    (void)state;
    static const char *const rows[][3] = {
#define HABIT_ROW(command, words, line) {#command, words, line},
        SUBCOMMAND_HABITS(HABIT_ROW)
#undef HABIT_ROW
    };
    char copy[512], typed[80], expected[256];
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_true(str_copy(str_of(rows[i][1]), copy, sizeof copy));
        (void)snprintf(expected, sizeof expected, "%s: unknown subcommand; try: %s", rows[i][0], rows[i][2]);
        char *left = copy;
        for (char *word; (word = strsep(&left, " "));) {
            (void)snprintf(typed, sizeof typed, "herald %s %s x",
                           strcmp(rows[i][0], "admin") == 0 ? "admin token" : rows[i][0], word);
            assert_wrong(typed, expected);
        }
        assert_advice_parses(rows[i][2]);
    }
}

static void a_verb_has_a_synonym_unless_the_command_has_both(void **state) {
    (void)state;
    static const char *const rows[][2] = {{"herald user create x", "add"},
                                          {"herald user remove x", "delete"},
                                          {"herald group create x", "add"},
                                          {"herald group remove x y", "remove"},
                                          {"herald group delete x", "delete"},
                                          {"herald room add x y", "add"},
                                          {"herald room create x", "create"},
                                          {"herald webhook remove x", "delete"},
                                          {"herald user rm x", "delete"},
                                          {"herald admin rm x", "remove"},
                                          {"herald app claim rm x y", "claim remove"},
                                          {"herald group ls x", "list"},
                                          {"herald app claim ls x", "claim list"},
                                          {"herald user get x", "show"},
                                          {"herald settings show x", "get"},
                                          {"herald admin token create x", "token add"},
                                          {"herald app claim delete x y", "claim remove"}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        parse(rows[i][0]);
        assert_string_equal(args.subcommand->name, rows[i][1]);
        assert_string_equal(args.words[0], "x");
    }
}

static void a_subcommand_of_user_has_its_own_options_in_any_position(void **state) {
    (void)state;
    parse("herald --columns login,email user -s h:1 export");
    assert_int_equal(args.command, CLI_export);
    parse("herald user --format ldif -- import -x");
    assert_int_equal(args.command, CLI_import);
    assert_string_equal(args.words[0], "-x");
    parse("herald user -u delete modify ann bo");
    assert_string_equal(args.login, "bo");
    assert_wrong("herald user delete ann --email a",
                 "--email: is not an option of user delete; see herald user delete --help");
    assert_wrong("herald user list --email a",
                 "--email: is not an option of user list; see herald user list --help");
}

static void every_row_has_a_function_and_lists_only_existing_options(void **state) {
    (void)state;
    for (unsigned i = 0; i < CLI_COMMAND_COUNT; i++) {
        assert_true(cli_command(i)->run || cli_command(i)->subcommands);
        for (const struct cli_row *sub = NULL; (sub = subcommand_next(i, sub));) {
            unsigned listed = 0, owned = 0;
            assert_true(sub->run || (cli_command(i)->run && (sub->action || sub->request)));
            for (const char *at = sub->options; at && (at = strstr(at, "--")); at += 2) listed++;
            for (unsigned option = 0; option < CLI_OPTION_COUNT; option++)
                owned += subcommand_owns(i, sub, option);
            assert_int_equal(owned, listed);
        }
    }
}

// Each word has a line, which is right, and is no command itself.
static void words_of_other_tools_are_answered_with_the_line_to_type(void **state) {
    (void)state;
    static const char *const rows[][2] = {
#define HABIT_ROW(words, line) {words, line},
        HABITS(HABIT_ROW)
#undef HABIT_ROW
    };
    char copy[512], typed[80], expected[256];
    struct err err = {0};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_true(str_copy(str_of(rows[i][0]), copy, sizeof copy));
        char *left = copy;
        for (char *word; (word = strsep(&left, " "));) {
            (void)snprintf(typed, sizeof typed, "herald %s x", word);
            assert_int_equal(parse_in(typed, NULL, &err), -1);
            (void)snprintf(expected, sizeof expected, "%s: unknown command; try: %s", word, rows[i][1]);
            assert_string_equal(err.text, expected);
        }
        assert_advice_parses(rows[i][1]);
    }
}

static void what_is_no_server_is_refused(void **state) {
    (void)state;
    static const char *const wrong[] = {
        "http://",      "http://h:0", "http://h:99999", "http://h:x", "http://u:p@h:1",
        "http://h/a?b", "ftp://h",    "[::1",           "h\"",        ":3781"};
    char line[200];
    struct err err = {0};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        (void)snprintf(line, sizeof line, "herald lookup alice --server %s", wrong[i]);
        if (parse_in(line, NULL, &err) == 0) fail_msg("%s: %s", wrong[i], contacted()->items[0]);
    }
}

static void the_environment_names_servers_for_both(void **state) {
    (void)state;
    static const char both[] = "a:3780,https://b:1,c:3780 https://d:2";
    assert_environment("herald lookup alice", both, "https://b:1", 2);
    assert_environment("herald follow", both, "a:3780", 2);
    assert_environment("herald lookup alice", "localhost:3780", "http://localhost:3781", 1); // the host alone
    assert_environment("herald lookup alice", "localhost:4711", "http://localhost:4711", 1); // as --server
    assert_environment("herald follow", "http://localhost:3781", "http://localhost:3781", 1);
    assert_environment("herald lookup alice", "", "http://127.0.0.1:3781", 1);
}

static void a_password_is_taken_out_of_argv(void **state) {
    (void)state;
    parse("herald create alice --password hush");
    assert_string_equal(args.new_password.text.data, "hush");
    assert_memory_equal(copies[4], "\0\0\0\0", 4);
    parse("herald modify alice --new-password=hush -p old");
    assert_string_equal(args.new_password.text.data, "hush");
    assert_string_equal(args.password.text.data, "old");
    assert_string_equal(copies[3], "--new-password=");
    assert_string_equal(copies[5], "");
}

static void a_password_left_out_is_asked_for(void **state) {
    (void)state;
    parse("herald create alice -p");
    assert_true(args.new_password.ask && !args.new_password.given);
    parse("herald modify alice --password --new-password -");
    assert_true(args.password.ask && args.new_password.line);
    parse("herald create alice --password-file f");
    assert_string_equal(args.new_password.file, "f");
    assert_wrong("herald create alice -p --password-file f",
                 "--password-file: only one password can be given");
    assert_wrong("herald create alice -p x -p y", "--password: can be given only once");
    assert_wrong("herald create alice --password=",
                 "--password: must not be empty; omit the value to be prompted for it");
}

static void no_mistake_gives_a_password_away(void **state) {
    (void)state;
    struct err err = {0};
    static const char *const lines[] = {"herald lookup alice -p my hush", "herald -p my hush -c alice",
                                        "herald delete alice --password my -hush",
                                        "herald group -p my hush list", "herald group delete ops -p my hush"};
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        assert_int_equal(parse_in(lines[i], NULL, &err), -1);
        assert_null(strstr(err.text, "hush"));
    }
}

static void every_command_with_a_password_accepts_both_spellings(void **state) {
    (void)state;
    static const char *const spellings[] = {"--password", "--secret"};
    char line[120];
    for (unsigned i = 0; i < 2 * CLI_COMMAND_COUNT; i++) {
        enum cli_command command = (enum cli_command)(i / 2);
        const struct cli_row *row = cli_command(command);
        const struct cli_row *sub = subcommand_next(command, NULL);
        const char *option = spellings[i % 2];
        int least = sub ? sub->least : row->least;
        char word[40];
        (void)snprintf(word, sizeof word, "%s %s", sub ? sub->name : "",
                       least > 1   ? "x y"
                       : least > 0 ? "x"
                                   : "");
        bool http = CLI_IN_HTTP;
        const struct args_password *password =
            (sub ? sub : row)->sets_password ? &args.new_password : &args.password;
        if (!http && !cli_in_session(command)) continue;
        (void)snprintf(line, sizeof line, "herald %s hush %s %s", option, row->name, word);
        parse(line);
        assert_int_equal(args.command, command);
        assert_string_equal(http ? password->text.data : args.secret.data, "hush");
        assert_memory_equal(copies[2], "\0\0\0\0", 4);
        (void)snprintf(line, sizeof line, "herald %s %s %s-file f", row->name, word, option);
        parse(line);
        assert_string_equal(http ? password->file : args.secret_file, "f");
        (void)snprintf(line, sizeof line, "herald %s %s %s", row->name, word, option);
        parse(line);
        assert_true(http ? password->ask : args.ask_secret);
        if (command == CLI_post && i % 2 == 1) continue; // The next test covers `post --secret -`.
        (void)snprintf(line, sizeof line, "herald %s - %s %s", option, row->name, word);
        parse(line);
        assert_true(http ? password->line : args.secret_on_stdin);
    }
}

static void short_flags_and_dashes_keep_their_meaning(void **state) {
    (void)state;
    parse("herald post -u ann --secret -");
    assert_true(args.ask_secret);
    assert_string_equal(args.words[0], "-");
    parse("herald login ann --secret=-");
    assert_string_equal(args.secret.data, "-");
    assert_wrong("herald post -u ann -p hush hello", "-p: is not available here; use --password");
}

static void every_command_accepts_each_way_to_name_a_server(void **state) {
    (void)state;
    assert_environment("herald post --server HTTPS://h:1/ x", NULL, "https://h:1", 1);
    assert_environment("herald post --server h:1 x", NULL, "h:1", 1);
    assert_environment("herald post --server h --numport 7 x", NULL, "h:7", 1);
    assert_environment("herald post --server https://h --numport 7 x", NULL, "https://h:7", 1);
    assert_environment("herald post --numport 7 x", NULL, "127.0.0.1:7", 1);
    assert_environment("herald lookup x --server localhost:7 --tls", NULL, "https://localhost:7", 1);
    assert_wrong("herald lookup x --server http://localhost --tls",
                 "http://localhost: does not use TLS; write https://, or leave out --tls");
    assert_wrong("herald follow --server http://h:0",
                 "http://h:0: invalid port; use a number from 1 to 65535");
}

static void assert_help_fits(enum cli_command command, const struct cli_row *sub) {
    struct buf text = {0};
    char name[SUBCOMMAND_NAME_SIZE], line[120];
    subcommand_full_name(command, sub, name);
    (void)snprintf(line, sizeof line, "herald help %s", name);
    parse(line);
    assert_int_equal(args.command, command);
    assert_ptr_equal(args.subcommand, sub);
    cli_help(command, sub, &text);
    buf_append(&text, "", 1);
    (void)snprintf(line, sizeof line, "\nUsage: herald %s", name);
    assert_non_null(strstr(text.data, line));
    for (const char *at = text.data; *at; at = strchr(at, '\n') + 1) {
        size_t width = plain_width((struct str){at, strcspn(at, "\n")});
        if (width > 100) fail_msg("the help of \"%s\" has a line of %zu columns", name, width);
    }
    buf_free(&text);
}

static void every_command_and_subcommand_has_help_within_100_columns(void **state) {
    (void)state;
    for (unsigned i = 0; i < CLI_COMMAND_COUNT; i++) {
        assert_help_fits(i, NULL);
        for (const struct cli_row *sub = NULL; (sub = subcommand_next(i, sub));) assert_help_fits(i, sub);
    }
}

static int finish(void **state) {
    (void)state;
    args_fini(&args);
    return 0;
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_course_s_forms_are_the_commands),
        cmocka_unit_test(the_course_s_command_line_is_understood),
        cmocka_unit_test(short_forms_mean_what_the_command_has_them_mean),
        cmocka_unit_test(a_form_of_another_command_is_no_option),
        cmocka_unit_test(a_server_becomes_a_url),
        cmocka_unit_test(a_server_that_may_be_a_password_is_noted),
        cmocka_unit_test(words_of_other_tools_are_answered_with_the_line_to_type),
        cmocka_unit_test(what_is_no_server_is_refused),
        cmocka_unit_test(the_environment_names_servers_for_both),
        cmocka_unit_test(a_password_is_taken_out_of_argv),
        cmocka_unit_test(a_password_left_out_is_asked_for),
        cmocka_unit_test(no_mistake_gives_a_password_away),
        cmocka_unit_test(every_command_with_a_password_accepts_both_spellings),
        cmocka_unit_test(short_flags_and_dashes_keep_their_meaning),
        cmocka_unit_test(every_command_accepts_each_way_to_name_a_server),
        cmocka_unit_test(a_guessed_subcommand_gets_a_valid_command_as_advice),
        cmocka_unit_test(a_verb_has_a_synonym_unless_the_command_has_both),
        cmocka_unit_test(a_subcommand_of_user_has_its_own_options_in_any_position),
        cmocka_unit_test(every_row_has_a_function_and_lists_only_existing_options),
        cmocka_unit_test(every_command_and_subcommand_has_help_within_100_columns),
    };
    return cmocka_run_group_tests(tests, NULL, finish);
}
