// The rules of an import: what one line does to an account.
#include "lists/line_forecast.h"
#include "lists/line_gate.h"
#include "wire/change.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

enum {
    // The options. The importer is an admin user by default.
    UPDATE = 1 << 0,
    OWN_UUID = 1 << 1, // The line has the account's UUID.
    OTHER_UUID = 1 << 2,
    VERIFY = 1 << 3,
    BY_TOKEN = 1 << 5,
    ANONYMOUS = 1 << 6,
    // The account is Jon Lee with jon@x.example by default.
    ABSENT = 1 << 7,
    VERIFIED = 1 << 8,
    DISABLED = 1 << 9,
    ADMIN = 1 << 10,
    BOT = 1 << 11,
    NEW_GROUP = 1 << 12,
    TAKEN = 1 << 13,
    NAMELESS = 1 << 14,
    EXPIRED = 1 << 15,
};

#define HEADING                                                                                              \
    "login,full "                                                                                            \
    "name,email,disabled,email_verified,first_name,last_name,uuid,created_at,modified_at,created_from\n"
#define UUID    "3f2b8c1e-1111-4222-8333-123456789abc"
#define JON     "Jon Lee,jon@x.example,,,,"
#define MOVED   "Jon Lee,new@x.example,,,,"
#define JADE    "Jade Lin,jade@x.example,,,,"
#define RENAMED "Jade Lin,,,,,"

// These hold the arguments of the last plan.
static struct list_record record;
static struct line_account account;

static struct line_plan plan(const char *cells, unsigned facts) {
    char text[256];
    struct list reader;
    struct err err;
    struct parser *parser = parser_open(0, 8);
    (void)snprintf(text, sizeof text, HEADING "jl,%s,%s,,,\n", cells,
                   facts & (OWN_UUID | OTHER_UUID) ? UUID : "");
    struct list_source source = {
        .name = "a.csv", .fd = -1, .text = str_of(text), .verifies = facts & VERIFY, .chosen.moves = true};
    assert_int_equal(list_open(&reader, &source, parser, &err), 0);
    assert_int_equal(list_next(&reader, &record, &err), LIST_RECORD);
    list_close(&reader);
    parser_close(parser);
    account = (struct line_account){.name = str_of(facts & NAMELESS ? "" : "Jon Lee"),
                                    .email = STR("jon@x.example"),
                                    .attributes = {STR("Jon"), STR("Lee")},
                                    .verified = facts & VERIFIED,
                                    .disabled = facts & DISABLED,
                                    .admin = facts & ADMIN,
                                    .bot = facts & BOT,
                                    .expired = facts & EXPIRED,
                                    .lacks_group = facts & NEW_GROUP};
    if (facts & OWN_UUID) assert_true(uuid_parse(STR(UUID), &account.uuid));
    struct line_options options = {.importer = facts & BY_TOKEN    ? IMPORTER_TOKEN
                                               : facts & ANONYMOUS ? IMPORTER_ANONYMOUS
                                                                   : IMPORTER_ADMIN,
                                   .update = facts & UPDATE};
    return line_plan(&record, facts & ABSENT ? NULL : &account, facts & TAKEN, &options);
}

static void without_an_update_an_account_only_joins_groups(void **state) {
    (void)state;
    assert_int_equal(plan(JON, ABSENT).action, LINE_CREATE);
    assert_int_equal(plan(MOVED, VERIFY | OWN_UUID).action, LINE_KEEP);
    assert_true(plan(JON, NEW_GROUP).joins);
    assert_true(plan("Jon Lee,,yes,,,", 0).stays_enabled);
    assert_true(plan("Jon Lee,,no,,,", DISABLED).stays_disabled);
    assert_int_equal(plan(RENAMED, OWN_UUID).refusal, LINE_OTHER_NAME);
    assert_false(plan(RENAMED, NEW_GROUP).joins);
}

static void an_update_sets_the_cells_that_differ_and_are_not_empty(void **state) {
    (void)state;
    assert_int_equal(plan(JON, UPDATE).action, LINE_KEEP);
    assert_int_equal(plan(",,,,,", UPDATE).action, LINE_KEEP);
    assert_int_equal(plan(RENAMED, UPDATE | NAMELESS).sets, CHANGE_SETS_NAME);
    assert_int_equal(plan(MOVED, UPDATE | OWN_UUID).sets, CHANGE_SETS_EMAIL);
    assert_int_equal(plan(JADE, UPDATE | NAMELESS).refusal, LINE_UNCLEAR_OWNER);
    struct line_plan same_name = plan("Jon Lee,,,,Jonas,", UPDATE | OWN_UUID),
                     new_name = plan("Jonas Li,,,,Jonas,", UPDATE | OWN_UUID);
    assert_string_equal(same_name.attributes, "first_name=Jonas\n");
    assert_string_equal(new_name.attributes, "first_name=Jonas\nlast_name=\n");
}

static void no_line_enables_an_account(void **state) {
    (void)state;
    assert_int_equal(plan(",,yes,,,", UPDATE).sets, CHANGE_SETS_DISABLED);
    assert_int_equal(plan(",,yes,,,", UPDATE | DISABLED).action, LINE_KEEP);
    assert_int_equal(plan(",,no,,,", UPDATE | DISABLED | OWN_UUID).action, LINE_KEEP);
    assert_true(plan(JON, UPDATE | DISABLED).stays_disabled);
}

static void only_the_accounts_uuid_permits_another_name_or_address(void **state) {
    (void)state;
    static const char *const lines[] = {JADE, RENAMED, MOVED, ",jade@x.example,,,,",
                                        "Jon Li,JON@x.example,,,,"};
    static const unsigned cases[] = {0, NEW_GROUP, DISABLED, EXPIRED, ADMIN};
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++)
        for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
            assert_int_equal(plan(lines[i], cases[k]).refusal, LINE_UNCLEAR_OWNER);
            assert_int_equal(plan(lines[i], cases[k] | UPDATE).refusal, LINE_UNCLEAR_OWNER);
            assert_int_equal(plan(lines[i], cases[k] | UPDATE | OWN_UUID).action, LINE_UPDATE);
        }
    assert_int_equal(plan(RENAMED, UPDATE | BOT).refusal, LINE_UNCLEAR_OWNER);
}

static void another_uuid_is_another_person(void **state) {
    (void)state;
    assert_int_equal(plan(JON, OTHER_UUID).refusal, LINE_OTHER_ACCOUNT);
    assert_int_equal(plan("Jade Lin,,yes,,,", UPDATE | OTHER_UUID).refusal, LINE_OTHER_ACCOUNT);
}

static void a_line_about_another_person_only_disables(void **state) {
    (void)state;
    struct line_plan made = plan("Jade Lin,jade@x.example,yes,,,", UPDATE | NEW_GROUP);
    assert_true(made.sets == CHANGE_SETS_DISABLED && !made.joins);
}

static void the_gate_refuses_plans_that_no_line_should_cause(void **state) {
    (void)state;
    const struct line_options update = {.update = true};
    struct line_plan made = plan(RENAMED, UPDATE | OWN_UUID | DISABLED | EXPIRED);
    const struct line_user user = line_user_of(&record);
    assert_int_equal(line_gate(&made, &user, &account, &update).action, LINE_UPDATE);
    assert_int_equal(line_gate(&made, &user, &account, &(struct line_options){0}).action, LINE_REFUSE);
    made.sets |= CHANGE_SETS_SECRET;
    assert_int_equal(line_gate(&made, &user, &account, &update).action, LINE_REFUSE);
    made = (struct line_plan){.action = LINE_UPDATE, .sets = CHANGE_SETS_DISABLED};
    assert_int_equal(line_gate(&made, &user, &account, &update).action, LINE_REFUSE);
    made = (struct line_plan){.action = LINE_UPDATE, .extends = true};
    assert_int_equal(line_gate(&made, &user, &account, &update).action, LINE_REFUSE);
}

static void an_account_has_expired_even_before_the_server_disables_it(void **state) {
    (void)state;
    (void)plan(JON, EXPIRED);
    account.expires_ms = 1;
    record.has_expiry = true;
    struct line_plan delayed = line_plan(&record, &account, false,
                                         &(struct line_options){.importer = IMPORTER_ADMIN, .update = true});
    assert_true(delayed.action == LINE_KEEP && delayed.stays_expired);
    assert_non_null(strstr(line_plan_remark(&delayed, &record), "has not disabled"));
}

static void another_unicode_form_of_a_name_is_the_same_person(void **state) {
    (void)state;
    assert_int_equal(plan("Jon\u00a0Lee,JON@x.example,,,,", UPDATE | NEW_GROUP).action, LINE_UPDATE);
    (void)plan("Jo\u0301n Lee,,,,,", 0);
    account.name = STR("J\u00f3n Lee");
    assert_int_equal(line_plan(&record, &account, false, &(struct line_options){0}).action, LINE_KEEP);
}

static void a_cell_overrides_the_option_to_verify(void **state) {
    (void)state;
    assert_true(plan(JON, UPDATE).unverified);
    assert_true(plan("Jon Lee,JON@x.example,,,,", UPDATE | VERIFIED).stays_verified);
    assert_true(plan(JON, UPDATE | VERIFY).verifies);
    assert_true(plan("Jon Lee,jon@x.example,,yes,,", UPDATE).verifies);
    assert_false(plan("Jon Lee,jon@x.example,,no,,", ABSENT | VERIFY).verifies);
    assert_int_equal(plan("Jon Lee,jon@x.example,,no,,", UPDATE | VERIFIED).action, LINE_KEEP);
    assert_int_equal(plan(JON, UPDATE | VERIFY | VERIFIED).action, LINE_KEEP);
}

static void a_shared_address_stays_unverified_unless_the_file_insists(void **state) {
    (void)state;
    static const unsigned cases[] = {ABSENT, UPDATE | OWN_UUID};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct line_plan shared = plan(MOVED, cases[i] | VERIFY | TAKEN);
        assert_true(shared.shares_address && shared.unverified && !shared.verifies);
        assert_int_equal(plan("Jon Lee,new@x.example,,yes,,", cases[i] | TAKEN).refusal, LINE_ADDRESS_TAKEN);
    }
}

static void an_importer_needs_the_right_to_make_the_change(void **state) {
    (void)state;
    assert_int_equal(plan(JON, ABSENT | ANONYMOUS).action, LINE_CREATE);
    assert_int_equal(plan(JON, ABSENT | ANONYMOUS | VERIFY).refusal, LINE_FORBIDDEN);
    assert_int_equal(plan(RENAMED, UPDATE | ANONYMOUS | BOT).refusal, LINE_FORBIDDEN);
    assert_int_equal(plan(MOVED, UPDATE | ADMIN | OWN_UUID).action, LINE_UPDATE);
    assert_int_equal(plan(MOVED, UPDATE | ADMIN | BY_TOKEN).refusal, LINE_FORBIDDEN);
    assert_int_equal(plan(JON, UPDATE | VERIFY | TAKEN | ADMIN | BY_TOKEN).refusal, LINE_FORBIDDEN);
    assert_int_equal(plan(RENAMED, ADMIN | BY_TOKEN).refusal, LINE_FORBIDDEN);
    assert_true(plan("Jon Lee,,,,JON,", UPDATE | ADMIN | BY_TOKEN).kept_attributes);
    assert_int_equal(plan("Jon Lee,,,,Jonas,", UPDATE | ADMIN | BY_TOKEN).refusal, LINE_FORBIDDEN);
}

static void users_leave_only_mentioned_groups_unless_groups_are_replaced(void **state) {
    (void)state;
    struct line_options update = {.update = true}, replace = {.update = true, .replace_groups = true};
    struct seen mentioned = {0};
    assert_false(line_leaves_group(STR("7b"), &mentioned, &replace));
    (void)plan(JON, 0);
    assert_int_equal(buf_append(&record.groups, "7B", 3), 0);
    assert_int_equal(line_mention_groups(&record, &mentioned), 0);
    assert_true(line_leaves_group(STR("7b"), &mentioned, &update));
    assert_false(line_leaves_group(STR("7b"), &mentioned, &(struct line_options){0}));
    assert_false(line_leaves_group(STR("choir"), &mentioned, &update));
    assert_true(line_leaves_group(STR("choir"), &mentioned, &replace));
    seen_fini(&mentioned);
}

static void a_forecast_follows_a_changed_address(void **state) {
    (void)state;
    struct line_forecast forecast = {0};
    struct line_plan moved = plan(MOVED, UPDATE | VERIFY | VERIFIED | OWN_UUID);
    const struct line_user user = line_user_of(&record);
    assert_int_equal(line_forecast_add(&forecast, &user, 7, &account, &moved, NULL), 0);
    assert_int_equal(line_forecast_claim(&forecast, STR("NEW@x.example")), 7);
    assert_true(line_forecast_is_freed(&forecast, STR("jon@x.example")));
    assert_false(line_forecast_is_freed(&forecast, STR("new@x.example")));
    line_forecast_fini(&forecast);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(without_an_update_an_account_only_joins_groups),
        cmocka_unit_test(an_update_sets_the_cells_that_differ_and_are_not_empty),
        cmocka_unit_test(no_line_enables_an_account),
        cmocka_unit_test(only_the_accounts_uuid_permits_another_name_or_address),
        cmocka_unit_test(another_uuid_is_another_person),
        cmocka_unit_test(a_line_about_another_person_only_disables),
        cmocka_unit_test(the_gate_refuses_plans_that_no_line_should_cause),
        cmocka_unit_test(an_account_has_expired_even_before_the_server_disables_it),
        cmocka_unit_test(another_unicode_form_of_a_name_is_the_same_person),
        cmocka_unit_test(a_cell_overrides_the_option_to_verify),
        cmocka_unit_test(a_shared_address_stays_unverified_unless_the_file_insists),
        cmocka_unit_test(an_importer_needs_the_right_to_make_the_change),
        cmocka_unit_test(users_leave_only_mentioned_groups_unless_groups_are_replaced),
        cmocka_unit_test(a_forecast_follows_a_changed_address),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    list_record_fini(&record);
    return failed;
}
