// A mirror: what it calls the files of settings, what it keeps of them, the command that it runs, and its patience.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/clock.h"
#include "base/dice.h"
#include "cli/connect/api.h"
#include "cli/mirror/mirror_hook.h"
#include "cli/mirror/mirror_settings.h"
#include "cli/signals.h"

#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void a_name_leads_nowhere_else_and_back_to_its_key(void **state) {
    static const char *const rows[][2] = {{"app/theme", "app%2Ftheme"}, {"..", "%2E."},    {".a", "%2Ea"},
                                          {"a.b-c_9", "a.b-c_9"},       {"50%", "50%25"},  {"~", "%7E"},
                                          {"a%2Fb", "a%252Fb"},         {"/etc", "%2Fetc"}};
    char name[SETTING_NAME_SIZE], key[SETTING_NAME_SIZE];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_true(setting_name(str_of(rows[i][0]), name));
        assert_string_equal(name, rows[i][1]);
        assert_true(setting_key(name, key));
        assert_string_equal(key, rows[i][0]);
    }
}

static void what_no_key_is_called_has_no_key(void **state) {
    static const char *const names[] = {"",    ".a",  "a~",     "a b",  "%", "%2",
                                        "%2f", "%41", "a%mine", "%new", "a%"};
    char key[SETTING_NAME_SIZE];
    (void)state;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) assert_false(setting_key(names[i], key));
}

static void a_name_is_no_longer_than_a_file_may_have(void **state) {
    char long_key[256], name[SETTING_NAME_SIZE], key[SETTING_NAME_SIZE];
    (void)state;
    memset(long_key, 'a', sizeof long_key);
    assert_true(setting_name((struct str){long_key, 255}, name));
    assert_true(setting_key(name, key));
    assert_int_equal(strlen(key), 255);
    assert_false(setting_name((struct str){long_key, 256}, name));
    long_key[254] = '/';
    assert_false(setting_name((struct str){long_key, 255}, name));
    assert_true(setting_name((struct str){long_key + 2, 253}, name));
}

// Settings come in any order, and go; what is written is read again.
static void what_is_kept_of_settings_is_found_again(void **unused) {
    const char *given = getenv("HERALD_SEED");
    uint64_t seed = given ? strtoul(given, NULL, 0) : (unsigned long)getpid();
    char directory[] = "/tmp/herald-mirror-XXXXXX", path[64], key[16];
    const char *urls[] = {"http://a:1", "http://b:1"};
    uint64_t versions[100] = {0};
    struct mirror_state state = {.clock = {1, 42}, .untold = true}, again;
    struct dice dice;
    struct err err = {0};
    (void)unused;
    printf("HERALD_SEED=%" PRIu64 "\n", seed);
    dice_seed(&dice, seed);
    assert_non_null(mkdtemp(directory));
    for (int i = 0; i < 2000; i++) {
        size_t which = dice_roll(&dice) % 100;
        (void)snprintf(key, sizeof key, "%zu", which);
        struct mirror_setting *setting = mirror_setting(&state, str_of(key), true);
        assert_non_null(setting);
        assert_int_equal(setting->version, versions[which]);
        setting->version = versions[which] = dice_roll(&dice) % 3 ? (uint64_t)i + 1 : 0;
        mirror_sum(str_of(key), setting->sum);
        if (i % 7 == 0) mirror_settings_sweep(&state);
    }
    assert_int_equal(mirror_state_write(directory, urls, 1, &state, &err), 0);
    assert_int_equal(mirror_state_read(directory, urls + 1, 1, &again, &err), 0);
    assert_false(again.known); // of another server
    mirror_state_fini(&again);
    assert_int_equal(mirror_state_read(directory, urls, 2, &again, &err), 0);
    assert_true(again.known && again.untold && !again.absent && again.clock.clock == 42);
    for (size_t i = 0; i < 100; i++) {
        (void)snprintf(key, sizeof key, "%zu", i);
        const struct mirror_setting *setting = mirror_setting(&again, str_of(key), false);
        assert_int_equal(setting ? setting->version : 0, versions[i]);
    }
    mirror_state_fini(&state);
    mirror_state_fini(&again);
    (void)snprintf(path, sizeof path, "%s/" MIRROR_STATE, directory);
    (void)unlink(path);
    (void)rmdir(directory);
}

// What does not end is ended, with all that it has started, and has missed what it was told.
static void a_command_that_hangs_is_ended_and_has_missed_it(void **state) {
    char path[] = "/tmp/herald-mirror-XXXXXX", command[128];
    static const int signals[] = {SIGTERM};
    struct args args = {0};
    struct api api = {.args = &args, .signals = signals_open(signals, 1)};
    (void)state;
    int alive[2], in = open("/dev/null", O_RDONLY | O_CLOEXEC), file = mkstemp(path);
    assert_int_equal(pipe(alive), 0);
    assert_true(file >= 0 && dup2(in, STDIN_FILENO) == 0);
    (void)snprintf(command, sizeof command,
                   "trap '' TERM; cat /dev/zero >/dev/null; echo \"$HERALD_CHANGED\" >%s", path);
    struct hook hook = {.command = command, .directory = "/tmp", .most_ms = 100};
    assert_int_equal(buf_append_text(&hook.changed, "a\nba\na\nb\nba\n"), 0);
    assert_false(hook_run(&hook, &api));
    close(alive[1]); // the last one that is open, if nothing is left of it
    assert_int_equal(read(alive[0], command, 1), 0);
    assert_int_equal(hook.rest_ms, 1000);
    (void)snprintf(command, sizeof command, "echo \"$HERALD_CHANGED\" >%s", path);
    assert_true(hook_run(&hook, &api));
    assert_int_equal(read(file, command, sizeof command), 7);
    assert_memory_equal(command, "a\nba\nb\n", 7);
    assert_true(hook.changed.len == 0 && hook.rest_ms == 0);
    buf_free(&hook.changed);
    close(alive[0]);
    close(api.signals);
    close(in);
    close(file);
    (void)unlink(path);
}

static void what_has_failed_waits_longer_each_time(void **state) {
    static const int signals[] = {SIGTERM};
    struct api api = {.signals = signals_open(signals, 1)};
    unsigned pause_ms = 1;
    (void)state;
    for (unsigned ms = 2; ms <= 16; ms *= 2) {
        uint64_t before = clock_monotonic_ms();
        api_pause(&api, &pause_ms, 10);
        assert_int_equal(pause_ms, ms < 10 ? ms : 10);
        assert_true(clock_monotonic_ms() - before + 1 >= pause_ms / 2);
    }
    assert_false(api.interrupted);
    assert_int_equal(raise(SIGTERM), 0);
    api_pause(&api, &pause_ms, 60000);
    assert_true(api.interrupted);
    close(api.signals);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_name_leads_nowhere_else_and_back_to_its_key),
        cmocka_unit_test(what_no_key_is_called_has_no_key),
        cmocka_unit_test(a_name_is_no_longer_than_a_file_may_have),
        cmocka_unit_test(what_is_kept_of_settings_is_found_again),
        cmocka_unit_test(what_has_failed_waits_longer_each_time),
        cmocka_unit_test(a_command_that_hangs_is_ended_and_has_missed_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
