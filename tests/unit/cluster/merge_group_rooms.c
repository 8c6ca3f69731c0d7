// The user rooms that groups name, their members, and guests, in the merge after a split.
#include "cluster/merge/merge.h"

#include "../store/user_room_changes.h"
#include "sides.h"
#include "wire/batch_rules.h"

enum { ANN = 1, BOB, CY = 10, DEE, GUS, HAL, LUNCH = 20, NEWS, FRESH, RIVAL, STAFF = 30, CHOIR };

static struct sides sides;
static struct store *abandoned, *cluster;
static uint64_t shared;

static struct change creating_group(unsigned group, const char *name) {
    struct change change = change_of(CHANGE_GROUP_ADD, group);
    assert_int_equal(group_name_parse(str_of(name), &change.login, NULL), 0);
    return change;
}

static struct change about_group_member(enum change_kind kind, unsigned group, unsigned account) {
    return (struct change){.kind = kind, .uuid = id_of(group), .member = id_of(account), .machine = true};
}

static struct change with_guest(struct change change, bool guest) {
    change.machine = change.extension.sets_guest = true;
    change.extension.guest = guest;
    return change;
}

static void apply_to_both(struct change change) {
    apply(abandoned, change);
    apply(cluster, change);
    shared++;
}

// On both sides, Ann and Bob are the staff, whose room is "lunch". No group names the room "news".
// Gus and Hal are guests.
static void set_up_shared(void) {
    begin(&sides);
    cluster = sides.now;
    abandoned = store_open_writer(sides.before, NULL);
    shared = SHARED;
    apply_to_both(change_creating("cy", CY));
    apply_to_both(change_creating("dee", DEE));
    apply_to_both(with_guest(change_creating("gus", GUS), true));
    apply_to_both(with_guest(change_creating("hal", HAL), true));
    apply_to_both(creating_room(0, LUNCH, "lunch", false));
    apply_to_both(creating_room(0, NEWS, "news", false));
    apply_to_both(creating_group(STAFF, "staff"));
    apply_to_both(NAMING_ROOMS(STAFF, LUNCH));
    apply_to_both(about_group_member(CHANGE_MEMBER_ADD, STAFF, ANN));
    apply_to_both(about_group_member(CHANGE_MEMBER_ADD, STAFF, BOB));
}

static int set_up(void **state) {
    (void)state;
    set_up_shared();
    found_next(cluster);
    return 0;
}

static int tear_down(void **state) {
    (void)state;
    end(&sides);
    return 0;
}

// As in a cluster, a whole page of changes is chosen before the first of them is applied.
// The cluster applies `meanwhile`, unless it is NULL, after the merge has begun.
static void merge_during(const struct change *meanwhile, uint64_t conflicts) {
    struct merger *merger;
    struct proposal *wanted;
    struct buf bytes = {0};
    struct change change;
    int more;
    store_close(abandoned);
    mark_for_merge(&sides, shared);
    assert_int_equal(merger_open(&merger, sides.home, sides.scratch.directory, NULL), 1);
    if (meanwhile != NULL) apply(cluster, *meanwhile);
    for (unsigned step = 0; (more = merger_step(merger, &wanted, &(struct err){0})) > 0; step++) {
        assert_in_range(step, 0, 100);
        for (; wanted != NULL; wanted = wanted->next) {
            batch_choose_rules(&wanted->change, true);
            buf_truncate(&bytes, 0);
            assert_true(change_encode(&wanted->change, &bytes) == 0 &&
                        change_decode(buf_str(&bytes), &change) == 0);
            wanted->answer.outcome = try_apply(cluster, &change);
            merger_take(merger, wanted);
        }
    }
    assert_int_equal(more, 0);
    assert_int_equal(merger_sum(merger).left, conflicts);
    merger_close(merger);
    buf_free(&bytes);
}

static void merge(uint64_t conflicts) {
    merge_during(NULL, conflicts);
}

static bool is_member(unsigned room, unsigned account) {
    const struct uuid room_id = id_of(room), account_id = id_of(account);
    struct room_member member;
    assert_int_equal(store_room_member(cluster, &room_id, &account_id, &member, NULL), 0);
    return member.joined != 0;
}

static bool names(unsigned group, unsigned room) {
    const struct uuid group_id = id_of(group), room_id = id_of(room);
    struct group_rooms rooms;
    assert_int_equal(store_group_rooms(cluster, &group_id, &rooms, NULL), 0);
    return group_rooms_have(&rooms, &room_id);
}

static void the_lists_arrive_and_the_members_of_both_sides_join(void **state) {
    (void)state;
    apply(abandoned, creating_room(0, FRESH, "fresh", false));
    apply(abandoned, NAMING_ROOMS(STAFF, NEWS, FRESH));
    apply(abandoned, creating_group(CHOIR, "choir"));
    apply(abandoned, about_group_member(CHANGE_MEMBER_ADD, CHOIR, CY));
    apply(abandoned, NAMING_ROOMS(CHOIR, LUNCH));
    apply(cluster, about_group_member(CHANGE_MEMBER_ADD, STAFF, DEE));
    merge(0);
    assert_true(names(STAFF, NEWS) && names(STAFF, FRESH) && !names(STAFF, LUNCH) && names(CHOIR, LUNCH));
    assert_true(is_member(FRESH, ANN) && is_member(FRESH, DEE) && is_member(LUNCH, CY));
}

static void lists_that_both_sides_have_changed_are_a_conflict(void **state) {
    (void)state;
    apply(abandoned, NAMING_ROOMS(STAFF, NEWS));
    apply(cluster, NAMING_ROOMS(STAFF, 0));
    merge(1);
    assert_false(names(STAFF, NEWS) || names(STAFF, LUNCH));
}

static void a_group_arrives_without_a_room_whose_name_is_taken(void **state) {
    (void)state;
    apply(abandoned, creating_room(0, FRESH, "fresh", false));
    apply(abandoned, creating_group(CHOIR, "choir"));
    apply(abandoned, NAMING_ROOMS(CHOIR, FRESH, NEWS));
    apply(cluster, creating_room(0, RIVAL, "fresh", false));
    merge(2);
    assert_true(names(CHOIR, NEWS) && !names(CHOIR, FRESH) && !names(CHOIR, RIVAL));
}

static void nobody_joins_a_room_that_the_cluster_has_made_private(void **state) {
    (void)state;
    apply(abandoned, NAMING_ROOMS(STAFF, LUNCH, NEWS));
    apply(abandoned, about_group_member(CHANGE_MEMBER_ADD, STAFF, CY));
    apply(cluster, flagging_room(LUNCH, USER_ROOM_SETS_PRIVATE));
    apply(cluster, flagging_room(NEWS, USER_ROOM_SETS_PRIVATE));
    merge(0);
    assert_false(names(STAFF, LUNCH) || names(STAFF, NEWS) || is_member(LUNCH, CY) || is_member(NEWS, ANN));
}

static void nobody_joins_a_room_that_becomes_private_during_the_merge(void **state) {
    (void)state;
    apply(abandoned, about_group_member(CHANGE_MEMBER_ADD, STAFF, CY));
    const struct change closing = flagging_room(LUNCH, USER_ROOM_SETS_PRIVATE);
    merge_during(&closing, 0);
    assert_false(is_member(LUNCH, CY));
}

static void
a_room_that_the_abandoned_side_has_made_private_keeps_only_the_members_of_that_side(void **state) {
    (void)state;
    apply(abandoned, creating_group(CHOIR, "choir"));
    apply(abandoned, about_group_member(CHANGE_MEMBER_ADD, CHOIR, CY));
    apply(abandoned, NAMING_ROOMS(CHOIR, NEWS));
    apply(abandoned, flagging_room(NEWS, USER_ROOM_SETS_PRIVATE));
    apply(cluster, about_group_member(CHANGE_MEMBER_ADD, STAFF, DEE));
    apply(cluster, NAMING_ROOMS(STAFF, NEWS));
    merge(0);
    assert_true(is_member(NEWS, CY) && !names(STAFF, NEWS) && !names(CHOIR, NEWS));
    assert_false(is_member(NEWS, ANN) || is_member(NEWS, BOB) || is_member(NEWS, DEE));
}

static void a_user_who_has_left_only_the_group_stays_in_its_room(void **state) {
    (void)state;
    apply(abandoned, about_group_member(CHANGE_MEMBER_ADD, STAFF, CY));
    apply(abandoned, about_group_member(CHANGE_MEMBER_REMOVE, STAFF, CY));
    merge(0);
    assert_true(is_member(LUNCH, CY));
}

static void users_who_left_or_were_removed_on_either_side_stay_out(void **state) {
    (void)state;
    apply(abandoned, NAMING_ROOMS(STAFF, LUNCH, NEWS));
    for (unsigned account = CY; account <= DEE; account++) {
        apply(abandoned, about_group_member(CHANGE_MEMBER_ADD, STAFF, account));
        apply(abandoned, about_member(CHANGE_ROOM_MEMBER_LEAVE, account, LUNCH, account));
    }
    apply(abandoned, about_member(CHANGE_ROOM_MEMBER_LEAVE, ANN, NEWS, ANN));
    apply(abandoned, about_member(CHANGE_ROOM_MEMBER_LEAVE, BOB, NEWS, BOB));
    apply(cluster, about_group_member(CHANGE_MEMBER_ADD, STAFF, DEE));
    apply(cluster, about_member(CHANGE_ROOM_MEMBER_REMOVE, 0, NEWS, CY));
    apply(cluster, joining_room(NEWS, BOB));
    merge(0);
    assert_false(is_member(LUNCH, CY) || is_member(LUNCH, DEE) || is_member(NEWS, ANN) ||
                 is_member(NEWS, CY));
    assert_true(is_member(NEWS, BOB) && is_member(NEWS, DEE));
}

static void leaving_in_the_cluster_keeps_a_user_out_only_if_a_group_named_the_room_there(void **state) {
    (void)state;
    apply(cluster, joining_room(NEWS, ANN));
    apply(abandoned, NAMING_ROOMS(STAFF, LUNCH, NEWS));
    apply(cluster, about_member(CHANGE_ROOM_MEMBER_LEAVE, ANN, LUNCH, ANN));
    apply(cluster, about_member(CHANGE_ROOM_MEMBER_LEAVE, ANN, NEWS, ANN));
    merge(0);
    assert_false(is_member(LUNCH, ANN));
    assert_true(is_member(NEWS, ANN));
}

// --- guests --------------------------------------------------------------------------------------------------

static struct change converting(unsigned account, bool guest) {
    return with_guest((struct change){.kind = CHANGE_MODIFY, .uuid = id_of(account)}, guest);
}

static struct change renaming(unsigned account) {
    return (struct change){.kind = CHANGE_MODIFY,
                           .uuid = id_of(account),
                           .machine = true,
                           .sets = CHANGE_SETS_NAME,
                           .name = "New"};
}

static struct change promoting(unsigned account) {
    return (struct change){.kind = CHANGE_MODIFY,
                           .uuid = id_of(account),
                           .machine = true,
                           .sets = CHANGE_SETS_ADMIN,
                           .is_admin = true};
}

static struct account merged(unsigned number) {
    const struct uuid uuid = id_of(number);
    struct account account;
    assert_int_equal(store_find_uuid(cluster, &uuid, &account, NULL, NULL), 1);
    return account;
}

static void a_new_guest_arrives_as_a_guest_with_only_the_rooms_that_it_was_given(void **state) {
    enum { EVE = 15 };
    (void)state;
    apply(abandoned, with_guest(change_creating("eve", EVE), true));
    apply(abandoned, about_group_member(CHANGE_MEMBER_ADD, STAFF, EVE));
    apply(abandoned, about_member(CHANGE_ROOM_MEMBER_SET, 0, NEWS, EVE));
    apply(abandoned, renaming(EVE));
    merge(0);
    assert_true(merged(EVE).guest && is_member(NEWS, EVE) && !is_member(LUNCH, EVE));
}

static void a_conversion_applies_before_a_group_adds_its_rooms(void **state) {
    (void)state;
    apply(abandoned, converting(CY, true));
    apply(abandoned, about_group_member(CHANGE_MEMBER_ADD, STAFF, CY));
    apply(abandoned, renaming(CY));
    merge(0);
    assert_true(merged(CY).guest && !is_member(LUNCH, CY));
    assert_string_equal(merged(CY).name, "New");
}

static void a_conversion_to_a_guest_wins_over_other_changes_and_a_promotion(void **state) {
    (void)state;
    apply(abandoned, converting(CY, true));
    apply(abandoned, converting(DEE, true));
    apply(abandoned, promoting(ANN));
    apply(cluster, renaming(CY));
    apply(cluster, promoting(BOB));
    apply(cluster, promoting(DEE));
    apply(cluster, converting(ANN, true));
    merge(2);
    assert_true(merged(CY).guest && merged(DEE).guest && merged(ANN).guest);
    assert_false(merged(DEE).admin || merged(ANN).admin);
}

static struct change taking_login(unsigned account, const char *login) {
    return (struct change){.kind = CHANGE_MODIFY,
                           .uuid = id_of(account),
                           .machine = true,
                           .sets = CHANGE_SETS_LOGIN,
                           .login = change_creating(login, account).login};
}

static struct change taking_address(unsigned account) {
    struct change change = {
        .kind = CHANGE_MODIFY, .uuid = id_of(account), .machine = true, .sets = CHANGE_SETS_EMAIL};
    assert_int_equal(email_parse_stored(STR("desk@example.org"), &change.email, NULL), 0);
    change.verified = true;
    return change;
}

static void a_restriction_applies_although_the_cluster_has_given_away_the_new_login_or_address(void **state) {
    struct change disabling = taking_login(ANN, "eve");
    (void)state;
    disabling.sets |= CHANGE_SETS_DISABLED;
    disabling.disabled = true;
    apply(abandoned, disabling);
    apply(abandoned, converting(CY, true));
    apply(abandoned, taking_login(CY, "fay"));
    apply(abandoned, taking_address(DEE));
    apply(abandoned, converting(DEE, true));
    apply(cluster, taking_login(GUS, "eve"));
    apply(cluster, taking_login(HAL, "fay"));
    apply(cluster, taking_address(BOB));
    merge(3);
    assert_true(merged(ANN).disabled && merged(CY).guest && merged(DEE).guest);
}

static void a_conversion_to_a_full_user_is_a_conflict(void **state) {
    (void)state;
    apply(abandoned, converting(GUS, false));
    apply(abandoned, converting(HAL, false));
    apply(abandoned, renaming(HAL));
    merge(2);
    assert_true(merged(GUS).guest && merged(HAL).guest);
    assert_string_equal(merged(HAL).name, "New");
}

static struct change moderating(struct uuid group, unsigned account) {
    return (struct change){.kind = CHANGE_MEMBER_ADD,
                           .uuid = group,
                           .member = id_of(account),
                           .machine = true,
                           .room = {.sets = ROOM_SETS_MODERATOR, .moderator = true}};
}

static bool moderates(struct uuid room, unsigned account) {
    const struct uuid account_id = id_of(account);
    struct membership of_group = {0};
    struct room_member of_room;
    assert_in_range(store_member_flags(cluster, &room, &account_id, &of_group, NULL), 0, 1);
    assert_int_equal(store_room_member(cluster, &room, &account_id, &of_room, NULL), 0);
    return of_group.moderator || of_room.moderator;
}

static int set_up_moderator(void **state) {
    (void)state;
    set_up_shared();
    apply_to_both(moderating(room_general, ANN));
    apply_to_both(moderating(id_of(STAFF), ANN));
    apply_to_both(flagging_member(LUNCH, ANN, USER_ROOM_SETS_MODERATOR, true));
    apply_to_both(creating_room(ANN, RIVAL, "rival", false));
    apply_to_both(about_member(CHANGE_ROOM_MEMBER_SET, 0, NEWS, GUS));
    found_next(cluster);
    return 0;
}

static void a_user_who_was_a_guest_for_a_while_loses_the_moderator_roles(void **state) {
    (void)state;
    apply(abandoned, converting(ANN, true));
    apply(abandoned, converting(ANN, false));
    apply(abandoned, flagging_member(RIVAL, ANN, USER_ROOM_SETS_MODERATOR, true));
    apply(cluster, creating_room(ANN, FRESH, "fresh", false));
    apply(abandoned, converting(GUS, false));
    apply(cluster, converting(GUS, false));
    apply(cluster, flagging_member(NEWS, GUS, USER_ROOM_SETS_MODERATOR, true));
    merge(0);
    assert_false(moderates(room_general, ANN) || moderates(id_of(STAFF), ANN));
    assert_false(moderates(id_of(LUNCH), ANN));
    assert_true(moderates(id_of(RIVAL), ANN) && moderates(id_of(FRESH), ANN) && moderates(id_of(NEWS), GUS));
    assert_true(!merged(ANN).guest && is_member(LUNCH, ANN));
}

static void a_guest_gets_no_room_that_the_other_side_gave_to_the_full_user(void **state) {
    (void)state;
    apply(cluster, converting(CY, true));
    apply(abandoned, about_group_member(CHANGE_MEMBER_ADD, STAFF, CY));
    apply(abandoned, joining_room(NEWS, CY));
    apply(abandoned, creating_room(CY, FRESH, "fresh", false));
    apply(abandoned, joining_room(FRESH, DEE));
    merge(1);
    assert_false(is_member(LUNCH, CY) || is_member(NEWS, CY) || is_member(FRESH, CY));
    assert_true(is_member(FRESH, DEE));
}

#define SPLIT(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void) {
    const struct CMUnitTest tests[] = {
        SPLIT(the_lists_arrive_and_the_members_of_both_sides_join),
        SPLIT(lists_that_both_sides_have_changed_are_a_conflict),
        SPLIT(a_group_arrives_without_a_room_whose_name_is_taken),
        SPLIT(nobody_joins_a_room_that_the_cluster_has_made_private),
        SPLIT(a_room_that_the_abandoned_side_has_made_private_keeps_only_the_members_of_that_side),
        SPLIT(nobody_joins_a_room_that_becomes_private_during_the_merge),
        SPLIT(leaving_in_the_cluster_keeps_a_user_out_only_if_a_group_named_the_room_there),
        SPLIT(a_user_who_has_left_only_the_group_stays_in_its_room),
        SPLIT(users_who_left_or_were_removed_on_either_side_stay_out),
        SPLIT(a_new_guest_arrives_as_a_guest_with_only_the_rooms_that_it_was_given),
        SPLIT(a_conversion_applies_before_a_group_adds_its_rooms),
        SPLIT(a_conversion_to_a_guest_wins_over_other_changes_and_a_promotion),
        SPLIT(a_restriction_applies_although_the_cluster_has_given_away_the_new_login_or_address),
        SPLIT(a_conversion_to_a_full_user_is_a_conflict),
        cmocka_unit_test_setup_teardown(a_user_who_was_a_guest_for_a_while_loses_the_moderator_roles,
                                        set_up_moderator, tear_down),
        SPLIT(a_guest_gets_no_room_that_the_other_side_gave_to_the_full_user),
    };
    return cmocka_run_group_tests_name("merge of the rooms of groups", tests, NULL, NULL);
}
