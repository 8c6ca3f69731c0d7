// The cache follows the database, and stays within its limits. With the argument "large", more users exist than it can index.
#include "../store/chat_changes.h"
#include "../store/place.h"
#include "../store/user_room_changes.h"

#include "auth/blocked.h"
#include "ldap/members.h"
#include "ldap/search_cache.h"
#include "store/backup/image.h"

#define STAFF 1000000

// A worker has a connection of its own to the database.
static struct place place;
static struct search_cache cache;
static struct app app;
static struct view view;

static void apply(struct store *store, struct change change) {
    struct answer answer;
    bool alone = sqlite3_get_autocommit(store->db);
    if (alone) assert_int_equal(store_begin(store, NULL), 0);
    assert_int_equal(store_apply(store, &change, &answer, NULL), OUTCOME_DONE);
    if (alone) assert_int_equal(store_commit(store, NULL), 0);
}

static void administer(struct change change) {
    change.machine = true;
    apply(place.store, change);
}

static void join(unsigned user) {
    struct change change = change_of(CHANGE_MEMBER_ADD, STAFF);
    change.member = uuid_of(user);
    administer(change);
}

// The user 17 has the login u17x, and is in the group if `joins`.
static void add_users(unsigned first, unsigned last, bool joins) {
    char login[32];
    assert_int_equal(store_begin(place.store, NULL), 0);
    for (unsigned number = first; number <= last; number++) {
        (void)snprintf(login, sizeof login, "u%ux", number);
        struct change change = change_creating(login, number);
        change.uuid = uuid_of(number);
        administer(change);
        if (joins) join(number);
    }
    assert_int_equal(store_commit(place.store, NULL), 0);
}

static struct change naming_group(enum change_kind kind, const char *name) {
    struct change change = change_of(kind, STAFF);
    change.sets = kind == CHANGE_GROUP_MODIFY ? CHANGE_SETS_NAME : 0;
    assert_int_equal(group_name_parse(str_of(name), &change.login, NULL), 0);
    return change;
}

static int begin(void **state) {
    (void)state;
    place_open(&place);
    administer(naming_group(CHANGE_GROUP_ADD, "staff"));
    add_users(1, 3, true);
    app = (struct app){.version = 1, .settings.flags = APP_EVERYONE};
    view = (struct view){.store = store_open_reader(place.scratch.directory, NULL),
                         .cache = &cache,
                         .app = &app,
                         .sees_people = true};
    return view.store != NULL ? 0 : -1;
}

static int end(void **state) {
    (void)state;
    blocked_set_time(0);
    search_cache_fini(&cache);
    view_free(&view);
    store_close(view.store);
    place_close(&place);
    return view.failed ? -1 : 0;
}

// --- the index of names -----------------------------------------------------------------------------------

// Fills the index as far as it goes, and counts its candidates for a name.
static unsigned candidates_of(enum dn_kind kind, const char *text) {
    struct text_query query = {0};
    struct window window;
    const struct text_index *index;
    uint64_t until = 0, before;
    do {
        before = until;
        index = search_cache_index(&view, kind, &until);
    } while (until != WINDOW_END && until != before);
    window_init(&window, 0);
    text_query_add(&query, TEXT_NAME, str_of(text));
    text_index_find(index, &query, &window);
    return window.count;
}

static void new_and_changed_names_are_added_without_reading_everyone_again(void **state) {
    uint64_t until;
    (void)state;
    add_users(4, 600, false);
    assert_int_equal(candidates_of(DN_USER, "müller") + candidates_of(DN_GROUP, "ärzte"), 0);
    administer(change_calling(2, "Eva MÜLLER"));
    administer(change_calling(600, "Jan Müller"));
    add_users(601, 602, false);
    administer(change_calling(602, "Ida Müller"));
    administer(naming_group(CHANGE_GROUP_MODIFY, "Zahnärzte"));
    assert_int_equal(search_cache_index(&view, DN_USER, &until)->count, 602);
    assert_int_equal(until, WINDOW_END);
    assert_int_equal(candidates_of(DN_USER, "müller"), 3);
    assert_int_equal(candidates_of(DN_USER, "u601x"), 1);
    assert_int_equal(candidates_of(DN_GROUP, "ärzte"), 1);
}

static void a_change_among_too_many_others_is_not_missed(void **state) {
    (void)state;
    assert_int_equal(candidates_of(DN_USER, "müller"), 0);
    add_users(4, 4 + CACHE_CHANGES_MAX, false);
    administer(change_calling(1, "Eva Müller"));
    assert_int_equal(candidates_of(DN_USER, "müller"), 1);
    place.store->changes_kept = 1;
    administer(change_calling(2, "Jan Müller"));
    administer(change_calling(3, "Ida Meyer"));
    assert_int_equal(candidates_of(DN_USER, "müller"), 2);
}

static void deleted_users_leave_the_index(void **state) {
    (void)state;
    add_users(4, 3 + TEXT_BLOCK + 8, false);
    assert_int_not_equal(candidates_of(DN_USER, "u44x"), 0);
    assert_int_equal(store_begin(place.store, NULL), 0);
    for (unsigned number = 4; number <= 3 + TEXT_BLOCK + 8; number++)
        administer(change_of(CHANGE_DELETE, number));
    assert_int_equal(store_commit(place.store, NULL), 0);
    assert_int_equal(candidates_of(DN_USER, "u44x"), 0);
    assert_int_equal(cache.users.count, 3);
}

static void users_beyond_the_limit_are_not_claimed_to_be_indexed(void **state) {
    uint64_t until;
    struct account last;
    (void)state;
    add_users(4, TEXT_ENTRIES_MAX + 1, false);
    assert_in_range(candidates_of(DN_USER, "u122880x"), 1, WINDOW_KEYS);
    assert_int_equal(search_cache_index(&view, DN_USER, &until)->count, TEXT_ENTRIES_MAX);
    assert_int_equal(store_find(place.store, "u122880x", &last, NULL, NULL), 1);
    assert_int_equal(until, last.created);
}

// --- member lists -----------------------------------------------------------------------------------------

static struct entry staff(void) {
    struct entry group;
    const struct uuid uuid = uuid_of(STAFF);
    assert_true(entry_with_uuid(&view, DN_GROUP, &uuid, &group));
    return group;
}

static void assert_members(const char *expected, bool is_kept) {
    struct member_list list = {0};
    struct entry group = staff();
    assert_true(members_read(&view, &group, &list));
    assert_true(str_equal_text(group.members, expected));
    assert_int_equal(list.key.group == 0, is_kept);
    buf_free(&list.names);
}

static void sign_ins_and_messages_keep_a_list_and_an_account_change_drops_it(void **state) {
    (void)state;
    administer(change_securing(1, "={SHA}qUqP5cyxm6YcTAhz05Hph5gvu9M="));
    assert_members("u1x\nu2x\nu3x\n", false);
    apply(place.store, posting(1, group_room(STAFF), "{}", NULL));
    apply(place.store, creating_room(1, 7, "lunch", false));
    apply(place.store, joining_room(7, 2));
    struct change renewal = change_securing(1, "own");
    renewal.kind = CHANGE_RENEW;
    apply(place.store, renewal);
    assert_members("u1x\nu2x\nu3x\n", true);
    administer(disabling(2, true));
    assert_members("u1x\nu3x\n", false);
    assert_members("u1x\nu3x\n", true);
}

// The worker may have read the application just before its snapshot began.
static void a_list_belongs_to_one_version_of_one_application(void **state) {
    (void)state;
    assert_members("u1x\nu2x\nu3x\n", false);
    app = (struct app){.version = 2, .settings.account = uuid_of(3)};
    assert_members("u3x\n", false);
    app = (struct app){.version = 2, .modified_ms = 1, .settings.account = uuid_of(1)};
    assert_members("u1x\n", false);
}

static void no_list_is_used_or_kept_while_an_account_is_overdue(void **state) {
    (void)state;
    blocked_set_time(1);
    assert_members("u1x\nu2x\nu3x\n", false);
    blocked_set_time(0);
    assert_members("u1x\nu2x\nu3x\n", false);
    blocked_set_time(1);
    assert_members("u1x\nu2x\nu3x\n", false);
}

static void a_list_is_not_kept_if_something_changed_between_its_steps(void **state) {
    (void)state;
    add_users(4, 2100, true);
    struct entry group = staff();
    for (unsigned change = 0; change <= 3; change++) {
        struct member_list list = {0};
        assert_false(members_read(&view, &group, &list));
        if (change == 0) administer(disabling(1, true));
        app.version += change == 1;
        blocked_set_time(change == 2);
        assert_false(members_read(&view, &group, &list));
        blocked_set_time(0);
        assert_true(members_read(&view, &group, &list));
        assert_int_equal(cache.lists != NULL, change == 3);
        buf_free(&list.names);
    }
}

static void the_list_that_was_used_least_recently_makes_room(void **state) {
    static char names[CACHE_LISTS_BYTES];
    struct str found;
    (void)state;
    for (uint64_t group = 1; group <= 4; group++) {
        search_cache_keep_list(&cache, &(struct list_key){group}, (struct str){names, sizeof names / 4});
        assert_true(search_cache_find_list(&cache, &(struct list_key){1}, &found));
        assert_true(cache.lists_bytes <= CACHE_LISTS_BYTES);
    }
    search_cache_keep_list(&cache, &(struct list_key){5}, (struct str){names, sizeof names});
    for (uint64_t group = 1; group <= 5; group++)
        assert_int_equal(search_cache_find_list(&cache, &(struct list_key){group}, &found),
                         group != 2 && group != 5);
}

// A node that has diverged gets another node's database, which can have the same clock and epoch.
static void a_replaced_database_empties_the_cache(void **state) {
    char before[128], renamed[128];
    (void)state;
    (void)snprintf(before, sizeof before, "%s/before", place.scratch.root);
    (void)snprintf(renamed, sizeof renamed, "%s/renamed", place.scratch.root);
    assert_int_equal(store_image_make(place.scratch.directory, before, NULL, NULL), 0);
    administer(change_renaming(1, "müller"));
    assert_int_equal(store_image_make(place.scratch.directory, renamed, NULL, NULL), 0);
    assert_int_equal(store_image_take(place.store, before, NULL), 0);
    administer(change_renaming(1, "meyer"));
    assert_members("meyer\nu2x\nu3x\n", false);
    assert_int_equal(candidates_of(DN_USER, "müller"), 0);
    assert_int_equal(store_image_take(place.store, renamed, NULL), 0);
    assert_members("müller\nu2x\nu3x\n", false);
    assert_int_equal(candidates_of(DN_USER, "müller"), 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(int argc, char **argv) {
    const struct CMUnitTest large[] = {TEST(users_beyond_the_limit_are_not_claimed_to_be_indexed)};
    const struct CMUnitTest tests[] = {
        TEST(new_and_changed_names_are_added_without_reading_everyone_again),
        TEST(a_change_among_too_many_others_is_not_missed),
        TEST(deleted_users_leave_the_index),
        TEST(sign_ins_and_messages_keep_a_list_and_an_account_change_drops_it),
        TEST(a_list_belongs_to_one_version_of_one_application),
        TEST(no_list_is_used_or_kept_while_an_account_is_overdue),
        TEST(a_list_is_not_kept_if_something_changed_between_its_steps),
        TEST(the_list_that_was_used_least_recently_makes_room),
        TEST(a_replaced_database_empties_the_cache),
    };
    if (argc > 1 && strcmp(argv[1], "large") == 0)
        return cmocka_run_group_tests_name("ldap search cache, large", large, NULL, NULL);
    return cmocka_run_group_tests_name("ldap search cache", tests, NULL, NULL);
}
