// A whole session over socket pairs: bounds, what goes out when, and how it ends.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "pair.h"

#include <poll.h>
#include <stdio.h>
#include <sys/wait.h>

// With a secret: servers of others want one even here.
#define LOGIN   "{\"command\":\"LOGIN\",\"username\":\"anonymous\",\"secret\":\"\"}\t\t\n"
#define WELCOME "{\"command\":\"LOGIN_SUCCESS\",\"info\":\"welcome\"}\n"

static void send_text(struct pair *pair, const char *text) {
    assert_true(pair_send(pair, 0, text, strlen(text)));
}

static void sent_is(struct pair *pair, const char *text) {
    char bytes[4096];
    size_t got = pair_received(pair, 0, bytes, sizeof bytes - 1);
    bytes[got] = '\0';
    assert_string_equal(bytes, text);
}

static void next_is(struct pair *pair, enum herald_kind kind) {
    struct herald_event event;
    assert_int_equal(herald_next(pair->session, &event), 1);
    assert_int_equal(event.kind, kind);
}

static enum herald_status end_of(struct pair *pair) {
    struct herald_event event = {.kind = HERALD_LOST};
    for (int i = 0; i < 5; i++) herald_step(pair->session);
    while (herald_next(pair->session, &event)) continue;
    assert_int_equal(event.kind, HERALD_ENDED);
    return event.status;
}

static bool is_ready(const struct pair *pair) {
    struct pollfd wait = {.fd = herald_fd(pair->session), .events = POLLIN};
    assert_int_equal(herald_events(pair->session), HERALD_READ);
    return poll(&wait, 1, 0) == 1;
}

static void open_and_enter(struct pair *pair, struct herald_options options) {
    assert_true(pair_open(pair, options));
    herald_step(pair->session);
    send_text(pair, WELCOME);
    herald_step(pair->session);
    next_is(pair, HERALD_CONNECTED);
    next_is(pair, HERALD_LOGGED_IN);
    sent_is(pair, LOGIN);
}

// 1,000 lines come with one read and wait in the framer; of 5,000 most wait in the socket.
static void what_the_program_does_not_take_is_not_read(void **state) {
    static char lines[5000 * 80];
    static const int counts[] = {1000, 5000};
    (void)state;
    for (int round = 0; round < 2; round++) {
        struct pair pair;
        size_t len = 0;
        int size = 1 << 20, taken = 0;
        open_and_enter(&pair, (struct herald_options){0});
        for (int i = 0; i < counts[round]; i++)
            len += (size_t)snprintf(lines + len, sizeof lines - len,
                                    "{\"command\":\"ACTIVITY_BROADCAST\",\"activity\":{\"n\":%d}}\n", i);
        (void)setsockopt(pair.others[0], SOL_SOCKET, SO_SNDBUF, &size, sizeof size);
        assert_true(pair_send(&pair, 0, lines, len));
        while (taken < counts[round]) {
            assert_true(herald_timeout(pair.session) == 0 || is_ready(&pair));
            while (herald_timeout(pair.session) == 0 || is_ready(&pair)) herald_step(pair.session);
            assert_true(pair.session->events.count <= EVENTS_MOST);
            if (pair.session->events.count == EVENTS_MOST) // it waits for the program, and for nothing else
                assert_int_equal(herald_timeout(pair.session), -1);
            struct herald_event event;
            char json[32];
            while (herald_next(pair.session, &event)) {
                (void)snprintf(json, sizeof json, "{\"n\":%d}", taken++);
                assert_string_equal(event.json, json);
                assert_string_equal(event.user, "anonymous");
            }
        }
        send_text(&pair, "{\"command\":\"ACTIVITY_BROADCAST\",\"activity\":{}}\n");
        assert_true(is_ready(&pair));
        pair_close(&pair);
    }
}

static void room_for_events_is_room_for_answers(void **state) {
    struct pair pair;
    struct herald_event event = {.kind = HERALD_LOST};
    (void)state;
    assert_true(pair_open(&pair, (struct herald_options){0}));
    herald_step(pair.session); // asked
    while (!events_full(&pair.session->events))
        assert_int_equal(events_add(&pair.session->events, &event, (struct str){0}), 0);
    herald_step(pair.session);
    send_text(&pair, WELCOME);
    assert_false(is_ready(&pair));
    while (herald_next(pair.session, &event)) continue;
    assert_true(is_ready(&pair));
    herald_step(pair.session);
    next_is(&pair, HERALD_LOGGED_IN);
    pair_close(&pair);
}

static void nothing_is_published_before_a_redirect_that_comes_with_the_login(void **state) {
    struct pair pair;
    (void)state;
    assert_true(pair_open(&pair, (struct herald_options){0}));
    assert_int_equal(herald_publish(pair.session, "{}", 2), 0);
    herald_step(pair.session);
    int first = dup(pair.others[0]);
    // What follows a REDIRECT is of nobody; least of all of the next server.
    send_text(&pair, WELCOME "{\"command\":\"REDIRECT\",\"hostname\":\"b\",\"port\":1}\n" WELCOME "junk\n");
    herald_step(pair.session);
    char bytes[256];
    ssize_t got = recv(first, bytes, sizeof bytes, 0);
    assert_int_equal(got, sizeof LOGIN - 1);
    assert_int_equal(recv(first, bytes, sizeof bytes, 0), 0);
    close(first);
    herald_step(pair.session);
    send_text(&pair, WELCOME);
    herald_step(pair.session);
    sent_is(&pair, LOGIN "{\"command\":\"ACTIVITY_MESSAGE\",\"username\":\"anonymous\",\"activity\":{}}\n");
    pair_close(&pair);
}

// How the server ends it after a LOGOUT, and what that means for what was published.
static void only_a_close_after_everything_has_arrived_is_in_order(void **state) {
    static const struct {
        bool reads;
        const char *says;
        enum herald_status status;
    } rows[] = {
        {true, "", HERALD_DONE},
        {true, "{\"command\":\"ACTIVITY_BROADCAST\",\"activity\":{}}\n", HERALD_DONE},
        {true, "{\"command\":\"ACTIVITY_BROAD", HERALD_UNKNOWN},
        {false, "", HERALD_UNKNOWN},
        {true, "{\"command\":\"INVALID_MESSAGE\",\"info\":\"no\"}\n", HERALD_REFUSED},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct pair pair;
        open_and_enter(&pair, (struct herald_options){0});
        assert_int_equal(herald_publish(pair.session, "{}", 2), 0);
        herald_logout(pair.session);
        assert_int_equal(herald_publish(pair.session, "{}", 2), -1);
        herald_step(pair.session);
        if (rows[i].reads)
            sent_is(&pair, "{\"command\":\"ACTIVITY_MESSAGE\",\"username\":\"anonymous\",\"activity\":{}}\n"
                           "{\"command\":\"LOGOUT\"}\n");
        send_text(&pair, rows[i].says);
        shutdown(pair.others[0], SHUT_WR);
        enum herald_status status = end_of(&pair);
        if (status != rows[i].status) fail_msg("row %zu ends with %d", i, (int)status);
        pair_close(&pair);
    }
}

static void waiting_ends_when_there_is_something_to_take(void **state) {
    struct pair pair;
    (void)state;
    assert_true(pair_open(&pair, (struct herald_options){0}));
    herald_wait(pair.session, -1); // connected
    herald_wait(pair.session, -1); // that was not taken yet
    next_is(&pair, HERALD_CONNECTED);
    send_text(&pair, WELCOME);
    herald_wait(pair.session, -1);
    next_is(&pair, HERALD_LOGGED_IN);
    uint64_t begun = clock_monotonic_ms();
    herald_wait(pair.session, 30);
    assert_true(clock_monotonic_ms() - begun >= 29);
    herald_logout(pair.session);
    shutdown(pair.others[0], SHUT_RDWR);
    herald_wait(pair.session, -1);
    herald_wait(pair.session, -1);
    next_is(&pair, HERALD_ENDED);
    herald_wait(pair.session, -1); // at once: nothing will ever happen
    assert_int_equal(herald_timeout(pair.session), -1);
    pair_close(&pair);
}

// A child that was forked has a copy of every descriptor.
static void a_lost_connection_that_a_child_still_has_does_not_wake_the_program(void **state) {
    struct pair pair;
    (void)state;
    open_and_enter(&pair, (struct herald_options){0});
    int copy = dup(pair.session->conns[0].fd);
    shutdown(pair.others[0], SHUT_RDWR);
    assert_true(is_ready(&pair));
    herald_step(pair.session);
    next_is(&pair, HERALD_LOST);
    assert_false(is_ready(&pair));
    close(copy);
    pair_close(&pair);
}

static void a_child_that_closes_the_session_does_not_deafen_its_parent(void **state) {
    struct pair pair;
    int status;
    (void)state;
    open_and_enter(&pair, (struct herald_options){0});
    pid_t child = fork();
    if (child == 0) {
        herald_close(pair.session);
        _exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    send_text(&pair, "{\"command\":\"ACTIVITY_BROADCAST\",\"activity\":{}}\n");
    assert_true(is_ready(&pair));
    pair_close(&pair);
}

// A program that waits as herald.h says would otherwise wait for ever.
static void a_logout_that_ends_it_at_once_wakes_the_program_once(void **state) {
    struct pair pair;
    (void)state;
    assert_true(pair_open(&pair, (struct herald_options){0}));
    herald_logout(pair.session);
    assert_int_equal(herald_timeout(pair.session), 0);
    herald_step(pair.session);
    assert_int_equal(herald_timeout(pair.session), -1);
    next_is(&pair, HERALD_ENDED);
    pair_close(&pair);
}

static void options_of_other_versions_are_understood(void **state) {
    const char *const *servers = pair_nowhere();
    struct {
        struct herald_options options;
        char later[64];
    } newer = {.options = {.size = sizeof newer, .servers = servers, .server_count = 1},
               .later = "members to come"};
    char error[256];
    (void)state;
    herald *session = herald_open(&newer.options, error, sizeof error);
    assert_non_null(session);
    herald_close(session);
    // Of one who knows no `once` and nothing behind it, that is not looked at.
    memset(&newer.options.once, 0xFF, sizeof newer.options - offsetof(struct herald_options, once));
    newer.options.size = offsetof(struct herald_options, once);
    session = herald_open(&newer.options, error, sizeof error);
    assert_non_null(session);
    assert_false(session->plan.settings.once);
    assert_int_equal(session->plan.settings.connect_timeout_ms, 5000);
    herald_close(session);
    newer.options.size = 0;
    assert_null(herald_open(&newer.options, error, sizeof error));
    assert_non_null(strstr(error, "size"));
    assert_null(herald_open(NULL, NULL, 0));
    herald_close(NULL);
}

// --- going on ----------------------------------------------------------------------------------------------

#define SAID(cursor, number)                                                                                 \
    "{\"command\":\"ACTIVITY_BROADCAST\",\"cursor\":\"" cursor                                               \
    "\",\"at\":1796000704364,\"name\":[\"east\"," number "],\"activity\":{}}\n"
#define PLACE "{\"command\":\"HERALD\",\"version\":1,\"id\":\"east\",\"next\":1"

static struct herald_event take(struct pair *pair, enum herald_kind kind) {
    struct herald_event event = {0};
    if (herald_next(pair->session, &event) != 1) fail_msg("nothing happened instead of %d", (int)kind);
    assert_int_equal(event.kind, kind);
    return event;
}

// The server closes, and the session comes back.
static void cut(struct pair *pair) {
    shutdown(pair->others[0], SHUT_WR);
    herald_step(pair->session);
    (void)take(pair, HERALD_LOST);
    while (pair->others[0] < 0) herald_wait(pair->session, -1);
    herald_step(pair->session);
    (void)take(pair, HERALD_CONNECTED);
}

static void it_goes_on_behind_what_it_has_heard(void **state) {
    struct pair pair;
    (void)state;
    assert_true(pair_open(&pair, (struct herald_options){.since = "5m"}));
    herald_step(pair.session);
    sent_is(&pair,
            "{\"command\":\"LOGIN\",\"username\":\"anonymous\",\"secret\":\"\",\"since\":\"5m\"}\t\t\t\n");
    send_text(&pair, WELCOME PLACE ",\"cursor\":\"c0\"}\n" SAID("c1", "5"));
    herald_step(pair.session);
    next_is(&pair, HERALD_CONNECTED);
    next_is(&pair, HERALD_LOGGED_IN);
    assert_string_equal(take(&pair, HERALD_PLACE).cursor, "c0");
    struct herald_event said = take(&pair, HERALD_ACTIVITY);
    assert_string_equal(said.cursor, "c1");
    assert_string_equal(said.origin, "east");
    assert_int_equal(said.number, 5);
    assert_int_equal(said.at_ms, 1796000704364);
    cut(&pair);
    sent_is(&pair,
            "{\"command\":\"LOGIN\",\"username\":\"anonymous\",\"secret\":\"\",\"since\":\"c1\"}\t\t\t\n");
    send_text(&pair, WELCOME PLACE ",\"cursor\":\"c1\"}\n"
                                   "{\"command\":\"HERALD\",\"missed\":[{\"id\":\"east\",\"count\":3},{"
                                   "\"id\":\"west\"}],\"cursor\":\"c2\"}\n"
                                   "{\"command\":\"HERALD\",\"later\":[\"east\",5],\"cursor\":\"c3\"}\n"
                                   "{\"command\":\"HERALD\",\"gone\":[\"east\",5],\"cursor\":\"c3a\"}\n"
                                   "{\"command\":\"HERALD\",\"missed\":[],\"cursor\":\"c4\"}\n");
    herald_step(pair.session);
    next_is(&pair, HERALD_LOGGED_IN);
    next_is(&pair, HERALD_PLACE);
    struct herald_event missed = take(&pair, HERALD_MISSED);
    assert_string_equal(missed.origin, "east");
    assert_string_equal(missed.text, "3");
    assert_string_equal(missed.cursor, ""); // there is more to be told
    missed = take(&pair, HERALD_MISSED);
    assert_string_equal(missed.origin, "west");
    assert_string_equal(missed.text, "");
    assert_string_equal(missed.cursor, "c2");
    struct herald_event gone = take(&pair, HERALD_GONE);
    assert_string_equal(gone.origin, "east");
    assert_int_equal(gone.number, 5);
    assert_string_equal(gone.cursor, "c3a");
    missed = take(&pair, HERALD_MISSED);
    assert_string_equal(missed.origin, "");
    assert_string_equal(missed.cursor, "c4");
    pair_close(&pair);
}

static void fails(struct pair *pair, const char *origin, uint64_t number, int result, const char *why) {
    assert_int_equal(herald_take_back(pair->session, origin, number), result);
    if (!strstr(herald_error(pair->session), why)) fail_msg("%s", herald_error(pair->session));
}

static void what_is_taken_back_is_asked_between_publications(void **state) {
    struct herald_options options = {.since = "", .user = "alice", .secret = "rabbit", .max_unsent = 100};
    struct pair pair;
    (void)state;
    assert_true(pair_open(&pair, options));
    herald_step(pair.session);
    fails(&pair, "east", 5, -1, "not connected");
    send_text(&pair, WELCOME);
    herald_step(pair.session);
    fails(&pair, "east", 5, -1, "since"); // it may be a server that knows no names
    send_text(&pair, PLACE ",\"cursor\":\"c0\"}\n");
    herald_step(pair.session);
    sent_is(&pair, "{\"command\":\"LOGIN\",\"username\":\"alice\",\"secret\":\"rabbit\"}\t\t\t\n");
    fails(&pair, "", 5, -1, "origin and number");
    fails(&pair, "east", 0, -1, "origin and number");
    fails(&pair, "\xFF", 5, -1, "origin and number");
    pair.session->outbox.within = true;
    fails(&pair, "east", 5, -2, "try again");
    pair.session->outbox.within = false;
    while (herald_take_back(pair.session, "east", 5) == 0) continue;
    fails(&pair, "east", 5, -2, "try again"); // it does not pile up
    herald_step(pair.session);
    sent_is(&pair, "{\"command\":\"ACTIVITY_DELETE\",\"name\":[\"east\",5]}\n"
                   "{\"command\":\"ACTIVITY_DELETE\",\"name\":[\"east\",5]}\n"
                   "{\"command\":\"ACTIVITY_DELETE\",\"name\":[\"east\",5]}\n");
    send_text(&pair,
              "{\"command\":\"ACTIVITY_DELETE\",\"name\":[\"east\",5],\"info\":\"it is too long ago\"}\n");
    herald_step(pair.session);
    next_is(&pair, HERALD_CONNECTED);
    next_is(&pair, HERALD_LOGGED_IN);
    next_is(&pair, HERALD_PLACE);
    struct herald_event kept = take(&pair, HERALD_KEPT);
    assert_string_equal(kept.origin, "east");
    assert_int_equal(kept.number, 5);
    assert_string_equal(kept.text, "it is too long ago");
    pair_close(&pair);
}

// A Herald of before tells its place; a server of others tells nothing, and an activity comes.
static void where_nobody_knows_cursors_it_is_as_before(void **state) {
    static const char *const first[] = {PLACE "}\n",
                                        "{\"command\":\"ACTIVITY_BROADCAST\",\"activity\":{}}\n"};
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        struct pair pair;
        assert_true(pair_open(&pair, (struct herald_options){.since = "c1"}));
        herald_step(pair.session);
        send_text(&pair, WELCOME);
        send_text(&pair, first[i]);
        herald_step(pair.session);
        next_is(&pair, HERALD_CONNECTED);
        next_is(&pair, HERALD_LOGGED_IN);
        assert_string_equal(take(&pair, HERALD_MISSED).text, ""); // whatever was said since c1
        if (i == 1) next_is(&pair, HERALD_ACTIVITY);
        char bytes[256];
        (void)pair_received(&pair, 0, bytes, sizeof bytes);
        cut(&pair);
        sent_is(&pair, "{\"command\":\"LOGIN\",\"username\":\"anonymous\",\"secret\":\"\"}\t\t\t\n");
        send_text(&pair, WELCOME "{\"command\":\"HERALD\",\"version\":1,\"id\":\"east\",\"next\":4}\n");
        herald_step(pair.session);
        next_is(&pair, HERALD_LOGGED_IN);
        if (i == 0) assert_string_equal(take(&pair, HERALD_MISSED).text, "3");
        struct herald_event event;
        assert_int_equal(herald_next(pair.session, &event), 0);
        pair_close(&pair);
    }
}

// It has room for the events of its time, and nothing behind that is touched.
static void a_program_of_before_gets_events_of_before(void **state) {
    static const size_t sizes[][2] = {
        {offsetof(struct herald_options, since), offsetof(struct herald_event, cursor)},
        {offsetof(struct herald_options, rooms), offsetof(struct herald_event, room)},
        {offsetof(struct herald_options, files), offsetof(struct herald_event, files)}};
    (void)state;
    for (size_t version = 0; version < 3; version++) {
        struct herald_options options = {.size = sizes[version][0],
                                         .servers = pair_nowhere(),
                                         .server_count = 1,
                                         .since = "5m",
                                         .rooms = version < 2};
        struct herald_event event;
        herald *session = herald_open(&options, NULL, 0);
        assert_non_null(session);
        assert_int_equal(session->tally.wants, version > 0);
        assert_false(session->plan.settings.rooms);
        memset(&event, 0xAA, sizeof event);
        herald_logout(session);
        assert_int_equal(herald_next(session, &event), 1);
        assert_int_equal(event.kind, HERALD_ENDED);
        for (size_t i = sizes[version][1]; i < sizeof event; i++)
            assert_int_equal(((unsigned char *)&event)[i], 0xAA);
        herald_close(session);
    }
}

static void what_cannot_be_a_cursor_is_refused(void **state) {
    static const char *const wrong[] = {"5 m", "a\"b\n", "\xc3\xa4"};
    struct pair pair;
    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        assert_false(pair_open(&pair, (struct herald_options){.since = wrong[i]}));
        assert_non_null(strstr(pair.error, "since must be"));
    }
}

static void errors_are_told_and_do_not_overflow(void **state) {
    struct pair pair;
    char small[8];
    struct herald_options wrong = {.size = sizeof wrong};
    (void)state;
    assert_null(herald_open(&wrong, small, sizeof small));
    assert_string_equal(small, "specify");
    assert_true(pair_open(&pair, (struct herald_options){.max_unsent = 200}));
    assert_string_equal(herald_error(pair.session), "no call has failed");
    assert_int_equal(herald_publish(pair.session, "[]", 2), -1);
    assert_string_equal(herald_error(pair.session), "an activity must be a JSON object");
    assert_int_equal(herald_publish(pair.session, "{}", 2), 0);
    assert_int_equal(herald_publish(pair.session, "{}", 2), 0);
    size_t before = herald_unsent(pair.session);
    assert_int_equal(herald_publish(pair.session, "{}", 2), -2);
    assert_int_equal(herald_unsent(pair.session), before);
    assert_string_equal(herald_version(), HERALD_VERSION);
    pair_close(&pair);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_the_program_does_not_take_is_not_read),
        cmocka_unit_test(room_for_events_is_room_for_answers),
        cmocka_unit_test(nothing_is_published_before_a_redirect_that_comes_with_the_login),
        cmocka_unit_test(only_a_close_after_everything_has_arrived_is_in_order),
        cmocka_unit_test(waiting_ends_when_there_is_something_to_take),
        cmocka_unit_test(a_lost_connection_that_a_child_still_has_does_not_wake_the_program),
        cmocka_unit_test(a_child_that_closes_the_session_does_not_deafen_its_parent),
        cmocka_unit_test(a_logout_that_ends_it_at_once_wakes_the_program_once),
        cmocka_unit_test(options_of_other_versions_are_understood),
        cmocka_unit_test(it_goes_on_behind_what_it_has_heard),
        cmocka_unit_test(what_is_taken_back_is_asked_between_publications),
        cmocka_unit_test(where_nobody_knows_cursors_it_is_as_before),
        cmocka_unit_test(a_program_of_before_gets_events_of_before),
        cmocka_unit_test(what_cannot_be_a_cursor_is_refused),
        cmocka_unit_test(errors_are_told_and_do_not_overflow),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
