// Merging the room messages of an abandoned database into the cluster's.
#include "cluster/merge/merge_messages.h"

#include "../store/user_room_changes.h"
#include "message_sides.h"
#include "store/directory/erasure.h"
#include "store/messages/history_import.h"
#include "wire/group_mentions.h"

static void the_messages_of_both_sides_are_ordered_by_time(void **state) {
    uint64_t count;
    (void)state;
    post(cluster, TEAM, ANN, "shared");
    split();
    post(alone, TEAM, ANN, "a1");
    post(cluster, TEAM, BOB, "c1");
    post(alone, TEAM, BOB, "a2");
    post(cluster, TEAM, BOB, "c2");
    assert_int_equal(message_merge_count(sides.before, sides.scratch.directory, &count, NULL), 0);
    assert_int_equal(count, 2);
    assert_int_equal(merge().messages, 2);
    assert_reads(ANN, TEAM, "shared a1 c1 a2 c2 ");
    assert_int_equal(access(sides.before, F_OK), -1);
}

static void a_deletion_on_either_side_wins_and_so_does_the_later_edit(void **state) {
    uint64_t ids[4];
    (void)state;
    for (size_t i = 0; i < 4; i++) ids[i] = post(cluster, TEAM, ANN, "original");
    split();
    alter(alone, CHANGE_ERASE, ids[0], "ann");
    alter(cluster, CHANGE_EDIT, ids[0], "deleted-elsewhere");
    alter(cluster, CHANGE_ERASE, ids[1], "ann");
    alter(alone, CHANGE_EDIT, ids[1], "deleted-elsewhere");
    alter(alone, CHANGE_EDIT, ids[2], "earlier");
    alter(cluster, CHANGE_EDIT, ids[2], "later2");
    alter(cluster, CHANGE_EDIT, ids[3], "earlier");
    alter(alone, CHANGE_EDIT, ids[3], "later3");
    alter(alone, CHANGE_ERASE, post(alone, TEAM, ANN, "regretted"), "ann");
    alter(alone, CHANGE_EDIT, post(alone, TEAM, ANN, "typo"), "fixed");
    merge();
    assert_reads(BOB, TEAM, "later2 later3 fixed ");
}

static void erase_author(struct store *store, unsigned author) {
    struct change change = message_change(CHANGE_ERASE, author, "");
    change.machine = true;
    change.message.scope = ERASE_AUTHOR;
    apply(store, change);
}

// The text is also the idempotency key. Root 0 stands for no thread.
static uint64_t reply(struct store *store, uint64_t root, const char *text) {
    struct change change = message_change(CHANGE_MESSAGE, ANN, text);
    change.message.room.uuid = uuid_of(TEAM);
    message_change_set_thread(&change, root);
    message_change_set_key(&change, change.value);
    apply(store, change);
    return (uint64_t)now_us;
}

static void replies_follow_their_root_to_its_id_in_the_cluster(void **state) {
    struct merger_sum sum;
    (void)state;
    uint64_t old = reply(cluster, 0, "old"), deleted = reply(cluster, 0, "deleted");
    split();
    uint64_t taken = post(cluster, TEAM, BOB, "unrelated");
    now_us -= 1500;
    reply(alone, reply(alone, 0, "moved"), "a");
    reply(alone, reply(alone, 0, "retried"), "b");
    uint64_t retried = reply(cluster, 0, "retried");
    reply(alone, old, "c");
    reply(cluster, old, "d");
    alter(cluster, CHANGE_ERASE, deleted, "ann");
    reply(alone, deleted, "e");
    rejoin();
    assert_int_equal(attempt_merge(2, &sum), -1);
    assert_int_equal(attempt_merge(UINT32_MAX, &sum), 0);
    assert_thread(BOB, TEAM, taken, "unrelated ");
    assert_thread(BOB, TEAM, taken + 1, "moved a ");
    assert_thread(BOB, TEAM, retried, "b retried ");
    assert_thread(BOB, TEAM, old, "old c d ");
    assert_thread(BOB, TEAM, deleted, "e ");
}

static void replies_to_a_removed_root_never_join_another_message(void **state) {
    (void)state;
    split();
    uint64_t taken = reply(cluster, 0, "unrelated");
    now_us -= 1500;
    reply(alone, post(alone, TEAM, BOB, "removed"), "a");
    uint64_t removed = post(alone, TEAM, BOB, "removed");
    reply(alone, removed, "b");
    erase_author(alone, BOB);
    merge();
    assert_reads(ANN, TEAM, "unrelated a b ");
    assert_thread(ANN, TEAM, taken, "unrelated ");
    assert_thread(ANN, TEAM, removed, "b ");
}

static void bulk_deletions_of_both_sides_apply(void **state) {
    (void)state;
    post(cluster, TEAM, ANN, "ann-before");
    post(cluster, TEAM, BOB, "bob-before");
    split();
    erase_author(alone, ANN);
    erase_author(cluster, BOB);
    post(alone, TEAM, BOB, "bob-after");
    post(cluster, TEAM, ANN, "ann-after");
    merge();
    assert_reads(ANN, TEAM, "bob-after ann-after ");
}

static void write_to(struct store *store, unsigned recipient, unsigned author) {
    struct change change = message_change(CHANGE_MESSAGE, author, "direct");
    change.message.room = (struct room_ref){.uuid = uuid_of(recipient), .direct = true};
    apply(store, change);
}

static void erase_user(struct store *store, unsigned account, bool conversations) {
    struct change change = change_of(CHANGE_USER_ERASE, account);
    change.at_ms = (now_us += 1500) / 1000;
    change.machine = true;
    change.extension.erases_conversations = conversations;
    apply(store, change);
}

static int64_t received_by(unsigned account) {
    const struct uuid user = uuid_of(account);
    struct erasure_received received;
    assert_int_equal(store_erasure_received(cluster, &user, &received, NULL), 0);
    return received.messages;
}

static bool refuse_deletion(const struct message_change *erase, void *context) {
    (void)context;
    fail_msg("a bulk deletion with scope %d was listed", (int)erase->scope);
    return false;
}

static void conversations_that_either_side_erased_stay_erased(void **state) {
    (void)state;
    for (unsigned user = CAT; user <= EVE; user++) write_to(cluster, user, ANN);
    split();
    write_to(alone, DAN, ANN);
    erase_user(cluster, DAN, true);
    erase_user(alone, CAT, true);
    erase_user(alone, EVE, false);
    write_to(cluster, CAT, BOB);
    // A direct room has no UUID, so its clearing would be listed as a purge of all messages without a known author.
    assert_int_equal(store_bulk_deletions(alone, 0, refuse_deletion, NULL, NULL), 0);
    merge();
    assert_int_equal(received_by(CAT), 0);
    assert_int_equal(received_by(DAN), 0);
    assert_int_equal(received_by(EVE), 1);
}

static void an_expiry_date_is_retried_after_the_demotion_in_the_same_page(void **state) {
    struct change role = change_of(CHANGE_MODIFY, CAT), date = role, name = change_calling(CAT, "Kate");
    struct account account;
    (void)state;
    role.sets = CHANGE_SETS_ADMIN;
    role.is_admin = role.machine = date.machine = name.machine = true;
    date.extension = (struct change_extension){.sets_expiry = true, .expires_ms = 5};
    struct change other_admin = role;
    other_admin.uuid = uuid_of(DAN);
    apply(cluster, other_admin);
    apply(cluster, role);
    split();
    role.is_admin = false;
    apply(alone, role);
    apply(alone, date);
    apply(alone, name);
    apply(cluster, name);
    merge();
    assert_int_equal(store_find(cluster, "cat", &account, NULL, NULL), 1);
    assert_int_equal(account.expires_ms, 5);
}

static void members_read_only_what_they_could_read_on_the_side_that_accepted_it(void **state) {
    (void)state;
    split();
    apply(alone, group_change(CHANGE_GROUP_ADD, CLUB, 0, (struct room_options){0}));
    apply(alone, joining(CLUB, ANN));
    post(alone, CLUB, ANN, "founded");
    apply(alone, joining(CLUB, CAT));
    post(alone, CLUB, CAT, "joined");
    post(alone, TEAM, ANN, "private");
    apply(cluster, joining(TEAM, DAN));
    merge();
    apply(cluster, joining(CLUB, EVE));
    assert_reads(ANN, CLUB, "founded joined ");
    assert_reads(CAT, CLUB, "joined ");
    assert_reads(EVE, CLUB, "");
    assert_reads(BOB, TEAM, "private ");
    assert_reads(DAN, TEAM, "");
}

static void set_disabled(struct store *store, unsigned account, bool disabled) {
    struct change change = change_of(CHANGE_MODIFY, account);
    change.sets = CHANGE_SETS_DISABLED;
    change.disabled = disabled;
    change.machine = true;
    change.revised = !disabled;
    apply(store, change);
}

static void suspensions_on_either_side_hide_no_merged_message(void **state) {
    (void)state;
    split();
    apply(alone, joining(TEAM, CAT));
    apply(alone, joining(TEAM, DAN));
    post(alone, TEAM, ANN, "first");
    set_disabled(alone, CAT, true);
    post(alone, TEAM, ANN, "second");
    set_disabled(cluster, BOB, true);
    set_disabled(cluster, BOB, false);
    merge();
    set_disabled(cluster, CAT, false);
    assert_reads(BOB, TEAM, "first second ");
    assert_reads(CAT, TEAM, "first second ");
    assert_reads(DAN, TEAM, "first second ");
}

static void messages_that_the_cluster_has_expired_do_not_come_back(void **state) {
    (void)state;
    apply(cluster, group_change(CHANGE_GROUP_MODIFY, TEAM, ROOM_SETS_MAX_AGE,
                                (struct room_options){.max_age_ms = 600000}));
    post(cluster, TEAM, ANN, "old");
    split();
    assert_int_equal(store_begin(cluster, NULL), 0);
    assert_int_equal(store_tick(cluster, 3600000, NULL), 0);
    assert_int_equal(store_commit(cluster, NULL), 0);
    now_us = clock_wall_us();
    post(alone, TEAM, ANN, "recent");
    merge();
    assert_reads(ANN, TEAM, "recent ");
}

// Imports one old message into the cluster's database, and returns its ID.
static uint64_t import_history(void) {
    struct history_import import;
    struct answer answer;
    struct change change = {
        .kind = CHANGE_IMPORT,
        .message = {.room.uuid = uuid_of(TEAM), .author = uuid_of(ANN), .sent_us = 1000000},
        .value = STR("old")};
    store_close(cluster);
    assert_int_equal(history_import_open(&import, sides.scratch.directory, now_us += 1500, NULL), 0);
    assert_int_equal(history_import_message(&import, &change, &answer, NULL), OUTCOME_DONE);
    assert_int_equal(history_import_commit(&import, NULL), 0);
    history_import_close(&import);
    cluster = sides.now = store_open_writer(sides.scratch.directory, NULL);
    assert_non_null(cluster);
    return answer.message;
}

static void an_imported_history_is_shared_and_its_edits_are_merged(void **state) {
    uint64_t missing;
    (void)state;
    apply(cluster, group_change(CHANGE_GROUP_MODIFY, TEAM, ROOM_SETS_MAX_AGE,
                                (struct room_options){.max_age_ms = 86400000}));
    uint64_t old = import_history();
    split();
    alter(alone, CHANGE_EDIT, old, "edited");
    post(alone, TEAM, BOB, "new");
    assert_int_equal(message_merge_count(sides.before, sides.scratch.directory, &missing, NULL), 0);
    assert_int_equal(missing, 2);
    merge();
    assert_reads(ANN, TEAM, "edited new ");
}

static void an_interrupted_merge_continues_without_duplicates(void **state) {
    struct merger_sum sum;
    struct history_state history;
    (void)state;
    post(cluster, TEAM, ANN, "shared");
    split();
    assert_int_equal(store_begin(alone, NULL), 0);
    for (unsigned i = 0; i < 2500; i++) {
        struct answer answer;
        struct change change = message_change(CHANGE_MESSAGE, ANN, "the same text");
        change.message.room.uuid = uuid_of(TEAM);
        assert_int_equal(store_apply(alone, &change, &answer, NULL), OUTCOME_DONE);
    }
    assert_int_equal(store_commit(alone, NULL), 0);
    rejoin();
    assert_int_equal(attempt_merge(300, &sum), -1);
    assert_int_equal(attempt_merge(UINT32_MAX, &sum), 0);
    assert_int_equal(sum.messages, 2200);
    assert_int_equal(store_history_state(cluster, &history, NULL), 0);
    assert_int_equal(history.rows, 2501);
}

static void set_moderator(struct store *store, unsigned account, bool moderator) {
    struct change change = joining(TEAM, account);
    change.room = (struct room_change){.sets = ROOM_SETS_MODERATOR, .moderator = moderator};
    apply(store, change);
}

static void room_options_and_dismissals_are_merged_but_appointments_are_conflicts(void **state) {
    const struct uuid team = uuid_of(TEAM), accounts[] = {uuid_of(ANN), uuid_of(BOB)};
    struct membership membership;
    struct group group;
    (void)state;
    set_moderator(cluster, ANN, true);
    split();
    set_moderator(alone, ANN, false);
    set_moderator(alone, BOB, true);
    apply(alone, group_change(CHANGE_GROUP_MODIFY, TEAM, ROOM_SETS_HISTORY,
                              (struct room_options){.live_only = true}));
    assert_int_equal(merge().left, 1);
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(store_membership(cluster, &team, &accounts[i], &membership, NULL), 1);
        assert_false(membership.moderator);
    }
    assert_int_equal(store_group(cluster, &team, &group, NULL), 1);
    assert_true(group.room.live_only);
}

static bool can_read(unsigned account, unsigned room) {
    struct uuid reader = uuid_of(account);
    struct room_ref ref = {.uuid = uuid_of(room)};
    return store_room_view(cluster, &reader, &ref, &(struct room_view){0}, NULL) == 1;
}

static void users_who_joined_a_room_that_the_other_side_made_private_leave_it_first(void **state) {
    enum { CROWD = 100, CROWD_END = 400 }; // They fill more than one page of the merge.
    struct merger_sum sum;
    (void)state;
    apply(cluster, creating_room(ANN, CHAT, "chat", false));
    apply(cluster, creating_room(ANN, PLOT, "plot", false));
    apply(cluster, joining_room(PLOT, BOB));
    split();
    apply(alone, joining_room(PLOT, DAN));
    apply(alone, flagging_room(PLOT, USER_ROOM_SETS_PRIVATE));
    post(alone, PLOT, ANN, "secret");
    assert_int_equal(store_begin(cluster, NULL), 0);
    for (unsigned account = CROWD; account < CROWD_END; account++) {
        char login[16];
        (void)snprintf(login, sizeof login, "user%u", account);
        struct change changes[] = {change_creating(login, account), joining_room(PLOT, account)};
        for (size_t i = 0; i < 2; i++)
            assert_int_equal(store_apply(cluster, &changes[i], &(struct answer){0}, NULL), OUTCOME_DONE);
    }
    assert_int_equal(store_commit(cluster, NULL), 0);
    apply(cluster, joining_room(PLOT, DAN));
    apply(cluster, joining_room(PLOT, CAT));
    apply(cluster, joining_room(CHAT, CAT));
    rejoin();
    assert_int_equal(attempt_merge(0, &sum), -1);
    assert_false(can_read(CAT, PLOT));
    for (unsigned account = CROWD; account < CROWD_END; account++) assert_false(can_read(account, PLOT));

    // A user whom a member adds to the private room stays, also if the merge starts again.
    apply(cluster, about_member(CHANGE_ROOM_MEMBER_SET, BOB, PLOT, EVE));
    assert_int_equal(attempt_merge(UINT32_MAX, &sum), 0);
    assert_reads(BOB, PLOT, "secret ");
    assert_true(can_read(DAN, PLOT) && can_read(EVE, PLOT) && can_read(CAT, CHAT));
}

static void a_room_becomes_private_although_the_cluster_refuses_the_rest_of_that_change(void **state) {
    (void)state;
    apply(cluster, creating_room(ANN, PLOT, "plot", false));
    for (unsigned i = 0; i < FORMER_ROOM_NAMES_MAX; i++)
        apply(cluster, renaming_room(PLOT, (char[]){(char)('a' + i), '\0'}));
    split();
    apply(alone, changing_room(CHANGE_ROOM_NAME_RELEASE, 0, 0, 0, named("plot")));
    apply(alone, renaming_room(PLOT, "one too many"));
    apply(alone, flagging_room(PLOT, USER_ROOM_SETS_PRIVATE));
    post(alone, PLOT, ANN, "secret");
    apply(cluster, joining_room(PLOT, CAT));
    struct merger_sum sum = merge();
    assert_true(sum.left == 1 && sum.messages == 1);
    struct change joins = joining_room(PLOT, CAT);
    assert_int_equal(try_apply(cluster, &joins), OUTCOME_ABSENT);
}

static bool copy_group(const struct stored_message *message, void *mention) {
    struct str groups = message->groups;
    return group_mention_next(&groups, mention);
}

static void a_merged_message_keeps_the_groups_that_it_mentions(void **state) {
    struct group_mention mention = {uuid_of(TEAM), "team"}, merged = {0};
    struct change change = message_change(CHANGE_MESSAGE, ANN, "@team");
    struct buf groups = {0};
    (void)state;
    split();
    assert_int_equal(group_mention_append(&groups, &mention), 0);
    change.message.room.uuid = uuid_of(TEAM);
    change.extension.groups = buf_str(&groups);
    batch_choose_rules(&change, true);
    apply(alone, change);
    buf_free(&groups);
    assert_int_equal(merge().messages, 1);
    assert_int_equal(store_message(cluster, STR(MESSAGE_ORIGIN), (uint64_t)now_us, copy_group, &merged, NULL),
                     1);
    assert_memory_equal(&merged, &mention, sizeof mention);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(the_messages_of_both_sides_are_ordered_by_time),
        TEST(a_deletion_on_either_side_wins_and_so_does_the_later_edit),
        TEST(a_merged_message_keeps_the_groups_that_it_mentions),
        TEST(replies_follow_their_root_to_its_id_in_the_cluster),
        TEST(replies_to_a_removed_root_never_join_another_message),
        TEST(bulk_deletions_of_both_sides_apply),
        TEST(conversations_that_either_side_erased_stay_erased),
        TEST(an_expiry_date_is_retried_after_the_demotion_in_the_same_page),
        TEST(members_read_only_what_they_could_read_on_the_side_that_accepted_it),
        TEST(suspensions_on_either_side_hide_no_merged_message),
        TEST(messages_that_the_cluster_has_expired_do_not_come_back),
        TEST(an_imported_history_is_shared_and_its_edits_are_merged),
        TEST(an_interrupted_merge_continues_without_duplicates),
        TEST(room_options_and_dismissals_are_merged_but_appointments_are_conflicts),
        TEST(users_who_joined_a_room_that_the_other_side_made_private_leave_it_first),
        TEST(a_room_becomes_private_although_the_cluster_refuses_the_rest_of_that_change),
    };
    assert_int_equal(secret_init(NULL), 0);
    return cmocka_run_group_tests_name("merging room messages", tests, NULL, NULL);
}
