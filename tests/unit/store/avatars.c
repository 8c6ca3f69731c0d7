// Avatars and the logo in the database: their files, their versions, their quota and who may change them.
#include "store/files/avatars.h"

#include "file_changes.h"

enum { NOBODY = 0, TOKEN = 900, FIRST = 1000, SECOND, THIRD };

static struct change showing(unsigned account, unsigned number, const char *image) {
    struct change change = change_of(CHANGE_AVATAR_PUT, number);
    change.uuid = uuid_of(number);
    change.member = account == NOBODY ? *LOGO_OWNER : uuid_of(account);
    change.value = str_of(image);
    return change;
}

static struct change with_token(struct change change) {
    change.admin = uuid_of(TOKEN);
    return change;
}

static int64_t ask(struct store *store, const char *sql) {
    int64_t number;
    assert_int_equal(store_ask(store, sql, &number, NULL), 0);
    return number;
}

static struct account ann_in(struct store *store) {
    struct account account;
    assert_int_equal(store_find(store, "ann", &account, NULL, NULL), 1);
    return account;
}

static void a_new_avatar_replaces_the_file_and_changes_only_its_own_version(void **state) {
    struct store *store = store_of(state);
    const struct account before = ann_in(store);
    struct avatar avatar;
    struct buf image = {0};
    done(store, showing(ANN, FIRST, "one"));
    done(store, showing(ANN, SECOND, "second"));
    expect(store, showing(ANN, SECOND, "second"), OUTCOME_REPEATED);
    assert_int_equal(ann_in(store).avatar, clock_of(store));
    assert_int_equal(ann_in(store).version, before.version);
    assert_int_equal(store_avatar(store, &before.uuid, &avatar, NULL), 1);
    assert_int_equal(store_avatar_image(store, &avatar, &image, NULL), 1);
    assert_text(&image, "second");
    assert_int_equal(history_of(store).file_bytes, 6);
    assert_int_equal(ask(store, "SELECT count(*) FROM deleted_files"), 1);

    done(store, showing(ANN, THIRD, ""));
    expect(store, showing(ANN, THIRD, ""), OUTCOME_REPEATED);
    assert_true(ann_in(store).avatar == 0 && ann_in(store).has_had_avatar && !before.has_had_avatar);
    assert_int_equal(history_of(store).files, 0);
}

static void an_avatar_never_expires_and_is_deleted_with_its_account(void **state) {
    struct store *store = store_of(state);
    set(store, "herald.files.age", "1h");
    done(store, showing(ANN, FIRST, "one"));
    for (int i = 0; i < 2; i++) tick(store, 2 * UNATTACHED_FILE_MS);
    expect(store, file_change(CHANGE_FILE_DELETE, ANN, FIRST), OUTCOME_ABSENT);
    assert_int_equal(history_of(store).files, 1);
    done(store, change_of(CHANGE_DELETE, ANN));
    assert_int_equal(history_of(store).files, 0);
    assert_int_equal(ask(store, "SELECT count(*) FROM avatars"), 0);
    expect(store, showing(ANN, SECOND, "late"), OUTCOME_ABSENT);
}

static void only_the_growth_of_an_avatar_counts_and_only_towards_the_total(void **state) {
    struct store *store = store_of(state);
    static char large[AVATAR_MAX + 1];
    memset(large, 'x', AVATAR_MAX);
    done(store, change_token(CHANGE_TOKEN_ADD, TOKEN));
    set(store, "herald.files.size", "64KiB");
    set(store, "herald.files.user", "1KiB");
    done(store, showing(ANN, FIRST, large));
    done(store, showing(ANN, SECOND, large));
    expect(store, showing(BOB, THIRD, "x"), OUTCOME_FULL);
    assert_int_equal(ask(store, "SELECT count(*) FROM file_usage"), 0);
    set(store, "herald.files.size", "0");
    done(store, with_token(showing(NOBODY, THIRD, "logo")));
    done(store, showing(ANN, FIRST, ""));
}

static void a_change_needs_the_same_rights_as_a_new_full_name(void **state) {
    struct store *store = store_of(state);
    struct change promotion = change_of(CHANGE_MODIFY, ANN), own = showing(ANN, FIRST, "one");
    promotion.sets = CHANGE_SETS_ADMIN;
    promotion.is_admin = promotion.machine = true;
    done(store, promotion);
    done(store, change_token(CHANGE_TOKEN_ADD, TOKEN));
    expect(store, with_token(own), OUTCOME_FORBIDDEN);
    own.credential = ann_in(store).credential_version + 1;
    expect(store, own, OUTCOME_CREDENTIAL);
    own.credential--;
    done(store, own);
    done(store, with_token(showing(BOB, SECOND, "two")));
    expect(store, showing(NOBODY, THIRD, "logo"), OUTCOME_FORBIDDEN);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        CHAT_TEST(a_new_avatar_replaces_the_file_and_changes_only_its_own_version),
        CHAT_TEST(an_avatar_never_expires_and_is_deleted_with_its_account),
        CHAT_TEST(only_the_growth_of_an_avatar_counts_and_only_towards_the_total),
        CHAT_TEST(a_change_needs_the_same_rights_as_a_new_full_name),
    };
    return cmocka_run_group_tests_name("avatars", tests, NULL, NULL);
}
