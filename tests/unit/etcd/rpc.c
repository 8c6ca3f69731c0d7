// Classifies refusals whose gRPC status depends on etcd's version. The other tests meet only the installed version.
#include "etcd/rpc.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define UNAVAILABLE         "grpc-status: 14\r\n"
#define FAILED_PRECONDITION "grpc-status: 9\r\n"
#define LEARNER             "grpc-message: etcdserver: rpc not supported for learner\r\n"
#define NOT_CAPABLE         "grpc-message: etcdserver: not capable\r\n"

static enum err_code classify(const char *status, const char *message) {
    struct rpc rpc;
    struct err err = {0};
    rpc_init(&rpc, 1024);
    rpc.http.take_line(rpc.http.context, str_of(status));
    rpc.http.take_line(rpc.http.context, str_of(message));
    assert_int_equal(rpc_end(&rpc, HTTP_NONE, &err), -1);
    rpc_fini(&rpc);
    return err.code;
}

static void the_refusal_of_a_learner_is_temporary_with_either_status(void **state) {
    (void)state;
    assert_int_equal(classify(UNAVAILABLE, LEARNER), ERR_BUSY);
    assert_int_equal(classify(FAILED_PRECONDITION, LEARNER), ERR_BUSY);
}

static void the_refusal_of_a_starting_member_is_temporary_with_either_status(void **state) {
    (void)state;
    assert_int_equal(classify(UNAVAILABLE, NOT_CAPABLE), ERR_BUSY);
    assert_int_equal(classify(FAILED_PRECONDITION, NOT_CAPABLE), ERR_BUSY);
}

static void another_failed_precondition_is_final(void **state) {
    (void)state;
    assert_int_equal(classify(FAILED_PRECONDITION, "grpc-message: etcdserver: bad leader transferee\r\n"),
                     ERR_INVALID);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_refusal_of_a_learner_is_temporary_with_either_status),
        cmocka_unit_test(the_refusal_of_a_starting_member_is_temporary_with_either_status),
        cmocka_unit_test(another_failed_precondition_is_final),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
