// When uploads are refused for lack of space on a disk or in the replicated log, and when they resume.
#include "../store/file_changes.h"
#include "cluster/members/member_space.h"
#include "store/files/file_volume.h"
#include "wire/value.h"

#define MIB (UINT64_C(1) << 20)
#define GIB (UINT64_C(1) << 30)

static struct err refusal;

static struct file_space with_spare(uint64_t bytes) {
    return (struct file_space){
        .is_known = true, .free = GIB + 3 * (100 * MIB) + bytes, .database = 100 * MIB};
}

static enum err_code check(struct store *store, struct change change, uint64_t spare, uint64_t log_bytes) {
    const struct cluster_space cluster = {"s1", "s2", with_spare(spare)};
    return space_permit_upload(&change, store, &cluster, log_bytes, &refusal) == 0 ? ERR_NONE : refusal.code;
}

// --- the proposer's decisions -----------------------------------------------------------------------------

static void a_new_file_needs_its_size_and_what_unfinished_uploads_have_yet_to_write(void **state) {
    struct store *store = store_of(state);
    assert_int_equal(check(store, announcing(ANN, 1, 1000), 1000, 0), ERR_NONE);
    assert_int_equal(check(store, announcing(ANN, 1, 1001), 1000, 0), ERR_LIMIT);
    assert_non_null(strstr(refusal.text, "node s2 has no disk space"));
    upload(store, BOB, 2, "complete");
    done(store, announcing(BOB, 3, 603));
    done(store, writing(BOB, 3, 0, "abc"));
    assert_int_equal(check(store, announcing(ANN, 1, 400), 1000, 0), ERR_NONE);
    assert_int_equal(check(store, announcing(ANN, 1, 401), 1000, 0), ERR_LIMIT);
    assert_int_equal(check(store, writing(BOB, 3, 3, "def"), 3, 0), ERR_NONE);
    assert_int_equal(check(store, writing(BOB, 3, 3, "def"), 2, 0), ERR_LIMIT);
}

static void the_own_disk_counts_too(void **state) {
    struct store *store = store_of(state);
    struct change huge = announcing(ANN, 1, FILE_SIZE_MAX);
    if (store_file_volume(store).space.free > FILE_SIZE_MAX) {
        print_message("skipped: this disk has space for the largest possible file\n");
        skip();
    }
    assert_int_equal(check(store, huge, 2 * FILE_SIZE_MAX, 0), ERR_LIMIT);
    assert_non_null(strstr(refusal.text, "node s1 has no disk space"));
    assert_int_equal(space_permit_upload(&huge, store, &(struct cluster_space){0}, 0, &refusal), -1);
    assert_non_null(strstr(refusal.text, "the server has no disk space"));
}

static void a_large_log_pauses_uploads_but_not_messages_or_removals(void **state) {
    struct store *store = store_of(state);
    static struct proposal proposal;
    struct proposal *batch = &proposal;
    const char *why;
    assert_int_equal(check(store, writing(ANN, 1, 0, "abc"), GIB, 256 * MIB), ERR_NONE);
    assert_int_equal(check(store, writing(ANN, 1, 0, "abc"), GIB, 256 * MIB + 1), ERR_BUSY);
    assert_non_null(strstr(refusal.text, "256 MiB"));
    assert_int_equal(check(store, writing(ANN, 1, 0, ""), 0, GIB), ERR_NONE);
    proposal.change = posting(ANN, group_room(CLASS), "text", "");
    assert_null(space_take_refused(&batch, store, 384 * MIB, &why));
    proposal.change = file_change(CHANGE_FILE_DELETE, ANN, 1);
    assert_null(space_take_refused(&batch, store, GIB, &why));
}

static void a_full_disk_refuses_a_new_avatar_but_not_a_merged_one(void **state) {
    struct store *store = store_of(state);
    struct change avatar = {.kind = CHANGE_AVATAR_PUT, .value = STR("image")};
    assert_int_equal(check(store, avatar, 0, 0), ERR_LIMIT);
    avatar.machine = true;
    assert_int_equal(check(store, avatar, 0, 0), ERR_NONE);
    assert_int_equal(check(store, avatar, 0, GIB), ERR_BUSY);
}

// --- the nodes' reports -----------------------------------------------------------------------------------

static void add_report(struct roster *roster, unsigned number, struct file_space space) {
    struct parser *parser = parser_open(64u * 1024, 8);
    struct buf report = {0};
    char key[32];
    (void)snprintf(key, sizeof key, "at/%016x", number);
    assert_int_equal(roster_write_report(&(struct roster_member){.space = space}, &report), 0);
    roster_add(roster, parser,
               &(struct etcd_pair){.key = str_of(key), .value = buf_str(&report), .modified = 1});
    assert_false(roster->damaged);
    (void)snprintf(roster->members[roster->count - 1].name, ROSTER_NAME, "s%u", number);
    buf_free(&report);
    parser_close(parser);
}

static void the_online_node_with_the_least_space_counts(void **state) {
    static struct roster roster;
    struct presence presence = {0};
    (void)state;
    add_report(&roster, 1, with_spare(0));
    add_report(&roster, 2, (struct file_space){0}); // Its space is not known yet.
    add_report(&roster, 3, (struct file_space){.is_known = true});
    add_report(&roster, 4, with_spare(5));
    add_report(&roster, 5, (struct file_space){.is_known = true, .free = 2 * GIB});
    presence_hear(&presence, &roster, 10000);
    struct cluster_space space = space_of_cluster(&roster, &presence, roster.members[0].id, 10000);
    assert_string_equal(space.own_name, "s1");
    assert_string_equal(space.other_name, "s3");
    presence_lose(&presence, roster.members[2].id, 10000);
    space = space_of_cluster(&roster, &presence, roster.members[0].id, 10000);
    assert_string_equal(space.other_name, "s4");
    assert_int_equal(file_space_spare(&space.other), 5);
    roster.count = 2;
    assert_false(space_of_cluster(&roster, &presence, roster.members[0].id, 10000).other.is_known);
}

// --- compaction -------------------------------------------------------------------------------------------

// A model of three nodes that upload 12 MiB per second while the log admits that. A revision stands for one MiB.
struct model {
    struct trim trim;
    struct trim_member nodes[3];
    uint64_t revision, compacted, now_ms;
    bool has_stuck_node; // The third node is online, but applies nothing.
};

// Returns for how many of the seconds the uploads were paused.
static unsigned upload_for(struct model *model, unsigned seconds) {
    static const uint64_t keys[3] = {1, 2, 3};
    unsigned paused = 0;
    for (unsigned second = 0; second < seconds; second++) {
        model->now_ms += 1000;
        for (int i = 0; i < 3; i++) {
            model->nodes[i].report = model->now_ms;
            if (i < 2 || !model->has_stuck_node) model->nodes[i].applied = model->revision;
        }
        if ((model->revision - model->compacted) * MIB > SPACE_UPLOAD_LOG_BYTES)
            paused++;
        else
            model->revision += 12;
        struct trim_journal journal = {model->revision, model->revision * MIB,
                                       (model->revision - model->compacted) * MIB};
        assert_true(journal.used < SPACE_LOG_BYTES);
        uint64_t to =
            trim_to(&model->trim, &member_trim_settings, keys, model->nodes, 3, &journal, model->now_ms);
        if (to > model->compacted) model->compacted = model->trim.compacted = to;
        if (!model->has_stuck_node) assert_true(model->compacted <= model->nodes[2].applied);
    }
    return paused;
}

static void uploads_keep_flowing_through_gigabytes_and_changes_of_the_coordinator(void **state) {
    static struct model model;
    (void)state;
    for (unsigned term = 600; term > 0; term /= 2) {
        model.trim = (struct trim){0};
        assert_int_equal(upload_for(&model, term), 0);
    }
}

static void uploads_pause_for_a_snapshot_and_resume_under_a_new_coordinator(void **state) {
    static struct model model;
    (void)state;
    (void)upload_for(&model, 60);
    uint64_t holds = model.nodes[0].holds = model.revision;
    assert_in_range(upload_for(&model, 600), 570, 590);
    assert_int_equal(model.compacted, holds);
    model.nodes[0].holds = 0;
    model.trim = (struct trim){0};
    assert_int_equal(upload_for(&model, 600), 1);
}

static void a_stuck_node_pauses_uploads_for_at_most_a_minute(void **state) {
    static struct model model;
    (void)state;
    (void)upload_for(&model, 60);
    model.has_stuck_node = true;
    for (int term = 0; term < 2; term++) { // No coordinator counts enough bytes to give up the node.
        model.trim = (struct trim){0};
        assert_int_equal(upload_for(&model, 8), 0);
    }
    assert_true(model.compacted <= model.nodes[2].applied);
    model.trim = (struct trim){0};
    assert_in_range(upload_for(&model, 600), 1, 60);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        CHAT_TEST(a_new_file_needs_its_size_and_what_unfinished_uploads_have_yet_to_write),
        CHAT_TEST(the_own_disk_counts_too),
        CHAT_TEST(a_large_log_pauses_uploads_but_not_messages_or_removals),
        CHAT_TEST(a_full_disk_refuses_a_new_avatar_but_not_a_merged_one),
        cmocka_unit_test(the_online_node_with_the_least_space_counts),
        cmocka_unit_test(uploads_keep_flowing_through_gigabytes_and_changes_of_the_coordinator),
        cmocka_unit_test(uploads_pause_for_a_snapshot_and_resume_under_a_new_coordinator),
        cmocka_unit_test(a_stuck_node_pauses_uploads_for_at_most_a_minute),
    };
    return cmocka_run_group_tests_name("space for uploads", tests, NULL, NULL);
}
