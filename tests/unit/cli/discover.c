// Which servers are asked of those that answer on a network: the rules of cli/connect/discover.h.
#include "cli/connect/discover.h"

#include "parsing.h"

#define KEY_A  "SHA256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa="
#define KEY_B  "SHA256:bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb="
#define GIVEN  " --tls-fingerprint " KEY_A
#define SOME_A {.server = "https://10.0.0.1:3781", .known = KEY_A}
#define MORE_A {.server = "https://10.0.0.2:3781", .known = KEY_A}
#define SOME_B {.server = "https://10.0.0.3:3781", .known = KEY_B}
#define NEW    {.server = "https://10.0.0.4:3781"}
#define HERE   {.server = "http://127.0.0.1:3781", .cluster = "x", .here = true}
#define HERE_B {.server = "http://127.0.0.1:4000", .cluster = "y", .here = true}

static void what_an_answer_tells(void **state) {
    (void)state;
    static const struct {
        const char *line, *address, *http, *stream, *server; // NULL: nothing
        bool here;
    } cases[] = {
        {"herald list users", "10.0.0.1:3782", "10.0.0.1:3781", "", "https://10.0.0.1:3781", false},
        {"herald list users", "10.0.0.1:3782", "0.0.0.0:3781", "", "https://10.0.0.1:3781", false},
        {"herald follow", "10.0.0.1:3782", "", "[::]:3780", "10.0.0.1:3780", false},
        {"herald follow", "10.0.0.1:3782", "10.0.0.1:3781", "", NULL, false},
        {"herald list users", "10.0.0.1:3782", "127.0.0.1:3781", "", NULL,
         false}, // who hears it has another one there
        {"herald list users", "127.0.0.1:3782", "127.0.0.1:3781", "", NULL, false},
        {"herald list users", "127.0.0.1:3782", "127.0.0.1:3781", "", "http://127.0.0.1:3781", true},
        {"herald list users" GIVEN, "127.0.0.1:3782", "127.0.0.1:3781", "", "https://127.0.0.1:3781", true},
        {"herald list users", "127.0.0.1:3782", "10.0.0.1:3781", "", NULL, true},
        {"herald list users", "10.0.0.1:3782", "herald.example:3781", "", NULL, false},
        {"herald list users", "10.0.0.1:3782", "10.0.0.1:3781/x", "", NULL, false},
        {"herald list users", "10.0.0.1:3782", "10.0.0.1:0", "", NULL, false},
        {"herald list users", "", "0.0.0.0:3781", "", NULL, false},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct beacon answer = {.word = BEACON_RANK};
        struct find find;
        parse(cases[i].line);
        assert_true(str_copy(str_of(cases[i].address), answer.address, sizeof answer.address) &&
                    str_copy(str_of(cases[i].http), answer.http, sizeof answer.http) &&
                    str_copy(str_of(cases[i].stream), answer.stream, sizeof answer.stream));
        if (discover_read(&args, &answer, cases[i].here, &find) != (cases[i].server != NULL))
            fail_msg("case %zu", i);
        if (cases[i].server) assert_string_equal(find.server, cases[i].server);
        answer.word = BEACON_GETRANK;
        assert_false(discover_read(&args, &answer, cases[i].here, &find));
    }
}

static void whom_to_ask(void **state) {
    (void)state;
    static const struct {
        const char *line;
        struct find finds[4];
        enum exits outcome;
        size_t count; // of servers to be asked
    } cases[] = {
        {"herald list users" GIVEN, {NEW, SOME_B, SOME_A}, EXIT_DONE, 3}, // rule 2
        {"herald list users", {NEW, SOME_A, MORE_A}, EXIT_DONE, 2},       // rule 3
        {"herald list users", {NEW}, EXIT_USAGE, 0},
        {"herald list users", {HERE, NEW}, EXIT_DONE, 1},       // rule 4
        {"herald list users", {SOME_A, SOME_B}, EXIT_USAGE, 0}, // rule 5
        {"herald list users", {SOME_A, HERE}, EXIT_USAGE, 0},
        {"herald list users", {HERE, HERE_B}, EXIT_USAGE, 0},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        size_t count = 0;
        while (count < 4 && cases[i].finds[count].server[0]) count++;
        parse(cases[i].line);
        if (discover_choose(&args, cases[i].finds, count) != cases[i].outcome) fail_msg("case %zu", i);
        if (cases[i].outcome == EXIT_DONE) assert_int_equal(contacted()->count, cases[i].count);
        for (size_t j = 0; j < contacted()->count && !args.fingerprint; j++)
            assert_true(cases[i].outcome != EXIT_DONE ||
                        strcmp(contacted()->items[j], "https://10.0.0.4:3781") != 0);
    }
}

static void the_saved_token_stays_on_this_machine(void **state) {
    (void)state;
    static const struct find far = SOME_A, here = HERE;
    static const struct {
        const char *line;
        const struct find *find;
        enum default_token token;
        enum exits outcome;
    } cases[] = {
        {"herald list users --discover", &far, SAVED_OTHER_TOKEN, EXIT_USAGE},
        {"herald list users --discover" GIVEN, &far, SAVED_OTHER_TOKEN, EXIT_USAGE},
        {"herald list users --discover", &here, SAVED_OTHER_TOKEN, EXIT_DONE},
        {"herald list users --discover --token-file x", &far, SAVED_OTHER_TOKEN, EXIT_DONE},
        {"herald list users --discover", &far, GIVEN_TOKEN, EXIT_DONE},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(parse_with(cases[i].line, &(struct probes){.token = cases[i].token}, NULL), 0);
        if (discover_choose(&args, cases[i].find, 1) != cases[i].outcome) fail_msg("case %zu", i);
    }
}

static void the_stream_is_asked_with_tls_but_on_this_machine(void **state) {
    (void)state;
    static const struct find far = {.server = "10.0.0.1:3780", .known = KEY_A},
                             near = {.server = "127.0.0.1:3780", .here = true};
    parse("herald follow --discover");
    assert_int_equal(discover_choose(&args, &near, 1), EXIT_DONE);
    assert_false(route.security.tls);
    assert_int_equal(discover_choose(&args, &far, 1), EXIT_DONE);
    assert_true(route.security.tls);
}

static void servers_are_named_or_found(void **state) {
    (void)state;
    static const char *const lines[] = {"herald list users --discover --server a",
                                        "herald follow --discover -rh a",
                                        "herald list users --discover --ca x",
                                        "herald list users --ca x" GIVEN,
                                        "herald list users --tls-fingerprint SHA256:abc",
                                        "herald list users --server http://a:1" GIVEN};
    struct err err;
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++)
        assert_int_equal(parse_in(lines[i], NULL, &err), -1);
    parse("herald list users" GIVEN);
    assert_string_equal(contacted()->items[0], "https://127.0.0.1:3781");
    assert_int_equal(parse_in("herald list users --discover", "http://a:1", &err), 0);
    assert_int_equal(contacted()->count, 0);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_an_answer_tells),
        cmocka_unit_test(whom_to_ask),
        cmocka_unit_test(the_saved_token_stays_on_this_machine),
        cmocka_unit_test(the_stream_is_asked_with_tls_but_on_this_machine),
        cmocka_unit_test(servers_are_named_or_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
