// What one side of a cut accepted comes into the other's roll, unless it was changed there, too. Both ways: whoever founded
// a generation has clocks of its own.
#include "cluster/merge/merge.h"

#include "../fault.h"
#include "cluster/log/order_batch.h"
#include "cluster/merge/conflicts.h"
#include "sides.h"
#include "store/directory/directory.h"
#include "store/directory/privacy.h"

#define MOST 4 // changes of a side

struct story {
    const char *name;
    struct change here[MOST], there[MOST];
    unsigned left; // conflicts
};

struct merged {
    struct merge merge;
    struct store *now;
    unsigned proposed, left;
};

// What is proposed is made at once, as the order would.
static bool take(const struct logged *logged, void *context) {
    struct merged *merged = context;
    struct change change;
    struct buf value = {0};
    struct err err = {0};
    int advice = merge_advise(&merged->merge, logged, &change, &value, &err);
    if (advice < 0) fail_msg("%s", err.text);
    bool proposed = advice == MERGE_PROPOSE || advice == MERGE_PARTLY;
    merged->proposed += proposed;
    merged->left += (proposed && try_apply(merged->now, &change) != OUTCOME_DONE) ||
                    advice == MERGE_CONFLICT || advice == MERGE_PARTLY;
    buf_free(&value);
    return true;
}

static void merge_after(struct sides *sides, struct merged *merged, uint64_t shared) {
    struct err err = {0};
    *merged = (struct merged){.now = sides->now, .merge = {.shared = shared}};
    merged->merge.had = store_open_reader(sides->before, &err);
    merged->merge.has = store_open_reader(sides->scratch.directory, &err);
    assert_non_null(merged->merge.had);
    assert_non_null(merged->merge.has);
    assert_int_equal(merge_ends_read(&merged->merge.ends, merged->merge.has, shared, &err), 0);
    assert_true(store_history(merged->merge.had, shared, 100, take, merged, &err) >= 0);
    merge_ends_free(&merged->merge.ends);
    store_close(merged->merge.had);
    store_close(merged->merge.has);
}

static void merge(struct sides *sides, struct merged *merged) {
    merge_after(sides, merged, SHARED);
}

// `alone`: the abandoned side had founded a generation; else the cluster has.
static void play(const struct story *story, bool alone) {
    struct sides sides;
    struct merged merged;
    struct err err = {0};
    begin(&sides);
    struct store *before = store_open_writer(sides.before, &err);
    assert_non_null(before);
    found_next(alone ? before : sides.now);
    for (unsigned i = 0; i < MOST && story->here[i].kind; i++) apply(before, story->here[i]);
    for (unsigned i = 0; i < MOST && story->there[i].kind; i++) apply(sides.now, story->there[i]);
    store_close(before);
    merge(&sides, &merged);
    if (merged.left != story->left)
        fail_msg("%s (%s): %u conflicts", story->name, alone ? "alone" : "left behind", merged.left);
    if (story->left == 0 && !story->there[0].kind) { // then nothing is missing any more
        merge(&sides, &merged);
        if (merged.proposed > 0 || merged.left > 0) fail_msg("%s: it is not as it was here", story->name);
    }
    end(&sides);
}

static void play_all(const struct story *stories, size_t count) {
    for (size_t i = 0; i < 2 * count; i++) play(&stories[i / 2], i % 2);
}

static struct change moved(unsigned number, const char *login) {
    struct change change = change_renaming(number, login);
    change.sets = CHANGE_SETS_LOGIN;
    return change;
}

static struct change with_names(struct change change, const char *list) {
    change.attributes = str_of(list);
    if (change.kind == CHANGE_MODIFY) change.sets |= CHANGE_SETS_ATTRIBUTES;
    change.machine = true;
    return change;
}

static void what_one_side_changed_is_in_both(void **state) {
    const struct story stories[] = {
        {"an account", {change_creating("eve", 4)}},
        {"one that is renamed, with a new secret",
         {change_creating("eve", 4), moved(4, "eva"), change_securing(4, "$new")}},
        {"one that came and went", {change_creating("eve", 4), change_of(CHANGE_DELETE, 4)}},
        {"a real name", {change_calling(1, "Ann")}},
        {"an account with a first name", {with_names(change_creating("eve", 4), "first_name=Eve\n")}},
        {"only a last name", {with_names(change_of(CHANGE_MODIFY, 1), "last_name=de Wit\n")}},
        {"a last name and a password", {with_names(change_securing(1, "$new"), "last_name=de Wit\n")}},
        {"a last name that both sides changed",
         {with_names(change_of(CHANGE_MODIFY, 1), "last_name=de Wit\n")},
         {with_names(change_of(CHANGE_MODIFY, 1), "last_name=Smit\n")},
         1},
        {"a login and a secret", {moved(1, "anna"), change_securing(1, "$new")}},
        {"a login that is free again", {moved(1, "anna"), change_creating("ann", 4)}},
        {"a deletion", {change_of(CHANGE_DELETE, 1)}},
        {"settings",
         {change_setting(CHANGE_SETTING_PUT, "colour", "blue"),
          change_setting(CHANGE_SETTING_DELETE, "size", ""),
          change_setting(CHANGE_SETTING_PUT, "shape", "round")}},
        {"tokens", {change_token(CHANGE_TOKEN_ADD, 5), change_token(CHANGE_TOKEN_REVOKE, 3)}},
    };
    (void)state;
    play_all(stories, sizeof stories / sizeof *stories);
}

static void the_shorter_of_two_session_lifetimes_applies(void **state) {
    const struct change week = change_setting(CHANGE_SETTING_PUT, SESSION_KEEP_SETTING, "7d"),
                        year = change_setting(CHANGE_SETTING_PUT, SESSION_KEEP_SETTING, "365d"),
                        month = change_setting(CHANGE_SETTING_DELETE, SESSION_KEEP_SETTING, "");
    const struct story stories[] = {
        {"a shorter lifetime", {week}, {year}, 0},
        {"a longer lifetime", {year}, {week}, 1},
        {"a shorter default", {week, month}, {year}, 0},
        {"a lifetime below the default", {week}, {year, month}, 0},
    };
    (void)state;
    play_all(stories, sizeof stories / sizeof *stories);
}

static void what_both_changed_stays_as_the_cluster_has_it(void **state) {
    const struct story stories[] = {
        {"a login", {change_creating("eve", 4)}, {change_creating("Eve", 5)}, 1},
        {"a real name", {change_calling(1, "Ann")}, {change_calling(1, "Anna")}, 1},
        {"changed, and deleted there", {change_calling(1, "Ann")}, {change_of(CHANGE_DELETE, 1)}, 1},
        {"deleted, and changed there", {change_of(CHANGE_DELETE, 1)}, {change_calling(1, "Ann")}, 1},
        {"a setting",
         {change_setting(CHANGE_SETTING_PUT, "colour", "blue")},
         {change_setting(CHANGE_SETTING_PUT, "colour", "green")},
         1},
        {"a setting that is deleted there",
         {change_setting(CHANGE_SETTING_PUT, "colour", "blue")},
         {change_setting(CHANGE_SETTING_DELETE, "colour", "")},
         1},
        {"one that is deleted, and changed there",
         {change_setting(CHANGE_SETTING_DELETE, "colour", "")},
         {change_setting(CHANGE_SETTING_PUT, "colour", "green")},
         1},
    };
    (void)state;
    play_all(stories, sizeof stories / sizeof *stories);
}

static void what_both_did_alike_is_no_conflict(void **state) {
    const struct story stories[] = {
        {"a real name", {change_calling(1, "Ann")}, {change_calling(1, "Ann")}, 0},
        {"a deletion", {change_of(CHANGE_DELETE, 1)}, {change_of(CHANGE_DELETE, 1)}, 0},
        {"a setting",
         {change_setting(CHANGE_SETTING_PUT, "colour", "blue")},
         {change_setting(CHANGE_SETTING_PUT, "colour", "blue")},
         0},
        {"a revoked token",
         {change_token(CHANGE_TOKEN_REVOKE, 3)},
         {change_token(CHANGE_TOKEN_REVOKE, 3)},
         0},
    };
    (void)state;
    play_all(stories, sizeof stories / sizeof *stories);
}

// --- what is taken from somebody, and what is not given back -------------------------------------------------

static struct change setting(unsigned number, unsigned sets, bool is) {
    struct change change = change_of(CHANGE_MODIFY, number);
    change.sets = sets;
    change.machine = true;
    change.disabled = sets == CHANGE_SETS_DISABLED && is;
    change.is_admin = sets == CHANGE_SETS_ADMIN && is;
    return change;
}

static struct change disabling(unsigned number, bool is) {
    return setting(number, CHANGE_SETS_DISABLED, is);
}

static struct change making_admin(unsigned number, bool is) {
    return setting(number, CHANGE_SETS_ADMIN, is);
}

static struct change group(enum change_kind kind, unsigned number, const char *name) {
    struct change change = change_of(kind, number);
    change.sets = CHANGE_SETS_NAME;
    assert_int_equal(group_name_parse(str_of(name), &change.login, NULL), 0);
    return change;
}

static struct change member(enum change_kind kind, unsigned in, unsigned number, bool muted) {
    struct change change = change_of(kind, in);
    change.member = change_of(kind, number).uuid;
    change.muted = muted;
    return change;
}

static bool is_in(struct store *store, unsigned in, unsigned number, bool muted) {
    struct change change = member(CHANGE_MEMBER_ADD, in, number, muted);
    struct membership membership;
    int found = store_membership(store, &change.uuid, &change.member, &membership, NULL);
    return found == 1 && membership.muted == muted;
}

static struct account account_of(struct store *store, unsigned number) {
    struct change change = change_of(CHANGE_MODIFY, number);
    struct account account;
    assert_int_equal(store_find_uuid(store, &change.uuid, &account, NULL, NULL), 1);
    return account;
}

// Before they part: 1 is disabled, 1 and 2 are admins, and both are in the group 7.
static void part(struct sides *sides, struct store **before) {
    struct err err = {0};
    char path[140];
    begin(sides);
    apply(sides->now, disabling(1, true));
    apply(sides->now, making_admin(1, true));
    apply(sides->now, making_admin(2, true));
    apply(sides->now, group(CHANGE_GROUP_ADD, 7, "Class 7B"));
    apply(sides->now, member(CHANGE_MEMBER_ADD, 7, 1, false));
    apply(sides->now, member(CHANGE_MEMBER_ADD, 7, 2, true));
    (void)snprintf(path, sizeof path, "%s/" STORE_FILE, sides->before);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(store_image_make(sides->scratch.directory, path, NULL, &err), 0);
    *before = store_open_writer(sides->before, &err);
    assert_non_null(*before);
}

static unsigned merge_parted(struct sides *sides, struct store *before) {
    struct merged merged;
    store_close(before);
    merge_after(sides, &merged, SHARED + 6);
    return merged.left;
}

static void what_one_side_took_is_taken(void **state) {
    struct sides sides;
    struct store *before;
    (void)state;
    for (unsigned changed = 0; changed < 2; changed++) { // meanwhile, there
        part(&sides, &before);
        apply(before, change_creating("new", 9));
        apply(before, making_admin(9, true)); // so that 2 need not stay one
        apply(before, making_admin(2, false));
        apply(before, disabling(2, true));
        apply(before, change_calling(2, "Bob"));
        apply(before, member(CHANGE_MEMBER_REMOVE, 7, 2, false));
        apply(before, member(CHANGE_MEMBER_ADD, 7, 1, true));
        apply(sides.now, change_creating("root", 8));
        apply(sides.now, making_admin(8, true));
        struct change other = change_renaming(2, "robert");
        other.machine = true;
        if (changed) apply(sides.now, other);
        // The one who was made an admin, and the name that both changed.
        assert_int_equal(merge_parted(&sides, before), 1 + changed);
        assert_false(account_of(sides.now, 2).admin);
        assert_true(account_of(sides.now, 2).disabled);
        assert_string_equal(account_of(sides.now, 2).login, changed ? "robert" : "bob");
        assert_string_equal(account_of(sides.now, 2).name, changed ? "Number 2" : "Bob");
        assert_false(account_of(sides.now, 9).admin);
        assert_false(is_in(sides.now, 7, 2, true) || is_in(sides.now, 7, 2, false));
        assert_true(is_in(sides.now, 7, 1, true));
        end(&sides);
    }
}

static void nothing_is_given_back_by_a_merge(void **state) {
    struct sides sides;
    struct store *before;
    (void)state;
    part(&sides, &before);
    apply(before, disabling(1, false));
    apply(before, member(CHANGE_MEMBER_ADD, 7, 2, false));
    apply(before, member(CHANGE_MEMBER_ADD, 7, 1, true)); // was put out there
    apply(sides.now, member(CHANGE_MEMBER_REMOVE, 7, 1, false));
    assert_int_equal(merge_parted(&sides, before), 3);
    assert_true(account_of(sides.now, 1).disabled);
    assert_true(is_in(sides.now, 7, 2, true));
    assert_false(is_in(sides.now, 7, 1, true) || is_in(sides.now, 7, 1, false));
    end(&sides);
}

static void groups_come_along(void **state) {
    struct sides sides;
    struct store *before;
    struct change mail = setting(2, CHANGE_SETS_EMAIL, false);
    (void)state;
    part(&sides, &before);
    // Earlier releases stored addresses like this one, and a merge must carry them over.
    assert_int_equal(email_parse_stored(STR("<bob@example.org>"), &mail.email, NULL), 0);
    mail.verified = true;
    apply(before, mail);
    apply(before, group(CHANGE_GROUP_ADD, 20, "Chess"));
    apply(before, member(CHANGE_MEMBER_ADD, 20, 2, false));
    apply(before, group(CHANGE_GROUP_MODIFY, 7, "Class 8B"));
    apply(before, group(CHANGE_GROUP_ADD, 21, "Choir"));
    apply(sides.now, group(CHANGE_GROUP_ADD, 22, "choir"));
    assert_int_equal(merge_parted(&sides, before), 1); // two of one name
    assert_true(is_in(sides.now, 20, 2, false));
    struct group found;
    assert_int_equal(store_group_named(sides.now, "class 8b", &found, NULL), 1);
    assert_true(account_of(sides.now, 2).verified);
    end(&sides);
}

// It ended in the middle of merging, and begins that page again.
static void a_token_that_was_merged_and_revoked_does_not_come_again(void **state) {
    struct sides sides;
    struct merged merged;
    struct err err = {0};
    (void)state;
    begin(&sides);
    struct store *before = store_open_writer(sides.before, &err);
    assert_non_null(before);
    apply(before, change_token(CHANGE_TOKEN_ADD, 5));
    store_close(before);
    merge(&sides, &merged);
    assert_int_equal(merged.proposed, 1);
    apply(sides.now, change_token(CHANGE_TOKEN_REVOKE, 5));
    merge(&sides, &merged);
    assert_int_equal(merged.proposed, 0);
    end(&sides);
}

// A list that is short would bring back what the cluster has deleted.
static void what_has_ended_is_known_whole_or_not_at_all(void **state) {
    struct sides sides;
    struct merge_ends ends;
    struct err err = {0};
    bool failed = true;
    long failures = 0;
    (void)state;
    begin(&sides);
    apply(sides.now, change_of(CHANGE_DELETE, 1));
    apply(sides.now, change_of(CHANGE_DELETE, 2));
    apply(sides.now, change_setting(CHANGE_SETTING_DELETE, "size", ""));
    for (long n = 1; failed; n++) {
        fault_after(n);
        int rc = merge_ends_read(&ends, sides.now, SHARED, &err);
        failed = fault_off();
        assert_int_equal(ends.count, rc == 0 ? 3 : 0);
        assert_true(rc == 0 || err.code == ERR_MEMORY);
        failures += rc != 0;
        merge_ends_free(&ends);
    }
    assert_true(failures > 2); // its own list is enlarged twice, and what reads the log takes memory, too
    end(&sides);
}

// --- how far it has come --------------------------------------------------------------------------------------

static void who_ends_in_the_middle_goes_on_there(void **state) {
    struct sides sides;
    struct merging merging;
    struct err err = {0};
    char path[CONFLICTS_PATH];
    uint64_t count;
    (void)state;
    begin(&sides);
    assert_int_equal(conflicts_keep(sides.home, sides.scratch.directory, 1, SHARED, SAVED_REJOIN, &err), 0);
    assert_int_equal(merging_find(sides.home, &merging), 0); // the cluster's roll is not here yet
    found_next(sides.now);
    if (conflicts_note(sides.home, 0, path, &count, &err) != 0) fail_msg("%s", err.text);
    assert_int_equal(merging_find(sides.home, &merging), 1);
    assert_int_equal(merging.at, SHARED);
    merging.at = 9;
    assert_int_equal(merging_leave(&merging, 7), 0);
    assert_int_equal(merging_leave(&merging, 8), 0);
    assert_int_equal(merging_keep(&merging, false, &err), 0);
    merging_free(&merging);
    assert_int_equal(merging_find(sides.home, &merging), 1);
    assert_int_equal(merging.at, 9);
    assert_int_equal(merging.left_count, 2);
    assert_int_equal(merging.left[1], 8);
    assert_int_equal(merging_keep(&merging, true, &err), 0);
    merging_free(&merging);
    assert_int_equal(merging_find(sides.home, &merging), 0);
    assert_int_equal(access(path, F_OK), 0); // two changes are in no other roll
    end(&sides);
}

static void what_was_merged_takes_no_room(void **state) {
    struct sides sides;
    struct merging merging;
    struct err err = {0};
    char path[CONFLICTS_PATH];
    uint64_t count;
    (void)state;
    begin(&sides);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(conflicts_keep(sides.home, sides.scratch.directory, 1, SHARED, SAVED_REJOIN, &err),
                         0);
        if (i == 0) found_next(sides.now);
        assert_int_equal(conflicts_note(sides.home, 0, path, &count, &err), 0);
        assert_int_equal(merging_find(sides.home, &merging), 1);
        if (merging_keep(&merging, true, &err) != 0) fail_msg("%s", err.text);
        merging_free(&merging);
        assert_int_equal(access(path, F_OK), -1);
    }
    assert_int_equal(rmdir(sides.home), 0); // nothing is left
    end(&sides);
}

// A generation can be left twice, and nothing of the first time is lost.
static void each_abandoned_roll_has_its_own_place(void **state) {
    struct sides sides;
    struct err err = {0};
    char first[CONFLICTS_PATH], second[CONFLICTS_PATH];
    uint64_t count;
    (void)state;
    begin(&sides);
    found_next(sides.now);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(conflicts_keep(sides.home, sides.scratch.directory, 2, SHARED, SAVED_REJOIN, &err),
                         0);
        assert_int_equal(conflicts_keep(sides.home, sides.scratch.directory, 2, SHARED, SAVED_REJOIN, &err),
                         0); // once more
        if (conflicts_note(sides.home, 0, i ? second : first, &count, &err) != 0) fail_msg("%s", err.text);
        if (i == 0) assert_int_equal(conflicts_note(sides.home, 0, second, &count, &err), 0);
    }
    assert_string_not_equal(first, second);
    end(&sides);
}

// Changes account 1: a digit sets that date or removes it (0), x disables it, a promotes it, and n changes its name.
// e disables it because it has expired.
static void write_expiry(struct store *store, const char *steps) {
    for (; *steps; steps++) {
        struct change change = change_calling(1, "Ann");
        change.machine = change.disabled = change.is_admin = true;
        change.at_ms = 10;
        if (*steps != 'n')
            change.sets = *steps == 'x' ? CHANGE_SETS_DISABLED : *steps == 'a' ? CHANGE_SETS_ADMIN : 0;
        if (*steps == 'e') {
            struct account account;
            assert_int_equal(store_find(store, "ann", &account, NULL, NULL), 1);
            change.sets = CHANGE_SETS_DISABLED;
            change.extension = (struct change_extension){.expired = true, .expires_ms = account.expires_ms};
        }
        if (change.sets == 0)
            change.extension = (struct change_extension){.sets_expiry = true, .expires_ms = *steps - '0'};
        apply(store, change);
    }
}

static void the_earlier_expiry_applies_but_never_to_an_admin(void **state) {
    static const struct {
        const char *shared, *here, *there;
        int64_t expires_ms;
        bool disabled;
    } cases[] = {{"", "5", "", 5},          {"5", "7", "", 7},       {"5", "0", "", 0},
                 {"", "3", "5", 3},         {"", "5", "3", 3},       {"5", "0", "7", 7},
                 {"5", "7", "0", 7},        {"", "3n", "n", 3},      {"5", "n", "7", 7},
                 {"5", "x", "7", 7, true},  {"", "5", "a", 0},       {"5", "e", "0a", 0},
                 {"", "a", "5", 5},         {"5", "e", "7", 7},      {"5", "e", "0", 0},
                 {"5", "e", "n", 5, true},  {"5", "e", "", 5, true}, {"5", "3e", "7", 3, true},
                 {"5", "ex", "7", 7, true}, {"5", "e0", "0", 0}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct sides sides;
        struct account account;
        begin(&sides);
        struct store *before = store_open_writer(sides.before, NULL);
        write_expiry(before, cases[i].shared);
        write_expiry(before, cases[i].here);
        store_close(before);
        write_expiry(sides.now, cases[i].shared);
        write_expiry(sides.now, cases[i].there);
        merge_after(&sides, &(struct merged){0}, SHARED + strlen(cases[i].shared));
        assert_int_equal(store_find(sides.now, "ann", &account, NULL, NULL), 1);
        if (account.expires_ms != cases[i].expires_ms || account.disabled != cases[i].disabled)
            fail_msg("case %zu", i);
        end(&sides);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_one_side_changed_is_in_both),
        cmocka_unit_test(the_shorter_of_two_session_lifetimes_applies),
        cmocka_unit_test(the_earlier_expiry_applies_but_never_to_an_admin),
        cmocka_unit_test(what_both_changed_stays_as_the_cluster_has_it),
        cmocka_unit_test(what_both_did_alike_is_no_conflict),
        cmocka_unit_test(what_one_side_took_is_taken),
        cmocka_unit_test(nothing_is_given_back_by_a_merge),
        cmocka_unit_test(groups_come_along),
        cmocka_unit_test(a_token_that_was_merged_and_revoked_does_not_come_again),
        cmocka_unit_test(what_has_ended_is_known_whole_or_not_at_all),
        cmocka_unit_test(who_ends_in_the_middle_goes_on_there),
        cmocka_unit_test(what_was_merged_takes_no_room),
        cmocka_unit_test(each_abandoned_roll_has_its_own_place),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
