// Applications, keys, grants, credentials and mailed links in the database. Each change is encoded and decoded
// before it is applied, as in a cluster.
#include "signin_fixture.h"

static struct grant found_grant;

static int has_grant(struct store *store, unsigned number) {
    struct account account;
    struct uuid id = id_of(number);
    return store_grant(store, &id, &found_grant, &account, NULL);
}

// --- applications and tokens -------------------------------------------------------------------------------

static int admits(struct store *store, unsigned app_number, unsigned account_number) {
    struct account account = account_of(store, account_number);
    struct uuid id = id_of(app_number);
    struct app app;
    assert_int_equal(store_app(store, &id, &app, NULL), 1);
    return store_app_admits(store, &app, &account, NULL);
}

static void an_application_admits_enabled_members_of_its_groups(void **state) {
    struct store *store = store_of(state);
    struct account ann = account_of(store, ANN);
    assert_true(admits(store, WIKI, ANN) == 1 && admits(store, WIKI, BOB) == 0);
    assert_int_equal(store_any_app_admits(store, APP_DIRECTORY, &ann, NULL), 0);
    expect(store, change_app(CHANGE_APP_ADD, CHAT, APP_EVERYONE | APP_DIRECTORY, 0), DONE);
    assert_true(admits(store, CHAT, BOB) == 1 && store_any_app_admits(store, APP_DIRECTORY, &ann, NULL) == 1);
    expect(store, disabling(BOB), DONE);
    expect(store, change_of(CHANGE_GROUP_DELETE, STAFF), DONE);
    assert_true(admits(store, CHAT, BOB) == 0 && admits(store, WIKI, ANN) == 0);
}

static void an_admin_token_changes_neither_applications_nor_keys(void **state) {
    struct store *store = store_of(state);
    expect(store, from_token(change_app(CHANGE_APP_ADD, CHAT, APP_EVERYONE, 0), TOKEN), FORBIDDEN);
    for (enum change_kind kind = CHANGE_APP_MODIFY; kind <= CHANGE_APP_DELETE; kind++)
        expect(store, from_token(change_app(kind, WIKI, APP_EVERYONE, 0), TOKEN), FORBIDDEN);
    expect(store, from_token(change_keys(1, NOW_MS), TOKEN), FORBIDDEN);
}

static void the_number_of_applications_is_limited(void **state) {
    struct store *store = store_of(state);
    assert_int_equal(store_begin(store, NULL), 0);
    for (unsigned i = 1; i < APPS_MOST; i++) {
        struct change change = change_app(CHANGE_APP_ADD, 1000 + i, APP_EVERYONE, 0);
        assert_int_equal(store_apply(store, &change, &last_answer, NULL), OUTCOME_DONE);
    }
    assert_int_equal(store_commit(store, NULL), 0);
    expect(store, change_app(CHANGE_APP_ADD, CHAT, APP_EVERYONE, 0), FULL);
}

static int acts_for(struct store *store, unsigned token, unsigned account_number) {
    struct account account = account_of(store, account_number);
    struct uuid id = id_of(token);
    return store_token_acts_for(store, &id, &account, NULL);
}

static void a_token_acts_only_for_enabled_users_in_its_scope_who_are_no_admins(void **state) {
    struct store *store = store_of(state);
    struct change for_staff = change_token(CHANGE_TOKEN_ADD, 12),
                  for_all = change_token(CHANGE_TOKEN_ADD, 13);
    for_staff.signin.act_for = id_of(STAFF);
    for_all.signin.act_for_everyone = true;
    expect(store, for_staff, DONE);
    expect(store, for_all, DONE);
    assert_true(acts_for(store, 12, ANN) == 1 && acts_for(store, 13, BOB) == 1);
    assert_false(acts_for(store, TOKEN, ANN) || acts_for(store, 12, BOB) || acts_for(store, 12, ROOT) ||
                 acts_for(store, 13, ROOT));
    expect(store, membership(CHANGE_MEMBER_REMOVE, ANN), DONE);
    expect(store, disabling(BOB), DONE);
    assert_false(acts_for(store, 12, ANN) || acts_for(store, 13, BOB));
    expect(store, change_token(CHANGE_TOKEN_REVOKE, 13), DONE);
    assert_false(acts_for(store, 13, ANN));
}

static void a_token_with_scopes_has_no_admin_rights(void **state) {
    struct store *store = store_of(state);
    struct change scoped = change_token(CHANGE_TOKEN_ADD, 12);
    scoped.kind = CHANGE_SCOPED_TOKEN_ADD;
    scoped.signin = (struct signin_fields){.scopes = TOKEN_SCOPES_ALL, .act_for = id_of(STAFF)};
    expect(store, scoped, DONE);
    assert_true(acts_for(store, 12, ANN) == 1 && acts_for(store, 12, BOB) == 0);
    const struct change changes[] = {membership(CHANGE_MEMBER_ADD, BOB), disabling(BOB),
                                     change_of(CHANGE_DELETE, ANN)};
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        expect(store, from_token(changes[i], 12), CREDENTIAL);
        expect(store, from_token(changes[i], TOKEN), DONE);
    }
}

static void logins_are_protected_only_while_an_application_exists(void **state) {
    struct store *store = store_of(state);
    expect(store, own(store, change_renaming(BOB, "robert"), BOB), FORBIDDEN);
    expect(store, change_creating("eve@example.org", 4), FORBIDDEN);
    expect(store, own(store, change_renaming(ROOT, "chief"), ROOT), DONE);
    expect(store, change_reserving(CHANGE_RESERVE, "root", 4, 1000), TAKEN);
    expect(store, from_machine(change_renaming(BOB, "Root")), TAKEN);
    expect(store, from_machine(change_of(CHANGE_APP_DELETE, WIKI)), DONE);
    expect(store, own(store, change_renaming(BOB, "robert"), BOB), DONE);
    expect(store, change_creating("bob", 4), DONE);
    expect(store, change_creating("eve@example.org", 5), DONE);
    expect(store, change_creating("root", 6), TAKEN);
}

static void a_login_is_reserved_in_the_transaction_that_frees_it(void **state) {
    struct store *store = store_of(state);
    const struct change rename = from_machine(change_renaming(BOB, "robert")),
                        create = change_creating("bob", 4);
    struct answer answer;
    assert_int_equal(store_begin(store, NULL), 0);
    assert_int_equal(store_apply(store, &rename, &answer, NULL), OUTCOME_DONE);
    assert_int_equal(store_apply(store, &create, &answer, NULL), OUTCOME_TAKEN);
    assert_int_equal(store_commit(store, NULL), 0);
}

// --- keys --------------------------------------------------------------------------------------------------

static void the_first_keys_win_and_a_rotation_withdraws_them_later(void **state) {
    struct store *store = store_of(state);
    struct change only_encryption = change_keys(1, 0);
    only_encryption.value = STR("");
    expect(store, only_encryption, DONE);
    expect(store, change_keys(2, 0), DONE);
    expect(store, change_keys(3, 0), TAKEN);
    expect(store, change_keys(4, NOW_MS + 1000), DONE);
    expect(store, change_keys(5, NOW_MS + 2000), DONE);
    assert_string_equal(keys_at(store, NOW_MS + 999), "124455");
    assert_string_equal(keys_at(store, NOW_MS + 1000), "4455");
    for (unsigned i = 3; i < KEYS_MOST; i++) expect(store, change_keys(100 + i, NOW_MS + 3000), DONE);
    expect(store, change_keys(6, NOW_MS + 3000), FULL);
    expect(store, change_keys(7, NOW_MS), DONE);
    assert_string_equal(keys_at(store, 0), "77"); // A node whose clock is behind has lost the old keys too.
}

// --- grants ------------------------------------------------------------------------------------------------

static void a_code_works_once_however_its_grant_has_ended(void **state) {
    struct store *store = store_of(state);
    for (unsigned i = 0; i <= ACCOUNT_GRANTS_MOST; i++) expect(store, grant(GRANT + i, LAPTOP, 0), DONE);
    assert_true(has_grant(store, GRANT) == 0 && has_grant(store, GRANT + 1) == 1);
    expect(store, change_of(CHANGE_SESSION_END, GRANT + 1), DONE);
    wait_ms(store, SINGLE_USE_MS - 1);
    for (unsigned i = 0; i < 3; i++) expect(store, grant(GRANT + i, LAPTOP, 0), TAKEN);
    wait_ms(store, 1);
    struct uuid id = id_of(GRANT);
    assert_int_equal(store_was_used(store, &id, NULL), 0);
}

static void a_grant_needs_a_live_session_of_an_admitted_user(void **state) {
    struct store *store = store_of(state);
    struct change stale = grant(GRANT, LAPTOP, 0);
    stale.credential = 2;
    expect(store, stale, CREDENTIAL);
    expect(store, grant(GRANT, PHONE, 0), CREDENTIAL);
    expect(store, session(store, PHONE, ROOT), DONE);
    expect(store, grant(GRANT, PHONE, 0), CREDENTIAL);
    expect(store, grant(GRANT + 1, LAPTOP, 0), DONE);
    expect(store, grant(GRANT, GRANT + 1, 0), CREDENTIAL);
    expect(store, change_app(CHANGE_APP_MODIFY, WIKI, APP_SECOND_FACTOR, STAFF), DONE);
    expect(store, grant(GRANT, LAPTOP, 0), CREDENTIAL);
    expect(store, change_app(CHANGE_APP_MODIFY, WIKI, 0, STAFF), DONE);
    expect(store, membership(CHANGE_MEMBER_REMOVE, ANN), DONE);
    expect(store, grant(GRANT, LAPTOP, 0), CREDENTIAL);
}

static void signing_out_ends_online_grants_even_after_a_new_session_inherited_them(void **state) {
    struct store *store = store_of(state);
    struct change again = session(store, PHONE, ANN);
    again.signin.session = id_of(LAPTOP);
    expect(store, grant(GRANT, LAPTOP, SCOPE_OPENID), DONE);
    expect(store, grant(GRANT + 1, LAPTOP, SCOPE_OFFLINE), DONE);
    expect(store, again, DONE);
    expect(store, change_of(CHANGE_SESSION_END, LAPTOP), ABSENT);
    assert_true(has_grant(store, GRANT) == 1 && found_grant.auth_ms == NOW_MS + LAPTOP);
    expect(store, change_of(CHANGE_SESSION_END, PHONE), DONE);
    assert_true(has_grant(store, GRANT) == 0 && has_grant(store, GRANT + 1) == 1);
    expect(store, from_machine(change_of(CHANGE_APP_DELETE, WIKI)), DONE);
    assert_true(has_grant(store, GRANT + 1) == 0 && meta_of(store).sessions == 0);
}

static void a_grant_outlives_its_session_and_lasts_from_its_last_refresh(void **state) {
    struct store *store = store_of(state);
    struct change refresh = change_of(CHANGE_GRANT_REFRESH, GRANT);
    refresh.signin.rotates = true;
    expect(store, grant(GRANT, LAPTOP, 0), DONE);
    wait_ms(store, 29 * DAY_MS);
    expect(store, change_of(CHANGE_SESSION_END, LAPTOP), ABSENT);
    expect(store, refresh, DONE);
    expect(store, refresh, VERSION);
    wait_ms(store, 29 * DAY_MS);
    assert_true(has_grant(store, GRANT) == 1 && found_grant.generation == 1);
    wait_ms(store, DAY_MS);
    expect(store, refresh, ABSENT);
}

// --- credentials -------------------------------------------------------------------------------------------

static void totp_ends_everything_else_that_the_password_opened(void **state) {
    struct store *store = store_of(state);
    struct change totp = change_credential(CREDENTIAL_TOTP, 40, ANN);
    totp.signin.session = id_of(LAPTOP);
    expect(store, grant(GRANT, LAPTOP, SCOPE_OFFLINE), DONE);
    expect(store, session(store, PHONE, ANN), DONE);
    expect(store, totp, DONE);
    assert_true(last_answer.ended && account_of(store, ANN).credential_version == 2);
    assert_string_equal(credentials_of(store, ANN), "TRR");
    assert_int_equal(meta_of(store).sessions, 1);
    expect(store, own(store, grant(GRANT + 1, LAPTOP, 0), ANN), DONE);
    assert_true(has_grant(store, GRANT + 1) == 1 && found_grant.factors == FACTOR_TOTP);
    expect(store, own(store, change_credential(CREDENTIAL_TOTP, 50, ANN), ANN), TAKEN);

    struct change with_code = session(store, PHONE, ANN);
    expect(store, with_code, CREDENTIAL);
    with_code.signin = (struct signin_fields){.factors = FACTOR_TOTP, .once = id_of(77)};
    expect(store, with_code, DONE);
    expect(store, change_of(CHANGE_SESSION_END, PHONE), DONE);
    expect(store, with_code, TAKEN);
}

static void a_recovery_code_works_once_and_goes_with_its_totp(void **state) {
    struct store *store = store_of(state);
    expect(store, change_credential(CREDENTIAL_RECOVERY_CODE, 50, ANN), FORBIDDEN);
    expect(store, change_credential(CREDENTIAL_TOTP, 40, ANN), DONE);
    struct uuid first = recovery_code_id(store, 41), second = recovery_code_id(store, 42);
    expect(store, own(store, change_removing(first, BOB), BOB), ABSENT);
    expect(store, own(store, change_removing(first, ANN), ANN), DONE);
    expect(store, own(store, change_removing(first, ANN), ANN), ABSENT);
    expect(store, own(store, change_credential(CREDENTIAL_RECOVERY_CODE, 50, ANN), ANN), DONE);
    expect(store, own(store, change_removing(second, ANN), ANN), ABSENT);
    expect(store, change_removing(id_of(40), ANN), DONE);
    assert_string_equal(credentials_of(store, ANN), "");
}

static void admins_only_remove_credentials_and_tokens_not_those_of_admins(void **state) {
    struct store *store = store_of(state);
    struct change by_admin = change_credential(CREDENTIAL_PASSKEY, 40, ANN);
    struct change reset = {.kind = CHANGE_CREDENTIAL_RESET, .member = id_of(ROOT)};
    by_admin.person = id_of(ROOT);
    by_admin.person_credential = 1;
    expect(store, by_admin, FORBIDDEN);
    expect(store, from_token(change_credential(CREDENTIAL_PASSKEY, 40, ANN), TOKEN), FORBIDDEN);
    expect(store, change_credential(CREDENTIAL_PASSKEY, 40, ROOT), DONE);
    expect(store, change_credential(CREDENTIAL_PASSKEY, 40, ANN), TAKEN);
    expect(store, change_credential(CREDENTIAL_APP_PASSWORD, 50, ROOT), DONE);
    expect(store, change_credential(CREDENTIAL_APP_PASSWORD, 60, ANN), DONE);
    expect(store, from_token(change_removing(id_of(40), ROOT), TOKEN), FORBIDDEN);
    expect(store, from_token(reset, TOKEN), FORBIDDEN);
    expect(store, from_machine(reset), DONE);
    assert_string_equal(credentials_of(store, ROOT), "A");
    expect(store, from_token(change_removing(id_of(60), ANN), TOKEN), DONE);
    assert_true(last_answer.ended);
}

static void app_passwords_of_schema_15_belong_to_no_application(void **state) {
    struct change old = change_credential(CREDENTIAL_APP_PASSWORD, 60, ANN);
    struct stored_credential stored;
    old.value = STR("s");
    expect(store_of(state), old, DONE);
    undo_migrations_after_18(store_of(state));
    assert_int_equal(
        store_exec(store_of(state), "DROP INDEX credentials_app; PRAGMA user_version = 15", NULL), 0);
    place_reopen(*state);
    assert_int_equal(store_exec(store_of(state), "REINDEX credentials_app", NULL), 0);
    expect(store_of(state), from_machine(change_of(CHANGE_APP_DELETE, WIKI)), DONE);
    assert_true(store_credential(store_of(state), &old.uuid, &stored, NULL) == 1 && uuid_is_nil(&stored.app));
}

static void an_account_has_at_most_50_credentials(void **state) {
    struct store *store = store_of(state);
    for (unsigned i = 0; i < ACCOUNT_CREDENTIALS_MOST; i++) {
        if (i == ACCOUNT_CREDENTIALS_MOST - 2)
            expect(store, change_credential(CREDENTIAL_TOTP, 40, ANN), FULL);
        expect(store, change_credential(CREDENTIAL_APP_PASSWORD, 200 + i, ANN), DONE);
    }
    expect(store, change_credential(CREDENTIAL_PASSKEY, 40, ANN), FULL);
    expect(store, from_machine(change_of(CHANGE_DELETE, ANN)), DONE);
    int64_t rows;
    assert_true(store_ask(store, "SELECT count(*) FROM credentials", &rows, NULL) == 0 && rows == 0);
}

static void give_all_credentials(struct store *store) {
    expect(store, change_credential(CREDENTIAL_PASSKEY, 50, ANN), DONE);
    expect(store, change_credential(CREDENTIAL_APP_PASSWORD, 60, ANN), DONE);
    expect(store, change_credential(CREDENTIAL_TOTP, 40, ANN), DONE);
}

static void a_new_password_ends_app_passwords_and_passkeys_unless_the_user_sets_it(void **state) {
    struct store *store = store_of(state);
    give_all_credentials(store);
    expect(store, own(store, change_securing(ANN, "$own"), ANN), DONE);
    assert_string_equal(credentials_of(store, ANN), "PTRR");
    expect(store, from_token(change_securing(ANN, "$admin"), TOKEN), DONE);
    assert_string_equal(credentials_of(store, ANN), "TRR");
}

// --- links -------------------------------------------------------------------------------------------------

static void with_totp_a_link_needs_a_code_unless_it_comes_from_the_machine(void **state) {
    struct store *store = store_of(state);
    give_all_credentials(store);
    expect(store, from_token(link_for(ANN, SESSION_LINK, NULL), TOKEN), DONE);
    struct change reset = through_link(store, change_securing(ANN, "$new")),
                  link = link_for(ANN, SESSION_LINK, NULL);
    expect(store, reset, CREDENTIAL);
    reset.signin.factors = FACTOR_TOTP;
    expect(store, reset, DONE);
    assert_string_equal(credentials_of(store, ANN), "TRR");
    strcpy(link.label, LINK_BY_MACHINE);
    expect(store, from_machine(link), DONE);
    expect(store, through_link(store, change_securing(ANN, "$newer")), DONE);
    assert_string_equal(credentials_of(store, ANN), "");
}

static void a_forgotten_password_is_reset_only_for_verified_users_and_not_too_often(void **state) {
    struct store *store = store_of(state);
    struct change link = link_for(ANN, SESSION_LINK, "ann@example.org");
    expect(store, addressing(ROOT, "root@example.org", true), DONE);
    expect(store, link_for(ROOT, SESSION_LINK, "root@example.org"), FORBIDDEN);
    expect(store, addressing(ANN, "ann@example.org", false), DONE);
    expect(store, link, FORBIDDEN);
    expect(store, addressing(ANN, "ann@example.org", true), DONE);
    expect(store, link_for(ANN, SESSION_LINK, "eve@example.org"), FORBIDDEN);
    expect(store, link_for(ANN, SESSION_LINK, NULL), FORBIDDEN);
    expect(store, link, DONE);
    link.uuid = id_of(LINK + 1);
    link.token = lookup_of(LINK + 1);
    link.at_ms += LINK_BY_MAIL_PAUSE_MS - 1;
    expect(store, link, TAKEN);
    link.at_ms++;
    expect(store, link, DONE);
    expect(store, addressing(ANN, "ann@example.org", false), DONE);
    expect(store, change_of(CHANGE_SESSION_END, LINK + 1), ABSENT);
}

// A cluster omits the `strict` flag while a node joins, so the promotion does not delete the link.
static void a_forgotten_password_link_stops_working_when_its_user_becomes_an_admin(void **state) {
    struct store *store = store_of(state);
    struct change link = link_for(ANN, SESSION_LINK, "ann@example.org");
    struct change promotion = setting_admin(ANN, true);
    struct stored_session session;
    struct account owner;
    promotion.strict = false;
    expect(store, addressing(ANN, "ann@example.org", true), DONE);
    expect(store, link, DONE);
    assert_int_equal(store_find_session(store, &link.token, &session, &owner, NULL), 1);
    assert_int_equal(apply_to(store, &promotion, &last_answer), OUTCOME_DONE);
    assert_int_equal(store_find_session(store, &link.token, &session, &owner, NULL), 0);
}

static void a_mailed_link_verifies_the_address_that_it_was_sent_to(void **state) {
    struct store *store = store_of(state);
    expect(store, addressing(ANN, "ann@example.org", false), DONE);
    expect(store, own(store, link_for(ANN, SESSION_VERIFY, "ann@example.org"), ANN), DONE);
    expect(store, own(store, addressing(ANN, "ann@example.org", true), ANN), FORBIDDEN);
    expect(store, through_link(store, addressing(ANN, "eve@example.org", true)), FORBIDDEN);
    expect(store, through_link(store, change_securing(ANN, "$new")), FORBIDDEN);
    expect(store, through_link(store, addressing(ANN, "ann@example.org", true)), DONE);
    assert_true(account_of(store, ANN).verified);
    expect(store, through_link(store, addressing(ANN, "ann@example.org", true)), CREDENTIAL);

    expect(store, own(store, link_for(ANN, SESSION_VERIFY, "ann@example.org"), ANN), DONE);
    expect(store, addressing(ANN, "new@example.org", false), DONE);
    expect(store, through_link(store, addressing(ANN, "new@example.org", true)), CREDENTIAL);
    expect(store, from_token(link_for(ANN, SESSION_LINK, "new@example.org"), TOKEN), DONE);
    expect(store, through_link(store, change_securing(ANN, "$new")), DONE);
    assert_true(last_answer.account.verified && account_of(store, ANN).verified);
}

// --- the rules of `revised` --------------------------------------------------------------------------------

static struct change revised(struct change change) {
    assert_true(change_has_revised_rules(&change));
    change.revised = true;
    return change;
}

static struct change passkey_session(struct store *store, unsigned number, unsigned passkey) {
    struct change change = session(store, number, ANN);
    change.signin = (struct signin_fields){.factors = FACTOR_PASSKEY, .passkey = id_of(passkey)};
    return change;
}

static int has_session(struct store *store, unsigned number) {
    struct stored_session found;
    struct account account;
    struct uuid id = id_of(number);
    return store_session(store, &id, &found, &account, NULL);
}

static void a_forgotten_password_suspends_passkeys_only_under_the_revised_rules(void **state) {
    struct store *store = store_of(state);
    expect(store, change_credential(CREDENTIAL_PASSKEY, 40, ANN), DONE);
    expect(store, addressing(ANN, "ann@example.org", true), DONE);
    expect(store, link_for(ANN, SESSION_LINK, "ann@example.org"), DONE);
    expect(store, revised(through_link(store, change_securing(ANN, "$new"))), DONE);
    assert_string_equal(credentials_of(store, ANN), "S");
    struct change sign_in = revised(passkey_session(store, PHONE, 40));
    expect(store, sign_in, CREDENTIAL);
    sign_in.signin.with_password = true;
    expect(store, sign_in, DONE);
    assert_string_equal(credentials_of(store, ANN), "P");
    expect(store, link_for(ANN, SESSION_LINK, "ann@example.org"), DONE);
    expect(store, through_link(store, change_securing(ANN, "$newer")), DONE);
    assert_string_equal(credentials_of(store, ANN), "");
}

// A session from before the upgrade, like one without the flag, does not name its passkey.
static void a_session_with_an_unknown_passkey_ends_when_any_passkey_is_removed(void **state) {
    struct store *store = store_of(state);
    for (unsigned number = 40; number < 43; number++)
        expect(store, change_credential(CREDENTIAL_PASSKEY, number, ANN), DONE);
    expect(store, change_credential(CREDENTIAL_APP_PASSWORD, 50, ANN), DONE);
    expect(store, passkey_session(store, PHONE, 40), DONE);
    expect(store, change_removing(id_of(41), ANN), DONE);
    expect(store, revised(change_removing(id_of(50), ANN)), DONE);
    assert_int_equal(has_session(store, PHONE), 1);
    expect(store, revised(change_removing(id_of(42), ANN)), DONE);
    assert_true(has_session(store, PHONE) == 0 && has_session(store, LAPTOP) == 1);
}

static void a_factor_that_was_removed_during_the_sign_in_opens_no_session(void **state) {
    struct store *store = store_of(state);
    struct change with_code = session(store, PHONE, ANN);
    with_code.signin.factors = FACTOR_TOTP;
    expect(store, revised(with_code), CREDENTIAL);
    expect(store, revised(passkey_session(store, PHONE, 40)), CREDENTIAL);
    expect(store, with_code, DONE);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(an_application_admits_enabled_members_of_its_groups),
        TEST(an_admin_token_changes_neither_applications_nor_keys),
        TEST(the_number_of_applications_is_limited),
        TEST(a_token_acts_only_for_enabled_users_in_its_scope_who_are_no_admins),
        TEST(a_token_with_scopes_has_no_admin_rights),
        TEST(logins_are_protected_only_while_an_application_exists),
        TEST(a_login_is_reserved_in_the_transaction_that_frees_it),
        TEST(the_first_keys_win_and_a_rotation_withdraws_them_later),
        TEST(a_code_works_once_however_its_grant_has_ended),
        TEST(a_grant_needs_a_live_session_of_an_admitted_user),
        TEST(signing_out_ends_online_grants_even_after_a_new_session_inherited_them),
        TEST(a_grant_outlives_its_session_and_lasts_from_its_last_refresh),
        TEST(totp_ends_everything_else_that_the_password_opened),
        TEST(a_recovery_code_works_once_and_goes_with_its_totp),
        TEST(admins_only_remove_credentials_and_tokens_not_those_of_admins),
        TEST(app_passwords_of_schema_15_belong_to_no_application),
        TEST(an_account_has_at_most_50_credentials),
        TEST(a_new_password_ends_app_passwords_and_passkeys_unless_the_user_sets_it),
        TEST(with_totp_a_link_needs_a_code_unless_it_comes_from_the_machine),
        TEST(a_forgotten_password_is_reset_only_for_verified_users_and_not_too_often),
        TEST(a_forgotten_password_link_stops_working_when_its_user_becomes_an_admin),
        TEST(a_mailed_link_verifies_the_address_that_it_was_sent_to),
        TEST(a_forgotten_password_suspends_passkeys_only_under_the_revised_rules),
        TEST(a_session_with_an_unknown_passkey_ends_when_any_passkey_is_removed),
        TEST(a_factor_that_was_removed_during_the_sign_in_opens_no_session),
    };
    return secret_init(NULL) != 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
