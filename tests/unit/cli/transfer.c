// Who is first in a chain from now on: rule 3 of cli/manage/transfer.h.
#include "cli/manage/transfer.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void the_others_keep_their_order(void **state) {
    (void)state;
    static const struct {
        const char *rule, *chain;
    } cases[] = {{"chain s1 s2 s3", "chain s2 s1 s3"},
                 {"chain s2 s1", "chain s2 s1"},
                 {" chain\ts1,s3\n", "chain s2 s1 s3"},
                 {"chain chain s22", "chain s2 chain s22"},
                 {"chain", "chain s2"},
                 {"", "chain s2"},
                 {NULL, "chain s2"}}; // there is no setting
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct buf chain = {0};
        struct str rule = cases[i].rule ? str_of(cases[i].rule) : (struct str){0};
        assert_int_equal(transfer_chain(rule, "s2", &chain) | buf_append(&chain, "", 1), 0);
        assert_string_equal(chain.data, cases[i].chain);
        buf_free(&chain);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_others_keep_their_order)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
