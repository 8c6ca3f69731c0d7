// Who is signed in though the roll could not be told, and who is no more though the roll says so.
#include "auth/signed_in.h"

#include "../store/place.h"
#include "../store/signin_changes.h"

#define NOW 1700000100000

static struct change session(unsigned number, unsigned whose) {
    struct change change = change_of(CHANGE_SESSION_ADD, 1000 + number);
    change.at_ms = NOW;
    change.member = change_of(CHANGE_DELETE, whose).uuid;
    change.session = SESSION_BROWSER;
    change.credential = 1;
    change.lasts_ms = 10000;
    memcpy(change.token.bytes, &number, sizeof number);
    return change;
}

static bool is_in_at(struct signed_in *all, struct store *store, unsigned number, int64_t now_ms) {
    struct change change = session(number, 1);
    struct stored_session found;
    struct account account;
    int in = signed_in_find(all, store, &change.token, now_ms, &found, &account, NULL);
    assert_in_range(in, 0, 1);
    if (in) assert_memory_equal(&found.id, &change.uuid, sizeof found.id);
    return in == 1;
}

static bool is_in(struct signed_in *all, struct store *store, unsigned number) {
    return is_in_at(all, store, number, NOW);
}

static void make(struct store *store, const char *login, unsigned number) {
    struct change change = change_creating(login, number);
    assert_done(store, &change, NULL);
}

static void they_are_in_until_their_time_or_a_new_password(void **state) {
    struct store *store = ((struct place *)*state)->store;
    struct signed_in *all = signed_in_open();
    struct change told = session(1, 1), held = session(2, 1), other = session(3, 2);
    make(store, "ann", 1), make(store, "bob", 2);
    assert_done(store, &told, NULL);
    assert_int_equal(signed_in_hold(all, &held, 0, held.lasts_ms), 0);
    assert_int_equal(signed_in_hold(all, &other, 0, other.lasts_ms), 0);
    for (unsigned i = 1; i <= 3; i++) {
        assert_true(is_in_at(all, store, i, NOW + 9999));
        assert_false(is_in_at(all, store, i, NOW + 10000));
    }
    struct change secure = change_securing(1, "$new");
    assert_done(store, &secure, NULL);
    assert_false(is_in(all, store, 1) || is_in(all, store, 2));
    assert_true(is_in(all, store, 3));
    signed_in_close(all);
}

static void who_has_left_is_out_also_where_the_roll_does_not_know(void **state) {
    struct store *store = ((struct place *)*state)->store;
    struct signed_in *all = signed_in_open();
    struct change told = session(1, 1), held = session(2, 1);
    make(store, "ann", 1);
    assert_done(store, &told, NULL);
    assert_int_equal(signed_in_hold(all, &held, 0, held.lasts_ms), 0);
    assert_int_equal(signed_in_leave(all, &told.token, &(struct stored_session){.account = told.member}), 0);
    assert_true(is_in(all, store, 2));
    assert_int_equal(signed_in_leave(all, &held.token, &(struct stored_session){.account = held.member}), 0);
    assert_false(is_in(all, store, 1) || is_in(all, store, 2));
    signed_in_close(all);
}

static void the_oldest_make_room(void **state) {
    struct store *store = ((struct place *)*state)->store;
    struct signed_in *all = signed_in_open();
    make(store, "ann", 1), make(store, "bob", 2);
    struct change other = session(1, 2);
    assert_int_equal(signed_in_hold(all, &other, 0, other.lasts_ms), 0);
    for (unsigned i = 2; i <= ACCOUNT_SESSIONS_MOST + 2; i++) {
        struct change change = session(i, 1);
        assert_int_equal(signed_in_hold(all, &change, 0, change.lasts_ms), 0);
    }
    assert_true(is_in(all, store, 1) && !is_in(all, store, 2) && is_in(all, store, 3));
    for (unsigned i = 0; i < SIGNED_IN_HELD - ACCOUNT_SESSIONS_MOST; i++) {
        struct change change = session(100 + i, 3 + i / ACCOUNT_SESSIONS_MOST);
        assert_int_equal(signed_in_hold(all, &change, 0, change.lasts_ms), 0);
    }
    assert_true(!is_in(all, store, 1) && is_in(all, store, 3));
    signed_in_close(all);
}

static void shared_computers_evict_neither_a_kept_session_nor_a_sign_out(void **state) {
    struct store *store = ((struct place *)*state)->store;
    struct signed_in *all = signed_in_open();
    struct change stored = session(1, 1), kept = session(2, 1), expired = session(3, 1);
    const struct stored_session left = {.account = stored.member};
    make(store, "ann", 1);
    assert_done(store, &stored, NULL);
    kept.signin.kept = expired.signin.kept = true;
    expired.at_ms = NOW - expired.lasts_ms;
    assert_int_equal(signed_in_leave(all, &stored.token, &left), 0);
    assert_int_equal(signed_in_hold(all, &kept, 0, kept.lasts_ms), 0);
    assert_int_equal(signed_in_hold(all, &expired, 0, expired.lasts_ms), 0);
    for (unsigned i = 0; i < 2 * ACCOUNT_SESSIONS_MOST; i++) {
        struct change change = session(100 + i, 1);
        assert_int_equal(signed_in_hold(all, &change, 0, change.lasts_ms), 0);
        if (i >= ACCOUNT_SESSIONS_MOST) assert_int_equal(signed_in_leave(all, &change.token, &left), 0);
    }
    assert_true(!is_in(all, store, 1) && is_in(all, store, 2));
    assert_true(!is_in(all, store, 101) && is_in(all, store, 102));
    signed_in_close(all);
}

static void a_session_in_memory_follows_the_removal_of_its_factor(void **state) {
    struct store *store = ((struct place *)*state)->store;
    struct signed_in *all = signed_in_open();
    struct change passkey = change_credential(CREDENTIAL_PASSKEY, 40, 1),
                  totp = change_credential(CREDENTIAL_TOTP, 50, 1), by_passkey = session(1, 1),
                  by_code = session(2, 1),
                  reset = {.kind = CHANGE_CREDENTIAL_RESET, .machine = true, .member = id_of(1)};
    struct stored_session found;
    struct account account;
    make(store, "ann", 1);
    assert_done(store, &passkey, NULL);
    assert_done(store, &totp, NULL);
    by_passkey.credential = by_code.credential = 2;
    by_passkey.signin = (struct signin_fields){.factors = FACTOR_PASSKEY, .passkey = passkey.uuid};
    by_code.signin.factors = FACTOR_RECOVERY_CODE;
    assert_int_equal(signed_in_hold(all, &by_passkey, 0, by_passkey.lasts_ms) |
                         signed_in_hold(all, &by_code, 0, by_code.lasts_ms),
                     0);
    assert_int_equal(signed_in_find(all, store, &by_code.token, NOW, &found, &account, NULL), 1);
    assert_true(found.factors == FACTOR_RECOVERY_CODE && is_in(all, store, 1));
    assert_done(store, &reset, NULL);
    assert_int_equal(signed_in_find(all, store, &by_code.token, NOW, &found, &account, NULL), 1);
    assert_true(found.factors == 0 && !is_in(all, store, 1));
    signed_in_close(all);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        STORY(they_are_in_until_their_time_or_a_new_password),
        STORY(who_has_left_is_out_also_where_the_roll_does_not_know),
        STORY(the_oldest_make_room),
        STORY(shared_computers_evict_neither_a_kept_session_nor_a_sign_out),
        STORY(a_session_in_memory_follows_the_removal_of_its_factor),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
