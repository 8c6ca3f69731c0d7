// The rules of member_coordinator.h and order_trim.h, by their numbers.
#include "cluster/members/member_coordinator.h"

#include "cluster/log/order_trim.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

struct world {
    struct policy policy;
    struct election election;
    struct roster roster;
    struct presence presence;
    uint64_t now_ms;
};

static void add(struct world *world, unsigned rank, enum roster_role role) {
    struct roster_member *member = &world->roster.members[world->roster.count++];
    *member = (struct roster_member){.rank = rank, .role = role, .ready = true, .record = rank};
    snprintf(member->id, sizeof member->id, "%016x", rank);
}

static const char *id(unsigned rank) {
    static char ids[4][STORE_MEMBER_SIZE];
    char *text = ids[rank % 4];
    snprintf(text, STORE_MEMBER_SIZE, "%016x", rank);
    return text;
}

// So much time, in which all report but one.
static void pass(struct world *world, uint64_t ms, unsigned but) {
    for (uint64_t end_ms = world->now_ms + ms; world->now_ms < end_ms; world->now_ms += 500) {
        for (size_t i = 0; i < world->roster.count; i++)
            if (world->roster.members[i].rank != but) world->roster.members[i].report++;
        presence_hear(&world->presence, &world->roster, world->now_ms);
    }
}

static void coordinates(struct world *world, unsigned rank) {
    snprintf(world->roster.coordinator, sizeof world->roster.coordinator, "%s", rank ? id(rank) : "");
}

static void a_node_that_waits_for_a_slow_disk_may_report_less_often(void **state) {
    (void)state;
    for (unsigned slow = 1; slow <= 2; slow++)
        for (unsigned silent = 1; silent <= 3; silent++) {
            struct world world = {.now_ms = 10000};
            for (unsigned rank = 1; rank <= 3; rank++) add(&world, rank, ROSTER_VOTER);
            for (unsigned i = 0; i < slow; i++) world.roster.members[i].problems[LISTED_SLOW_DISK] = 1;
            pass(&world, 1000, 0);
            pass(&world, PRESENCE_SLOWED_MS, silent);
            assert_int_equal(presence_is_there(&world.presence, id(silent), world.now_ms),
                             silent == 1 || slow == 2);
            pass(&world, PRESENCE_AWAY_MS, silent);
            assert_false(presence_is_there(&world.presence, id(silent), world.now_ms));
        }
}

static enum membership_change change(const struct world *world, unsigned self, unsigned *whose) {
    struct decision decision =
        decide(&world->policy, &world->election, &world->roster, &world->presence, id(self), world->now_ms);
    if (whose) *whose = decision.member ? decision.member->rank : 0;
    return decision.change;
}

static void elects(struct world *world, const char *rule) {
    struct err err;
    assert_int_equal(election_read(str_of(rule), &world->election, &err), 0);
}

static unsigned elected(const struct world *world) {
    const struct roster_member *first =
        election_first(&world->election, &world->roster, &world->presence, "", world->now_ms);
    return first ? first->rank : 0;
}

static void rule_1_who_is_elected_takes_the_key_and_gets_it_back(void **state) {
    (void)state;
    struct world world = {.policy = {.voters = 3}};
    elects(&world, "rank");
    for (unsigned rank = 1; rank <= 3; rank++) add(&world, rank, ROSTER_VOTER);
    pass(&world, 10000, 0);
    assert_int_equal(change(&world, 1, NULL), MEMBERSHIP_COORDINATE);
    assert_int_equal(change(&world, 2, NULL), MEMBERSHIP_NONE);
    pass(&world, 4000, 1); // the first is away
    assert_int_equal(change(&world, 2, NULL), MEMBERSHIP_COORDINATE);
    assert_int_equal(change(&world, 3, NULL), MEMBERSHIP_NONE);
    coordinates(&world, 2);
    assert_int_equal(change(&world, 2, NULL), MEMBERSHIP_NONE);
    pass(&world, 2000, 0); // it is back, but not for long
    assert_int_equal(change(&world, 2, NULL), MEMBERSHIP_NONE);
    assert_int_equal(change(&world, 1, NULL), MEMBERSHIP_NONE); // it does not take what somebody has
    pass(&world, 6000, 0);
    assert_int_equal(change(&world, 2, NULL), MEMBERSHIP_HAND_OVER);
    coordinates(&world, 0);
    world.roster.members[0].ready = false; // who is not ready is passed over
    assert_int_equal(change(&world, 2, NULL), MEMBERSHIP_COORDINATE);
}

static void a_newcomer_has_the_lowest_rank_that_is_free(void **state) {
    (void)state;
    struct world world = {0};
    assert_int_equal(roster_free_rank(&world.roster), 1);
    add(&world, 2, ROSTER_VOTER);
    assert_int_equal(roster_free_rank(&world.roster), 1); // the first was removed
    add(&world, 1, ROSTER_VOTER);
    add(&world, 4, ROSTER_STANDBY);
    add(&world, 5, ROSTER_LEAVING);
    roster_sort(&world.roster);
    assert_int_equal(roster_free_rank(&world.roster), 3);
    add(&world, 3, ROSTER_STANDBY);
    roster_sort(&world.roster);
    assert_int_equal(roster_free_rank(&world.roster), 6);
}

static void elections_name_one_by_their_rules(void **state) {
    (void)state;
    struct world world = {.policy = {.voters = 3}};
    for (unsigned rank = 1; rank <= 4; rank++) {
        add(&world, rank, ROSTER_VOTER);
        struct roster_member *member = &world.roster.members[rank - 1];
        snprintf(member->name, sizeof member->name, "s%u", rank);
        member->number = rank == 3 ? 9 : rank;
    }
    assert_int_equal(elected(&world), 0); // nobody is there
    pass(&world, 10000, 0);
    assert_int_equal(elected(&world), 1); // stable, unless another one coordinates
    coordinates(&world, 2);
    assert_int_equal(elected(&world), 2);
    assert_int_not_equal(change(&world, 2, NULL), MEMBERSHIP_HAND_OVER);
    elects(&world, "rank");
    assert_int_equal(elected(&world), 1);
    elects(&world, "bully");
    assert_int_equal(elected(&world), 4);
    elects(&world, "random\n");
    assert_int_equal(elected(&world), 3);
    elects(&world, "chain s4, s2\ts1");
    assert_int_equal(elected(&world), 4);
    world.roster.members[3].role = ROSTER_LEAVING;
    assert_int_equal(elected(&world), 2);
    pass(&world, 4000, 2);
    assert_int_equal(elected(&world), 1);
    world.roster.members[0].ready = false;
    assert_int_equal(elected(&world), 3); // whom the chain does not name comes last
}

static void an_election_that_nobody_knows_is_none(void **state) {
    (void)state;
    static const char *const others[] = {"", "Bully", "bullyx", "rank s1", "stable stable", "chai n"};
    struct election election = {.kind = ELECTION_RANK};
    struct err err;
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        assert_int_equal(election_read(str_of(others[i]), &election, &err), -1);
        assert_non_null(strstr(err.text, "cluster.election"));
        assert_string_equal(election_name(&election), "rank");
    }
    struct buf many = {0};
    assert_int_equal(buf_append_text(&many, "chain"), 0);
    for (int i = 0; i < ROSTER_MEMBERS; i++) assert_int_equal(buf_append_text(&many, " s"), 0);
    assert_int_equal(election_read(buf_str(&many), &election, &err), 0);
    assert_int_equal(buf_append_text(&many, " s"), 0);
    assert_int_equal(election_read(buf_str(&many), &election, &err), -1);
    buf_free(&many);
}

static void rules_2_and_3_only_the_coordinator_admits(void **state) {
    (void)state;
    struct world world = {.policy = {.voters = 3}};
    add(&world, 1, ROSTER_VOTER);
    add(&world, 2, ROSTER_STANDBY);
    world.roster.join_count = 2;
    memcpy(world.roster.joins[0].member, id(2), STORE_MEMBER_SIZE); // it has its answer
    pass(&world, 2000, 0);
    coordinates(&world, 1);
    assert_int_equal(change(&world, 2, NULL), MEMBERSHIP_NONE);
    struct decision decision =
        decide(&world.policy, &world.election, &world.roster, &world.presence, id(1), world.now_ms);
    assert_int_equal(decision.change, MEMBERSHIP_ADMIT);
    assert_ptr_equal(decision.join, &world.roster.joins[1]);
}

static void rule_4_who_is_to_leave_goes(void **state) {
    (void)state;
    struct world world = {.policy = {.voters = 3}};
    unsigned whose;
    add(&world, 1, ROSTER_VOTER);
    add(&world, 2, ROSTER_LEAVING);
    pass(&world, 2000, 0);
    coordinates(&world, 1);
    assert_int_equal(change(&world, 1, &whose), MEMBERSHIP_DISMISS);
    assert_int_equal(whose, 2);
    world.roster.members[0].role = ROSTER_LEAVING; // the coordinator itself: another one does it, at once
    world.roster.members[1].role = ROSTER_VOTER;
    assert_int_equal(change(&world, 1, NULL), MEMBERSHIP_HAND_OVER);
    coordinates(&world, 0);
    assert_int_equal(change(&world, 2, NULL), MEMBERSHIP_COORDINATE);
}

static void rules_5_and_6_one_or_three_decide(void **state) {
    (void)state;
    struct world world = {.policy = {.voters = 3}};
    unsigned whose;
    add(&world, 1, ROSTER_VOTER);
    add(&world, 2, ROSTER_STANDBY);
    pass(&world, 2000, 0);
    coordinates(&world, 1);
    assert_int_equal(change(&world, 1, NULL), MEMBERSHIP_NONE); // two machines have one voter
    add(&world, 3, ROSTER_STANDBY);
    pass(&world, 2000, 0);
    assert_int_equal(change(&world, 1, &whose), MEMBERSHIP_ADD);
    assert_int_equal(whose, 2);
    world.roster.members[1].role = ROSTER_LEARNER;
    assert_int_equal(change(&world, 1, &whose), MEMBERSHIP_PROMOTE);
    assert_int_equal(whose, 2);
    world.roster.members[1].role = ROSTER_VOTER;
    assert_int_equal(change(&world, 1, &whose), MEMBERSHIP_ADD);
    assert_int_equal(whose, 3);
    pass(&world, 4000, 3); // who is not there is not asked
    assert_int_equal(change(&world, 1, NULL), MEMBERSHIP_NONE);
    world.roster.members[2].role = ROSTER_LEARNER;
    assert_int_equal(change(&world, 1, &whose), MEMBERSHIP_DEMOTE);
    world.roster.count = 2; // It was removed, and the two remaining nodes keep their votes.
    assert_int_equal(change(&world, 1, NULL), MEMBERSHIP_NONE);
    world.policy.voters = 1;
    assert_int_equal(change(&world, 1, &whose), MEMBERSHIP_DEMOTE);
    assert_int_equal(whose, 2);
}

static void rule_6_whose_etcd_does_not_run_holds_up_nobody(void **state) {
    (void)state;
    struct world world = {.policy = {.voters = 3}};
    unsigned whose;
    add(&world, 1, ROSTER_VOTER);
    for (unsigned rank = 2; rank <= 4; rank++) add(&world, rank, ROSTER_STANDBY);
    pass(&world, 2000, 0);
    coordinates(&world, 1);
    world.roster.members[1].unfit = true;
    assert_int_equal(change(&world, 1, &whose), MEMBERSHIP_ADD);
    assert_int_equal(whose, 3);
    world.roster.members[1].role = ROSTER_LEARNER; // that it does not run shows when it is to
    assert_int_equal(change(&world, 1, &whose), MEMBERSHIP_DEMOTE);
    assert_int_equal(whose, 2);
    world.roster.members[1].role = ROSTER_STANDBY;
    world.roster.count = 3; // The other two nodes vote, so that every write has a second copy.
    assert_int_equal(change(&world, 1, &whose), MEMBERSHIP_ADD);
    assert_int_equal(whose, 3);
    world.roster.members[2].role = ROSTER_VOTER;
    assert_int_equal(change(&world, 1, NULL), MEMBERSHIP_NONE);
    world.roster.members[1].role =
        ROSTER_VOTER; // who decides already is one of three, whatever its disk is like
    assert_int_equal(change(&world, 1, NULL), MEMBERSHIP_NONE);
}

static void rule_5_a_voter_whose_database_fails_is_demoted_before_a_healthy_voter(void **state) {
    (void)state;
    struct world world = {.policy = {.voters = 1}};
    unsigned whose;
    for (unsigned rank = 1; rank <= 3; rank++) add(&world, rank, ROSTER_VOTER);
    pass(&world, 2000, 0);
    coordinates(&world, 1);
    world.roster.members[1].fitness = FITNESS_FAILING;
    assert_int_equal(change(&world, 1, &whose), MEMBERSHIP_DEMOTE);
    assert_int_equal(whose, 2);
}

// The etcd of a node whose heraldd hangs can be all that keeps the quorum.
static void rule_9_an_offline_voter_is_not_replaced_while_the_others_are_no_majority(void **state) {
    (void)state;
    struct world world = {.policy = {.voters = 3, .replace_after_ms = 60000}};
    for (unsigned rank = 1; rank <= 4; rank++) add(&world, rank, rank < 4 ? ROSTER_VOTER : ROSTER_STANDBY);
    pass(&world, 2000, 0);
    coordinates(&world, 1);
    pass(&world, 70000, 2);
    assert_int_equal(change(&world, 1, NULL), MEMBERSHIP_DEMOTE);
    presence_lose(&world.presence, id(3), world.now_ms);
    assert_int_equal(change(&world, 1, NULL), MEMBERSHIP_NONE);
}

static void rule_5_as_many_decide_as_is_wanted(void **state) {
    (void)state;
    struct world world = {.policy = {.voters = 5}};
    unsigned whose;
    for (unsigned rank = 1; rank <= 4; rank++) add(&world, rank, rank < 4 ? ROSTER_VOTER : ROSTER_STANDBY);
    pass(&world, 2000, 0);
    coordinates(&world, 1);
    assert_int_equal(change(&world, 1, NULL), MEMBERSHIP_NONE); // four are not five
    add(&world, 5, ROSTER_STANDBY);
    pass(&world, 2000, 0);
    assert_int_equal(change(&world, 1, &whose), MEMBERSHIP_ADD);
    assert_int_equal(whose, 4);
    world.policy.voters = 1;
    assert_int_equal(change(&world, 1, &whose), MEMBERSHIP_DEMOTE);
    assert_int_equal(whose, 3);
}

static void rule_5_two_nodes_both_vote_on_request_or_if_they_already_do(void **state) {
    (void)state;
    static const unsigned cases[][4] = {// the option, the nodes, the voters before and after
                                        {2, 1, 1, 1}, {2, 2, 1, 2}, {2, 3, 1, 3}, {2, 5, 1, 3}, {1, 2, 1, 1},
                                        {3, 2, 1, 1}, {5, 2, 1, 1}, {3, 2, 2, 2}, {5, 2, 2, 2}, {1, 2, 2, 1}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct world world = {.policy = {.voters = cases[i][0]}};
        for (unsigned rank = 1; rank <= cases[i][1]; rank++)
            add(&world, rank, rank <= cases[i][2] ? ROSTER_VOTER : ROSTER_STANDBY);
        assert_int_equal(policy_voters(&world.policy, &world.roster, NULL), cases[i][3]);
    }
}

static void a_refused_removal_names_the_standby_that_cannot_take_the_vote(void **state) {
    (void)state;
    struct world world = {.policy = {.voters = 3}};
    struct roster_member *leaver = &world.roster.members[1], *standby = &world.roster.members[2];
    bool online[] = {true, true, true};
    struct err err;
    for (unsigned rank = 1; rank <= 3; rank++) add(&world, rank, rank < 3 ? ROSTER_VOTER : ROSTER_STANDBY);
    strcpy(standby->name, "s3");
    assert_int_equal(check_removal(&world.policy, &world.roster, online, leaver, &err), 1);
    standby->ready = false;
    standby->fitness = FITNESS_CATCHING_UP;
    assert_int_equal(check_removal(&world.policy, &world.roster, online, leaver, &err), -1);
    assert_int_equal(err.code, ERR_BUSY);
    standby->fitness = FITNESS_FAILING;
    assert_int_equal(check_removal(&world.policy, &world.roster, online, leaver, &err), -1);
    assert_true(err.code == ERR_INVALID &&
                strstr(err.text, "s3 is not ready, so only one voter would remain"));
    standby->unfit = true;
    assert_int_equal(check_removal(&world.policy, &world.roster, online, leaver, &err), -1);
    assert_true(err.code == ERR_INVALID && strstr(err.text, "s3 cannot vote, because its etcd is missing"));
    online[2] = false;
    assert_int_equal(check_removal(&world.policy, &world.roster, online, leaver, &err), -1);
    assert_true(err.code == ERR_INVALID && strstr(err.text, "s3 is offline"));
    assert_int_equal(check_removal(&world.policy, &world.roster, online, standby, &err), 1);
    world.policy.voters = 1;
    assert_int_equal(check_removal(&world.policy, &world.roster, online, leaver, &err), 0);
}

static void rule_7_who_is_away_for_long_is_replaced(void **state) {
    (void)state;
    struct world world = {.policy = {.voters = 3, .replace_after_ms = 60000}};
    unsigned whose;
    for (unsigned rank = 1; rank <= 3; rank++) add(&world, rank, ROSTER_VOTER);
    pass(&world, 2000, 0);
    coordinates(&world, 1);
    pass(&world, 70000, 2);
    assert_int_equal(change(&world, 1, NULL), MEMBERSHIP_NONE); // by whom?
    add(&world, 4, ROSTER_STANDBY);
    pass(&world, 2000, 2);
    assert_int_equal(change(&world, 1, &whose), MEMBERSHIP_DEMOTE);
    assert_int_equal(whose, 2);
    world.policy.replace_after_ms = 0;
    assert_int_equal(change(&world, 1, NULL), MEMBERSHIP_NONE);
    world.policy.replace_after_ms = 90000;
    assert_int_equal(change(&world, 1, NULL), MEMBERSHIP_NONE); // not yet
    world.policy.replace_after_ms = 60000;
    world.roster.members[1].role = ROSTER_STANDBY;
    assert_int_equal(change(&world, 1, &whose), MEMBERSHIP_ADD);
    assert_int_equal(whose, 4);
}

static void rule_5_a_replacement_waits_until_its_address_is_free_in_etcd(void **state) {
    (void)state;
    struct world world = {.policy = {.voters = 5, .replace_after_ms = 60000}};
    struct roster_member *nodes = world.roster.members;
    unsigned whose;
    for (unsigned rank = 1; rank <= 5; rank++) {
        add(&world, rank, rank <= 3 ? ROSTER_VOTER : ROSTER_STANDBY);
        nodes[rank - 1].etcd = rank <= 3 ? rank : 0;
        snprintf(nodes[rank - 1].address, ROSTER_ADDRESS, "10.0.0.%u:3782", rank == 4 ? 2 : rank);
    }
    pass(&world, 10000, 2);
    coordinates(&world, 1);
    assert_int_equal(change(&world, 1, &whose), MEMBERSHIP_ADD);
    assert_int_equal(whose, 5);
    nodes[4].role = ROSTER_VOTER;
    assert_int_equal(change(&world, 1, NULL), MEMBERSHIP_NONE);
    pass(&world, 70000, 2);
    assert_int_equal(change(&world, 1, &whose), MEMBERSHIP_DEMOTE);
    assert_int_equal(whose, 2);
    nodes[1].role = ROSTER_STANDBY;
    nodes[1].etcd = 0;
    assert_int_equal(change(&world, 1, &whose), MEMBERSHIP_ADD);
    assert_int_equal(whose, 4);
}

static struct etcd_holding holds(uint64_t etcd, uint64_t compacted, uint32_t hash) {
    return (struct etcd_holding){etcd, true, {.revision = 9, .compacted = compacted, .hash = hash}};
}

static void rule_8_the_odd_one_stands_against_most(void **state) {
    (void)state;
    bool differ;
    struct etcd_holding three[] = {holds(1, 5, 7), holds(2, 5, 7), holds(3, 5, 7)};
    assert_int_equal(odd_one(three, 3, &differ), 0);
    assert_false(differ);
    three[1].hash.hash = 8;
    assert_int_equal(odd_one(three, 3, &differ), 2);
    three[2].answers = false; // of two nobody can tell
    assert_int_equal(odd_one(three, 3, &differ), 0);
    assert_true(differ);
    three[2] = holds(3, 5, 9); // nor where all differ
    assert_int_equal(odd_one(three, 3, &differ), 0);
    assert_true(differ);
    three[1] = holds(2, 4, 8); // it has not forgotten as much yet
    three[2] = holds(3, 5, 7);
    assert_int_equal(odd_one(three, 3, &differ), 0);
    assert_false(differ);
    struct etcd_holding five[] = {holds(1, 5, 7), holds(2, 5, 7), holds(3, 5, 8), {.etcd = 4}, {.etcd = 5}};
    assert_int_equal(odd_one(five, 5, &differ), 0); // the other two may hold what the third one does
    five[4] = holds(5, 5, 7);
    assert_int_equal(odd_one(five, 5, &differ), 3);
}

static void rule_8_whose_etcd_differs_begins_anew(void **state) {
    (void)state;
    struct world world = {.policy = {.voters = 3}};
    unsigned whose;
    for (unsigned rank = 1; rank <= 3; rank++) add(&world, rank, ROSTER_VOTER);
    pass(&world, 2000, 0);
    for (unsigned rank = 1; rank <= 2; rank++) {
        coordinates(&world, 1);
        world.roster.members[rank - 1].odd = true; // also the coordinator's own
        assert_int_equal(change(&world, 1, &whose), MEMBERSHIP_DEMOTE);
        assert_int_equal(whose, rank);
        world.roster.members[rank - 1].odd = false;
    }
    world.roster.members[1].odd = true;
    pass(&world, 4000, 3); // one of two would be left, and could not even let it in again
    assert_int_equal(change(&world, 1, NULL), MEMBERSHIP_NONE);
    pass(&world, 1000, 0);
    world.roster.members[1].role = ROSTER_STANDBY; // its next etcd has another number
    world.roster.members[1].odd = false;
    assert_int_equal(change(&world, 1, &whose), MEMBERSHIP_ADD);
    assert_int_equal(whose, 2);
}

// --- trimming ---------------------------------------------------------------------------------------------

static const struct trim_settings settings = {
    .away_ms = 60000, .keep_ms = 600000, .keep_bytes = 64000, .most_bytes = 500000};

struct log {
    struct trim trim;
    struct trim_member members[3];
    struct trim_journal journal;
    uint64_t now_ms;
};

// A thousand revisions and 1000 bytes a second; who has a `lag` reports, but has not got further.
static uint64_t run(struct log *log, unsigned seconds, int silent, int stuck) {
    static const uint64_t keys[3] = {1, 2, 3};
    uint64_t to = 0;
    for (unsigned i = 0; i < seconds; i++) {
        log->now_ms += 1000;
        log->journal.revision += 1000;
        log->journal.written += 1000;
        log->journal.used += 1000;
        for (int member = 0; member < 3; member++) {
            if (member != silent) log->members[member].report = log->journal.revision;
            if (member != silent && member != stuck) log->members[member].applied = log->journal.revision;
        }
        to = trim_to(&log->trim, &settings, keys, log->members, 3, &log->journal, log->now_ms);
        assert_true(to <= log->journal.revision);
    }
    return to;
}

static void rule_5_the_last_of_it_is_kept(void **state) {
    (void)state;
    struct log log = {0};
    assert_int_equal(run(&log, 30, -1, -1), 0);
    uint64_t to = run(&log, 200, -1, -1);
    assert_in_range(log.journal.revision - to, 64000, 70000); // 64,000 bytes of it, and a part
}

static void a_compaction_is_not_repeated(void **state) {
    (void)state;
    struct log log = {0};
    run(&log, 200, -1, -1);
    log.trim.compacted = run(&log, 200, 1, 2);
    assert_true(log.trim.compacted > 0);
    assert_int_equal(run(&log, 1, 1, 2), 0);
    assert_true(run(&log, 1, -1, -1) > log.trim.compacted);
}

static void rules_1_and_3_what_a_member_lacks_is_kept_while_it_is_there(void **state) {
    (void)state;
    struct log log = {0};
    run(&log, 100, -1, -1);
    uint64_t stuck_at = log.journal.revision, to = run(&log, 50, -1, 1);
    assert_true(to <= stuck_at);
    to = run(&log, 50, -1, 1); // too far behind: it takes an image
    assert_true(to > stuck_at);
    log = (struct log){0};
    run(&log, 100, -1, -1);
    uint64_t silent_at = log.journal.revision;
    assert_true(run(&log, 55, 1, -1) <= silent_at);
    assert_true(run(&log, 100, 1, -1) > silent_at); // away
}

static void rule_2_what_a_majority_lacks_is_kept(void **state) {
    (void)state;
    struct log log = {0};
    run(&log, 100, -1, -1);
    uint64_t at = log.journal.revision;
    for (int i = 0; i < 500; i++) {
        log.members[1].applied = log.members[2].applied = at;
        assert_true(run(&log, 1, 1, 2) <= at);
    }
}

static void rule_2_dead_standbys_do_not_prevent_compaction(void **state) {
    (void)state;
    struct log log = {.members = {{0}, {.standby = true}, {.standby = true}}};
    run(&log, 100, -1, -1);
    uint64_t at = log.journal.revision;
    assert_true(run(&log, 200, 1, 2) > at);
}

static void rule_5_a_new_coordinator_compacts_a_crowded_log_at_once(void **state) {
    static const uint64_t keys[3] = {1, 2, 3};
    const struct trim_member members[3] = {{1, 900, 0, false}, {1, 950, 0, false}, {1, 990, 0, false}};
    struct trim_settings limited = settings;
    struct trim trim = {0};
    struct trim_journal journal = {.revision = 1000, .used = 300000};
    (void)state;
    limited.crowded_bytes = 300000;
    assert_int_equal(trim_to(&trim, &limited, keys, members, 3, &journal, 1000), 0);
    journal.used++;
    assert_int_equal(trim_to(&trim, &limited, keys, members, 3, &journal, 2000), 900);
}

static void rule_4_an_image_holds_it_back_but_not_for_ever(void **state) {
    (void)state;
    struct log log = {0};
    run(&log, 100, -1, -1);
    uint64_t holds = log.members[0].holds = log.journal.revision;
    assert_int_equal(run(&log, 200, -1, -1), holds);
    assert_true(run(&log, 250, -1, -1) > holds); // the journal has become too large
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_that_waits_for_a_slow_disk_may_report_less_often),
        cmocka_unit_test(rule_1_who_is_elected_takes_the_key_and_gets_it_back),
        cmocka_unit_test(a_newcomer_has_the_lowest_rank_that_is_free),
        cmocka_unit_test(elections_name_one_by_their_rules),
        cmocka_unit_test(an_election_that_nobody_knows_is_none),
        cmocka_unit_test(rules_2_and_3_only_the_coordinator_admits),
        cmocka_unit_test(rule_4_who_is_to_leave_goes),
        cmocka_unit_test(rules_5_and_6_one_or_three_decide),
        cmocka_unit_test(rule_5_as_many_decide_as_is_wanted),
        cmocka_unit_test(rule_5_two_nodes_both_vote_on_request_or_if_they_already_do),
        cmocka_unit_test(a_refused_removal_names_the_standby_that_cannot_take_the_vote),
        cmocka_unit_test(rule_6_whose_etcd_does_not_run_holds_up_nobody),
        cmocka_unit_test(rule_5_a_voter_whose_database_fails_is_demoted_before_a_healthy_voter),
        cmocka_unit_test(rule_9_an_offline_voter_is_not_replaced_while_the_others_are_no_majority),
        cmocka_unit_test(rule_7_who_is_away_for_long_is_replaced),
        cmocka_unit_test(rule_5_a_replacement_waits_until_its_address_is_free_in_etcd),
        cmocka_unit_test(rule_8_the_odd_one_stands_against_most),
        cmocka_unit_test(rule_8_whose_etcd_differs_begins_anew),
        cmocka_unit_test(rule_5_the_last_of_it_is_kept),
        cmocka_unit_test(a_compaction_is_not_repeated),
        cmocka_unit_test(rules_1_and_3_what_a_member_lacks_is_kept_while_it_is_there),
        cmocka_unit_test(rule_2_what_a_majority_lacks_is_kept),
        cmocka_unit_test(rule_2_dead_standbys_do_not_prevent_compaction),
        cmocka_unit_test(rule_5_a_new_coordinator_compacts_a_crowded_log_at_once),
        cmocka_unit_test(rule_4_an_image_holds_it_back_but_not_for_ever),
    };
    return cmocka_run_group_tests_name("coordinating", tests, NULL, NULL);
}
