// Connections to the provider, confirmations and lapses after a merge (cluster/merge/merge_subjects.h).
#include "cluster/merge/merge.h"

#include "../store/subject_stories.h"
#include "cluster/log/order.h"
#include "cluster/merge/conflicts.h"
#include "store/backup/image.h"
#include "upstream/options.h"

enum { STEPS_MAX = 100, MANY = 300 };

static struct store *cluster, *alone;
static char data[100], home[120], alone_data[120];
static uint64_t since; // The node knows that the split was at this revision or earlier.

static void split(void) {
    char path[140];
    (void)snprintf(home, sizeof home, "%s/cluster", data);
    (void)snprintf(alone_data, sizeof alone_data, "%s/alone", data);
    (void)snprintf(path, sizeof path, "%s/" STORE_FILE, alone_data);
    assert_int_equal(mkdir(home, 0700) | mkdir(alone_data, 0700), 0);
    since = meta_of(cluster).clock;
    assert_int_equal(store_image_make(data, path, NULL, NULL), 0);
    alone = store_open_writer(alone_data, NULL);
    assert_int_equal(order_begin(alone, "fedcba9876543210fedcba9876543210", false, NULL), 0);
}

static void open_cluster(void **place) {
    set_up(place);
    cluster = store_of(place);
    (void)snprintf(data, sizeof data, "%s", ((struct place *)*place)->scratch.directory);
}

// Returns the number of conflicts.
static uint64_t merge(void) {
    char path[CONFLICTS_PATH];
    struct merger *merger;
    struct proposal *wanted;
    uint64_t count;
    int more;
    assert_int_equal(conflicts_keep(home, alone_data, 1, since, SAVED_REJOIN, NULL), 0);
    assert_int_equal(conflicts_note(home, since, path, &count, NULL), 0);
    assert_int_equal(merger_open(&merger, home, data, NULL), 1);
    for (unsigned step = 0; (more = merger_step(merger, &wanted, &(struct err){0})) > 0; step++) {
        assert_in_range(step, 0, STEPS_MAX);
        for (; wanted != NULL; wanted = wanted->next) {
            wanted->change.extension.merged = true;
            wanted->answer.outcome = write_at_level(cluster, wanted->change, BATCH_LEVEL);
            merger_take(merger, wanted);
        }
    }
    count = merger_sum(merger).left;
    merger_close(merger);
    store_close(alone);
    assert_int_equal(more, 0);
    return count;
}

// The stories before the split, on the abandoned side and in the cluster, and the result.
struct example {
    const char *before, *abandoned, *cluster, *merged;
    unsigned conflicts;
};

static void check_examples(const struct example *examples, size_t count) {
    unsigned wrong = 0;
    for (const struct example *one = examples; one < examples + count; one++) {
        void *place;
        open_cluster(&place);
        play(cluster, one->before);
        split();
        play(alone, one->abandoned);
        play(cluster, one->cluster);
        since = meta_of(cluster).clock; // The cluster was recovered after its changes.
        uint64_t conflicts = merge();
        if (!is_described(cluster, one->merged) || conflicts != one->conflicts) {
            print_error("  after \"%s\" | \"%s\" | \"%s\", with %d conflicts\n", one->before, one->abandoned,
                        one->cluster, (int)conflicts);
            wrong++;
        }
        place_teardown(&place);
    }
    assert_int_equal(wrong, 0);
}

#define EXAMPLES(name, ...)                                                                                  \
    static void name(void **state) {                                                                         \
        static const struct example examples[] = {__VA_ARGS__};                                              \
        (void)state;                                                                                         \
        check_examples(examples, sizeof examples / sizeof *examples);                                        \
    }

// clang-format off
EXAMPLES(a_new_account_keeps_its_subject_its_confirmation_and_its_state,
    {"", "cid.create:A9 cid.key cid.confirm:3", "", "cid.enabled A3 K"},
    {"", "cid.create:A9 cid.app cid.lapse", "", "cid.lapsed A9 A"},
    {"", "cid.create:A9 cid.lapse cid.return:1", "", "cid.enabled A1"},
    {"", "cid.create:A9 cid.lapse cid.disable", "", "cid.disabled A9"})

EXAMPLES(the_later_confirmation_applies_and_the_merge_confirms_nobody,
    {"connect:A6", "confirm:2", "confirm:4", "enabled A2"},
    {"connect:A6", "confirm:4", "confirm:2", "enabled A2"},
    {"connect:A6", "rename:Anna", "", "enabled A6 Anna"},
    {"", "connect:A5", "", "enabled A5"},
    {"", "connect:A2", "connect:A5", "enabled A2"},
    {"connect:A-300", "", "confirm:2", "enabled A2"},
    {"connect:A6", "confirm:1", "disconnect connect:B4", "enabled B4"})

EXAMPLES(only_a_later_confirmation_that_is_not_overdue_undoes_a_lapse,
    {"connect:A9", "lapse", "", "lapsed A9"},
    {"connect:A9", "rename:Anna", "lapse", "lapsed A9 Anna"},
    {"connect:A9", "lapse", "rename:Anna", "lapsed A9 Anna"},
    {"connect:A9", "rename:Anna lapse", "lapse", "lapsed A9 Anna"},
    {"connect:A20", "confirm:9 lapse", "", "lapsed A9"},
    {"connect:A20", "confirm:9", "lapse", "lapsed A9"},
    {"connect:A9", "confirm:3", "lapse", "enabled A3"},
    {"connect:A9", "lapse", "confirm:3", "enabled A3"},
    {"connect:A20", "lapse", "confirm:9", "lapsed A9"},
    {"connect:A9 lapse", "return:1", "", "enabled A1"},
    {"connect:A9 lapse", "enable:1", "", "enabled A1"},
    {"connect:A20 lapse", "return:9 lapse", "", "lapsed A9"},
    {"connect:A9 lapse", "rename:Anna", "return:1", "enabled A1 Anna"},
    {"", "connect:A9 lapse", "rename:Anna", "lapsed A9 Anna", 1},
    {"connect:A9", "delete", "lapse", "absent"},
    {"connect:A9", "lapse", "delete", "absent"})

EXAMPLES(a_disabling_or_an_expiry_is_never_confused_with_a_lapse,
    {"connect:A9", "disable", "lapse", "disabled A9"},
    {"connect:A9", "lapse", "disable", "disabled A9"},
    {"connect:A9 lapse", "disable", "return:1", "disabled A1"},
    {"connect:A9 lapse", "disable", "rename:Anna", "disabled A9 Anna", 1},
    {"connect:A9 lapse", "return:1", "disable", "disabled A1"},
    {"connect:A9 disable", "enable:8 lapse", "", "disabled A8", 1},
    {"connect:A9 date:1", "expire:1", "lapse rename:Anna", "disabled A9 Anna", 1},
    {"connect:A9 date:1", "lapse expire:1", "date:-30 confirm:1", "enabled A1", 1},
    {"connect:A9 date:1", "confirm:2", "lapse", "lapsed A9"})

EXAMPLES(a_connection_removes_the_password_and_the_passkeys_for_good,
    {"passkey", "connect:A1", "passkey", "enabled A1"},
    {"passkey", "connect:A1", "rename:Anna", "enabled A1 Anna", 1},
    {"", "connect:A1", "disable", "disabled A1", 1},
    {"", "password:new", "connect:A1", "enabled A1", 1},
    {"", "rename:Anna", "connect:A1", "enabled A1", 1},
    {"", "rename:Anna rename:Anne", "connect:A1", "enabled A1", 1},
    {"", "passkey", "connect:A1", "enabled A1", 1},
    {"", "rename:Anna", "connect:A1 disconnect", "enabled", 1},
    {"connect:A9", "connect:b1", "", "enabled b1"})

EXAMPLES(app_passwords_and_ssh_keys_survive_a_connection_unless_a_link_made_it,
    {"app key", "connect:A1", "app key", "enabled A1 AKAK"},
    {"app key", "connect:A1", "app rename:Anna", "enabled A1 AKA Anna", 1},
    {"app", "app key totp", "connect:A1", "enabled A1 AAKTRR"},
    {"app", "key connect:A1 app", "", "enabled A1 AKA"},
    {"app key link", "accept:A1", "app", "enabled A1"},
    {"app key link", "accept:A1 key rename:Anna", "", "enabled A1 K Anna"},
    {"link", "app", "accept:A1", "enabled A1", 1},
    {"app key", "password:new connect:A1", "", "enabled A1"})

EXAMPLES(a_disconnection_applies_from_either_side_and_resets_the_credentials,
    {"connect:A3 key", "disconnect password:new", "confirm:1 app", "enabled new"},
    {"connect:A3 key", "disconnect", "rename:Anna", "enabled Anna", 1},
    {"connect:A3 key", "confirm:1 app", "disconnect", "enabled", 1},
    {"connect:A3", "rename:Anna rename:Anne", "disconnect", "enabled", 1},
    {"connect:A3", "disconnect", "rename:Anna rename:Anne", "enabled Anne", 1},
    {"connect:A3 key", "disconnect connect:B1", "", "enabled B1"},
    {"connect:A3 key", "disconnect connect:A1", "", "enabled A1"},
    {"connect:A3", "disconnect bob.connect:A1", "", "enabled, bob.enabled A1"},
    {"connect:A3 bob.connect:B3", "disconnect bob.disconnect connect:B1 bob.connect:A1", "", "enabled B1, bob.enabled A1"},
    {"connect:A9", "disconnect", "lapse", "disabled", 1},
    {"connect:A3", "disconnect", "disconnect connect:B1", "enabled B1", 1})

EXAMPLES(a_taken_subject_a_promotion_and_a_new_password_are_conflicts,
    {"", "connect:A1", "bob.connect:A2", "enabled old, bob.enabled A2", 1},
    {"", "cid.create:A1", "connect:A2", "enabled A2, cid.absent", 1},
    {"", "connect:A1 disable", "bob.connect:A2", "disabled old, bob.enabled A2", 1},
    {"connect:A3", "disconnect connect:B1", "bob.connect:B2", "enabled, bob.enabled B2", 1},
    {"", "connect:A1", "connect:B2", "enabled B2", 1},
    {"passkey", "connect:A1", "promote", "enabled old P admin", 1},
    {"", "promote", "connect:A1", "enabled A1", 1},
    {"connect:A3", "disconnect password:new promote", "", "enabled new", 1},
    {"promote", "demote connect:A1", "", "enabled A1"},
    {"promote", "demote connect:A1", "rename:Anna", "enabled A1 Anna", 1},
    {"", "connect:A1", "password:new", "enabled new", 1})
// clang-format on

static void confirmations_and_lapses_are_merged_over_several_pages(void **state) {
    open_cluster(state);
    for (unsigned user = 1000; user < 1000 + MANY; user++) {
        char login[16];
        (void)snprintf(login, sizeof login, "user%u", user);
        struct change change = from_machine(with_subject(change_creating(login, user), "A20"));
        change.extension.subject = str_of(login);
        write_done(cluster, change);
    }
    split();
    for (unsigned user = 1000; user < 1000 + MANY; user++) {
        write_done(alone, change_for_step(alone, user, "confirm", "9"));
        if (user > 1000)
            write_done(alone, lapsing(alone, user)); // A page then ends between an account's two changes.
    }
    assert_int_equal(merge(), 0);
    for (unsigned user = 1001; user < 1000 + MANY; user++) {
        struct buf text = {0};
        describe(cluster, user, &text);
        assert_true(strncmp(text.data, "lapsed", 6) == 0 && text.data[text.len - 1] == '9');
        buf_free(&text);
    }
    place_teardown(state);
}

static void a_change_that_the_log_has_forgotten_does_not_count_as_a_lapse(void **state) {
    open_cluster(state);
    play(cluster, "connect:A9");
    split();
    play(alone, "rename:Alone");
    play(cluster, "rename:Anna lapse");
    assert_int_equal(store_exec(cluster, "DELETE FROM changes WHERE clock < (SELECT clock FROM meta)", NULL),
                     0);
    assert_int_equal(merge(), 1);
    assert_true(is_described(cluster, "lapsed A9 Anna"));
    place_teardown(state);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_account_keeps_its_subject_its_confirmation_and_its_state),
        cmocka_unit_test(the_later_confirmation_applies_and_the_merge_confirms_nobody),
        cmocka_unit_test(only_a_later_confirmation_that_is_not_overdue_undoes_a_lapse),
        cmocka_unit_test(a_disabling_or_an_expiry_is_never_confused_with_a_lapse),
        cmocka_unit_test(a_connection_removes_the_password_and_the_passkeys_for_good),
        cmocka_unit_test(app_passwords_and_ssh_keys_survive_a_connection_unless_a_link_made_it),
        cmocka_unit_test(a_disconnection_applies_from_either_side_and_resets_the_credentials),
        cmocka_unit_test(a_taken_subject_a_promotion_and_a_new_password_are_conflicts),
        cmocka_unit_test(confirmations_and_lapses_are_merged_over_several_pages),
        cmocka_unit_test(a_change_that_the_log_has_forgotten_does_not_count_as_a_lapse),
    };
    upstream_options_set(&(struct upstream_options){.lapse_ms = PERIOD_DAYS * (int64_t)DAY_MS});
    return cmocka_run_group_tests_name("merge_subjects", tests, NULL, NULL);
}
