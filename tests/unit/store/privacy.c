// The creators of accounts, and the rules that herald.private adds to applying a change.
#include "place.h"

#include "store/directory/privacy.h"

static struct change created_by(enum creator creator, const char *login, unsigned number) {
    struct change change = change_creating(login, number);
    change.creator = creator;
    return change;
}

static struct change guarded(enum change_kind kind, const char *value) {
    struct change change = change_setting(kind, PRIVATE_SETTING, value);
    change.guarded = true;
    return change;
}

static bool append_login(const struct account *account, void *text) {
    return buf_printf(text, "%s ", account->login) == 0;
}

static void assert_listed(struct store *store, enum creator creator, uint64_t expected, const char *first) {
    struct buf logins = {0};
    uint64_t count;
    assert_int_equal(store_created_by(store, creator, &count, 1, append_login, &logins, NULL), 0);
    assert_int_equal(count, expected);
    assert_true(str_equal_text(buf_str(&logins), first));
    buf_free(&logins);
}

static void an_account_keeps_its_creator(void **state) {
    struct place *place = *state;
    const struct change changes[] = {created_by(CREATOR_UNKNOWN, "ann", 1),
                                     created_by(CREATOR_ADMIN, "bob", 2), created_by(CREATOR_SELF, "cem", 3),
                                     created_by(CREATOR_SELF, "dan", 4)};
    struct change renaming = change_renaming(3, "eve"), deleting = change_of(CHANGE_DELETE, 3);
    enum creator creator;
    for (size_t i = 0; i < 4; i++) assert_done(place->store, &changes[i], NULL);
    assert_done(place->store, &renaming, NULL);
    place_reopen(place);
    for (size_t i = 0; i < 4; i++) {
        assert_int_equal(store_creator(place->store, &changes[i].uuid, &creator, NULL), 1);
        assert_int_equal(creator, changes[i].creator);
    }
    assert_listed(place->store, CREATOR_UNKNOWN, 1, "ann ");
    assert_listed(place->store, CREATOR_SELF, 2, "eve ");
    assert_done(place->store, &deleting, NULL);
    assert_int_equal(store_creator(place->store, &deleting.uuid, &creator, NULL), 0);
    assert_listed(place->store, CREATOR_SELF, 1, "dan ");
}

static void a_private_database_refuses_registrations(void **state) {
    struct place *place = *state;
    struct change on = guarded(CHANGE_SETTING_PUT, "on"), visitor = created_by(CREATOR_SELF, "ann", 1);
    struct change imported = created_by(CREATOR_ADMIN, "bob", 2),
                  older = created_by(CREATOR_UNKNOWN, "cem", 3);
    assert_done(place->store, &on, NULL);
    assert_refused(place->store, &visitor, NULL, OUTCOME_FORBIDDEN);
    assert_done(place->store, &imported, NULL);
    assert_done(place->store, &older, NULL);
}

static void turning_the_setting_off_needs_permission(void **state) {
    struct place *place = *state;
    struct change on = guarded(CHANGE_SETTING_PUT, "on");
    struct change openings[] = {guarded(CHANGE_SETTING_PUT, "off"), guarded(CHANGE_SETTING_DELETE, "")};
    assert_done(place->store, &openings[0], NULL); // The server is open already.
    for (size_t i = 0; i < 2; i++) {
        struct change allowed = openings[i], older = openings[i];
        allowed.may_open = true;
        older.guarded = false;
        assert_done(place->store, &on, NULL);
        assert_refused(place->store, &openings[i], NULL, OUTCOME_FORBIDDEN);
        assert_done(place->store, &allowed, NULL);
        assert_int_equal(store_is_private(place->store, NULL), 0);
        assert_done(place->store, &on, NULL);
        assert_done(place->store, &older, NULL); // A change from an old log applies in this way.
    }
}

static void every_spelling_of_on_counts(void **state) {
    (void)state;
    static const char *const on[] = {"on", "on\n", " Yes", "TRUE", "1"}, *const off[] = {"", "off", "no",
                                                                                         "once"};
    for (size_t i = 0; i < sizeof on / sizeof *on; i++) assert_true(private_value_is_on(str_of(on[i])));
    for (size_t i = 0; i < sizeof off / sizeof *off; i++) assert_false(private_value_is_on(str_of(off[i])));
}

static void the_new_fields_survive_the_encoding(void **state) {
    (void)state;
    struct change changes[] = {created_by(CREATOR_ADMIN, "ann", 1), created_by(CREATOR_SELF, "bob", 2),
                               guarded(CHANGE_SETTING_PUT, "on"), guarded(CHANGE_SETTING_DELETE, "")},
                  decoded;
    changes[3].may_open = true;
    for (size_t i = 0; i < 4; i++) {
        struct buf bytes = {0};
        assert_int_equal(change_encode(&changes[i], &bytes), 0);
        assert_int_equal(change_decode(buf_str(&bytes), &decoded), 0);
        assert_int_equal(decoded.creator, changes[i].creator);
        assert_int_equal(decoded.guarded, changes[i].guarded);
        assert_int_equal(decoded.may_open, changes[i].may_open);
        bytes.data[bytes.len - 1] = CREATOR_LINK + 1;
        assert_int_equal(change_decode(buf_str(&bytes), &decoded), -1);
        buf_free(&bytes);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        STORY(an_account_keeps_its_creator),
        STORY(a_private_database_refuses_registrations),
        STORY(turning_the_setting_off_needs_permission),
        cmocka_unit_test(every_spelling_of_on_counts),
        cmocka_unit_test(the_new_fields_survive_the_encoding),
    };
    return cmocka_run_group_tests_name("privacy", tests, NULL, NULL);
}
