// What a list changes in who is there already.
#include "cli/import/work.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static struct parser *parser;

struct given {
    const char *name, *email; // NULL: the list has none
    bool disabled, told, plain;
};

static void assert_change(const struct given *given, const char *identity, const char *expected) {
    static struct import import;
    static struct slot slot;
    struct err err;
    static struct args args = {.update = true};
    import.api.args = &args;
    import.plain = given->plain;
    slot.record.named = given->name != NULL;
    slot.record.disabled = given->disabled;
    slot.record.told = given->told;
    buf_truncate(&slot.record.name, 0);
    buf_truncate(&slot.record.email, 0);
    assert_int_equal(buf_append_str(&slot.record.name, str_of(given->name)), 0);
    assert_int_equal(buf_append_str(&slot.record.email, str_of(given->email)), 0);
    const struct value *value = value_read(parser, str_of(identity), &err);
    assert_non_null(value);
    assert_int_equal(update_find(&import, value, &slot), 0);
    if (!str_equal_text(buf_str(&slot.change), expected))
        fail_msg("%.*s, not %s", (int)slot.change.len, slot.change.data, expected);
    buf_free(&slot.record.name);
    buf_free(&slot.record.email);
    buf_free(&slot.change);
}

#define ANN "{\"login\":\"ann\",\"name\":\"Ann\",\"email\":\"a@x.example\",\"disabled\":false}"
#define OFF "{\"login\":\"ann\",\"name\":\"Ann\",\"email\":null,\"disabled\":true}"

static void only_what_is_other_is_changed(void **state) {
    (void)state;
    assert_change(&(struct given){.name = "Ann", .email = "a@x.example"}, ANN, "");
    assert_change(&(struct given){.name = "Anna", .email = "b@x.example"}, ANN,
                  "{\"name\":\"Anna\",\"email\":\"b@x.example\"}");
}

static void what_a_list_does_not_have_stays(void **state) {
    (void)state;
    assert_change(&(struct given){0}, ANN, "");
    assert_change(&(struct given){.name = ""}, ANN, "");
    assert_change(&(struct given){.name = "Ann", .email = ""}, ANN, "");
}

static void who_was_disabled_here_is_let_in_only_by_a_list_that_tells_of_it(void **state) {
    (void)state;
    assert_change(&(struct given){.disabled = true, .told = true}, ANN, "{\"disabled\":true}");
    assert_change(&(struct given){.disabled = true, .told = true}, OFF, "");
    assert_change(&(struct given){.told = true}, OFF, "{\"disabled\":false}");
    assert_change(&(struct given){.name = "Ann"}, OFF, "");
}

static void a_server_of_before_is_asked_for_names_only(void **state) {
    (void)state;
    assert_change(&(struct given){.name = "Anna", .email = "b@x.example", .disabled = true, .plain = true},
                  "{\"login\":\"ann\",\"name\":\"Ann\"}", "{\"name\":\"Anna\"}");
}

static int prepare(void **state) {
    (void)state;
    parser = parser_open(0, 8);
    return !parser;
}

static int finish(void **state) {
    (void)state;
    parser_close(parser);
    return 0;
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_what_is_other_is_changed),
        cmocka_unit_test(what_a_list_does_not_have_stays),
        cmocka_unit_test(who_was_disabled_here_is_let_in_only_by_a_list_that_tells_of_it),
        cmocka_unit_test(a_server_of_before_is_asked_for_names_only),
    };
    return cmocka_run_group_tests(tests, prepare, finish);
}
