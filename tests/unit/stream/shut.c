// A server that is shut to strangers: anonymous = refuse, stream_registration = closed.
#include "session_world.h"

#define NEEDS_ACCOUNT "'anonymous access is disabled on this server; log in with an account'"

static void anonymous_can_be_refused(void **state) {
    (void)state;
    static const char *const spellings[] = {"anonymous", "Anonymous", "ANONYMOUS"};
    for (size_t i = 0; i < 3; i++) {
        WORLD(world);
        world.settings.anonymous = ANONYMOUS_REFUSE;
        say(&world, COMMAND_LOGIN, spellings[i], "");
        assert_string_equal(noted(&world), "reply LOGIN_FAILED " NEEDS_ACCOUNT "; finish");
    }
}

static void nor_can_a_user_post_as_anonymous_then(void **state) {
    (void)state;
    WORLD(world);
    world.settings.anonymous = ANONYMOUS_REFUSE;
    alice_logs_in(&world);
    say(&world, COMMAND_ACTIVITY_MESSAGE, "alice", "rabbit");
    assert_string_equal(noted(&world), "publish as alice");
    say(&world, COMMAND_ACTIVITY_MESSAGE, "Anonymous", NULL);
    assert_string_equal(noted(&world), "reply AUTHENTICATION_FAIL " NEEDS_ACCOUNT "; finish");
}

static void who_is_anonymous_when_that_ends_is_told(void **state) {
    (void)state;
    WORLD(anonymous);
    WORLD(alice);
    WORLD(newcomer);
    say(&anonymous, COMMAND_LOGIN, "anonymous", NULL);
    alice_logs_in(&alice);
    noted(&anonymous);
    struct world *all[] = {&anonymous, &alice, &newcomer};
    for (size_t i = 0; i < 3; i++) {
        session_settings_changed(&all[i]->session);
        assert_string_equal(noted(all[i]), "");
        all[i]->settings.anonymous = ANONYMOUS_REFUSE;
        session_settings_changed(&all[i]->session);
        assert_string_equal(noted(all[i]),
                            i == 0 ? "reply AUTHENTICATION_FAIL " NEEDS_ACCOUNT "; finish" : "");
    }
}

static void registration_can_be_closed(void **state) {
    (void)state;
    WORLD(world);
    world.settings.registration = STREAM_REGISTRATION_CLOSED;
    say(&world, COMMAND_REGISTER, "alice", "rabbit");
    assert_string_equal(noted(&world),
                        "reply REGISTER_FAILED 'registration is disabled on this server; ask an admin "
                        "for an account'; finish");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(anonymous_can_be_refused),
        cmocka_unit_test(nor_can_a_user_post_as_anonymous_then),
        cmocka_unit_test(who_is_anonymous_when_that_ends_is_told),
        cmocka_unit_test(registration_can_be_closed),
    };
    return cmocka_run_group_tests_name("shut to strangers", tests, NULL, NULL);
}
