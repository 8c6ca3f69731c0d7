// Connected accounts. Rule numbers refer to store/directory/subjects.h.
#include "store/directory/subjects.h"
#include "signin_fixture.h"
#include "store/directory/account_expiry.h"

#define ISSUER "https://id.example"

enum { NEWCOMER = 5, PROOF = 200 };

static struct change with_subject(struct change change, const char *issuer, const char *subject) {
    change.extension.sets_subject = true;
    change.extension.issuer = str_of(issuer);
    change.extension.subject = str_of(subject);
    change.secret_hash[0] = '\0';
    return change;
}

static struct change connecting_to(unsigned account, const char *issuer, const char *subject) {
    struct change change = from_machine(change_of(CHANGE_MODIFY, account));
    change.sets = CHANGE_SETS_SECRET;
    change.at_ms = 1000;
    return with_subject(change, issuer, subject);
}

static struct change connecting(unsigned account, const char *subject) {
    return connecting_to(account, subject[0] != '\0' ? ISSUER : "", subject);
}

static struct change lapsing(int64_t confirmed_ms) {
    struct change change = disabling(ANN);
    change.extension = (struct change_extension){.lapse = true, .confirmed_ms = confirmed_ms};
    return change;
}

static struct change enabling(int64_t at_ms, bool by_proof) {
    struct change change = disabling(ANN);
    change.disabled = false;
    change.at_ms = at_ms;
    change.extension.lapse = by_proof;
    return change;
}

static struct change session_by_proof(struct store *store, unsigned number, unsigned account) {
    struct change change = session(store, number, account);
    change.extension = (struct change_extension){.by_provider = true, .proof = id_of(PROOF)};
    return change;
}

static int64_t confirmed_ms(struct store *store) {
    struct stored_subject subject;
    const struct account ann = account_of(store, ANN);
    assert_int_equal(store_subject(store, &ann, &subject, NULL), 1);
    return subject.confirmed_ms;
}

static void rule_1_a_subject_has_one_account_and_an_account_one_subject(void **state) {
    struct store *store = store_of(state);
    struct account found;
    expect(store, connecting(ANN, "a"), DONE);
    expect(store, connecting(BOB, "a"), TAKEN);
    expect(store, with_subject(from_machine(change_creating("new", NEWCOMER)), ISSUER, "a"), TAKEN);
    expect(store, connecting(ANN, "b"), TAKEN);
    expect(store, connecting_to(BOB, "https://other.example", "a"), DONE);
    assert_int_equal(store_find_subject(store, STR(ISSUER), STR("a"), &found, NULL), 1);
    assert_string_equal(found.login, "ann");
    expect(store, connecting(BOB, "b"), DONE);
    assert_int_equal(store_find_subject(store, STR("https://other.example"), STR("a"), &found, NULL), 0);
    expect(store, from_machine(change_of(CHANGE_DELETE, ANN)), DONE);
    expect(store, with_subject(change_creating("new", NEWCOMER), ISSUER, "a"), FORBIDDEN);
    expect(store, with_subject(from_machine(change_creating("new", NEWCOMER)), ISSUER, "a"), DONE);
}

static void rule_2_a_connected_account_has_no_other_way_in_and_no_role(void **state) {
    struct store *store = store_of(state);
    struct change password = from_machine(change_creating("ann", ANN)),
                  root = from_machine(change_creating("second", NEWCOMER));
    password.kind = CHANGE_MODIFY;
    password.sets = CHANGE_SETS_SECRET;
    root.is_admin = true;
    expect(store, connecting(ROOT, "root"), TAKEN); // It is the last admin.
    expect(store, root, DONE);
    expect(store, connecting(ROOT, "root"), TAKEN);
    expect(store, session_by_proof(store, PHONE, ANN), CREDENTIAL);
    expect(store, connecting(ANN, "a"), DONE);
    expect(store, password, TAKEN);
    expect(store, setting_admin(ANN, true), TAKEN);
    expect(store, from_machine(link_for(ANN, SESSION_LINK, NULL)), TAKEN);
    expect(store, session(store, PHONE, ANN), CREDENTIAL);
    expect(store, session_by_proof(store, PHONE, ANN), DONE);
    expect(store, session_by_proof(store, LAPTOP, ANN), TAKEN);
}

static void rule_4_only_an_admin_disconnects(void **state) {
    struct store *store = store_of(state);
    expect(store, own(store, connecting(ANN, "a"), ANN), DONE);
    expect(store, own(store, connecting(ANN, ""), ANN), FORBIDDEN);
    expect(store, lapsing(1000), DONE);
    expect(store, connecting(ANN, ""), DONE);
    const struct account ann = account_of(store, ANN);
    assert_true(ann.disabled && !ann.lapsed && !ann.connected);
}

static void rule_5_a_lapse_loses_against_a_later_confirmation(void **state) {
    struct store *store = store_of(state);
    struct change confirm = change_of(CHANGE_CONFIRM, ANN);
    confirm.at_ms = 2000;
    expect(store, confirm, ABSENT);
    expect(store, lapsing(1000), VERSION);
    expect(store, connecting(ANN, "a"), DONE);
    confirm.credential = 1;
    expect(store, confirm, CREDENTIAL);
    confirm.credential = 2;
    uint64_t version = account_of(store, ANN).version;
    expect(store, confirm, DONE);
    assert_int_equal(account_of(store, ANN).version, version);
    expect(store, lapsing(1000), VERSION);
    expect(store, lapsing(2000), DONE);
    expect(store, enabling(3000, true), DONE);
    assert_int_equal(confirmed_ms(store), 3000);
}

static void rule_5_no_proof_undoes_a_disabling_or_an_expiry(void **state) {
    struct store *store = store_of(state);
    struct change date = from_machine(change_of(CHANGE_MODIFY, ANN)), expiry = disabling(ANN);
    date.extension = (struct change_extension){.sets_expiry = true, .expires_ms = 9000};
    expiry.extension = (struct change_extension){.expired = true, .expires_ms = 9000};
    expect(store, connecting(ANN, "a"), DONE);
    expect(store, lapsing(1000), DONE);
    expect(store, disabling(ANN), DONE);
    expect(store, enabling(2000, true), VERSION);
    expect(store, lapsing(1000), VERSION);

    expect(store, enabling(3000, false), DONE);
    expect(store, date, DONE);
    expect(store, lapsing(3000), DONE);
    expect(store, enabling(9000, true), VERSION);
    assert_int_equal(store_expiring_accounts(store, 9000, &(struct expiring_account){0}, 1, NULL), 1);
    expect(store, expiry, DONE);
    assert_false(account_of(store, ANN).lapsed);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(rule_1_a_subject_has_one_account_and_an_account_one_subject),
        TEST(rule_2_a_connected_account_has_no_other_way_in_and_no_role),
        TEST(rule_4_only_an_admin_disconnects),
        TEST(rule_5_a_lapse_loses_against_a_later_confirmation),
        TEST(rule_5_no_proof_undoes_a_disabling_or_an_expiry),
    };
    return cmocka_run_group_tests_name("subjects", tests, NULL, NULL);
}
