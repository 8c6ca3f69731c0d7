// Counts the distinct passwords that one address can try in an hour and in a day, in virtual time and with the default
// limits. The ceilings were measured with the same attackers against the earlier throttle, which counted every
// repeat, refunded nothing and reset an address after a minute without failures.
//
// App passwords do not appear here because the desk never reports them to the throttle.
#include "auth/throttle.h"

#include "base/secret.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#define MINUTE_MS UINT64_C(60000)
#define HOUR_MS   (60 * MINUTE_MS)

static const struct throttle_limits DEFAULTS = {.free_failures = 5, .delay_ms = 1000, .delay_max_ms = 30000};
static const struct address_key FROM = {{192, 0, 2, 1}, 4};

// What happens after each guess, if the throttle allows it at once.
enum extra { NOTHING, REPEAT, OWN_SIGN_IN, OWN_TYPO_AND_SIGN_IN, VICTIM_SIGNS_IN };

static const struct attack {
    const char *name;
    unsigned accounts;
    enum extra extra;
    unsigned hour_ceiling, day_ceiling;
} ATTACKS[] = {
    {"one account", 1, NOTHING, 432, 10368},
    // The earlier throttle allowed 336 and 8064 here, but the attacker could simply omit the repeats.
    {"one account, repeats", 1, REPEAT, 432, 10368},
    {"one account, own sign-ins", 1, OWN_SIGN_IN, 432, 10368},
    {"one account, own typos", 1, OWN_TYPO_AND_SIGN_IN, 432, 10368},
    {"one account, victim signs in", 1, VICTIM_SIGNS_IN, 3059, 72267},
    {"spraying", 1000, NOTHING, 3059, 72267},
    {"spraying, repeats", 1000, REPEAT, 1566, 37044},
    {"spraying, own sign-ins", 1000, OWN_SIGN_IN, 3059, 72267},
    {"spraying, own typos", 1000, OWN_TYPO_AND_SIGN_IN, 1566, 37044},
    {"spraying, victims sign in", 1000, VICTIM_SIGNS_IN, 3059, 72267},
};

static void fail_login(struct throttle *throttle, const char *login, unsigned password, uint64_t now) {
    throttle_login_failed(throttle, FROM, login, (struct str){(const char *)&password, sizeof password}, 1,
                          now);
}

static void interleave(struct throttle *throttle, enum extra extra, const char *victim, unsigned password,
                       uint64_t now) {
    const char *login = extra == REPEAT || extra == VICTIM_SIGNS_IN ? victim : "mallory";
    if (extra == NOTHING) return;
    // The victim's sign-in is never refused here, which is the best case for the attacker.
    if (extra != VICTIM_SIGNS_IN && throttle_login_delay(throttle, FROM, login, now) > 0) return;
    if (extra == REPEAT || extra == OWN_TYPO_AND_SIGN_IN) fail_login(throttle, login, password, now);
    if (extra == REPEAT) return;
    struct uuid account = {0};
    (void)str_copy(str_of(login), (char *)&account, sizeof account);
    throttle_login_succeeded(throttle, FROM, login, now);
    throttle_credit(throttle, FROM, &account, now);
}

// The attacker sits out delays up to `patience_ms`. After a longer delay, it pauses until the count may have expired.
static unsigned count_guesses(const struct attack *attack, uint64_t patience_ms, uint64_t duration_ms) {
    struct throttle *throttle = throttle_open(&DEFAULTS);
    assert_non_null(throttle);
    unsigned guesses = 0;
    for (uint64_t now = 0; now < duration_ms && guesses < 1000000;) {
        char victim[16];
        (void)snprintf(victim, sizeof victim, "user%u", guesses % attack->accounts);
        uint64_t delay = throttle_login_delay(throttle, FROM, victim, now);
        if (delay > 0) {
            now += delay <= patience_ms ? delay : MINUTE_MS;
            continue;
        }
        fail_login(throttle, victim, ++guesses, now);
        interleave(throttle, attack->extra, victim, guesses, now);
    }
    throttle_close(throttle);
    return guesses;
}

// Returns the patience with which the attacker gets the most guesses in an hour.
static uint64_t best_patience(const struct attack *attack) {
    static const uint64_t patience_ms[] = {0, 1000, 2000, 4000, 8000, 16000, 30000};
    unsigned most = 0;
    uint64_t best = 0;
    for (size_t i = 0; i < sizeof patience_ms / sizeof *patience_ms; i++) {
        unsigned guesses = count_guesses(attack, patience_ms[i], HOUR_MS);
        if (guesses < most) continue;
        most = guesses;
        best = patience_ms[i];
    }
    return best;
}

static void no_attack_exceeds_its_ceiling(void **state) {
    (void)state;
    for (size_t i = 0; i < sizeof ATTACKS / sizeof *ATTACKS; i++) {
        const struct attack *attack = &ATTACKS[i];
        uint64_t patience_ms = best_patience(attack);
        unsigned hour = count_guesses(attack, patience_ms, HOUR_MS);
        unsigned day = count_guesses(attack, patience_ms, 24 * HOUR_MS);
        print_message("%s: %u in an hour, %u in a day\n", attack->name, hour, day);
        assert_in_range(hour, 1, attack->hour_ceiling);
        assert_in_range(day, 1, attack->day_ceiling);
    }
}

int main(void) {
    if (secret_init(NULL) < 0) return 1;
    const struct CMUnitTest tests[] = {cmocka_unit_test(no_attack_exceeds_its_ceiling)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
