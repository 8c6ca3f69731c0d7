// The revocation check of every kind of principal, also with a database that fails or is damaged.
#include "auth/principal.h"

#include "../store/signin_fixture.h"
#include "auth/signed_in.h"

enum { APP_PASSWORD = 40, BACKEND, KEY };

static struct signed_in *sessions;

static int set_up_proofs(void **state) {
    set_up(state);
    struct store *store = store_of(state);
    struct change backend = change_token(CHANGE_TOKEN_ADD, BACKEND);
    backend.signin.act_for = id_of(STAFF);
    expect(store, backend, DONE);
    expect(store, change_keys(KEY, 0), DONE);
    expect(store, change_credential(CREDENTIAL_APP_PASSWORD, APP_PASSWORD, ANN), DONE);
    expect(store, grant(GRANT, LAPTOP, 0), DONE);
    expect(store, app_acting_as(CHANGE_APP_ADD, CHAT, 0, ANN), DONE);
    return 0;
}

static int check(struct store *store, struct principal principal) {
    struct account account;
    return principal_check(&principal, store, sessions, NOW_MS, &account, NULL);
}

// Returns a valid principal, which is Ann unless it is an admin token.
static struct principal valid(struct store *store, enum principal_method method) {
    static const unsigned sources[] = {[PRINCIPAL_APP_PASSWORD] = APP_PASSWORD,
                                       [PRINCIPAL_GRANT_TOKEN] = GRANT,
                                       [PRINCIPAL_BACKEND_TOKEN] = BACKEND};
    struct account ann = account_of(store, ANN);
    struct principal principal = principal_of_account(method, &ann, clock_of(store));
    struct app app;
    principal.session = lookup_of(LAPTOP);
    principal.source = id_of(sources[method]);
    principal.app = id_of(method == PRINCIPAL_CLIENT_TOKEN ? CHAT : WIKI);
    assert_int_equal(store_app(store, &principal.app, &app, NULL), 1);
    principal.secret_version = app.secret_version;
    if (method == PRINCIPAL_ADMIN_TOKEN) principal.id = id_of(TOKEN);
    if (method >= PRINCIPAL_GRANT_TOKEN) principal.key = id_of(KEY);
    assert_int_equal(check(store, principal), 1);
    return principal;
}

static void a_principal_ends_with_its_user_or_its_application(void **state) {
    struct store *store = store_of(state);
    struct principal client = valid(store, PRINCIPAL_CLIENT_TOKEN),
                     device = valid(store, PRINCIPAL_APP_PASSWORD);
    expect(store, app_acting_as(CHANGE_APP_MODIFY, CHAT, APP_PUBLIC, ANN), DONE);
    assert_int_equal(check(store, client), 0);
    expect(store, from_machine(change_of(CHANGE_APP_DELETE, CHAT)), DONE);
    assert_int_equal(check(store, client), 0);
    expect(store, disabling(ANN), DONE);
    assert_int_equal(check(store, device), 0);
}

static void a_grant_is_valid_only_for_its_own_user(void **state) {
    struct principal principal = valid(store_of(state), PRINCIPAL_GRANT_TOKEN);
    principal.id = id_of(ROOT);
    assert_int_equal(check(store_of(state), principal), 0);
}

static void assert_each_failure_is_reported(struct store *store, struct principal principal) {
    for (unsigned step = 1;; step++) {
        step_fault_at(step);
        int result = check(store, principal);
        bool failed = step_fault_off();
        assert_int_equal(result, failed ? -1 : 1);
        assert_true(failed || step > 1);
        if (!failed) return;
    }
}

static void no_principal_is_valid_if_one_of_its_queries_fails(void **state) {
    struct store *store = store_of(state);
    for (enum principal_method method = PRINCIPAL_PASSWORD; method <= PRINCIPAL_BACKEND_TOKEN; method++)
        assert_each_failure_is_reported(store, valid(store, method));

    struct change link = from_token(link_for(ANN, SESSION_LINK, NULL), TOKEN),
                  held = session(store, PHONE, ANN);
    uuid_format(&link.admin, link.label);
    expect(store, link, DONE);
    held.signin.factors = FACTOR_TOTP;
    assert_int_equal(signed_in_hold(sessions, &held, 0, DAY_MS), 0);
    assert_each_failure_is_reported(store, (struct principal){PRINCIPAL_SESSION, .session = link.token});
    assert_each_failure_is_reported(store, (struct principal){PRINCIPAL_SESSION, .session = held.token});
}

static void an_admin_needs_a_second_factor_if_the_policy_cannot_be_read(void **state) {
    struct account root = account_of(store_of(state), ROOT);
    struct principal principal = principal_of_account(PRINCIPAL_PASSWORD, &root, 0);
    assert_true(!principal_restrict(&principal, store_of(state), &root) && root.admin);
    step_fault_at(1);
    assert_true(principal_restrict(&principal, store_of(state), &root) && !root.admin);
}

static void a_damaged_row_makes_no_principal_valid(void **state) {
    static const struct {
        enum principal_method method;
        const char *damage;
    } cases[] = {{PRINCIPAL_SESSION, "UPDATE sessions SET address = hex(zeroblob(500))"},
                 {PRINCIPAL_GRANT_TOKEN, "UPDATE sessions SET address = hex(zeroblob(500))"},
                 {PRINCIPAL_GRANT_TOKEN, "UPDATE keys SET id = x'00'"},
                 {PRINCIPAL_CLIENT_TOKEN, "UPDATE apps SET name = name || hex(zeroblob(500))"},
                 {PRINCIPAL_BACKEND_TOKEN, "UPDATE token_scopes SET grp = x'00'"}};
    struct store *store = store_of(state);
    assert_int_equal(store_exec(store, "PRAGMA ignore_check_constraints = ON", NULL), 0);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct principal principal = valid(store, cases[i].method);
        assert_int_equal(store_begin(store, NULL), 0);
        assert_int_equal(store_exec(store, cases[i].damage, NULL), 0);
        assert_int_equal(check(store, principal), -1);
        store_rollback(store);
    }
}

#define WITH_PROOFS(name) cmocka_unit_test_setup_teardown(name, set_up_proofs, place_teardown)

int main(void) {
    const struct CMUnitTest tests[] = {
        WITH_PROOFS(a_principal_ends_with_its_user_or_its_application),
        WITH_PROOFS(a_grant_is_valid_only_for_its_own_user),
        WITH_PROOFS(no_principal_is_valid_if_one_of_its_queries_fails),
        WITH_PROOFS(an_admin_needs_a_second_factor_if_the_policy_cannot_be_read),
        WITH_PROOFS(a_damaged_row_makes_no_principal_valid),
    };
    sessions = signed_in_open();
    bool failed = secret_init(NULL) != 0 || cmocka_run_group_tests(tests, NULL, NULL) != 0;
    signed_in_close(sessions);
    return failed;
}
