// Two etcds that heraldd keeps, one story in four chapters: one joins the other and votes, leads, is missed, and is taken
// out.
#include "etcd/journal.h"

#include "keep.h"

#define SECRET "0123456789abcdef0123456789abcdef"

static struct keep first, second;
static struct etcd *etcd, *other; // the first, the second
static char url[64], all[sizeof first.cluster + 100];
static uint64_t id;    // of the second
static struct err err; // of the last question

static int begin(void **state) {
    (void)state;
    keep_make(&first, SECRET, "first");
    keep_make(&second, SECRET, "second");
    keep_open(&first);
    keep_ready(&first);
    etcd = etcd_open(&first.machine.place, NULL);
    other = etcd_open(&second.machine.place, NULL);
    snprintf(url, sizeof url, "https://%s", second.peer);
    snprintf(all, sizeof all, "%s,%s=%s", first.cluster, second.name, url);
    return 0;
}

static int finish(void **state) {
    (void)state;
    etcd_close(etcd);
    etcd_close(other);
    child_close(first.child, 0);
    child_close(second.child, 0);
    machine_close(&first.machine);
    machine_close(&second.machine);
    return 0;
}

static void good(int status) {
    if (status != 0) fail_msg("%s: %s", err_name(err.code), err.text);
}

static struct etcd_member find(size_t expected) {
    struct etcd_member members[ETCD_MEMBERS_MAX], found = {0};
    size_t count = 0;
    good(etcd_members(etcd, members, ETCD_MEMBERS_MAX, &count, &err));
    assert_int_equal(count, expected);
    for (size_t i = 0; i < count; i++)
        if (members[i].id == id) found = members[i];
    return found;
}

// Steps them meanwhile, as heraldds would do.
static void wait_for(struct soon then, const char *what) {
    assert_int_equal(child_step(first.child, clock_monotonic_ms()), CHILD_RUNS);
    if (second.child) child_step(second.child, clock_monotonic_ms());
    soon_wait(then, what);
}

// --- the story ----------------------------------------------------------------------------------------------

static void it_joins_and_votes(void **state) {
    (void)state;
    uint64_t again = 0;
    struct etcd_member members[1];
    size_t count;
    good(etcd_member_add(etcd, url, &id, &err));
    good(etcd_member_add(etcd, url, &again, &err)); // the first answer might have been lost
    assert_true(id != 0 && id == again);
    struct etcd_member member = find(2);
    assert_true(member.learner);
    assert_string_equal(member.name, "");
    assert_string_equal(member.peer, url);
    assert_int_equal(etcd_members(etcd, members, 1, &count, &err), -1);
    assert_int_equal(err.code, ERR_LIMIT);
    assert_int_equal(etcd_member_promote(etcd, id, &err), -1);
    assert_int_equal(err.code, ERR_BUSY);

    second.settings.cluster = all;
    second.settings.founding = false;
    keep_open(&second);
    const char *prefix = "herald/";
    for (struct soon there = soon(); !strstr(err.text, "this etcd member is not a voter yet");
         wait_for(there, err.text))
        assert_int_equal(etcd_read(other, &prefix, 1, NULL, NULL, NULL, &err), -1);
    assert_int_equal(err.code, ERR_BUSY);
    for (struct soon votes = soon(); etcd_member_promote(etcd, id, &err) != 0; wait_for(votes, err.text))
        assert_int_equal(err.code, ERR_BUSY);
    for (struct soon votes = soon(); etcd_member_promote(etcd, id, &err) != 0; wait_for(votes, err.text))
        assert_int_equal(err.code, ERR_BUSY); // it votes already, and that is no fault
    member = find(2);
    assert_false(member.learner);
    assert_string_equal(member.name, "second");
    assert_int_equal(etcd_member_add(etcd, url, &again, &err), -1);
    assert_int_equal(err.code, ERR_EXISTS);
}

// On a busy machine, etcd can give up on a request whose result it does not know yet.
static void move_to(const char *peer) {
    for (struct soon moved = soon(); etcd_member_move(etcd, id, peer, &err) != 0; wait_for(moved, err.text))
        assert_true(err.code == ERR_BUSY || err.code == ERR_UNKNOWN);
}

static void it_is_reached_elsewhere(void **state) {
    (void)state;
    const char *elsewhere = "https://127.0.0.2:1";
    move_to(elsewhere);
    assert_string_equal(find(2).peer, elsewhere);
    move_to(url);
    move_to(url); // it is there already
    assert_string_equal(find(2).peer, url);
}

static void it_leads(void **none) {
    (void)none;
    struct etcd_state state;
    good(etcd_lead(etcd, id, &err));
    for (struct soon leads = soon(); etcd_status(other, &state, &err) != 0 || state.leader != id;)
        wait_for(leads, "it leads");
    assert_int_equal(etcd_lead(etcd, id, &err), -1); // only who leads can hand over
    assert_int_equal(err.code, ERR_INVALID);
}

static void no_news(void *context) {
    (void)context;
}

static struct journal_event next(struct journal *journal) {
    struct journal_event event;
    for (struct soon there = soon(); !journal->ops->next(journal, &event);) wait_for(there, "an event");
    return event;
}

// One of two is no majority: nothing is written, and who follows is told.
static void without_it_there_is_no_leader(void **state) {
    (void)state;
    struct etcd_write identity = {.key = "herald/id", .value = STR("identity")};
    bool done;
    good(etcd_commit(etcd, NULL, 0, &identity, 1, &done, &err));
    struct journal *journal =
        etcd_journal_open(&first.machine.place, "00112233445566aa", "identity", no_news, NULL, &err);
    journal->ops->write(journal, 0, 1, STR("batch"), 5000);
    assert_int_equal(next(journal).kind, JOURNAL_WRITTEN);
    journal->ops->follow(journal, 0);
    assert_int_equal(next(journal).kind, JOURNAL_BATCH);
    child_close(second.child, 0);
    second.child = NULL;
    struct journal_event event = next(journal);
    assert_int_equal(event.kind, JOURNAL_BROKEN);
    assert_memory_equal(event.text, "etcd has no leader", 18);
    journal->ops->write(journal, 0, 2, STR("another"), 5000);
    event = next(journal);
    assert_int_equal(event.kind, JOURNAL_REFUSED);
    assert_memory_equal(event.text, "etcd has no leader", 18);
    journal->ops->close(journal);
    assert_int_equal(etcd_commit(etcd, NULL, 0, &identity, 1, &done, &err), -1);
    assert_int_equal(err.code, ERR_BUSY);
    keep_open(&second);
    for (struct soon back = soon(); etcd_commit(etcd, NULL, 0, &identity, 1, &done, &err) != 0;)
        wait_for(back, err.text);
}

static void it_is_taken_out_and_says_so(void **state) {
    (void)state;
    for (struct soon gone = soon(); etcd_member_remove(etcd, id, &err) != 0; wait_for(gone, err.text))
        assert_true(err.code == ERR_BUSY ||
                    err.code == ERR_UNKNOWN); // who led is gone: a new one is found first
    keep_until(&second, CHILD_REMOVED);
    assert_string_equal(child_why(second.child), "this node's etcd was removed from the cluster");
    for (struct soon again = soon(); etcd_member_remove(etcd, id, &err) != 0; wait_for(again, err.text))
        assert_true(err.code == ERR_BUSY || err.code == ERR_UNKNOWN);
    find(1);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_joins_and_votes),
        cmocka_unit_test(it_is_reached_elsewhere),
        cmocka_unit_test(it_leads),
        cmocka_unit_test(without_it_there_is_no_leader),
        cmocka_unit_test(it_is_taken_out_and_says_so),
    };
    machine_need();
    return cmocka_run_group_tests_name("members", tests, begin, finish);
}
