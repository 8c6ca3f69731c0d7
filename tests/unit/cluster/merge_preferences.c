// Topics, notification levels and blocks: their limits, their removal, and their merge after a split. Avatars are merged
// like topics, and erasures like blocks.
#include "cluster/merge/merge.h"

#include "../store/signin_changes.h"
#include "cluster/log/order_batch.h"
#include "sides.h"
#include "store/directory/erasure.h"
#include "store/files/avatars.h"
#include "store/files/file_bytes.h"
#include "store/messages/missed_mail.h"
#include "store/messages/room_preferences.h"

enum { ANN = 1, BOB, TEAM = 20, CHOIR, MANY = 100 };

struct split {
    struct sides sides;
    struct store *abandoned, *cluster;
    struct merge merge;
};

static struct change adding_group(unsigned number, const char *name) {
    struct change change = change_of(CHANGE_GROUP_ADD, number);
    assert_int_equal(group_name_parse(str_of(name), &change.login, NULL), 0);
    return change;
}

static struct change by(unsigned account, enum change_kind kind, unsigned subject, struct str value) {
    struct change change = change_of(kind, subject);
    change.member = id_of(account);
    change.value = value;
    return change;
}

static struct change setting_topic(unsigned room, const char *topic) {
    return from_machine(by(ANN, CHANGE_TOPIC_PUT, room, str_of(topic)));
}

static void assert_topic(struct store *store, unsigned room, const char *expected) {
    struct room_topic topic;
    struct uuid uuid = id_of(room);
    assert_int_equal(store_room_topic(store, &uuid, &topic, NULL), 0);
    assert_string_equal(topic.text, expected);
}

static int blocks(struct store *store, unsigned account, unsigned other) {
    struct uuid first = id_of(account), second = id_of(other);
    return store_blocks(store, &first, &second, NULL);
}

static enum notify_level level_of(struct store *store, unsigned account, unsigned room, bool direct) {
    enum notify_level level;
    struct uuid uuid = id_of(account);
    assert_int_equal(store_notify_level(store, &uuid, &(struct room_ref){id_of(room), direct}, &level, NULL),
                     0);
    return level;
}

// Both sides have two groups, Ann has an avatar, and Bob has blocked Ann.
static int set_up(void **state) {
    static struct split split;
    split = (struct split){0};
    begin(&split.sides);
    split.cluster = split.sides.now;
    split.abandoned = store_open_writer(split.sides.before, NULL);
    const struct change changes[] = {
        adding_group(TEAM, "team"), adding_group(CHOIR, "choir"), by(ANN, CHANGE_MEMBER_ADD, TEAM, STR("")),
        by(BOB, CHANGE_BLOCK_ADD, ANN, STR("")), by(ANN, CHANGE_AVATAR_PUT, MANY - 1, STR("old"))};
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        apply(split.abandoned, changes[i]);
        apply(split.cluster, changes[i]);
    }
    split.merge = (struct merge){
        .had = split.abandoned, .has = split.cluster, .shared = SHARED + sizeof changes / sizeof *changes};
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
    assert_true(advice == MERGE_NOTHING || advice == MERGE_PROPOSE);
    if (advice == MERGE_PROPOSE) {
        assert_true(change_encode(&change, &bytes) == 0 && change_decode(buf_str(&bytes), &change) == 0);
        apply(split->cluster, change);
    }
    buf_free(&value);
    buf_free(&bytes);
    return true;
}

static void merge(struct split *split) {
    assert_int_equal(merge_ends_read(&split->merge.ends, split->cluster, split->merge.shared, NULL), 0);
    assert_true(store_history(split->abandoned, split->merge.shared, 100, merge_one, split, NULL) > 0);
    merge_ends_free(&split->merge.ends);
}

static void a_block_on_either_side_survives_the_merge(void **state) {
    struct split *split = *state;
    struct change disabling = from_machine(change_of(CHANGE_MODIFY, ANN));
    disabling.sets = CHANGE_SETS_DISABLED;
    disabling.disabled = true;
    apply(split->abandoned, by(ANN, CHANGE_BLOCK_ADD, BOB, STR("")));
    apply(split->abandoned, by(BOB, CHANGE_BLOCK_REMOVE, ANN, STR("")));
    apply(split->cluster, disabling);
    merge(split);
    assert_int_equal(blocks(split->cluster, ANN, BOB), 1);
    assert_int_equal(blocks(split->cluster, BOB, ANN), 1);
}

static void set_default(struct store *store, unsigned room, enum notify_level level) {
    char bytes[NOTIFY_CHOICE_SIZE];
    struct str value = notify_choice_encode(&(struct notify_choice){.level = level}, bytes);
    apply(store, from_machine(by(ANN, CHANGE_ROOM_NOTIFY_PUT, room, value)));
}

static enum notify_level default_of(struct store *store, unsigned room) {
    struct notify_default preset;
    assert_int_equal(store_notify_default(store, &(struct room_ref){.uuid = id_of(room)}, &preset, NULL), 0);
    return preset.level;
}

static void a_default_level_is_merged_unless_the_cluster_has_set_it(void **state) {
    struct split *split = *state;
    set_default(split->abandoned, TEAM, NOTIFY_ALL);
    set_default(split->abandoned, CHOIR, NOTIFY_ALL);
    set_default(split->cluster, CHOIR, NOTIFY_MENTIONS);
    merge(split);
    assert_int_equal(default_of(split->cluster, TEAM), NOTIFY_ALL);
    assert_int_equal(default_of(split->cluster, CHOIR), NOTIFY_MENTIONS);
}

static void the_default_none_is_merged(void **state) {
    struct split *split = *state;
    set_default(split->abandoned, TEAM, NOTIFY_NONE);
    merge(split);
    assert_int_equal(default_of(split->cluster, TEAM), NOTIFY_NONE);
}

static bool has_opted_out(struct store *store, unsigned account) {
    struct missed_user user;
    struct uuid uuid = id_of(account);
    assert_int_equal(store_missed_user(store, &uuid, &user, NULL), 1);
    return user.turned_off;
}

static void an_opt_out_of_emails_survives_the_merge(void **state) {
    struct split *split = *state;
    apply(split->abandoned, by(ANN, CHANGE_MISSED_OFF, ANN, STR("")));
    apply(split->abandoned, by(BOB, CHANGE_MISSED_OFF, BOB, STR("")));
    apply(split->abandoned, by(BOB, CHANGE_MISSED_ON, BOB, STR("")));
    merge(split);
    assert_true(has_opted_out(split->cluster, ANN));
    assert_false(has_opted_out(split->cluster, BOB));
}

static void a_topic_is_merged_unless_the_cluster_has_changed_it_and_a_level_is_not(void **state) {
    struct split *split = *state;
    apply(split->abandoned, setting_topic(TEAM, "first"));
    apply(split->abandoned, setting_topic(TEAM, "second"));
    apply(split->abandoned, setting_topic(CHOIR, "ours"));
    apply(split->abandoned, by(ANN, CHANGE_NOTIFY_PUT, TEAM, STR("\1\0")));
    apply(split->cluster, setting_topic(CHOIR, "theirs"));
    merge(split);
    assert_topic(split->cluster, TEAM, "second");
    assert_topic(split->cluster, CHOIR, "theirs");
    assert_int_equal(level_of(split->cluster, ANN, TEAM, false), NOTIFY_DEFAULT);
}

// The image is also written to the cluster's data directory, which both databases of a real node share.
static void show_avatar(struct split *split, unsigned account, unsigned file, const char *image) {
    struct file_writer writer = {0};
    struct uuid id = id_of(file);
    apply(split->abandoned, by(account, CHANGE_AVATAR_PUT, file, str_of(image)));
    assert_int_equal(file_writer_put(&writer, split->sides.scratch.directory, &id, 0, str_of(image), NULL),
                     1);
    file_writer_discard(&writer);
}

static uint64_t avatar_size(struct store *store, unsigned account) {
    struct avatar avatar;
    struct uuid uuid = id_of(account);
    assert_true(store_avatar(store, &uuid, &avatar, NULL) >= 0);
    return avatar.file.size;
}

static void an_avatar_is_merged_unless_the_cluster_has_changed_it(void **state) {
    struct split *split = *state;
    show_avatar(split, ANN, MANY, "first");
    show_avatar(split, ANN, MANY + 1, "second");
    show_avatar(split, BOB, MANY + 2, "ours");
    apply(split->cluster, by(BOB, CHANGE_AVATAR_PUT, MANY + 3, STR("theirs")));
    apply(split->cluster, by(BOB, CHANGE_AVATAR_PUT, MANY + 4, STR("")));
    merge(split);
    assert_int_equal(avatar_size(split->cluster, ANN), strlen("second"));
    assert_int_equal(avatar_size(split->cluster, BOB), 0);
}

static void the_removal_of_an_avatar_is_merged_and_a_lost_image_is_not(void **state) {
    struct split *split = *state;
    apply(split->abandoned, by(ANN, CHANGE_AVATAR_PUT, MANY + 1, STR("")));
    apply(split->abandoned, by(BOB, CHANGE_AVATAR_PUT, MANY + 2, STR("lost")));
    merge(split);
    assert_int_equal(avatar_size(split->cluster, ANN) + avatar_size(split->cluster, BOB), 0);
}

// A rejected proposal would count as a conflict, which the list of conflicts does not show.
static void nothing_is_proposed_for_a_room_or_an_account_that_the_cluster_has_deleted(void **state) {
    struct split *split = *state;
    apply(split->abandoned, setting_topic(TEAM, "topic"));
    show_avatar(split, BOB, MANY, "image");
    apply(split->abandoned, by(ANN, CHANGE_BLOCK_ADD, BOB, STR("")));
    apply(split->abandoned, by(BOB, CHANGE_BLOCK_REMOVE, ANN, STR("")));
    apply(split->abandoned, by(BOB, CHANGE_BLOCK_ADD, ANN, STR("")));
    apply(split->cluster, change_of(CHANGE_GROUP_DELETE, TEAM));
    apply(split->cluster, from_machine(change_of(CHANGE_DELETE, BOB)));
    merge(split);
}

static void an_erasure_is_merged_unless_the_account_has_returned(void **state) {
    struct split *split = *state;
    struct erasure_extent extent;
    struct account account;
    struct buf predecessors = {0};
    const struct uuid ann = id_of(ANN), bob = id_of(BOB);
    apply(split->cluster, from_machine(change_of(CHANGE_DELETE, BOB)));
    apply(split->abandoned, from_machine(change_of(CHANGE_USER_ERASE, BOB)));
    apply(split->abandoned, from_machine(change_of(CHANGE_USER_ERASE, ANN)));
    apply(split->abandoned, change_creating("anna", ANN));
    merge(split);
    assert_int_equal(store_erasure_extent(split->cluster, &bob, &extent, &predecessors, NULL), 1);
    assert_string_equal(extent.login, "");
    assert_int_equal(store_find_uuid(split->cluster, &ann, &account, NULL, NULL), 1);
    assert_true(account.created <= split->merge.shared);
    buf_free(&predecessors);
}

static void deleting_a_group_or_an_account_removes_its_rows(void **state) {
    struct store *store = ((struct split *)*state)->cluster;
    apply(store, setting_topic(TEAM, "topic"));
    apply(store, by(ANN, CHANGE_NOTIFY_PUT, TEAM, STR("\1\0")));
    apply(store, by(ANN, CHANGE_NOTIFY_PUT, BOB, STR("\3\1")));
    apply(store, by(BOB, CHANGE_NOTIFY_PUT, ANN, STR("\3\1")));
    apply(store, by(ANN, CHANGE_BLOCK_ADD, BOB, STR("")));
    set_default(store, TEAM, NOTIFY_ALL);
    apply(store, change_of(CHANGE_GROUP_DELETE, TEAM));
    assert_int_equal(default_of(store, TEAM), NOTIFY_MENTIONS);
    assert_topic(store, TEAM, "");
    assert_int_equal(level_of(store, ANN, TEAM, false), NOTIFY_DEFAULT);
    assert_int_equal(level_of(store, ANN, BOB, true), NOTIFY_NONE);
    apply(store, from_machine(change_of(CHANGE_DELETE, BOB)));
    assert_true(level_of(store, ANN, BOB, true) == NOTIFY_DEFAULT &&
                level_of(store, BOB, ANN, true) == NOTIFY_DEFAULT);
    assert_true(blocks(store, ANN, BOB) == 0 && blocks(store, BOB, ANN) == 0);
}

static enum outcome outcome_of(struct store *store, struct change change) {
    struct answer answer;
    return store_apply(store, &change, &answer, NULL);
}

static void blocks_and_levels_stop_at_their_limits(void **state) {
    struct store *store = ((struct split *)*state)->cluster;
    char login[16];
    assert_int_equal(store_begin(store, NULL), 0);
    for (unsigned i = 0; i <= NOTIFY_LEVELS_MAX; i++) {
        (void)snprintf(login, sizeof login, "user%u", i);
        assert_int_equal(outcome_of(store, change_creating(login, MANY + i)), OUTCOME_DONE);
        assert_int_equal(outcome_of(store, by(ANN, CHANGE_NOTIFY_PUT, MANY + i, STR("\3\1"))),
                         i < NOTIFY_LEVELS_MAX ? OUTCOME_DONE : OUTCOME_FULL);
        if (i > BLOCKS_MAX) continue;
        assert_int_equal(outcome_of(store, by(ANN, CHANGE_BLOCK_ADD, MANY + i, STR(""))),
                         i < BLOCKS_MAX ? OUTCOME_DONE : OUTCOME_FULL);
    }
    assert_int_equal(outcome_of(store, by(ANN, CHANGE_NOTIFY_PUT, MANY, STR("\1\1"))), OUTCOME_DONE);
    store_rollback(store);
}

#define SPLIT(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void) {
    const struct CMUnitTest tests[] = {
        SPLIT(a_block_on_either_side_survives_the_merge),
        SPLIT(an_opt_out_of_emails_survives_the_merge),
        SPLIT(a_default_level_is_merged_unless_the_cluster_has_set_it),
        SPLIT(the_default_none_is_merged),
        SPLIT(a_topic_is_merged_unless_the_cluster_has_changed_it_and_a_level_is_not),
        SPLIT(an_avatar_is_merged_unless_the_cluster_has_changed_it),
        SPLIT(the_removal_of_an_avatar_is_merged_and_a_lost_image_is_not),
        SPLIT(nothing_is_proposed_for_a_room_or_an_account_that_the_cluster_has_deleted),
        SPLIT(an_erasure_is_merged_unless_the_account_has_returned),
        SPLIT(deleting_a_group_or_an_account_removes_its_rows),
        SPLIT(blocks_and_levels_stop_at_their_limits),
    };
    return cmocka_run_group_tests_name("merge of preferences", tests, NULL, NULL);
}
