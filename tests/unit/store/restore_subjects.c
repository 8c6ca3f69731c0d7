// What a restore does with connections to the provider, confirmations and lapses, and the migration that adds them.
#include "store/backup/replay.h"

#include "store/backup/image.h"
#include "store/directory/account_expiry.h"
#include "subject_stories.h"

// The stories before and after the backup, the result, and the listed commands.
struct example {
    const char *before, *after, *restored, *commands;
};

static bool lists_commands(const struct replay_report *report, const char *expected) {
    struct buf found = {0};
    const char *what = report->ended.data;
    for (uint64_t i = 0; i < report->count; i++) {
        const char *command = what + strlen(what) + 1;
        if (command[0] != '\0')
            assert_int_equal(buf_printf(&found, "%s%s", found.len > 0 ? "; " : "", command), 0);
        what = command + strlen(command) + 1;
    }
    bool is_equal = str_equal_text(buf_str(&found), expected);
    if (!is_equal) print_error("expected \"%s\", found \"%.*s\"\n", expected, (int)found.len, found.data);
    buf_free(&found);
    return is_equal;
}

static bool holds(const struct example *example) {
    char folder[120], path[140], scratch[140];
    struct replay_report report = {0};
    void *place;
    set_up(&place);
    const char *data = ((struct place *)place)->scratch.directory;
    (void)snprintf(folder, sizeof folder, "%s/restored", data);
    (void)snprintf(path, sizeof path, "%s/" STORE_FILE, folder);
    (void)snprintf(scratch, sizeof scratch, "%s/scratch", folder);
    play(store_of(&place), example->before);
    assert_int_equal(mkdir(folder, 0700) | store_image_make(data, path, NULL, NULL), 0);
    play(store_of(&place), example->after);
    struct store *restored = store_open_writer(folder, NULL);
    const struct replay_request request = {.directory = data, .scratch = scratch, .backup_ms = today_ms};
    assert_int_equal(replay_ended_access(restored, &request, &report, NULL), 0);
    bool is_right = is_described(restored, example->restored) && lists_commands(&report, example->commands) &&
                    report.unreadable.len == 0;
    if (!is_right) print_error("  after \"%s\" | \"%s\"\n", example->before, example->after);
    replay_report_fini(&report);
    store_close(restored);
    place_teardown(&place);
    return is_right;
}

#define EXAMPLES(name, ...)                                                                                  \
    static void name(void **state) {                                                                         \
        static const struct example examples[] = {__VA_ARGS__};                                              \
        unsigned wrong = 0;                                                                                  \
        (void)state;                                                                                         \
        for (size_t i = 0; i < sizeof examples / sizeof *examples; i++) wrong += !holds(&examples[i]);       \
        assert_int_equal(wrong, 0);                                                                          \
    }

#define ENABLE           "user enable ann"
#define CONNECT(subject) "user modify ann --provider-subject " subject

// clang-format off
EXAMPLES(a_lapse_stays_a_lapse_and_a_disabling_stays_a_disabling,
    {"connect:A9 key", "lapse", "lapsed A9 K", ENABLE},
    {"connect:A9 lapse", "", "lapsed A9", ""},
    {"connect:A9 lapse", "return:1", "lapsed A1", ""},
    {"connect:A9", "lapse return:1", "enabled A1", ""},
    {"connect:A9", "lapse disable", "disabled A9", ENABLE},
    {"connect:A9 lapse", "disable", "disabled A9", ENABLE},
    {"connect:A9 lapse", "delete", "disabled A9", ENABLE},
    {"connect:A20 disable", "enable:9 lapse", "disabled A9", ""},
    {"connect:A20", "disable enable:9 lapse", "lapsed A9", ENABLE})

EXAMPLES(later_confirmations_of_the_same_subject_are_kept,
    {"connect:A9 bob.connect:B9", "confirm:1", "enabled A1, bob.enabled B9", ""},
    {"connect:A20", "confirm:9 lapse", "lapsed A9", ENABLE},
    {"connect:A9 key", "disconnect connect:A1", "enabled A1", ""})

EXAMPLES(a_later_connection_is_not_copied_and_leaves_no_way_in,
    {"passkey key app", "connect:A1", "disabled KA", CONNECT("A") "; " ENABLE},
    {"key", "connect:A9 lapse", "disabled K", CONNECT("A") "; " ENABLE},
    {"key link", "accept:A1", "disabled", CONNECT("A") "; " ENABLE},
    {"", "connect:A1 disable", "disabled", ENABLE "; " CONNECT("A")},
    {"promote", "demote connect:A1", "disabled", CONNECT("A") "; " ENABLE "; admin add ann"},
    {"", "connect:A1 disconnect password:new", "enabled", "user link ann"})

EXAMPLES(a_disconnected_subject_does_not_reach_the_account_again,
    {"connect:A3 key", "disconnect", "enabled", CONNECT("A")},
    {"connect:A3", "disconnect password:new promote", "enabled", CONNECT("A")},
    {"connect:A3", "disconnect connect:B1", "disabled", CONNECT("B") "; " ENABLE},
    {"connect:A3 key", "connect:b1", "disabled K", CONNECT("b") "; " ENABLE},
    {"connect:A3", "disconnect delete", "disabled", ENABLE "; " CONNECT("A")},
    {"connect:A9 lapse", "disconnect", "disabled", CONNECT("A") "; " ENABLE})

EXAMPLES(the_provider_does_not_work_without_a_later_second_factor,
    {"connect:A3", "totp", "disabled", CONNECT("A") "; " ENABLE},
    {"totp connect:A3", "key", "enabled A3 TRR", ""})
// clang-format on

static void every_account_of_schema_39_is_local_and_can_connect_lapse_and_expire(void **state) {
    struct place *place = *state;
    struct expiring_account expiring;
    play(place->store, "date:-30 bob.date:-30 bob.disable");
    undo_migrations_after_39(place->store);
    assert_int_equal(store_exec(place->store, "PRAGMA user_version = 39", NULL), 0);
    place_reopen(place);
    assert_int_equal(store_prepare_all(place->store, NULL), 0);
    assert_true(is_described(place->store, "enabled old, bob.disabled old"));
    play(place->store, "connect:A9 lapse");
    place_reopen(place);
    assert_true(is_described(place->store, "lapsed A9, bob.disabled old"));
    assert_int_equal(store_expiring_accounts(place->store, INT64_MAX, &expiring, 1, NULL), 1);
    assert_int_equal(expiring.uuid.bytes[0], ANN);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_lapse_stays_a_lapse_and_a_disabling_stays_a_disabling),
        cmocka_unit_test(later_confirmations_of_the_same_subject_are_kept),
        cmocka_unit_test(a_later_connection_is_not_copied_and_leaves_no_way_in),
        cmocka_unit_test(a_disconnected_subject_does_not_reach_the_account_again),
        cmocka_unit_test(the_provider_does_not_work_without_a_later_second_factor),
        TEST(every_account_of_schema_39_is_local_and_can_connect_lapse_and_expire),
    };
    return cmocka_run_group_tests_name("restore_subjects", tests, NULL, NULL);
}
