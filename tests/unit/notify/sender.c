// When the sender lets its transports send. The test plays the cluster: it sets the term and answers the barriers.
#include "notify/sender.h"
#include "../store/place.h"

#include <semaphore.h>
#include <stdatomic.h>
#include <stdlib.h>

#define BARRIERS_MAX 8

static struct world {
    struct sender *sender;
    _Atomic uint64_t term, epoch;
    atomic_bool confirmed, finished;
    struct proposal *barriers[BARRIERS_MAX];
    atomic_uint barrier_count, steps, resets;
    bool awaits_check; // It belongs to the sender's thread.
    sem_t reached;
} world;

// --- the cluster ---------------------------------------------------------------------------------------------

// NOLINTBEGIN(*-reserved-identifier): the linker defines these names.
uint64_t __wrap_member_coordinator_term(struct member *member, bool *confirmed);
void __wrap_propose(struct proposer *proposer, struct proposal *proposal);
uint64_t __wrap_proposer_epoch(struct proposer *proposer);
uint64_t __wrap_proposer_access_version(struct proposer *proposer);
struct watch *__wrap_proposer_watch(struct proposer *proposer, struct mailbox *mailbox,
                                    watch_callback *callback, void *context);
void __wrap_proposer_unwatch(struct proposer *proposer, struct watch *watch);

uint64_t __wrap_member_coordinator_term(struct member *member, bool *confirmed) {
    (void)member;
    if (world.awaits_check) sem_post(&world.reached);
    world.awaits_check = false;
    *confirmed = world.confirmed;
    return world.term;
}

void __wrap_propose(struct proposer *proposer, struct proposal *proposal) {
    (void)proposer;
    if (world.barrier_count == BARRIERS_MAX) abort();
    world.barriers[world.barrier_count] = proposal;
    world.barrier_count++;
}

uint64_t __wrap_proposer_epoch(struct proposer *proposer) {
    (void)proposer;
    return world.epoch;
}

uint64_t __wrap_proposer_access_version(struct proposer *proposer) {
    (void)proposer;
    return 1;
}

struct watch *__wrap_proposer_watch(struct proposer *proposer, struct mailbox *mailbox,
                                    watch_callback *callback, void *context) {
    (void)proposer, (void)mailbox, (void)callback;
    return context;
}

void __wrap_proposer_unwatch(struct proposer *proposer, struct watch *watch) {
    (void)proposer, (void)watch;
}
// NOLINTEND(*-reserved-identifier)

static void deliver_answer(struct mail *mail, void *context) {
    struct proposal *proposal = (struct proposal *)mail;
    proposal->done(proposal, context);
}

static void answer_barrier(unsigned number, enum outcome outcome) {
    assert_true(number < world.barrier_count);
    struct proposal *barrier = world.barriers[number];
    barrier->answer.outcome = outcome;
    barrier->mail.deliver = deliver_answer;
    mailbox_post(barrier->home, &barrier->mail);
}

// --- the transport -------------------------------------------------------------------------------------------

static int is_used(void *context, struct store *store, struct err *err) {
    (void)context, (void)store, (void)err;
    return !world.finished;
}

// NOLINTNEXTLINE(readability-non-const-parameter): struct transport defines the type of the function.
static int count_step(void *context, const struct sender_step *step, uint64_t *again_ms, struct err *err) {
    (void)context, (void)step, (void)again_ms, (void)err;
    world.steps++;
    return 0;
}

static void count_reset(void *context) {
    (void)context;
    world.resets++;
}

static void ask_for_step(struct mail *mail, void *sender) {
    free(mail);
    world.steps = 0;
    world.awaits_check = true;
    sender_wake(sender);
}

static void report_arrival(struct mail *mail, void *sender) {
    (void)sender;
    free(mail);
    sem_post(&world.reached);
}

static void post_and_wait(void (*deliver)(struct mail *mail, void *sender)) {
    struct mail *mail = calloc(1, sizeof *mail);
    assert_non_null(mail);
    mail->deliver = deliver;
    mailbox_post(sender_mailbox(world.sender), mail);
    while (sem_wait(&world.reached) != 0) continue;
}

// Returns whether the transport gets a step when it asks for one. The second mail arrives after the decision.
static bool sends(void) {
    post_and_wait(ask_for_step);
    post_and_wait(report_arrival);
    return world.steps > 0;
}

// --- the tests -----------------------------------------------------------------------------------------------

static int start(void **state) {
    static const struct transport transport = {is_used, count_step, count_reset};
    struct err err;
    place_setup(state);
    const struct place *place = *state;
    world = (struct world){.epoch = 1, .confirmed = true};
    sem_init(&world.reached, 0, 0);
    world.sender = sender_open(place->scratch.directory, NULL, (struct member *)&world, &err);
    assert_non_null(world.sender);
    sender_add(world.sender, &transport, NULL);
    return sender_start(world.sender, &err);
}

static int stop(void **state) {
    sender_stop(world.sender);
    sender_close(world.sender);
    sem_destroy(&world.reached);
    return place_teardown(state);
}

static void become_active(void) {
    world.term = 1;
    assert_false(sends());
    answer_barrier(0, OUTCOME_DONE);
    assert_true(sends());
}

static void only_the_coordinator_sends_and_only_after_a_successful_barrier(void **state) {
    (void)state;
    assert_false(sends());
    assert_int_equal(world.barrier_count, 0);
    world.term = 1;
    assert_false(sends());
    answer_barrier(0, OUTCOME_UNKNOWN);
    assert_false(sends());
    answer_barrier(1, OUTCOME_DONE);
    assert_true(sends());
    assert_int_equal(world.barrier_count, 2);
}

static void the_barrier_of_an_earlier_term_does_not_count(void **state) {
    (void)state;
    world.term = 1;
    assert_false(sends());
    world.term = 2;
    assert_false(sends());
    answer_barrier(0, OUTCOME_DONE);
    assert_false(sends());
    answer_barrier(1, OUTCOME_DONE);
    assert_true(sends());
}

static void an_unconfirmed_coordinator_pauses_and_keeps_its_state(void **state) {
    (void)state;
    become_active();
    world.confirmed = false;
    assert_false(sends());
    world.confirmed = true;
    assert_true(sends());
    assert_int_equal(world.resets, 0);
}

static void a_deposed_coordinator_cancels_its_requests(void **state) {
    (void)state;
    become_active();
    world.term = 0;
    assert_false(sends());
    assert_int_equal(world.resets, 1);
}

static void a_new_epoch_needs_a_new_barrier(void **state) {
    (void)state;
    become_active();
    world.epoch = 2;
    assert_false(sends());
    assert_int_equal(world.resets, 1);
    answer_barrier(1, OUTCOME_DONE);
    assert_true(sends());
}

static void note_finished(void *context, bool done) {
    (void)context;
    world.finished = done;
}

static void submit_removal(struct mail *mail, void *sender) {
    if (sender_submit(sender, &(struct change){.kind = CHANGE_LOGOUTS_FINISH}, note_finished, NULL) != 0)
        abort();
    report_arrival(mail, sender);
}

static void the_sender_becomes_dormant_when_its_own_change_removes_the_last_destination(void **state) {
    (void)state;
    become_active();
    post_and_wait(submit_removal);
    answer_barrier(1, OUTCOME_DONE);
    assert_false(sends());
    assert_int_equal(world.resets, 1);
}

#define WITH_SENDER(name) cmocka_unit_test_setup_teardown(name, start, stop)

int main(void) {
    const struct CMUnitTest tests[] = {
        WITH_SENDER(only_the_coordinator_sends_and_only_after_a_successful_barrier),
        WITH_SENDER(the_barrier_of_an_earlier_term_does_not_count),
        WITH_SENDER(an_unconfirmed_coordinator_pauses_and_keeps_its_state),
        WITH_SENDER(a_deposed_coordinator_cancels_its_requests),
        WITH_SENDER(a_new_epoch_needs_a_new_barrier),
        WITH_SENDER(the_sender_becomes_dormant_when_its_own_change_removes_the_last_destination),
    };
    return cmocka_run_group_tests_name("notify sender", tests, NULL, NULL);
}
