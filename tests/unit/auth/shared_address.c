// Simulates a school behind one address, in virtual time and with the default limits.
#include "auth/throttle.h"

#include "base/secret.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define PUPILS        1000u
#define FREE_FAILURES 50u // of an address
#define UNKNOWN_USER  1000000u
#define MINUTE_MS     UINT64_C(60000)
#define HOUR_MS       (MINUTE_MS * 60)
#define DAY_MS        (HOUR_MS * 24)

static const struct throttle_limits DEFAULTS = {.free_failures = 5, .delay_ms = 1000, .delay_max_ms = 30000};
static const struct address_key SCHOOL = {{192, 0, 2, 1}, 4}, HOME = {{192, 0, 2, 2}, 4};

struct attempt {
    unsigned user;
    bool right;
    uint64_t at_ms;
};

// Returns false if the attempt is refused without a password check.
static bool submit(struct throttle *throttle, struct address_key from, struct attempt attempt) {
    char login[16];
    struct uuid account = {0};
    (void)snprintf(login, sizeof login, "user%u", attempt.user);
    memcpy(&account, &attempt.user, sizeof attempt.user);
    if (throttle_login_delay(throttle, from, login, attempt.at_ms) > 0) return false;
    if (attempt.right) {
        throttle_login_succeeded(throttle, from, login, attempt.at_ms);
        throttle_credit(throttle, from, &account, attempt.at_ms);
    } else {
        static unsigned password;
        password++;
        throttle_login_failed(throttle, from, login, (struct str){(const char *)&password, sizeof password},
                              1, attempt.at_ms);
    }
    return true;
}

static int by_time(const void *left, const void *right) {
    const struct attempt *a = left, *b = right;
    return (a->at_ms > b->at_ms) - (a->at_ms < b->at_ms);
}

// The pupils arrive at random within `spread_ms`. A tenth mistype the password first, and a twentieth the login.
// Another 2% have forgotten the password, and give up after three attempts.
static void admit_school(struct throttle *throttle, uint64_t start_ms, uint64_t spread_ms) {
    static struct attempt attempts[2 * PUPILS];
    static unsigned seed = 1;
    size_t count = 0;
    for (unsigned user = 0; user < PUPILS; user++) {
        uint64_t at_ms = start_ms + (uint64_t)rand_r(&seed) % spread_ms;
        if (user % 50 == 9) {
            for (uint64_t i = 0; i < 3; i++)
                attempts[count++] = (struct attempt){user, false, at_ms + i * 5000};
            continue;
        }
        if (user % 20 < 3) {
            attempts[count++] = (struct attempt){user % 20 == 0 ? UNKNOWN_USER + user : user, false, at_ms};
            at_ms += 2000 + (uint64_t)rand_r(&seed) % 8000;
        }
        attempts[count++] = (struct attempt){user, true, at_ms};
    }
    qsort(attempts, count, sizeof *attempts, by_time);
    for (size_t i = 0; i < count; i++) assert_true(submit(throttle, SCHOOL, attempts[i]));
}

// Guesses until the first refusal. After each guess, the attacker signs in ten times, rotating through its accounts.
static unsigned count_guesses(struct throttle *throttle, unsigned accounts, uint64_t now_ms) {
    unsigned guesses = 0;
    for (;
         guesses < 1000 && submit(throttle, SCHOOL, (struct attempt){UNKNOWN_USER + guesses, false, now_ms});
         guesses++)
        for (unsigned i = 0; accounts > 0 && i < 10; i++)
            (void)submit(throttle, SCHOOL, (struct attempt){(guesses * 10 + i) % accounts, true, now_ms});
    return guesses;
}

static void no_pupil_is_refused_on_any_morning(void **state) {
    for (unsigned day = 0; day < 4; day++) admit_school(*state, day * DAY_MS, day % 2 == 0 ? 50000 : 2000);
}

static void the_school_signs_in_in_the_afternoon_and_on_the_next_morning(void **state) {
    for (unsigned hour = 13; hour <= 19; hour += 3) {
        admit_school(*state, hour * DAY_MS + hour * HOUR_MS, 50000);
        admit_school(*state, (hour + 1) * DAY_MS + 8 * HOUR_MS, 50000);
    }
}

static void a_sign_in_at_home_does_not_use_the_credit(void **state) {
    for (unsigned user = 0; user < PUPILS; user++)
        assert_true(submit(*state, HOME, (struct attempt){user, true, 0}));
    admit_school(*state, MINUTE_MS, 50000);
}

static void credits_continue_when_their_table_is_full(void **state) {
    for (unsigned user = PUPILS; user < PUPILS + 20000; user++) {
        if (user % 4 == 0)
            assert_true(submit(*state, SCHOOL, (struct attempt){UNKNOWN_USER + user, false, 0}));
        assert_true(submit(*state, SCHOOL, (struct attempt){user, true, 0}));
    }
}

static void sign_ins_save_up_no_guesses(void **state) {
    admit_school(*state, 0, 50000);
    assert_in_range(count_guesses(*state, 0, MINUTE_MS), 1, FREE_FAILURES);
}

static void four_accounts_buy_one_guess_in_twelve_hours(void **state) {
    assert_int_equal(count_guesses(*state, 40, 0), FREE_FAILURES + 10);
    assert_int_equal(count_guesses(*state, 40, 11 * HOUR_MS), FREE_FAILURES);
    assert_int_equal(count_guesses(*state, 40, 12 * HOUR_MS), FREE_FAILURES + 10);
}

static void credits_do_not_lower_the_count_of_a_login(void **state) {
    for (unsigned i = 0; i < DEFAULTS.free_failures; i++)
        assert_true(submit(*state, SCHOOL, (struct attempt){0, false, 0}));
    for (unsigned user = 1; user < 100; user++)
        assert_true(submit(*state, SCHOOL, (struct attempt){user, true, 0}));
    assert_false(submit(*state, SCHOOL, (struct attempt){0, false, 0}));
}

static int set_up(void **state) {
    *state = throttle_open(&DEFAULTS);
    return *state != NULL ? 0 : -1;
}

static int tear_down(void **state) {
    throttle_close(*state);
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void) {
    if (secret_init(NULL) < 0) return 1;
    const struct CMUnitTest tests[] = {
        TEST(no_pupil_is_refused_on_any_morning),
        TEST(the_school_signs_in_in_the_afternoon_and_on_the_next_morning),
        TEST(a_sign_in_at_home_does_not_use_the_credit),
        TEST(credits_continue_when_their_table_is_full),
        TEST(sign_ins_save_up_no_guesses),
        TEST(four_accounts_buy_one_guess_in_twelve_hours),
        TEST(credits_do_not_lower_the_count_of_a_login),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
