// What a member does by what it sees in the roster: that another process is the same member (cluster/members/recover_rejoin.c), and how
// long join tokens hold (member_host.c); and where its etcd is.
#include "cluster/members/member_private.h"

#include "base/clock.h"
#include "cluster/members/member_token.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#define SELF "0123456789abcdef"

static unsigned stopped;

// NOLINTBEGIN(*-reserved-identifier): the linker's names
int __wrap_kill(pid_t pid, int signal);
int __wrap_etcd_commit(struct etcd *etcd, const struct etcd_guard *guards, size_t guard_count,
                       const struct etcd_write *writes, size_t write_count, bool *done, struct err *err);
int __wrap_etcd_lease(struct etcd *etcd, int64_t seconds, int64_t *lease, struct err *err);
// NOLINTEND(*-reserved-identifier)

int __wrap_kill(pid_t pid, int signal) {
    assert_true(pid > 0 && signal == SIGTERM);
    stopped++;
    return 0;
}

static struct member process(uint64_t number, const char *address) {
    struct member member = {.number = number, .state = {.id = SELF}};
    member.view.roster = (struct roster){.count = 1, .members = {{.id = SELF, .name = "s3"}}};
    (void)str_copy(str_of(address), member.state.address, sizeof member.state.address);
    return member;
}

// It looks at the roster, where the record has that address, and the last report is of that process.
static bool sees(struct member *member, const char *address, uint64_t report, uint64_t number) {
    struct roster_member *own = member->view.roster.members;
    (void)str_copy(str_of(address), own->address, sizeof own->address);
    own->report = report;
    own->number = number;
    return member_has_twin(member);
}

static void of_two_with_one_address_the_one_with_the_lower_number_stops(void **state) {
    struct member low = process(5, "10.0.0.3:3782"), high = process(9, "10.0.0.3:3782");
    bool over = false;
    (void)state;
    for (uint64_t report = 1; report < 20 && !over; report++) {
        uint64_t number = report % 2 ? 9 : 5;
        assert_false(sees(&high, "10.0.0.3:3782", report, number));
        over = sees(&low, "10.0.0.3:3782", report, number);
    }
    assert_true(over && low.gone && stopped == 1);
}

static void what_the_process_before_has_reported_last_is_no_twin(void **state) {
    struct member member = process(5, "10.0.0.3:3782");
    (void)state;
    for (uint64_t report = 1; report < 100; report++)
        assert_false(sees(&member, "10.0.0.3:3782", report, report < 3 ? 9 : 5));
}

static void whom_nobody_has_answered_does_not_take_the_place_of_one_that_reports(void **state) {
    struct member member = process(5, "10.0.0.3:3782");
    (void)state;
    for (uint64_t report = 1; report < 3; report++) {
        presence_hear(&member.presence, &member.view.roster, clock_monotonic_ms());
        assert_true(sees(&member, "10.0.0.4:3782", report, 9) && !member.gone); // it tells the others nothing
    }
    assert_true(sees(&member, "10.0.0.4:3782", 3, 9) && member.gone);
}

static void who_comes_to_another_address_is_no_twin_of_itself(void **state) {
    struct member member = process(5, "10.0.0.4:3782");
    (void)state;
    member.own_record.asked = true;
    assert_false(sees(&member, "10.0.0.3:3782", 1, 9)); // as it was
    assert_false(sees(&member, "10.0.0.4:3782", 1, 9)); // it has said where it is
    assert_false(sees(&member, "10.0.0.4:3782", 2, 5));
    (void)str_copy(STR("10.0.0.5:3782"), member.state.address,
                   sizeof member.state.address); // it has moved again
    assert_false(sees(&member, "10.0.0.4:3782", 3, 5));
    assert_false(sees(&member, "10.0.0.5:3782", 4, 5));
    assert_true(sees(&member, "10.0.0.6:3782", 4, 5)); // that was somebody else
}

// --- join tokens ----------------------------------------------------------------------------------------------

static struct roster roster; // with one token

int __wrap_etcd_commit(struct etcd *etcd, const struct etcd_guard *guards, size_t guard_count,
                       const struct etcd_write *writes, size_t write_count, bool *done, struct err *err) {
    struct roster_token *token = roster.tokens;
    (void)etcd, (void)err;
    assert_true(guard_count == 1 && write_count == 1 && guards->modified == token->revision);
    assert_string_equal(writes->key, "token/SHA256:a");
    assert_int_equal(writes->lease, token->lease);
    token->revision++;
    roster.token_count = !writes->deletes;
    if (!writes->deletes)
        assert_int_equal(sscanf(writes->value.ptr, "{\"uses\":%u,\"left\":%u}", &token->uses, &token->left_s),
                         2);
    *done = true;
    return 0;
}

int __wrap_etcd_lease(struct etcd *etcd, int64_t seconds, int64_t *lease, struct err *err) {
    (void)etcd, (void)seconds;
    *lease = 0;
    return err_set(err, ERR_BUSY, "the leader has changed");
}

static void a_new_token_is_written_again_after_a_failure_but_not_for_ever(void **state) {
    static struct member member = {.mutex = PTHREAD_MUTEX_INITIALIZER,
                                   .changed = PTHREAD_COND_INITIALIZER,
                                   .state.address = "10.0.0.1:3782"};
    struct buf text = {0};
    struct err err;
    (void)state;
    member.authority = tls_authority_of_cluster(STR("0123456789abcdef0123456789abcdef"), &err);
    assert_int_equal(member_write_token(&member, &member.view, 1, &text, &err), 0);
    member_write_noted(&member);
    assert_non_null(member.asked.writes);
    member.asked.writes->retry_until_ms = clock_monotonic_ms();
    member_write_noted(&member);
    assert_null(member.asked.writes);
    tls_certificate_close(member.authority);
    buf_free(&text);
}

static void a_token_leaves_out_the_addresses_of_offline_nodes(void **state) {
    static struct member member = {.state.address = "10.0.0.1:3782",
                                   .view = {.roster = {.count = 3,
                                                       .members = {{.address = "10.0.0.1:3782"},
                                                                   {.address = "10.0.0.2:3782"},
                                                                   {.address = "10.0.0.3:3782"}}},
                                            .there = {true, false, true}}};
    struct buf text = {0};
    struct token token;
    struct err err;
    (void)state;
    member.authority = tls_authority_of_cluster(STR("0123456789abcdef0123456789abcdef"), &err);
    assert_int_equal(member_write_token(&member, &member.view, 0, &text, &err), 0);
    assert_int_equal(token_read(buf_str(&text), &token, &err), 0);
    assert_int_equal(token.count, 2);
    assert_string_equal(token.addresses[1], "10.0.0.3:3782");
    tls_certificate_close(member.authority);
    buf_free(&text);
}

// The fake etcd_commit fails the test for any write of a node's record.
static void an_accepted_removal_is_cancelled_if_a_voter_dies_before_it_is_written(void **state) {
    static struct member member = {
        .mutex = PTHREAD_MUTEX_INITIALIZER,
        .changed = PTHREAD_COND_INITIALIZER,
        .view = {.roster = {.count = 3,
                            .members = {{.id = "1", .role = ROSTER_VOTER},
                                        {.id = "2", .role = ROSTER_VOTER},
                                        {.id = "3", .name = "s3", .role = ROSTER_VOTER}}},
                 .there = {true, true, true}}};
    struct err err;
    (void)state;
    assert_int_equal(member_dismiss(&member, STR("s3"), true, &err),
                     -1); // Without quorum, presence is unknown.
    assert_int_equal(err.code, ERR_BUSY);
    member.view.reached = true;
    member.view.roster.members[2].role = ROSTER_LEARNER; // This node may not have seen the promotion yet.
    assert_int_equal(member_dismiss(&member, STR("s3"), true, &err), MEMBER_ASK_AGAIN);
    assert_int_equal(member_dismiss(&member, STR("s3"), false, &err), -1);
    member.view.roster.members[2].role = ROSTER_VOTER;
    assert_int_equal(member_dismiss(&member, STR("s3"), true, &err), 1); // Two voters remain.
    member.view.there[1] = false;
    member_write_noted(&member);
    assert_non_null(member.asked.writes);
    member.asked.writes->retry_until_ms = clock_monotonic_ms();
    member_write_noted(&member);
    assert_null(member.asked.writes);
}

static void look(struct member *member, bool coordinates, uint64_t now_ms) {
    member->view.roster = roster;
    member_time_tokens(member, &roster, now_ms);
    if (coordinates) member_tend_tokens(member, now_ms);
}

// Seconds from when it was made until it lets nobody in. Meanwhile etcd has other leaders, and grants its lease anew; another
// member coordinates, which has come later; and a machine uses the token.
static uint64_t lives(unsigned told_s) {
    static struct member first, second;
    uint64_t s;
    first = second = (struct member){0};
    roster = (struct roster){.token_count = 1, .tokens = {{"SHA256:a", 2, told_s, 7, 5}}};
    for (s = 0; s < 9000 && roster.token_count > 0; s++) {
        uint64_t now_ms = 12345 + s * 1000;
        if (s == 1800)
            roster.tokens[0] = (struct roster_token){"SHA256:a", 1, roster.tokens[0].left_s, 1000, 6};
        if (s < 3000) look(&first, true, now_ms);
        if (s >= 1000) look(&second, s >= 3000, now_ms + 777777); // its clock is its own
    }
    return s;
}

static void an_hour_is_an_hour(void **state) {
    (void)state;
    assert_in_range(lives(3600), 3590, 3670);
    assert_in_range(lives(60), 55, 65);
}

static void a_server_by_itself_has_no_trouble(void **state) {
    char text[ROSTER_TROUBLE] = "of before";
    (void)state;
    assert_false(member_say_trouble(NULL, text));
    assert_string_equal(text, "");
}

static void the_ports_of_etcd_follow_that_of_the_members(void **state) {
    static const struct {
        const char *address, *at; // NULL: there is none
    } rows[] = {{"s1.example:3782", "s1.example:3784"},
                {"[::1]:3782", "[::1]:3784"},
                {"10.0.0.1:65533", "10.0.0.1:65535"},
                {"10.0.0.1:65534", NULL},
                {"10.0.0.1:0", NULL},
                {"10.0.0.1", NULL},
                {"::1", NULL},
                {"", NULL}};
    char at[ROSTER_ADDRESS];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_int_equal(roster_etcd_at(rows[i].address, 2, at), rows[i].at ? 0 : -1);
        if (rows[i].at) assert_string_equal(at, rows[i].at);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(of_two_with_one_address_the_one_with_the_lower_number_stops),
        cmocka_unit_test(what_the_process_before_has_reported_last_is_no_twin),
        cmocka_unit_test(whom_nobody_has_answered_does_not_take_the_place_of_one_that_reports),
        cmocka_unit_test(who_comes_to_another_address_is_no_twin_of_itself),
        cmocka_unit_test(an_hour_is_an_hour),
        cmocka_unit_test(a_token_leaves_out_the_addresses_of_offline_nodes),
        cmocka_unit_test(an_accepted_removal_is_cancelled_if_a_voter_dies_before_it_is_written),
        cmocka_unit_test(a_new_token_is_written_again_after_a_failure_but_not_for_ever),
        cmocka_unit_test(a_server_by_itself_has_no_trouble),
        cmocka_unit_test(the_ports_of_etcd_follow_that_of_the_members),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
