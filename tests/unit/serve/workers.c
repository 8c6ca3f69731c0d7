// Who serves a protocol lives on threads that others live on, too.
#include "serve/workers.h"

#include "fault.h"

#include <pthread.h>
#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define WORKERS 3u

struct place { // one protocol, on one worker
    struct mail mail;
    struct mailbox *mailbox;
    pthread_t thread;
    unsigned turns;
    const struct place *before; // whose turn comes first
    sem_t told;
};

static void on_turned(void *context) {
    struct place *place = context;
    place->turns++;
    if (place->before) assert_int_equal(place->turns, place->before->turns);
}

static void on_mail(struct mail *mail, void *context) {
    struct place *place = context;
    (void)mail;
    place->thread = pthread_self();
    sem_post(&place->told);
}

static void wait_for(sem_t *event) {
    struct timespec until;
    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec += 10;
    assert_int_equal(sem_timedwait(event, &until), 0);
}

static void protocols_share_a_thread_and_take_their_turns_in_order(void **state) {
    (void)state;
    struct place places[2][WORKERS] = {0};
    struct workers *workers = workers_open(WORKERS, NULL);
    assert_int_equal(workers_count(workers), WORKERS);
    for (unsigned protocol = 0; protocol < 2; protocol++)
        for (unsigned i = 0; i < WORKERS; i++) {
            struct place *place = &places[protocol][i];
            place->before = protocol > 0 ? &places[0][i] : NULL;
            place->mailbox = mailbox_open(workers_loop(workers, i), place, NULL);
            assert_int_equal(sem_init(&place->told, 0, 0), 0);
            workers_on_turn(workers, i, on_turned, place);
        }
    assert_int_equal(workers_start(workers, NULL), 0);
    for (unsigned protocol = 0; protocol < 2; protocol++)
        for (unsigned i = 0; i < WORKERS; i++) {
            struct place *place = &places[protocol][i];
            place->mail.deliver = on_mail;
            mailbox_post(place->mailbox, &place->mail);
            wait_for(&place->told);
        }
    workers_stop(workers);
    for (unsigned i = 0; i < WORKERS; i++) {
        assert_true(pthread_equal(places[0][i].thread, places[1][i].thread));
        assert_false(pthread_equal(places[0][i].thread, places[0][(i + 1) % WORKERS].thread));
        assert_true(places[0][i].turns > 0);
        for (unsigned protocol = 0; protocol < 2; protocol++) mailbox_close(places[protocol][i].mailbox);
    }
    workers_close(workers);
}

// Holds a worker at the end of each event loop iteration.
struct gate {
    sem_t reached, opened;
};

static void pass_gate(void *context) {
    struct gate *gate = context;
    sem_post(&gate->reached);
    sem_wait(&gate->opened);
}

static void an_idle_worker_is_woken_and_only_a_stuck_worker_is_hung(void **state) {
    (void)state;
    struct gate gate;
    struct workers *workers = workers_open(1, NULL);
    assert_int_equal(sem_init(&gate.reached, 0, 0) | sem_init(&gate.opened, 0, 0), 0);
    workers_on_turn(workers, 0, pass_gate, &gate);
    for (unsigned i = 0; i < WORKERS_HUNG_CHECKS; i++) assert_int_equal(workers_find_hung(workers), 0);
    assert_int_equal(workers_start(workers, NULL), 0);
    for (unsigned round = 0; round < 2; round++) {
        wait_for(&gate.reached); // Only the checks wake this worker.
        for (unsigned i = 0; i < WORKERS_HUNG_CHECKS; i++) assert_int_equal(workers_find_hung(workers), 0);
        assert_int_equal(workers_find_hung(workers), 1);
        sem_post(&gate.opened);
    }
    for (unsigned i = 0; i < 10; i++) sem_post(&gate.opened);
    workers_close(workers);
}

static void without_memory_none_is_opened(void **state) {
    (void)state;
    for (long n = 1;; n++) {
        struct err err = {0};
        fault_after(n);
        struct workers *workers = workers_open(2, &err);
        bool failed = fault_off();
        assert_int_equal(workers == NULL, failed);
        assert_int_equal(err.text[0] != '\0', failed);
        workers_close(workers);
        if (!failed) break;
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(protocols_share_a_thread_and_take_their_turns_in_order),
        cmocka_unit_test(an_idle_worker_is_woken_and_only_a_stuck_worker_is_hung),
        cmocka_unit_test(without_memory_none_is_opened),
    };
    return cmocka_run_group_tests_name("serve workers", tests, NULL, NULL);
}
