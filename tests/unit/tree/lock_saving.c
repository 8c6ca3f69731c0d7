// Saving and reloading registration locks (rule 10 of tree/locks.h).
#include "tree/lock_saving.h"

#include "locks_desk.h"

static unsigned removals, checks;

static void on_remove(void *context, struct lock *lock) {
    (void)context, (void)lock;
    removals++;
}

static void on_denial(void *context, struct lock *lock, struct str secret) {
    (void)context, (void)lock, (void)secret;
    checks++;
}

static struct desk *begin_saving(void) {
    struct desk *desk = begin();
    desk->locks.saver = (struct locks_saver){.remove = on_remove, .check_denial = on_denial};
    desk->muted = true;
    removals = checks = 0;
    return desk;
}

static struct lock *save_next(struct desk *desk, const char *expected) {
    struct lock *lock = locks_unsaved(&desk->locks);
    assert_non_null(lock);
    assert_string_equal(lock->login.name, expected);
    strcpy(lock->account.hash, "hash");
    lock->slot = 1;
    return lock;
}

static struct lock *reload(struct desk *desk, const char *name) {
    struct login login;
    assert_int_equal(login_parse(str_of(name), &login, NULL), 0);
    return locks_reload(&desk->locks, &login, &(struct lock_account){.hash = "hash"}, 0);
}

static void the_locks_of_other_servers_with_a_password_are_saved_oldest_first(void **state) {
    (void)state;
    struct desk *desk = begin_saving();
    struct lock *settling;
    enrol_with_two(desk, "ours", "s", 0);
    request(desk, 1, "denied", "s", NULL, 0);
    request(desk, 1, "bare", NULL, NULL, 0);
    request(desk, 1, "used", "s", NULL, 0);
    request(desk, 1, "al", "s", NULL, 0);
    request(desk, 2, "bo", "s", NULL, 0);
    denied(desk, 1, "denied", "s", NULL, 0);
    assert_int_equal(locks_login(&desk->locks, "used", STR("s"), &settling), LOCK_LOGIN_FIRST);
    save_next(desk, "al");
    save_next(desk, "bo");
    assert_null(locks_unsaved(&desk->locks));
    locks_unsettled(&desk->locks, settling, 1);
    save_next(desk, "used");
    end(desk);
}

static void a_lock_is_saved_only_after_its_reservation(void **state) {
    (void)state;
    struct desk *desk = begin_saving();
    desk->reserves = true;
    request(desk, 1, "al", "s", NULL, 0);
    assert_null(locks_unsaved(&desk->locks));
    locks_reserved(&desk->locks, desk->reserving, LOCK_GRANTED);
    save_next(desk, "al");
    end(desk);
}

static void a_denial_and_settling_remove_the_saved_copy_but_a_stop_does_not(void **state) {
    (void)state;
    struct desk *desk = begin_saving();
    static const char *const names[] = {"settled", "denied", "kept"};
    for (size_t i = 0; i < 3; i++) {
        request(desk, 1, names[i], "s", NULL, 0);
        save_next(desk, names[i]);
    }
    denied(desk, 1, "denied", "s", NULL, 0);
    assert_int_equal(removals, 1);
    locks_settled(&desk->locks, locks_ripe(&desk->locks, WINDOW));
    end(desk);
    assert_int_equal(removals, 2);
}

static void the_owner_checks_the_passwords_of_a_reloaded_lock(void **state) {
    (void)state;
    struct desk *desk = begin_saving();
    struct lock *found, *lock = reload(desk, "al");
    assert_null(locks_unsaved(&desk->locks));
    denied(desk, 1, "al", NULL, NULL, 0);
    allowed(desk, 1, "al", "s", "b", 0);
    assert_int_equal(checks, 0);
    denied(desk, 1, "al", "s", NULL, 0);
    assert_int_equal(checks, 1);
    assert_int_equal(locks_login(&desk->locks, "al", STR("s"), &found), LOCK_LOGIN_UNKNOWN);
    locks_confirm(&desk->locks, lock, STR("s"));
    assert_int_equal(locks_login(&desk->locks, "al", STR("other"), &found), LOCK_LOGIN_UNKNOWN);
    assert_int_equal(locks_login(&desk->locks, "al", STR("s"), &found), LOCK_LOGIN_FIRST);
    locks_cancel(&desk->locks, lock); // The denial's check ends after the login.
    assert_int_equal(held(desk), 1);
    end(desk);
}

static void the_locks_of_several_links_are_reloaded_unless_their_login_is_taken(void **state) {
    (void)state;
    struct desk *desk = begin_saving();
    char name[16];
    account = "taken";
    assert_null(reload(desk, "taken"));
    for (unsigned i = 0; i <= LOCKS_MAX_PER_LINK; i++) {
        snprintf(name, sizeof name, "a%u", i);
        assert_non_null(reload(desk, name));
    }
    assert_null(reload(desk, "a0"));
    end(desk);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_locks_of_other_servers_with_a_password_are_saved_oldest_first),
        cmocka_unit_test(a_lock_is_saved_only_after_its_reservation),
        cmocka_unit_test(a_denial_and_settling_remove_the_saved_copy_but_a_stop_does_not),
        cmocka_unit_test(the_owner_checks_the_passwords_of_a_reloaded_lock),
        cmocka_unit_test(the_locks_of_several_links_are_reloaded_unless_their_login_is_taken),
    };
    return cmocka_run_group_tests_name("saving locks", tests, NULL, NULL);
}
