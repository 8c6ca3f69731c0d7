// Applying a change enforces the limits of e-mails about missed messages, whatever a coordinator proposes.
#include "store/messages/missed_mail.h"
#include "signin_fixture.h"
#include "wire/missed_change.h"

enum { FIRST = 50, USERS = 5 };

static struct store *prepare_site(void **state) {
    struct store *store = ((struct place *)*state)->store;
    struct change setting = {.kind = CHANGE_SETTING_PUT, .setting = MISSED_SETTING, .value = STR("4")};
    assert_done(store, &setting, NULL);
    for (unsigned number = FIRST; number < FIRST + USERS; number++) {
        char login[16], address[32];
        (void)snprintf(login, sizeof login, "user%u", number);
        (void)snprintf(address, sizeof address, "%s@example.org", login);
        struct change create = from_machine(change_creating(login, number));
        assert_int_equal(email_parse(str_of(address), &create.email, NULL), 0);
        create.verified = true;
        assert_done(store, &create, NULL);
    }
    return store;
}

static void apply_claim(struct store *store, unsigned user, int64_t after_ms, uint64_t cause, bool direct,
                        bool after_visit, enum outcome outcome) {
    struct buf value = {0};
    struct answer answer;
    missed_claim_code(&(struct coder){.out = &value},
                      &(struct missed_claim){cause, cause, id_of(user), direct});
    struct change change = {.kind = CHANGE_MISSED_MAIL,
                            .at_ms = NOW_MS + after_ms,
                            .uuid = id_of(user),
                            .value = buf_str(&value),
                            .extension.after_visit = after_visit};
    if (outcome == OUTCOME_DONE)
        assert_done(store, &change, NULL);
    else
        assert_refused(store, &change, &answer, outcome);
    buf_free(&value);
}

static void claim(struct store *store, unsigned user, int64_t after_ms, uint64_t cause, bool direct,
                  enum outcome outcome) {
    apply_claim(store, user, after_ms, cause, direct, false, outcome);
}

static void a_further_email_needs_a_visit_and_the_flag_and_counts_for_a_day(void **state) {
    struct store *store = prepare_site(state);
    struct uuid account = id_of(FIRST);
    claim(store, FIRST, 0, 1, true, OUTCOME_DONE);
    for (unsigned cause = 2; cause <= 5; cause++) {
        apply_claim(store, FIRST, 1, cause, true, true, OUTCOME_FORBIDDEN);
        assert_int_equal(missed_note_visit(store, &account, NULL), 0);
        claim(store, FIRST, 1, cause, true, OUTCOME_FORBIDDEN);
        apply_claim(store, FIRST, 1, cause, true, true, cause <= 4 ? OUTCOME_DONE : OUTCOME_FULL);
    }
    apply_claim(store, FIRST, MISSED_DAY_MS, 5, true, true, OUTCOME_DONE);
    claim(store, FIRST + 1, MISSED_DAY_MS, 1, true, OUTCOME_FULL);
}

static void a_user_gets_one_email_a_day_one_for_each_message_and_three_in_all(void **state) {
    struct store *store = prepare_site(state);
    claim(store, FIRST, 0, 1, true, OUTCOME_DONE);
    claim(store, FIRST, MISSED_DAY_MS - 1, 2, true, OUTCOME_FORBIDDEN);
    claim(store, FIRST, -60000, 2, true, OUTCOME_FORBIDDEN);
    claim(store, FIRST, MISSED_DAY_MS, 1, true, OUTCOME_FORBIDDEN);
    claim(store, FIRST, MISSED_DAY_MS, 2, true, OUTCOME_DONE);
    claim(store, FIRST, 2 * MISSED_DAY_MS, 3, true, OUTCOME_DONE);
    claim(store, FIRST, 3 * MISSED_DAY_MS, 4, true, OUTCOME_FORBIDDEN);
    claim(store, FIRST + USERS, 0, 1, true, OUTCOME_FORBIDDEN);
}

static void only_direct_messages_use_the_last_quarter_of_the_limit(void **state) {
    struct store *store = prepare_site(state);
    for (unsigned user = FIRST; user < FIRST + 3; user++) claim(store, user, 0, 1, false, OUTCOME_DONE);
    claim(store, FIRST + 3, 0, 1, false, OUTCOME_FULL);
    claim(store, FIRST + 3, 0, 1, true, OUTCOME_DONE);
    claim(store, FIRST + 4, MISSED_DAY_MS - 1, 1, true, OUTCOME_FULL);
    claim(store, FIRST + 4, MISSED_DAY_MS, 1, false, OUTCOME_DONE);
}

static void a_clock_that_was_far_ahead_holds_nothing_back(void **state) {
    struct store *store = prepare_site(state);
    for (unsigned user = FIRST; user < FIRST + 4; user++)
        claim(store, user, 365 * MISSED_DAY_MS, 1, true, OUTCOME_DONE);
    claim(store, FIRST, 0, 2, false, OUTCOME_DONE);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(a_further_email_needs_a_visit_and_the_flag_and_counts_for_a_day),
        TEST(a_user_gets_one_email_a_day_one_for_each_message_and_three_in_all),
        TEST(only_direct_messages_use_the_last_quarter_of_the_limit),
        TEST(a_clock_that_was_far_ahead_holds_nothing_back),
    };
    return cmocka_run_group_tests_name("missed_mail", tests, NULL, NULL);
}
