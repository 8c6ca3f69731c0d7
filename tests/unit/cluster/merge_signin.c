// Revoked access stays revoked when the two sides of a split are merged, and new access is merged only if it is safe.
#include "cluster/merge/merge.h"

#include "../store/signin_changes.h"
#include "cluster/log/order_batch.h"
#include "cluster/merge/conflicts.h"
#include "sides.h"

enum { ANN = 1, BOB, WIKI = 20, CHAT, TOTP = 40, PASSKEY = 50, APP_PASSWORD = 60, NEW = 70 };

struct split {
    struct sides sides;
    struct store *abandoned, *cluster;
    struct merge merge;
    unsigned conflicts;
};

// Both sides have the wiki, the first keys, and one credential of each kind for Ann.
static int set_up(void **state) {
    static struct split split;
    split = (struct split){0};
    begin(&split.sides);
    split.cluster = split.sides.now;
    split.abandoned = store_open_writer(split.sides.before, NULL);
    const struct change changes[] = {change_app(CHANGE_APP_ADD, WIKI, APP_EVERYONE, 0), change_keys(1, 0),
                                     change_credential(CREDENTIAL_PASSKEY, PASSKEY, ANN),
                                     change_credential(CREDENTIAL_APP_PASSWORD, APP_PASSWORD, ANN),
                                     change_credential(CREDENTIAL_TOTP, TOTP, ANN)};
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
    bool merged = advice == MERGE_NOTHING;
    assert_true(advice >= 0);
    if (advice == MERGE_PROPOSE || advice == MERGE_PARTLY) {
        change.revised = change_has_revised_rules(&change);
        assert_true(change_encode(&change, &bytes) == 0 && change_decode(buf_str(&bytes), &change) == 0);
        merged = try_apply(split->cluster, &change) == OUTCOME_DONE && advice == MERGE_PROPOSE;
    }
    split->conflicts += !merged;
    buf_free(&value);
    buf_free(&bytes);
    return true;
}

// Returns the number of conflicts.
static unsigned merge(struct split *split) {
    split->conflicts = 0;
    assert_int_equal(merge_ends_read(&split->merge.ends, split->cluster, split->merge.shared, NULL), 0);
    assert_true(store_history(split->abandoned, split->merge.shared, 100, merge_one, split, NULL) > 0);
    merge_ends_free(&split->merge.ends);
    return split->conflicts;
}

static struct app found_app;

static int has_app(struct store *store, unsigned number) {
    struct uuid id = id_of(number);
    return store_app(store, &id, &found_app, NULL);
}

static struct change current(struct change change) {
    change.credential = 0;
    return from_machine(change);
}

static void applications_merge_and_a_replaced_secret_holds_despite_a_conflict(void **state) {
    struct split *split = *state;
    apply(split->abandoned, change_app(CHANGE_APP_ADD, CHAT, APP_EVERYONE, 0));
    apply(split->abandoned, change_app(CHANGE_APP_MODIFY, CHAT, APP_EVERYONE | APP_STREAM, 0));
    apply(split->abandoned, change_app_secret(WIKI, 7));
    apply(split->abandoned, change_app(CHANGE_APP_MODIFY, WIKI, APP_STREAM, 0));
    apply(split->cluster, change_app(CHANGE_APP_MODIFY, WIKI, APP_DIRECTORY, 0));
    assert_int_equal(merge(split), 1);
    assert_true(has_app(split->cluster, CHAT) == 1 &&
                found_app.settings.flags == (APP_EVERYONE | APP_STREAM));
    assert_true(has_app(split->cluster, WIKI) == 1 && found_app.settings.flags == APP_DIRECTORY);
    assert_int_equal(found_app.secret.bytes[0], 7);
    apply(split->cluster, from_machine(change_of(CHANGE_APP_DELETE, CHAT)));
    merge(split); // A merge can be restarted.
    assert_int_equal(has_app(split->cluster, CHAT), 0);
}

static struct change protecting_site(enum change_kind kind, unsigned number) {
    struct change change = change_app(kind, number, APP_EVERYONE, 0);
    struct app_settings settings = {.flags = APP_EVERYONE, .forward = "https://tv.example.net"};
    struct app_claim rule = {.name = "roles", .value = STR("[\"admin\"]"), .group = id_of(NEW)};
    struct buf encoded = {0};
    assert_true(app_claims_add(&settings.claims, &rule));
    assert_int_equal(app_settings_encode(&settings, &encoded), 0);
    change.value = borrowed(encoded.data, encoded.len);
    buf_free(&encoded);
    return change;
}

static struct change limited_to(enum change_kind kind, unsigned number, unsigned room, unsigned other_room) {
    struct change change = change_app(kind, number, 0, 0);
    struct app_settings settings = {.flags = APP_STREAM,
                                    .rooms = {true, 2, {id_of(room), id_of(other_room)}}};
    struct buf encoded = {0};
    assert_int_equal(app_settings_encode(&settings, &encoded), 0);
    change.value = borrowed(encoded.data, encoded.len);
    buf_free(&encoded);
    return change;
}

static bool reaches_room(struct store *store, unsigned app, unsigned room) {
    struct uuid id = id_of(room);
    assert_int_equal(has_app(store, app), 1);
    return (found_app.settings.flags & APP_STREAM) != 0 && room_limit_covers(&found_app.settings.rooms, &id);
}

static void an_application_keeps_only_the_rooms_that_both_sides_allow(void **state) {
    struct split *split = *state;
    apply(split->abandoned, limited_to(CHANGE_APP_MODIFY, WIKI, 1, 2));
    apply(split->cluster, change_app(CHANGE_APP_MODIFY, WIKI, APP_STREAM | APP_EVERYONE, 0));
    assert_int_equal(merge(split), 1);
    for (unsigned room = 1; room <= 4; room++)
        assert_int_equal(reaches_room(split->cluster, WIKI, room), room <= 2);
    for (unsigned first = 2; first <= 3; first++) {
        apply(split->cluster, limited_to(CHANGE_APP_MODIFY, WIKI, first, 4));
        assert_int_equal(merge(split), 1);
        for (unsigned room = 1; room <= 4; room++)
            assert_int_equal(reaches_room(split->cluster, WIKI, room), room == 2 && first == 2);
    }
}

static void a_merged_claim_rule_stays_limited_to_a_group_that_the_cluster_lacks(void **state) {
    struct split *split = *state;
    struct uuid group = id_of(NEW);
    apply(split->abandoned, protecting_site(CHANGE_APP_MODIFY, WIKI));
    apply(split->abandoned, protecting_site(CHANGE_APP_ADD, CHAT));
    assert_int_equal(merge(split), 0);
    for (unsigned number = WIKI; number <= CHAT; number++) {
        struct app_claim rule;
        assert_int_equal(has_app(split->cluster, number), 1);
        assert_string_equal(found_app.settings.forward, "https://tv.example.net");
        struct str rules = app_claims_rules(&found_app.settings.claims);
        assert_true(app_claim_next(&rules, &rule));
        assert_memory_equal(&rule.group, &group, sizeof group);
    }
}

static void new_settings_do_not_bring_back_the_secret_that_the_cluster_replaced(void **state) {
    struct split *split = *state;
    apply(split->abandoned, change_app(CHANGE_APP_MODIFY, WIKI, APP_STREAM, 0));
    apply(split->cluster, change_app_secret(WIKI, 8));
    assert_int_equal(merge(split), 0);
    assert_true(has_app(split->cluster, WIKI) == 1 && found_app.settings.flags == APP_STREAM);
    assert_int_equal(found_app.secret.bytes[0], 8);
}

static void deletions_and_used_recovery_codes_hold_from_either_side(void **state) {
    struct split *split = *state;
    apply(split->abandoned, from_machine(change_of(CHANGE_APP_DELETE, WIKI)));
    apply(split->cluster, change_app_secret(WIKI, 8));
    apply(split->abandoned, change_removing(recovery_code_id(split->abandoned, TOTP + 1), ANN));
    apply(split->cluster, change_removing(recovery_code_id(split->cluster, TOTP + 2), ANN));
    apply(split->abandoned, change_removing(id_of(PASSKEY), ANN));
    apply(split->cluster, current(change_credential(CREDENTIAL_APP_PASSWORD, NEW, ANN)));
    assert_int_equal(merge(split), 0);
    assert_int_equal(has_app(split->cluster, WIKI), 0);
    assert_string_equal(credentials_of(split->cluster, ANN), "ATA");
}

static void a_withdrawal_of_keys_merges_but_the_new_keys_do_not(void **state) {
    struct split *split = *state;
    apply(split->abandoned, change_keys(2, NOW_MS));
    apply(split->cluster, change_keys(3, NOW_MS + 1000));
    assert_int_equal(merge(split), 0);
    assert_string_equal(keys_at(split->cluster, NOW_MS), "33");
}

static void a_new_credential_merges_unless_the_cluster_changed_the_password(void **state) {
    struct split *split = *state;
    apply(split->abandoned, current(change_credential(CREDENTIAL_PASSKEY, NEW, ANN)));
    apply(split->abandoned, change_credential(CREDENTIAL_TOTP, NEW + 10, BOB));
    apply(split->abandoned, change_removing(recovery_code_id(split->abandoned, NEW + 11), BOB));
    apply(split->cluster, from_machine(change_securing(ANN, "$reset")));
    assert_int_equal(merge(split), 1);
    assert_string_equal(credentials_of(split->cluster, ANN), "TRR");
    assert_string_equal(credentials_of(split->cluster, BOB), "TR");
}

static struct change site_password(unsigned number, unsigned app) {
    struct change change = change_credential(CREDENTIAL_APP_PASSWORD, number, BOB);
    struct uuid id = id_of(app);
    change.value = borrowed(&id, sizeof id);
    return change;
}

static void an_app_password_keeps_its_site_unless_the_cluster_deleted_the_site(void **state) {
    struct split *split = *state;
    struct stored_credential merged;
    struct uuid id = id_of(NEW), chat = id_of(CHAT);
    apply(split->abandoned, change_app(CHANGE_APP_ADD, CHAT, APP_EVERYONE | APP_PASSWORDS, 0));
    apply(split->abandoned, site_password(NEW, CHAT));
    apply(split->abandoned, site_password(NEW + 1, WIKI));
    apply(split->cluster, from_machine(change_of(CHANGE_APP_DELETE, WIKI)));
    assert_int_equal(merge(split), 1);
    assert_string_equal(credentials_of(split->cluster, BOB), "A");
    assert_true(store_credential(split->cluster, &id, &merged, NULL) == 1 && uuid_equal(&merged.app, &chat));
}

static void a_merged_deletion_of_a_site_removes_only_its_app_passwords(void **state) {
    struct split *split = *state;
    apply(split->abandoned, from_machine(change_of(CHANGE_APP_DELETE, WIKI)));
    apply(split->cluster, site_password(NEW, WIKI));
    assert_int_equal(merge(split), 0);
    assert_string_equal(credentials_of(split->cluster, BOB), "");
    assert_string_equal(credentials_of(split->cluster, ANN), "PATRR");
}

static void a_merged_password_removes_the_same_credentials_as_it_did_at_first(void **state) {
    struct split *split = *state;
    struct change own = change_securing(ANN, "$own");
    own.credential = 2;
    apply(split->abandoned, own);
    apply(split->abandoned, current(change_credential(CREDENTIAL_APP_PASSWORD, NEW, ANN)));
    apply(split->abandoned, from_machine(change_renaming(ANN, "anna")));
    apply(split->cluster, current(change_credential(CREDENTIAL_PASSKEY, NEW + 10, ANN)));
    assert_int_equal(merge(split), 0);
    assert_string_equal(credentials_of(split->cluster, ANN), "PTRRA");
}

static void a_password_that_conflicts_still_revokes_credentials(void **state) {
    struct split *split = *state;
    apply(split->abandoned, from_machine(change_securing(ANN, "$reset")));
    apply(split->cluster, change_calling(ANN, "Ann"));
    assert_int_equal(merge(split), 1);
    assert_string_equal(credentials_of(split->cluster, ANN), "TRR");
}

// Has the effect of a "forgot password" link on Ann's account.
static void reset_by_mail(struct store *store) {
    struct change reset = change_securing(ANN, "$reset");
    reset.credential = 2;
    reset.revised = reset.signin.suspends = true;
    apply(store, reset);
}

static void a_merged_reset_suspends_passkeys(void **state) {
    struct split *split = *state;
    reset_by_mail(split->abandoned);
    assert_int_equal(merge(split), 0);
    assert_string_equal(credentials_of(split->cluster, ANN), "STRR");
}

static void a_reset_that_conflicts_still_suspends_passkeys(void **state) {
    struct split *split = *state;
    apply(split->cluster, change_removing(id_of(APP_PASSWORD), ANN));
    apply(split->cluster, change_calling(ANN, "Ann"));
    reset_by_mail(split->abandoned);
    assert_int_equal(merge(split), 1);
    assert_string_equal(credentials_of(split->cluster, ANN), "STRR");
}

static void a_new_passkey_merges_with_its_suspension(void **state) {
    struct split *split = *state;
    apply(split->abandoned, change_removing(id_of(PASSKEY), ANN));
    apply(split->abandoned, current(change_credential(CREDENTIAL_PASSKEY, NEW, ANN)));
    reset_by_mail(split->abandoned);
    apply(split->cluster, change_calling(ANN, "Ann"));
    merge(split);
    assert_string_equal(credentials_of(split->cluster, ANN), "TRRS");
}

static void totp_on_one_side_does_not_hide_a_new_password_on_the_other(void **state) {
    struct split *split = *state;
    struct credential password;
    struct account bob;
    apply(split->abandoned, from_machine(change_securing(BOB, "$reset")));
    apply(split->cluster, change_credential(CREDENTIAL_TOTP, NEW, BOB));
    assert_int_equal(merge(split), 0);
    assert_int_equal(store_find(split->cluster, "bob", &bob, &password, NULL), 1);
    assert_string_equal(password.hash, "$reset");
}

static void a_token_keeps_its_users(void **state) {
    struct split *split = *state;
    struct change token = change_token(CHANGE_TOKEN_ADD, NEW);
    struct token_users users;
    token.signin.act_for_everyone = true;
    apply(split->abandoned, token);
    assert_int_equal(merge(split), 0);
    assert_true(store_token_users(split->cluster, &token.uuid, &users, NULL) == 1 && users.everyone);
}

static void a_token_keeps_its_scopes(void **state) {
    struct split *split = *state;
    struct change added = change_token(CHANGE_TOKEN_ADD, NEW),
                  revoked = change_token(CHANGE_TOKEN_ADD, NEW + 1);
    struct admin_token token;
    struct token_users users;
    added.kind = revoked.kind = CHANGE_SCOPED_TOKEN_ADD;
    added.signin =
        (struct signin_fields){.scopes = TOKEN_SCOPE_METRICS | TOKEN_SCOPE_ACT_AS, .act_for_everyone = true};
    revoked.signin.scopes = TOKEN_SCOPE_BACKUP;
    apply(split->abandoned, added);
    apply(split->abandoned, revoked);
    apply(split->abandoned, change_token(CHANGE_TOKEN_REVOKE, NEW + 1));
    assert_int_equal(merge(split), 0);
    assert_int_equal(store_find_token(split->cluster, &added.token, &token, NULL), 1);
    assert_int_equal(token.scopes, added.signin.scopes);
    assert_true(store_token_users(split->cluster, &added.uuid, &users, NULL) == 1 && users.everyone);
    assert_int_equal(store_knows_token(split->cluster, &revoked.uuid, NULL), 0);
}

static void a_revocation_counts_as_the_first_change_that_the_cluster_lacks(void **state) {
    struct split *split = *state;
    char path[CONFLICTS_PATH];
    uint64_t count;
    apply(split->abandoned, change_keys(2, NOW_MS));
    apply(split->abandoned, change_removing(id_of(PASSKEY), ANN));
    store_close(split->abandoned);
    split->abandoned = NULL;
    assert_int_equal(conflicts_note(split->sides.home, UINT64_MAX, path, &count, NULL), 0);
    assert_int_equal(count, 2);
}

static struct change ssh_key(unsigned number) {
    return change_credential(CREDENTIAL_SSH_KEY, number, BOB);
}

static struct change own_password(bool removes_ssh_keys) {
    struct change change = change_securing(BOB, "$own");
    change.credential = 1;
    change.signin.removes_ssh_keys = removes_ssh_keys;
    return change;
}

// Moves the split behind two keys. The cluster's new epoch skipped revisions, so the other side must skip them too.
static void share_two_ssh_keys(struct split *split) {
    struct store_meta had, has;
    found_next(split->abandoned);
    for (unsigned key = NEW; key < NEW + 2; key++) {
        apply(split->abandoned, ssh_key(key));
        apply(split->cluster, ssh_key(key));
    }
    assert_int_equal(store_meta(split->abandoned, &had, NULL), 0);
    assert_int_equal(store_meta(split->cluster, &has, NULL), 0);
    assert_int_equal(had.clock, has.clock);
    split->merge.shared = has.clock;
}

static void an_ssh_key_that_both_sides_added_stays_only_if_neither_removed_it(void **state) {
    struct split *split = *state;
    for (unsigned key = NEW; key < NEW + 3; key++) {
        apply(split->abandoned, ssh_key(key));
        apply(split->cluster, ssh_key(key));
    }
    apply(split->abandoned, change_removing(id_of(NEW), BOB));
    apply(split->cluster, change_removing(id_of(NEW + 1), BOB));
    assert_int_equal(merge(split), 0);
    assert_string_equal(credentials_of(split->cluster, BOB), "K");
}

static void the_removal_of_an_older_ssh_key_wins_from_either_side(void **state) {
    struct split *split = *state;
    share_two_ssh_keys(split);
    apply(split->abandoned, change_removing(id_of(NEW), BOB));
    apply(split->cluster, change_removing(id_of(NEW + 1), BOB));
    assert_int_equal(merge(split), 0);
    assert_string_equal(credentials_of(split->cluster, BOB), "");
}

static void an_ssh_key_that_was_removed_and_added_again_is_no_conflict(void **state) {
    struct split *split = *state;
    share_two_ssh_keys(split);
    apply(split->abandoned, change_removing(id_of(NEW), BOB));
    apply(split->abandoned, ssh_key(NEW));
    apply(split->abandoned, ssh_key(NEW + 2));
    assert_int_equal(merge(split), 0);
    assert_string_equal(credentials_of(split->cluster, BOB), "KKK");
}

static void remove_and_relabel_an_ssh_key(struct split *split, struct store *removes,
                                          struct store *relabels) {
    share_two_ssh_keys(split);
    apply(removes, change_removing(id_of(NEW), BOB));
    apply(relabels, change_removing(id_of(NEW), BOB));
    apply(relabels, ssh_key(NEW));
    apply(relabels, ssh_key(NEW + 2));
    struct uuid removed = id_of(NEW);
    for (int pass = 0; pass < 2; pass++) { // A merge can be restarted.
        assert_int_equal(merge(split), 0);
        assert_string_equal(credentials_of(split->cluster, BOB), "KK");
        assert_int_equal(store_credential(split->cluster, &removed, NULL, NULL), 0);
    }
}

static void a_removal_in_the_cluster_wins_over_adding_the_ssh_key_again(void **state) {
    struct split *split = *state;
    remove_and_relabel_an_ssh_key(split, split->cluster, split->abandoned);
}

static void a_merged_removal_wins_over_adding_the_ssh_key_again(void **state) {
    struct split *split = *state;
    remove_and_relabel_an_ssh_key(split, split->abandoned, split->cluster);
}

static void a_merged_own_password_keeps_only_the_ssh_keys_that_the_user_saw(void **state) {
    struct split *split = *state;
    share_two_ssh_keys(split);
    apply(split->abandoned, own_password(false));
    apply(split->cluster, ssh_key(NEW + 2));
    assert_int_equal(merge(split), 0);
    assert_string_equal(credentials_of(split->cluster, BOB), "KK");
}

static void a_merged_own_password_repeats_its_removal_of_ssh_keys(void **state) {
    struct split *split = *state;
    share_two_ssh_keys(split);
    apply(split->abandoned, own_password(true));
    assert_int_equal(merge(split), 0);
    assert_string_equal(credentials_of(split->cluster, BOB), "");
}

static void a_new_password_in_the_cluster_keeps_a_new_ssh_key_out(void **state) {
    struct split *split = *state;
    apply(split->abandoned, ssh_key(NEW));
    apply(split->cluster, own_password(false));
    assert_int_equal(merge(split), 1);
    assert_string_equal(credentials_of(split->cluster, BOB), "");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(applications_merge_and_a_replaced_secret_holds_despite_a_conflict),
        TEST(a_merged_claim_rule_stays_limited_to_a_group_that_the_cluster_lacks),
        TEST(new_settings_do_not_bring_back_the_secret_that_the_cluster_replaced),
        TEST(deletions_and_used_recovery_codes_hold_from_either_side),
        TEST(a_withdrawal_of_keys_merges_but_the_new_keys_do_not),
        TEST(a_new_credential_merges_unless_the_cluster_changed_the_password),
        TEST(an_app_password_keeps_its_site_unless_the_cluster_deleted_the_site),
        TEST(a_merged_deletion_of_a_site_removes_only_its_app_passwords),
        TEST(a_merged_password_removes_the_same_credentials_as_it_did_at_first),
        TEST(a_password_that_conflicts_still_revokes_credentials),
        TEST(a_merged_reset_suspends_passkeys),
        TEST(a_reset_that_conflicts_still_suspends_passkeys),
        TEST(a_new_passkey_merges_with_its_suspension),
        TEST(totp_on_one_side_does_not_hide_a_new_password_on_the_other),
        TEST(an_ssh_key_that_both_sides_added_stays_only_if_neither_removed_it),
        TEST(the_removal_of_an_older_ssh_key_wins_from_either_side),
        TEST(an_ssh_key_that_was_removed_and_added_again_is_no_conflict),
        TEST(a_removal_in_the_cluster_wins_over_adding_the_ssh_key_again),
        TEST(a_merged_removal_wins_over_adding_the_ssh_key_again),
        TEST(a_merged_own_password_keeps_only_the_ssh_keys_that_the_user_saw),
        TEST(a_merged_own_password_repeats_its_removal_of_ssh_keys),
        TEST(a_new_password_in_the_cluster_keeps_a_new_ssh_key_out),
        TEST(an_application_keeps_only_the_rooms_that_both_sides_allow),
        TEST(a_token_keeps_its_users),
        TEST(a_token_keeps_its_scopes),
        TEST(a_revocation_counts_as_the_first_change_that_the_cluster_lacks),
    };
    return secret_init(NULL) != 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
