// Posting, editing, deleting and reading room messages, and the permissions for each.
#include "chat.h"
#include "store/backup/image.h"
#include "store/journal.h"

#define ROOM group_room(CLASS)

static void ids_follow_the_clock_but_never_go_back(void **state) {
    struct store *store = store_of(state);
    struct change change = posting(ANN, ROOM, "x", "");
    uint64_t clock = clock_of(store);
    assert_int_equal(done(store, change), NOW_US);
    assert_int_equal(done(store, change), NOW_US + 1);
    change.message.now_us = 5;
    assert_int_equal(done(store, change), NOW_US + 2);
    change.message.now_us = UINT64_MAX;
    assert_int_equal(done(store, change), UINT64_C(1) << 52);
    assert_int_equal(done(store, change), (UINT64_C(1) << 52) + 1);
    change.revised = true;
    assert_int_equal(done(store, change), MESSAGE_ID_MAX / 4 * 3);
    assert_int_equal(clock_of(store), clock);
    assert_int_equal(meta_of(store).requests, 0);
}

static void a_key_is_checked_before_permissions_and_belongs_to_its_author(void **state) {
    struct store *store = store_of(state);
    uint64_t id = done(store, posting(ANN, ROOM, "one", "k"));
    expect(store, posting(ANN, ROOM, "two", "k"), OUTCOME_KEY_REUSED);
    expect(store, posting(ANN, general_room(), "one", "k"), OUTCOME_KEY_REUSED);
    done(store, posting(BOB, ROOM, "two", "k"));
    done(store, erasing(ANN, id));
    done(store, disabling(ANN, true));
    assert_int_equal(expect(store, posting(ANN, ROOM, "one", "k"), OUTCOME_REPEATED), id);
    expect(store, posting(ANN, ROOM, "one", "other"), OUTCOME_CREDENTIAL);
    assert_history(store, BOB, ROOM, "two ");
}

static void posting_needs_credentials_membership_and_the_right_to_speak(void **state) {
    struct store *store = store_of(state);
    struct change stale = posting(ANN, ROOM, "x", ""), read_only = change_of(CHANGE_GROUP_MODIFY, CLASS);
    stale.credential = 1;
    done(store, stale);
    stale.credential = 2;
    expect(store, stale, OUTCOME_CREDENTIAL);
    expect(store, posting(CEM, ROOM, "x", ""), OUTCOME_ABSENT);
    expect(store, posting(ANN, group_room(CHOIR), "x", ""), OUTCOME_ABSENT);
    done(store, muting(ROOM, BOB));
    expect(store, posting(BOB, ROOM, "x", ""), OUTCOME_MUTED);
    done(store, joining(ROOM, BOB));

    read_only.sets = CHANGE_SETS_SPEAKERS;
    read_only.speakers = uuid_of(CHOIR);
    done(store, read_only);
    expect(store, posting(ANN, ROOM, "x", ""), OUTCOME_MUTED);
    done(store, promoting(ROOM, ANN));
    post(store, ANN, ROOM, "moderator");
    add_group(store, CHOIR, "choir");
    done(store, joining(group_room(CHOIR), BOB));
    post(store, BOB, ROOM, "speaker");
    set_options(store, CLASS, ROOM_SETS_HISTORY, (struct room_options){.live_only = true});
    expect(store, posting(BOB, ROOM, "x", ""), OUTCOME_LIVE_ONLY);
    assert_history(store, ANN, ROOM, "x moderator speaker ");
}

static struct change posting_as(unsigned token, unsigned author, struct room_ref room) {
    struct change change = posting(author, room, "bot", "");
    change.admin = change_token(CHANGE_TOKEN_ADD, token).uuid;
    return change;
}

static void a_backend_posts_only_for_the_accounts_of_its_token(void **state) {
    struct store *store = store_of(state);
    struct change scoped = change_token(CHANGE_TOKEN_ADD, 1);
    add_group(store, CHOIR, "bots");
    done(store, joining(group_room(CHOIR), DAN));
    scoped.signin.act_for = uuid_of(CHOIR);
    done(store, scoped);
    done(store, change_token(CHANGE_TOKEN_ADD, 2));
    done(store, posting_as(1, DAN, ROOM));
    expect(store, posting_as(1, ANN, ROOM), OUTCOME_FORBIDDEN);
    expect(store, posting_as(1, DAN, direct_room(ANN)), OUTCOME_FORBIDDEN);
    expect(store, posting_as(2, DAN, ROOM), OUTCOME_FORBIDDEN);
    expect(store, posting_as(3, DAN, ROOM), OUTCOME_CREDENTIAL);
    assert_history(store, ANN, ROOM, "bot ");
}

static void a_revised_reenabling_keeps_the_start_that_an_earlier_one_has_set(void **state) {
    struct store *store = store_of(state);
    struct change revised = disabling(BOB, false);
    revised.revised = true;
    post(store, ANN, ROOM, "hidden");
    done(store, disabling(BOB, true));
    done(store, disabling(BOB, false));
    post(store, ANN, ROOM, "before");
    done(store, disabling(BOB, true));
    post(store, ANN, ROOM, "meanwhile");
    done(store, revised);
    assert_history(store, BOB, ROOM, "before meanwhile ");
}

static void newcomers_and_reenabled_members_see_the_past_only_if_the_room_shows_it(void **state) {
    struct store *store = store_of(state);
    struct room_view view;
    uint64_t first = post(store, ANN, ROOM, "old");
    assert_int_equal(find_view(store, CEM, ROOM, &view), 0);
    done(store, joining(ROOM, CEM));
    done(store, disabling(BOB, true));
    assert_int_equal(find_view(store, BOB, ROOM, &view), 0);
    uint64_t second = post(store, ANN, ROOM, "middle");
    done(store, disabling(BOB, false));
    post(store, ANN, ROOM, "new");
    done(store, muting(ROOM, CEM)); // This does not count as joining again.
    assert_history(store, CEM, ROOM, "middle new ");
    assert_history(store, BOB, ROOM, "new ");
    assert_int_equal(view_of(store, CEM, ROOM).floor, first);
    assert_int_equal(view_of(store, BOB, ROOM).floor, second);

    // The notice of an edit has a new ID, and must not show the old message to a newcomer.
    done(store, editing(ANN, first, "edited"));
    struct message_query query = {.kinds = MESSAGES_LIVE, .scan_max = 100};
    struct buf text = {0};
    view = view_of(store, CEM, ROOM);
    assert_int_equal(store_messages_in(store, &view, 1, &query, append_body, &text, NULL), 2);
    assert_text(&text, "middle new ");
    set_options(store, CLASS, ROOM_SETS_PAST, (struct room_options){.past_all = true});
    assert_history(store, CEM, ROOM, "edited middle new ");
}

static void edits_and_deletions_overwrite_the_text_and_append_a_notice(void **state) {
    struct store *store = store_of(state);
    int64_t left;
    uint64_t id = post(store, ANN, ROOM, "secret"), last = post(store, BOB, ROOM, "reply");
    expect(store, editing(BOB, id, "forged"), OUTCOME_ABSENT);
    expect(store, erasing(BOB, id), OUTCOME_ABSENT);
    assert_int_equal(done(store, editing(ANN, id, "secret2")), id);
    expect(store, editing(ANN, last + 1, "notice"), OUTCOME_ABSENT);
    assert_live(store, last, "edit:secret2 ");
    assert_history(store, BOB, ROOM, "secret2 reply ");
    done(store, muting(ROOM, ANN));
    expect(store, editing(ANN, id, "muted"), OUTCOME_MUTED);
    done(store, erasing(ANN, id));
    expect(store, erasing(ANN, id), OUTCOME_ABSENT);
    assert_live(store, 0, "reply gone:deleter ");
    assert_int_equal(store_ask(store,
                               "SELECT count(*) FROM messages WHERE instr(body, CAST('secret' AS BLOB))",
                               &left, NULL),
                     0);
    assert_int_equal(left, 0);
}

static struct change muting_by(unsigned moderator, struct room_ref room, unsigned account) {
    struct change change = muting(room, account);
    change.machine = false;
    change.room = (struct room_change){.sets = ROOM_BY_MODERATOR, .actor = uuid_of(moderator)};
    return change;
}

static void a_moderator_deletes_and_mutes_only_in_that_room(void **state) {
    struct store *store = store_of(state);
    uint64_t here = post(store, BOB, ROOM, "here"), there = post(store, BOB, general_room(), "there");
    expect(store, muting_by(ANN, ROOM, BOB), OUTCOME_FORBIDDEN);
    done(store, promoting(ROOM, ANN));
    done(store, joining(ROOM, ANN)); // A change that does not mention the flag keeps it.
    expect(store, erasing(ANN, there), OUTCOME_ABSENT);
    expect(store, editing(ANN, here, "forged"), OUTCOME_ABSENT);
    done(store, erasing(ANN, here));
    expect(store, muting_by(ANN, ROOM, CEM), OUTCOME_ABSENT);
    expect(store, muting_by(ANN, general_room(), BOB), OUTCOME_FORBIDDEN);
    done(store, muting_by(ANN, ROOM, BOB));
    assert_true(view_of(store, BOB, ROOM).muted);
    done(store, promoting(ROOM, BOB));
    expect(store, muting_by(ANN, ROOM, BOB), OUTCOME_FORBIDDEN);
}

static bool count_group(const struct group *group, const struct membership *membership, void *context) {
    (void)group, (void)membership, (void)context;
    return true;
}

static void general_has_every_enabled_account_and_is_no_group(void **state) {
    struct store *store = store_of(state);
    struct room_view view;
    struct room_ref named;
    struct uuid cem = uuid_of(CEM);
    post(store, CEM, general_room(), "hello");
    done(store, change_creating("eve", 5));
    assert_history(store, 5, general_room(), "hello ");
    done(store, muting(general_room(), CEM));
    expect(store, posting(CEM, general_room(), "x", ""), OUTCOME_MUTED);
    assert_int_equal(store_groups_of(store, &cem, 0, 10, count_group, NULL, NULL), 0);
    assert_int_equal(store_room_named(store, STR("@General"), &named, NULL), 1);
    assert_true(room_is_general(&named.uuid));
    add_group(store, CHOIR, GENERAL_ALIAS); // Only an earlier release accepts this name.
    assert_int_equal(store_room_named(store, STR(GENERAL_ALIAS), &named, NULL), 1);
    assert_false(room_is_general(&named.uuid));
    set(store, "herald.general", "off\n");
    assert_int_equal(find_view(store, ANN, general_room(), &view), 0);
    expect(store, posting(ANN, general_room(), "x", ""), OUTCOME_ABSENT);
    set(store, "herald.general", "perhaps");
    assert_history(store, ANN, general_room(), "hello ");
}

static void direct_messages_follow_the_setting_and_outlive_an_account(void **state) {
    struct store *store = store_of(state);
    post(store, ANN, direct_room(CEM), "hi");
    post(store, CEM, direct_room(ANN), "hello");
    assert_history(store, ANN, direct_room(CEM), "hi hello ");
    assert_history(store, BOB, direct_room(CEM), "");
    expect(store, posting(ANN, direct_room(99), "x", ""), OUTCOME_ABSENT);
    done(store, muting(general_room(), ANN)); // Rows in General must not count as a shared group.
    done(store, muting(general_room(), CEM));
    set(store, "herald.direct", "shared");
    expect(store, posting(ANN, direct_room(CEM), "x", ""), OUTCOME_ABSENT);
    post(store, ANN, direct_room(BOB), "classmate");
    set(store, "herald.direct", "off");
    expect(store, posting(ANN, direct_room(BOB), "x", ""), OUTCOME_ABSENT);
    set(store, "herald.direct", "anyone");
    done(store, change_of(CHANGE_DELETE, CEM));
    done(store, change_creating("cem", 5));
    assert_history(store, ANN, direct_room(CEM), "hi hello ");
    assert_string_equal(view_of(store, ANN, direct_room(CEM)).name, "");
    assert_history(store, 5, direct_room(ANN), "");
}

static void an_account_can_start_only_so_many_conversations(void **state) {
    struct store *store = store_of(state);
    assert_int_equal(
        store_exec(store,
                   "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 10000) "
                   "INSERT INTO rooms (id, a, b) SELECT -i, uuid, randomblob(16) FROM n, accounts WHERE "
                   "login = 'ann'",
                   NULL),
        0);
    assert_int_equal(apply_to(store, (struct change[]){posting(ANN, direct_room(BOB), "x", "")}, NULL),
                     OUTCOME_FULL);
    assert_int_equal(apply_to(store, (struct change[]){posting(BOB, direct_room(ANN), "x", "")}, NULL),
                     OUTCOME_DONE);
    assert_int_equal(apply_to(store, (struct change[]){posting(ANN, direct_room(BOB), "x", "")}, NULL),
                     OUTCOME_DONE);
}

static void a_query_merges_the_rooms_of_one_account(void **state) {
    struct store *store = store_of(state);
    struct uuid ann = uuid_of(ANN);
    struct buf text = {0};
    post(store, BOB, ROOM, "1");
    post(store, BOB, general_room(), "2");
    post(store, BOB, direct_room(CEM), "private");
    post(store, BOB, direct_room(ANN), "3");
    post(store, BOB, ROOM, "4");
    uint64_t last = post(store, CEM, direct_room(BOB), "private");
    struct message_query back = {
        .position = MESSAGE_ID_MAX, .backward = true, .kinds = MESSAGES_HISTORY, .scan_max = 3};
    assert_int_equal(messages_of(store, &ann, ROOMS_ALL, &back, append_body, &text, NULL), 3);
    assert_false(back.finished);
    assert_int_equal(messages_of(store, &ann, ROOMS_ALL, &back, append_body, &text, NULL), 1);
    assert_true(back.finished);
    assert_text(&text, "4 3 2 1 ");
    struct message_query forward = {.kinds = MESSAGES_LIVE, .scan_max = 10};
    assert_int_equal(messages_of(store, &ann, ROOMS_GROUPS, &forward, append_body, &text, NULL), 2);
    assert_text(&text, "1 4 ");
    assert_int_equal(forward.position, last);
}

static void mark(struct store *store, unsigned account, struct room_ref room, uint64_t id) {
    struct buf value = {0};
    struct change change;
    message_change_init(&change, CHANGE_READ, NOW_US);
    assert_int_equal(read_marker_append(&value, &(struct read_marker){uuid_of(account), room, id}), 0);
    change.value = buf_str(&value);
    done(store, change);
    buf_free(&value);
}

static struct room_unread unread_of(struct store *store, unsigned reader) {
    struct room_view view = view_of(store, reader, ROOM);
    struct uuid account = uuid_of(reader);
    struct room_unread unread;
    assert_int_equal(store_unread(store, &account, &view, &unread, NULL), 0);
    return unread;
}

static void markers_only_advance_and_unread_counts_skip_own_and_deleted_messages(void **state) {
    struct store *store = store_of(state);
    uint64_t first = post(store, BOB, ROOM, "1"), second = post(store, BOB, ROOM, "2");
    uint64_t own = post(store, ANN, ROOM, "own");
    done(store, erasing(BOB, post(store, BOB, ROOM, "deleted")));
    assert_int_equal(unread_of(store, ANN).unread, 2);
    assert_int_equal(unread_of(store, ANN).last, own);
    mark(store, ANN, ROOM, second);
    mark(store, ANN, ROOM, first);
    mark(store, CEM, ROOM, first); // CEM is not a member.
    assert_int_equal(history_of(store).markers, 1);
    assert_int_equal(unread_of(store, ANN).read, second);
    assert_int_equal(unread_of(store, ANN).unread, 0);
    mark(store, ANN, ROOM, UINT64_MAX);
    flood(store, BOB, ROOM, "x", UNREAD_MAX + 20);
    assert_int_equal(unread_of(store, ANN).unread, UNREAD_MAX);
}

static void an_added_member_has_read_all_earlier_messages_but_the_newest(void **state) {
    struct store *store = store_of(state);
    set_options(store, CLASS, ROOM_SETS_PAST, (struct room_options){.past_all = true});
    uint64_t first = post(store, BOB, ROOM, "first");
    flood(store, BOB, ROOM, "x", 150);
    uint64_t newest = post(store, BOB, ROOM, "newest");
    done(store, erasing(BOB, post(store, BOB, ROOM, "deleted")));
    done(store, joining(ROOM, CEM));
    assert_int_equal(unread_of(store, CEM).unread, 1);
    post(store, BOB, ROOM, "later");

    // These two rows follow the later message, but have a revision from before the joining.
    done(store, editing(BOB, first, "edited"));
    struct change import = posting(BOB, ROOM, "merged", "");
    import.kind = CHANGE_IMPORT;
    done(store, import);
    assert_int_equal(unread_of(store, CEM).unread, 3);

    done(store, muting(ROOM, CEM));
    flood(store, BOB, ROOM, "x", UNREAD_SCAN + 1);
    assert_int_equal(unread_of(store, CEM).read, newest - 1);
    mark(store, CEM, ROOM, newest);
    assert_int_equal(unread_of(store, CEM).read, newest);
    assert_int_equal(unread_of(store, ANN).read, 0);
}

static void messages_from_the_ring_buffer_of_an_earlier_release_are_read_for_a_new_member(void **state) {
    struct store *store = store_of(state);
    set_options(store, CLASS, ROOM_SETS_PAST, (struct room_options){.past_all = true});
    for (uint64_t number = 1; number <= 3; number++) {
        struct change import = posting(BOB, ROOM, "old", "");
        import.kind = CHANGE_IMPORT;
        assert_true(message_change_set_name(&import, STR("earlier"), number));
        done(store, import);
    }
    done(store, joining(ROOM, CEM));
    assert_int_equal(unread_of(store, CEM).unread, 1);
}

static uint64_t steps_of(struct store *store, enum statement which) {
    assert_int_equal(statement_prepare(store, which), SQLITE_OK);
    return (uint64_t)sqlite3_stmt_status(store->statements[which], SQLITE_STMTSTATUS_VM_STEP, 1);
}

static uint64_t steps_to_read(struct store *store, unsigned reader) {
    struct room_view view = view_of(store, reader, ROOM);
    struct message_query back = {
        .position = MESSAGE_ID_MAX, .backward = true, .kinds = MESSAGES_HISTORY, .scan_max = 50};
    struct buf text = {0};
    uint64_t steps = 0;
    for (int i = 0; i < STATEMENT_END; i++) (void)steps_of(store, (enum statement)i);
    assert_true(store_messages_in(store, &view, 1, &back, append_body, &text, NULL) >= 0);
    (void)unread_of(store, reader);
    for (int i = 0; i < STATEMENT_END; i++) steps += steps_of(store, (enum statement)i);
    buf_free(&text);
    return steps;
}

static void the_work_for_a_page_and_an_unread_count_does_not_grow_with_the_history(void **state) {
    struct store *store = store_of(state);
    flood(store, BOB, ROOM, "x", UNREAD_SCAN + 1);
    done(store, joining(ROOM, CEM));
    uint64_t member = steps_to_read(store, ANN), author = steps_to_read(store, BOB),
             newcomer = steps_to_read(store, CEM);
    flood(store, BOB, ROOM, "x", 3000);
    flood(store, BOB, general_room(), "x", 3000);
    done(store, joining(ROOM, DAN));
    assert_in_range(steps_to_read(store, ANN), 1, member + 20);
    assert_in_range(steps_to_read(store, BOB), 1, author + 20);
    assert_in_range(steps_to_read(store, DAN), 1, newcomer + 20);
}

static void a_new_generation_remembers_the_last_id(void **state) {
    struct store *store = store_of(state);
    uint64_t first = post(store, ANN, ROOM, "x");
    assert_int_equal(history_of(store).generation_began, 0);
    grow_old(store);
    uint64_t second = post(store, ANN, ROOM, "x");
    assert_int_equal(history_of(store).generation_began, first);
    assert_int_equal(store_begin(store, NULL), 0);
    assert_int_equal(store_journal_begin(store, &(struct store_journal){0}, NULL), 0);
    assert_int_equal(store_commit(store, NULL), 0);
    assert_int_equal(history_of(store).generation_began, second);
}

static bool sample_notices(struct store *store, uint64_t revision, const char *damage) {
    struct secret_digest before, after;
    assert_int_equal(store_begin(store, NULL), 0);
    assert_int_equal(store_journal_on(store, &(struct store_slot){0}, revision, NULL), 0);
    assert_int_equal(store_moment_digest(store, NULL, &before, NULL), 0);
    assert_int_equal(store_exec(store, damage, NULL), 0);
    assert_int_equal(store_moment_digest(store, NULL, &after, NULL), 0);
    store_rollback(store);
    return memcmp(&before, &after, sizeof before) != 0;
}

static void the_periodic_digest_covers_a_sample_that_moves_with_the_revision(void **state) {
    static const char newest[] = "UPDATE messages SET body = x'79' WHERE id = (SELECT max(id) FROM messages)";
    struct store *store = store_of(state);
    flood(store, ANN, ROOM, "x", 20001);
    assert_false(sample_notices(store, 0, newest));
    assert_true(sample_notices(store, 1, newest));
}

static void a_snapshot_carries_the_history(void **state) {
    struct place *place = *state, other;
    char path[128];
    uint64_t id = done(place->store, posting(ANN, ROOM, "kept", "k"));
    place_open(&other);
    assert_int_equal(
        store_image_make(place->scratch.directory, scratch_file(&other.scratch, "image", path), NULL, NULL),
        0);
    assert_int_equal(store_image_take(other.store, path, NULL), 0);
    assert_history(other.store, BOB, ROOM, "kept ");
    assert_int_equal(expect(other.store, posting(ANN, ROOM, "kept", "k"), OUTCOME_REPEATED), id);
    place_close(&other);
}

// Every notice carries the current text, so many small edits and one large one would multiply its size.
static void a_reader_that_is_behind_gets_only_the_latest_edit(void **state) {
    struct store *store = store_of(state);
    uint64_t id = post(store, ANN, group_room(CLASS), "first");
    struct change earlier = editing(ANN, id, "second"), later = editing(ANN, id, "third");
    later.at_ms = earlier.at_ms - 1; // The second node's clock is behind.
    done(store, earlier);
    done(store, later);
    assert_live(store, id, "edit:third ");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        CHAT_TEST(a_reader_that_is_behind_gets_only_the_latest_edit),
        CHAT_TEST(ids_follow_the_clock_but_never_go_back),
        CHAT_TEST(a_key_is_checked_before_permissions_and_belongs_to_its_author),
        CHAT_TEST(posting_needs_credentials_membership_and_the_right_to_speak),
        CHAT_TEST(a_backend_posts_only_for_the_accounts_of_its_token),
        CHAT_TEST(a_revised_reenabling_keeps_the_start_that_an_earlier_one_has_set),
        CHAT_TEST(newcomers_and_reenabled_members_see_the_past_only_if_the_room_shows_it),
        CHAT_TEST(edits_and_deletions_overwrite_the_text_and_append_a_notice),
        CHAT_TEST(a_moderator_deletes_and_mutes_only_in_that_room),
        CHAT_TEST(general_has_every_enabled_account_and_is_no_group),
        CHAT_TEST(direct_messages_follow_the_setting_and_outlive_an_account),
        CHAT_TEST(an_account_can_start_only_so_many_conversations),
        CHAT_TEST(a_query_merges_the_rooms_of_one_account),
        CHAT_TEST(markers_only_advance_and_unread_counts_skip_own_and_deleted_messages),
        CHAT_TEST(an_added_member_has_read_all_earlier_messages_but_the_newest),
        CHAT_TEST(messages_from_the_ring_buffer_of_an_earlier_release_are_read_for_a_new_member),
        CHAT_TEST(the_work_for_a_page_and_an_unread_count_does_not_grow_with_the_history),
        CHAT_TEST(a_new_generation_remembers_the_last_id),
        CHAT_TEST(the_periodic_digest_covers_a_sample_that_moves_with_the_revision),
        CHAT_TEST(a_snapshot_carries_the_history),
    };
    return secret_init(NULL) != 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
