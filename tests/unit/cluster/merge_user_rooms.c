// User rooms and their members in the merge after a split.
#include "cluster/merge/merge.h"

#include "../store/user_room_changes.h"
#include "cluster/log/order_batch.h"
#include "sides.h"
#include "store/messages/room_joins.h"

enum { ANN = 1, BOB, CY = 10, DEE, LUNCH = 20, NEW, OTHER };
enum { MEMBER = 1, MUTED = 2, MODERATOR = 4, REMOVED = 8 };

struct split {
    struct sides sides;
    struct store *abandoned, *cluster;
    struct merge merge;
    unsigned conflicts;
};

static void apply_to_both(struct split *split, struct change change) {
    apply(split->abandoned, change);
    apply(split->cluster, change);
    split->merge.shared++;
}

// Both sides have the open room "lunch", with its moderator Ann and its member Bob.
static int set_up(void **state) {
    static struct split split;
    split = (struct split){0};
    begin(&split.sides);
    split.cluster = split.sides.now;
    split.abandoned = store_open_writer(split.sides.before, NULL);
    split.merge = (struct merge){.had = split.abandoned, .has = split.cluster, .shared = SHARED};
    apply_to_both(&split, change_creating("cy", CY));
    apply_to_both(&split, change_creating("dee", DEE));
    apply_to_both(&split, creating_room(ANN, LUNCH, "lunch", false));
    apply_to_both(&split, joining_room(LUNCH, BOB));
    found_next(split.cluster);
    *state = &split;
    return 0;
}

static int tear_down(void **state) {
    struct split *split = *state;
    store_close(split->abandoned);
    end(&split->sides);
    return 0;
}

static bool merge_one(const struct logged *logged, void *context) {
    struct split *split = context;
    struct buf value = {0}, bytes = {0};
    struct change change;
    int advice = merge_advise(&split->merge, logged, &change, &value, NULL);
    bool whole = advice == MERGE_NOTHING || advice == MERGE_PROPOSE;
    assert_true(advice >= 0);
    if (advice == MERGE_PROPOSE || advice == MERGE_PARTLY) {
        batch_choose_rules(&change, true);
        assert_true(change_encode(&change, &bytes) == 0 && change_decode(buf_str(&bytes), &change) == 0);
        whole &= try_apply(split->cluster, &change) == OUTCOME_DONE;
    }
    split->conflicts += !whole;
    buf_free(&value);
    buf_free(&bytes);
    return true;
}

// An interrupted merge starts again, so the second pass must find the same conflicts.
static void merge(struct split *split, unsigned conflicts) {
    for (unsigned pass = 0; pass < 2; pass++) {
        split->conflicts = 0;
        assert_int_equal(merge_ends_read(&split->merge.ends, split->cluster, split->merge.shared, NULL), 0);
        assert_true(store_history(split->abandoned, split->merge.shared, 100, merge_one, split, NULL) > 0);
        merge_ends_free(&split->merge.ends);
        assert_int_equal(split->conflicts, conflicts);
    }
}

// Returns a zeroed room if the cluster lacks it.
static struct user_room room_of(const struct split *split, unsigned number) {
    struct user_room room = {0};
    struct uuid uuid = id_of(number);
    assert_true(store_user_room(split->cluster, &uuid, &room, NULL) >= 0);
    return room;
}

static unsigned standing(const struct split *split, unsigned room, unsigned account) {
    struct room_member member;
    struct uuid first = id_of(room), second = id_of(account);
    assert_int_equal(store_room_member(split->cluster, &first, &second, &member, NULL), 0);
    return (member.joined != 0 ? MEMBER : 0u) | (member.muted ? MUTED : 0u) |
           (member.moderator ? MODERATOR : 0u) | (member.removed ? REMOVED : 0u);
}

static void a_new_or_renamed_room_arrives_with_its_kind(void **state) {
    struct split *split = *state;
    apply(split->abandoned, with_kind(renaming_room(LUNCH, "plans"), ROOM_KIND_NAMED));
    apply(split->abandoned, with_kind(creating_room(ANN, NEW, "room-222222", true), ROOM_KIND_CONVERSATION));
    apply(split->abandoned, creating_room(ANN, OTHER, "room-333333", true));
    merge(split, 0);
    assert_int_equal(room_of(split, LUNCH).kind, ROOM_KIND_NAMED);
    assert_int_equal(room_of(split, NEW).kind, ROOM_KIND_CONVERSATION);
    assert_true(room_of(split, OTHER).created != 0 && room_of(split, OTHER).kind == ROOM_KIND_UNKNOWN);
}

static void a_new_room_arrives_in_its_final_state_with_its_members(void **state) {
    struct split *split = *state;
    apply(split->abandoned, creating_room(ANN, NEW, "first", false));
    for (unsigned account = CY; account <= DEE; account++)
        apply(split->abandoned, joining_room(NEW, account));
    apply(split->abandoned, flagging_member(NEW, CY, USER_ROOM_SETS_MODERATOR, true));
    apply(split->abandoned, flagging_member(NEW, DEE, USER_ROOM_SETS_MUTED, true));
    apply(split->abandoned, about_member(CHANGE_ROOM_MEMBER_REMOVE, CY, NEW, BOB));
    apply(split->abandoned, about_member(CHANGE_ROOM_MEMBER_LEAVE, ANN, NEW, ANN));
    apply(split->abandoned, renaming_room(NEW, "second"));
    apply(split->abandoned, flagging_room(NEW, USER_ROOM_SETS_PRIVATE | USER_ROOM_SETS_ARCHIVED));
    apply(split->abandoned, creating_room(BOB, OTHER, "other", true));
    merge(split, 0);
    struct user_room room = room_of(split, NEW);
    assert_string_equal(room.name, "@second");
    assert_true(room.private_since != 0 && room.archived && room.members == 2);
    assert_int_equal(standing(split, NEW, ANN), 0);
    assert_int_equal(standing(split, NEW, BOB), REMOVED);
    assert_int_equal(standing(split, NEW, CY), MEMBER | MODERATOR);
    assert_int_equal(standing(split, NEW, DEE), MEMBER | MUTED);
    assert_int_equal(standing(split, OTHER, BOB), MEMBER | MODERATOR);
}

static void rooms_with_the_same_name_stay_apart(void **state) {
    struct split *split = *state;
    apply(split->abandoned, creating_room(ANN, NEW, "tea", true));
    apply(split->abandoned, about_member(CHANGE_ROOM_MEMBER_SET, ANN, NEW, CY));
    apply(split->cluster, creating_room(BOB, OTHER, "Tea", false));
    merge(split, 2);
    assert_true(room_of(split, NEW).created == 0 && room_of(split, OTHER).members == 1);
}

static void a_deletion_on_either_side_wins(void **state) {
    struct split *split = *state;
    apply(split->abandoned, about_member(CHANGE_USER_ROOM_DELETE, 0, LUNCH, 0));
    apply(split->cluster, renaming_room(LUNCH, "dinner"));
    // The cluster has this room from an earlier attempt at the merge.
    apply(split->abandoned, creating_room(ANN, NEW, "tea", false));
    apply(split->abandoned, joining_room(NEW, CY));
    apply(split->cluster, creating_room(ANN, NEW, "tea", false));
    apply(split->cluster, about_member(CHANGE_USER_ROOM_DELETE, 0, NEW, 0));
    apply(split->cluster, changing_room(CHANGE_ROOM_NAME_RELEASE, 0, 0, 0, named("tea")));
    merge(split, 1);
    assert_true(room_of(split, LUNCH).created == 0 && room_of(split, NEW).created == 0);
}

static void a_room_that_the_cluster_has_not_changed_takes_its_new_name_and_flags(void **state) {
    struct split *split = *state;
    apply(split->abandoned, renaming_room(LUNCH, "dinner"));
    apply(split->abandoned, flagging_room(LUNCH, USER_ROOM_SETS_ARCHIVED));
    apply(split->abandoned, joining_room(LUNCH, CY));
    merge(split, 0);
    assert_string_equal(room_of(split, LUNCH).name, "@dinner");
    assert_true(room_of(split, LUNCH).archived && room_of(split, LUNCH).private_since == 0);
    assert_int_equal(standing(split, LUNCH, CY), MEMBER);
}

static void a_room_becomes_private_although_its_new_name_is_taken(void **state) {
    struct split *split = *state;
    apply(split->abandoned, flagging_room(LUNCH, USER_ROOM_SETS_PRIVATE));
    apply(split->abandoned, renaming_room(LUNCH, "tea"));
    apply(split->abandoned, about_member(CHANGE_ROOM_MEMBER_SET, BOB, LUNCH, CY));
    apply(split->cluster, creating_room(BOB, OTHER, "tea", false));
    merge(split, 1);
    assert_string_equal(room_of(split, LUNCH).name, "@lunch");
    assert_true(room_of(split, LUNCH).private_since != 0);
    assert_int_equal(standing(split, LUNCH, CY), MEMBER);
}

static void a_room_becomes_private_although_both_sides_have_changed_it(void **state) {
    struct split *split = *state;
    apply(split->abandoned, flagging_room(LUNCH, USER_ROOM_SETS_PRIVATE | USER_ROOM_SETS_ARCHIVED));
    apply(split->cluster, renaming_room(LUNCH, "dinner"));
    merge(split, 1);
    assert_string_equal(room_of(split, LUNCH).name, "@dinner");
    assert_true(room_of(split, LUNCH).private_since != 0 && !room_of(split, LUNCH).archived);
}

static void nobody_joins_a_room_that_the_cluster_has_made_private(void **state) {
    struct split *split = *state;
    apply(split->abandoned, joining_room(LUNCH, CY));
    apply(split->cluster, flagging_room(LUNCH, USER_ROOM_SETS_PRIVATE));
    merge(split, 1);
    assert_int_equal(standing(split, LUNCH, CY), 0);
}

static void a_removal_on_either_side_wins(void **state) {
    struct split *split = *state;
    apply(split->abandoned, about_member(CHANGE_ROOM_MEMBER_REMOVE, ANN, LUNCH, CY));
    apply(split->cluster, joining_room(LUNCH, CY));
    apply(split->abandoned, joining_room(LUNCH, DEE));
    apply(split->cluster, about_member(CHANGE_ROOM_MEMBER_REMOVE, ANN, LUNCH, DEE));
    merge(split, 1);
    assert_int_equal(standing(split, LUNCH, CY), REMOVED);
    assert_int_equal(standing(split, LUNCH, DEE), REMOVED);
}

static void a_user_who_has_left_on_either_side_stays_out_and_muted(void **state) {
    struct split *split = *state;
    apply(split->abandoned, about_member(CHANGE_ROOM_MEMBER_LEAVE, ANN, LUNCH, ANN));
    apply(split->abandoned, flagging_member(LUNCH, BOB, USER_ROOM_SETS_MUTED, true));
    apply(split->cluster, about_member(CHANGE_ROOM_MEMBER_LEAVE, BOB, LUNCH, BOB));
    apply(split->abandoned, joining_room(LUNCH, CY));
    apply(split->cluster, joining_room(LUNCH, CY));
    apply(split->cluster, about_member(CHANGE_ROOM_MEMBER_LEAVE, CY, LUNCH, CY));
    merge(split, 0);
    assert_true(standing(split, LUNCH, ANN) == 0 && standing(split, LUNCH, CY) == 0);
    assert_int_equal(standing(split, LUNCH, BOB), MUTED);
}

static void a_merge_dismisses_a_moderator_but_neither_promotes_nor_unmutes(void **state) {
    struct split *split = *state;
    apply_to_both(split, joining_room(LUNCH, CY));
    apply(split->abandoned, flagging_member(LUNCH, ANN, USER_ROOM_SETS_MODERATOR, false));
    apply(split->abandoned, flagging_member(LUNCH, BOB, USER_ROOM_SETS_MODERATOR, true));
    apply(split->abandoned, flagging_member(LUNCH, CY, USER_ROOM_SETS_MUTED, false));
    apply(split->cluster, flagging_member(LUNCH, CY, USER_ROOM_SETS_MUTED, true));
    merge(split, 2);
    assert_true(standing(split, LUNCH, ANN) == MEMBER && standing(split, LUNCH, BOB) == MEMBER);
    assert_int_equal(standing(split, LUNCH, CY), MEMBER | MUTED);
}

// --- admins and moderators -----------------------------------------------------------------------------------

static struct change enforcing(struct change change, unsigned locks) {
    change.moderation = (struct moderation_fields){.enforced = true, .locks = locks};
    return change;
}

static unsigned locks_of(const struct split *split, unsigned account) {
    struct room_member member;
    struct uuid room = id_of(LUNCH), uuid = id_of(account);
    assert_int_equal(store_room_member(split->cluster, &room, &uuid, &member, NULL), 0);
    return member.locks;
}

static void an_admins_decisions_win_over_a_moderators_and_stay_locked(void **state) {
    struct split *split = *state;
    apply(split->abandoned, enforcing(flagging_member(LUNCH, BOB, USER_ROOM_SETS_MUTED, true), LOCK_MUTED));
    apply(split->abandoned,
          enforcing(flagging_member(LUNCH, ANN, USER_ROOM_SETS_MODERATOR, false), LOCK_DEMOTED));
    apply(split->abandoned, enforcing(about_member(CHANGE_ROOM_MEMBER_REMOVE, 0, LUNCH, CY), LOCK_REMOVED));
    apply(split->abandoned, enforcing(renaming_room(LUNCH, "polite"), LOCK_RENAMED));
    apply(split->abandoned, enforcing(flagging_room(LUNCH, USER_ROOM_SETS_ARCHIVED), LOCK_ARCHIVED));
    apply(split->abandoned, creating_room(ANN, NEW, "tea", false));
    apply(split->abandoned, enforcing(flagging_room(NEW, USER_ROOM_SETS_ARCHIVED), LOCK_ARCHIVED));
    apply(split->cluster, flagging_member(LUNCH, BOB, USER_ROOM_SETS_MUTED, true));
    apply(split->cluster, renaming_room(LUNCH, "rude"));
    merge(split, 0);
    assert_string_equal(room_of(split, LUNCH).name, "@polite");
    assert_int_equal(room_of(split, LUNCH).locks, LOCK_ARCHIVED | LOCK_RENAMED);
    assert_int_equal(room_of(split, NEW).locks, LOCK_ARCHIVED);
    assert_int_equal(locks_of(split, ANN), LOCK_DEMOTED);
    assert_int_equal(locks_of(split, BOB), LOCK_MUTED);
    assert_int_equal(locks_of(split, CY), LOCK_REMOVED);
}

static void a_moderators_decisions_do_not_gain_an_admins_weight(void **state) {
    struct split *split = *state;
    apply(split->abandoned, about_member(CHANGE_ROOM_MEMBER_REMOVE, ANN, LUNCH, BOB));
    apply(split->abandoned, about_member(CHANGE_ROOM_MEMBER_REMOVE, ANN, LUNCH, CY));
    apply(split->abandoned, flagging_room(LUNCH, USER_ROOM_SETS_ARCHIVED));
    apply(split->cluster,
          enforcing(flagging_member(LUNCH, BOB, USER_ROOM_SETS_MODERATOR, true), LOCK_PROMOTED));
    merge(split, 1);
    assert_int_equal(standing(split, LUNCH, BOB), MEMBER | MODERATOR);
    assert_true(standing(split, LUNCH, CY) == REMOVED && locks_of(split, CY) == 0);
    assert_true(room_of(split, LUNCH).archived && room_of(split, LUNCH).locks == 0);
}

static bool copy_join(const struct room_join *join, void *copy) {
    *(struct room_join *)copy = *join;
    return true;
}

static void a_join_is_recorded_once_although_the_user_has_left(void **state) {
    struct split *split = *state;
    struct room_join join = {0};
    const struct uuid bob = id_of(BOB), cy = id_of(CY);
    const struct room_join_query query = {.room = room_of(split, LUNCH).created, .limit = 9};
    apply(split->abandoned, enforcing(about_member(CHANGE_ROOM_MEMBER_SET, BOB, LUNCH, CY), 0));
    apply(split->abandoned, about_member(CHANGE_ROOM_MEMBER_LEAVE, CY, LUNCH, CY));
    merge(split, 0);
    assert_int_equal(standing(split, LUNCH, CY), 0);
    assert_int_equal(store_room_joins(split->cluster, &query, copy_join, &join, NULL), 1);
    assert_true(join.kind == JOIN_BY_MEMBER && uuid_equal(&join.account, &cy) &&
                uuid_equal(&join.added_by, &bob));

    apply(split->cluster, change_of(CHANGE_DELETE, CY));
    apply(split->cluster, change_of(CHANGE_DELETE, BOB));
    assert_int_equal(store_room_joins(split->cluster, &query, copy_join, &join, NULL), 1);
    assert_true(uuid_is_nil(&join.account) && uuid_is_nil(&join.added_by));
    apply(split->cluster, about_member(CHANGE_USER_ROOM_DELETE, 0, LUNCH, 0));
    assert_int_equal(store_room_joins(split->cluster, &query, copy_join, &join, NULL), 0);
}

static void the_speakers_and_mutes_of_general_are_merged(void **state) {
    struct split *split = *state;
    struct group general;
    struct membership flags;
    const struct change modification = {.kind = CHANGE_GROUP_MODIFY,
                                        .uuid = room_general,
                                        .sets = CHANGE_SETS_SPEAKERS,
                                        .speakers = id_of(OTHER)};
    const struct change mute = {.kind = CHANGE_MEMBER_ADD,
                                .machine = true,
                                .uuid = room_general,
                                .member = id_of(BOB),
                                .muted = true};
    apply(split->abandoned, enforcing(modification, 0));
    apply(split->abandoned, enforcing(mute, LOCK_MUTED));
    merge(split, 0);
    assert_int_equal(store_group_or_general(split->cluster, &room_general, &general, NULL), 1);
    assert_true(uuid_equal(&general.speakers, &modification.speakers));
    assert_int_equal(store_member_flags(split->cluster, &room_general, &mute.member, &flags, NULL), 1);
    assert_true(flags.muted && flags.locks == LOCK_MUTED);
}

static void a_new_temporary_room_keeps_its_protection(void **state) {
    struct split *split = *state;
    apply(split->abandoned, creating_temporary_room(ANN, NEW, "new"));
    apply(split->abandoned, enforcing(flagging_room(NEW, 0), LOCK_MODERATED));
    apply(split->abandoned, creating_temporary_room(ANN, OTHER, "other"));
    apply(split->abandoned, about_member(CHANGE_ROOM_MEMBER_REMOVE, ANN, OTHER, BOB));
    merge(split, 0);
    assert_true(room_of(split, NEW).temporary && room_of(split, NEW).locks == LOCK_MODERATED);
    assert_true(room_of(split, OTHER).temporary && room_of(split, OTHER).locks == 0);
}

static void the_deletion_of_a_temporary_room_that_the_cluster_protects_is_a_conflict(void **state) {
    struct split *split = *state;
    apply_to_both(split, creating_temporary_room(ANN, NEW, "new"));
    apply(split->cluster, enforcing(flagging_member(NEW, ANN, USER_ROOM_SETS_MUTED, true), LOCK_MUTED));
    apply(split->abandoned, about_member(CHANGE_USER_ROOM_DELETE, ANN, NEW, 0));
    merge(split, 1);
    assert_true(room_of(split, NEW).temporary);
}

static void an_admins_mute_in_a_temporary_room_that_the_cluster_deleted_is_a_conflict(void **state) {
    struct split *split = *state;
    apply_to_both(split, creating_temporary_room(ANN, NEW, "new"));
    apply(split->abandoned, enforcing(flagging_member(NEW, ANN, USER_ROOM_SETS_MUTED, true), LOCK_MUTED));
    apply(split->cluster, about_member(CHANGE_USER_ROOM_DELETE, ANN, NEW, 0));
    merge(split, 1);
}

#define SPLIT(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void) {
    const struct CMUnitTest tests[] = {
        SPLIT(a_new_or_renamed_room_arrives_with_its_kind),
        SPLIT(a_new_room_arrives_in_its_final_state_with_its_members),
        SPLIT(rooms_with_the_same_name_stay_apart),
        SPLIT(a_deletion_on_either_side_wins),
        SPLIT(a_room_that_the_cluster_has_not_changed_takes_its_new_name_and_flags),
        SPLIT(a_room_becomes_private_although_its_new_name_is_taken),
        SPLIT(a_room_becomes_private_although_both_sides_have_changed_it),
        SPLIT(nobody_joins_a_room_that_the_cluster_has_made_private),
        SPLIT(a_removal_on_either_side_wins),
        SPLIT(a_user_who_has_left_on_either_side_stays_out_and_muted),
        SPLIT(a_merge_dismisses_a_moderator_but_neither_promotes_nor_unmutes),
        SPLIT(an_admins_decisions_win_over_a_moderators_and_stay_locked),
        SPLIT(a_moderators_decisions_do_not_gain_an_admins_weight),
        SPLIT(a_join_is_recorded_once_although_the_user_has_left),
        SPLIT(the_speakers_and_mutes_of_general_are_merged),
        SPLIT(a_new_temporary_room_keeps_its_protection),
        SPLIT(the_deletion_of_a_temporary_room_that_the_cluster_protects_is_a_conflict),
        SPLIT(an_admins_mute_in_a_temporary_room_that_the_cluster_deleted_is_a_conflict),
    };
    return cmocka_run_group_tests_name("merge of user rooms", tests, NULL, NULL);
}
