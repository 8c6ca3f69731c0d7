// Who goes on with a cursor, at this server or at another: hears each activity once, in order, or is told what is gone.
//
// A story has servers a, b, c, each with a reel of its own, and clients who write down what they hear: "b1 a1 -a2 ?" is the first
// activity of b, that of a, the loss of one more of a, and that nobody knows what was missed.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "../repetitions.h"
#include "base/clock.h"
#include "frames.h"
#include "stream/clients/subscriber.h"
#include "stream/ring/cursor.h"
#include "wire/activity.h"

#define SERVERS 3u
#define RUN     (UINT64_C(418000) << 32)
#define SEGMENT 512u
#define IS      "{\"is\":\"%.*s%u\",\"in\":\"a story\"}" // an activity

static const char *const NAMES[] = {"a", "b", "c"};

struct server {
    unsigned index;
    uint64_t run;
    struct reel *reel;
    struct known known;
    struct listeners listeners;
    atomic_bool open;
    atomic_uint count;
    atomic_uint_fast64_t deliveries, lapped;
    uint64_t heard[SERVERS]; // places
    uint64_t wall_ms;
};

struct client {
    struct subscriber *listen;
    char cursor[CURSOR_MAX + 1];
    char heard[8192];
    unsigned last[SERVERS]; // for random stories
};

static unsigned lines_made;

// --- servers ---------------------------------------------------------------------------------------------

static void start(struct server *server, unsigned index, unsigned segments, uint64_t run) {
    struct err err;
    *server = (struct server){.index = index, .run = run, .reel = reel_open(segments, SEGMENT, 1, &err)};
    assert_non_null(server->reel);
    reel_go_on(server->reel, run + 1);
    assert_int_equal(known_open(&server->known, NAMES[index]), 0);
    atomic_store(&server->open, true);
    server->listeners = (struct listeners){.reel = server->reel,
                                           .known = &server->known,
                                           .open = &server->open,
                                           .count = &server->count,
                                           .deliveries = &server->deliveries,
                                           .lapped = &server->lapped,
                                           .now_ms = 1000};
}

static void stop(struct server *server) {
    assert_int_equal(server->count, 0);
    listeners_close(&server->listeners);
    known_close(&server->known);
    reel_close(server->reel);
}

// Origins as the server counts them: itself, then the others.
static uint32_t origin_at(const struct server *server, unsigned from) {
    return from == server->index ? REEL_LOCAL : 1 + (from + SERVERS - server->index) % SERVERS;
}

// `from` is heard here next: by a client, or by a link.
static void comes(struct server *server, unsigned from) {
    char frame[160];
    enum reel_result result = REEL_BUSY;
    uint64_t place = ++server->heard[from];
    int len = snprintf(frame, sizeof frame, ACTIVITY_FRAME_PREFIX "\"activity\":" IS "}\n", 1, NAMES[from],
                       (unsigned)place);
    struct str bytes = {frame, (size_t)len};
    uint32_t origin = origin_at(server, from);
    struct reel_frame said = {.bytes = bytes,
                              .source = origin == REEL_LOCAL ? REEL_LOCAL : 1,
                              .origin = origin,
                              .sequence = RUN + place,
                              .at_ms = server->wall_ms};
    if (origin == REEL_LOCAL)
        result = reel_append(server->reel, &said);
    else
        assert_int_equal(known_publish(&server->known, server->reel, &said, NAMES[from], &result), 0);
    assert_int_equal(result, REEL_OK);
}

// "a1 b1": in this order.
static void hears(struct server *server, const char *story) {
    for (const char *c = story; *c; c += c[2] == ' ' ? 3 : 2) {
        unsigned from = (unsigned)(*c - 'a');
        assert_int_equal(server->heard[from] + 1, c[1] - '0');
        comes(server, from);
    }
}

static void loses(struct server *server, unsigned from, unsigned count, bool quietly) {
    struct loss loss = {.at = reel_head(server->reel),
                        .source = 1,
                        .origin = origin_at(server, from),
                        .after = RUN + server->heard[from],
                        .until = RUN + server->heard[from] + count,
                        .quietly = quietly};
    server->heard[from] += count;
    known_lose(&server->known, &loss, NAMES[from]);
}

// --- clients ---------------------------------------------------------------------------------------------

// Each thing is a line: what, a tab, the cursor.
static int write_line(struct buf *out, const struct subscriber_thing *thing) {
    lines_made++;
    if (thing->kind == SUBSCRIBER_ACTIVITY) {
        char is[64];
        int len = snprintf(is, sizeof is, IS, (int)thing->origin.len, thing->origin.ptr,
                           (unsigned)(uint32_t)thing->number);
        assert_true(str_equal(thing->activity, (struct str){is, (size_t)len}));
        assert_int_equal(buf_printf(out, "%.*s%u ", (int)thing->origin.len, thing->origin.ptr,
                                    (unsigned)(uint32_t)thing->number),
                         0);
    }
    for (size_t i = 0; i < thing->missed_count; i++)
        assert_int_equal(buf_printf(out, "-%.*s%u ", (int)thing->missed[i].id.len, thing->missed[i].id.ptr,
                                    (unsigned)thing->missed[i].last),
                         0);
    if (thing->kind == SUBSCRIBER_MISSED && thing->missed_count == 0)
        assert_int_equal(buf_append_text(out, "? "), 0);
    return buf_printf(out, "\t%.*s\n", (int)thing->cursor.len, thing->cursor.ptr);
}

static void take(struct client *client, struct str text) {
    struct str line;
    while (text_line(&text, &line)) {
        const char *tab = memchr(line.ptr, '\t', line.len);
        assert_non_null(tab);
        size_t said = (size_t)(tab - line.ptr), len = strlen(client->heard);
        assert_true(len + said < sizeof client->heard);
        memcpy(client->heard + len, line.ptr, said);
        client->heard[len + said] = '\0';
        assert_true(
            str_copy((struct str){tab + 1, line.len - said - 1}, client->cursor, sizeof client->cursor));
    }
}

// Hears all that there is, in pieces of at most `most` bytes.
static enum subscriber_result listens_by(struct client *client, size_t most) {
    struct buf all = {0};
    enum subscriber_result result;
    do {
        result = subscriber_more(client->listen, &all, all.len + most);
    } while (result == SUBSCRIBER_ROOM);
    take(client, buf_str(&all));
    buf_free(&all);
    return result;
}

static void nothing(void *context) {
    (void)context;
}

static void joins(struct client *client, struct server *server) {
    struct subscriber_ask ask = {.since = str_of(client->cursor), .write = write_line, .more = nothing};
    client->listen = subscriber_other(&server->listeners, &ask);
    assert_non_null(client->listen);
    assert_int_equal(listens_by(client, 7), SUBSCRIBER_DONE);
}

static void leaves(struct client *client) {
    subscriber_end(client->listen);
    client->listen = NULL;
}

static void moves(struct client *client, struct server *server) {
    leaves(client);
    joins(client, server);
}

// What it has heard since it was asked last.
static void assert_hears(struct client *client, const char *story) {
    if (client->listen != NULL) assert_int_equal(listens_by(client, 100), SUBSCRIBER_DONE);
    size_t len = strlen(client->heard);
    if (len > 0) client->heard[len - 1] = '\0';
    assert_string_equal(client->heard, story);
    client->heard[0] = '\0';
}

// --- stories ---------------------------------------------------------------------------------------------

static struct server a, b;
static struct client client;

static int two_servers(void **state) {
    (void)state;
    start(&a, 0, 64, RUN);
    start(&b, 1, 64, RUN);
    client = (struct client){0};
    return 0;
}

static int end(void **state) {
    (void)state;
    if (client.listen != NULL) leaves(&client);
    stop(&a);
    stop(&b);
    return 0;
}

static void it_hears_from_now_on(void **state) {
    (void)state;
    hears(&a, "a1 b1");
    joins(&client, &a);
    assert_true(client.cursor[0] != '\0'); // at once, or who hears nothing would go on from nowhere
    assert_hears(&client, "");
    hears(&a, "b2 a2");
    assert_hears(&client, "b2 a2");
}

static void it_goes_on_where_it_was(void **state) {
    (void)state;
    joins(&client, &a);
    hears(&a, "a1 b1");
    assert_hears(&client, "a1 b1");
    leaves(&client);
    hears(&a, "a2 b2");
    joins(&client, &a);
    assert_hears(&client, "a2 b2");
}

// Each server has its own order.
static void it_goes_on_elsewhere_exactly(void **state) {
    (void)state;
    joins(&client, &a);
    hears(&a, "a1");
    assert_hears(&client, "a1");
    hears(&a, "b1 b2");
    hears(&b, "b1 a1 b2");
    moves(&client, &b);
    assert_hears(&client, "b1 b2");
    hears(&b, "a2");
    assert_hears(&client, "a2");
    hears(&a, "a2 a3");
    moves(&client, &a);
    assert_hears(&client, "a3");
}

static void what_it_has_heard_elsewhere_is_not_said_again_when_it_comes(void **state) {
    (void)state;
    hears(&a, "b1"); // so that b is known there, or not
    hears(&b, "b1");
    joins(&client, &b);
    hears(&b, "b2 b3");
    assert_hears(&client, "b2 b3");
    moves(&client, &a);
    assert_true(subscriber_is_ahead(client.listen));
    hears(&a, "a1 b2 a2");
    assert_hears(&client, "a1 a2");
    assert_true(subscriber_is_ahead(client.listen));
    moves(&client, &b); // its cursor has b3, though a has not
    hears(&b, "a1 a2");
    assert_hears(&client, "");
    moves(&client, &a);
    hears(&a, "b3");
    assert_hears(&client, "");
    assert_false(subscriber_is_ahead(client.listen));
    hears(&a, "b4");
    assert_hears(&client, "b4");
}

static void also_of_a_server_that_was_not_known_there(void **state) {
    (void)state;
    joins(&client, &b);
    hears(&b, "b1 a1 b2");
    hears(&a, "a1");
    assert_hears(&client, "b1 a1 b2");
    moves(&client, &a);
    assert_true(subscriber_is_ahead(client.listen));
    hears(&a, "b1 a2 b2 b3");
    assert_hears(&client, "a2 b3");
    assert_false(subscriber_is_ahead(client.listen));
}

static void what_is_lost_is_told_at_its_place(void **state) {
    (void)state;
    hears(&a, "b1");
    joins(&client, &a);
    hears(&a, "a1");
    loses(&a, 1, 2, false);
    hears(&a, "a2 b4");
    assert_hears(&client, "a1 -b2 a2 b4");
    loses(&a, 1, 1, false); // nothing is said behind it
    assert_hears(&client, "-b1");
    loses(&a, 1, 1, true); // they may have heard it without its name
    hears(&a, "a3");
    assert_hears(&client, "a3");
}

static void who_comes_later_is_told_as_much_as_it_lacks(void **state) {
    (void)state;
    hears(&b, "b1");
    joins(&client, &b);
    hears(&b, "b2");
    assert_hears(&client, "b2");
    hears(&a, "b1");
    loses(&a, 1, 3, false);
    hears(&a, "b5");
    moves(&client, &a);
    assert_hears(&client, "-b2 b5");
    moves(&client, &a);
    assert_hears(&client, "");
}

static void what_has_left_the_reel_is_told_first(void **state) {
    (void)state;
    struct server small;
    start(&small, 0, REEL_MIN_SEGMENTS, RUN);
    joins(&client, &small);
    comes(&small, 1);
    assert_hears(&client, "b1");
    leaves(&client);
    for (unsigned i = 0; i < 100; i++) comes(&small, i % 2);
    joins(&client, &small);
    unsigned lost_a, lost_b, first;
    assert_int_equal(sscanf(client.heard, "-a%u -b%u b%u", &lost_a, &lost_b, &first), 3);
    assert_int_equal(first, 1 + lost_b + 1);
    assert_int_equal(lost_a, lost_b + 1);
    assert_non_null(strstr(client.heard, " a50 b51 "));
    client.heard[0] = '\0';
    for (unsigned i = 0; i < 100; i++) comes(&small, i % 2); // it takes too long
    assert_int_equal(listens_by(&client, 100), SUBSCRIBER_LAPPED);
    moves(&client, &small);
    assert_int_equal(strncmp(client.heard, "-a", 2), 0);
    leaves(&client);
    stop(&small);
}

static void what_nobody_can_read_is_no_error(void **state) {
    (void)state;
    hears(&a, "a1");
    str_copy(STR("yesterday"), client.cursor, sizeof client.cursor);
    joins(&client, &a);
    hears(&a, "a2");
    assert_hears(&client, "? a2");
}

static void a_cursor_of_another_tree_is_no_error(void **state) {
    (void)state;
    hears(&a, "a1");
    hears(&b, "b1");
    joins(&client, &b);
    moves(&client, &a);
    hears(&a, "a2");
    assert_hears(&client, ""); // b may be heard of yet
    moves(&client, &a);
    a.listeners.now_ms += 2000;
    assert_true(listeners_news(&a.listeners));
    assert_hears(&client, "?");
    hears(&a, "a3");
    assert_hears(&client, "a3");
}

// It was killed, and nobody else has heard it.
static void an_earlier_run_without_an_end_may_have_said_more(void **state) {
    (void)state;
    struct server again;
    joins(&client, &a);
    hears(&a, "a1");
    assert_hears(&client, "a1");
    start(&again, 0, 64, RUN + (UINT64_C(1) << 32));
    again.known.unsure = RUN + 1;
    hears(&again, "a1 a2");
    leaves(&client);
    struct buf some = {0};
    struct subscriber_ask ask = {.since = str_of(client.cursor), .write = write_line, .more = nothing};
    client.listen = subscriber_other(&again.listeners, &ask);
    assert_int_equal(subscriber_more(client.listen, &some, 1),
                     SUBSCRIBER_ROOM); // the first words, and it goes
    take(&client, buf_str(&some));
    buf_free(&some);
    moves(&client, &again);
    assert_hears(&client, "? a1 a2");
    assert_true(subscriber_is_ahead(client.listen)); // others may have heard the earlier a1, and say it again
    again.listeners.now_ms += 2000;
    assert_false(subscriber_is_ahead(client.listen));
    moves(&client, &again);
    assert_hears(&client, "");
    leaves(&client);
    stop(&again);
}

static void what_stands_behind_a_dot_comes_back(void **state) {
    (void)state;
    joins(&client, &a);
    size_t len = strlen(client.cursor);
    str_copy(STR(".rooms-1"), client.cursor + len, sizeof client.cursor - len);
    moves(&client, &a);
    hears(&a, "a1");
    assert_hears(&client, "a1");
    assert_non_null(strstr(client.cursor, ".rooms-1"));
}

static void the_last_ones_come_first(void **state) {
    (void)state;
    hears(&a, "a1 a2 b1 a3");
    struct subscriber_ask ask = {.last = 2, .write = write_line, .more = nothing};
    client.listen = subscriber_other(&a.listeners, &ask);
    assert_hears(&client, "b1 a3");
    moves(&client, &a);
    assert_hears(&client, "");
}

static void it_begins_some_time_ago(void **state) {
    (void)state;
    uint64_t now = (uint64_t)clock_wall_ms();
    a.wall_ms = now - 10 * 60000;
    hears(&a, "a1 b1");
    a.wall_ms = now - 4 * 60000;
    hears(&a, "b2");
    a.wall_ms = now - 20 * 60000; // it has come late
    hears(&a, "b3");
    str_copy(STR("5m"), client.cursor, sizeof client.cursor);
    joins(&client, &a);
    assert_hears(&client, "b2 b3");
    moves(&client, &a);
    assert_hears(&client, "");
}

static void who_stand_together_share_the_work(void **state) {
    (void)state;
    struct client many[20] = {0};
    for (unsigned i = 0; i < 20; i++) joins(&many[i], &a);
    hears(&a, "a1 b1 a2");
    lines_made = 0;
    for (unsigned i = 0; i < 20; i++) assert_hears(&many[i], "a1 b1 a2");
    assert_int_equal(lines_made, 3);
    for (unsigned i = 0; i < 20; i++) leaves(&many[i]);
}

// --- any story -------------------------------------------------------------------------------------------

// Servers hear each other in any order that keeps each sender's; clients come, go and move.
static void check(struct client *one) {
    char *at = one->heard, from;
    unsigned place;
    int len;
    while (sscanf(at, " %c%u%n", &from, &place, &len) == 2) {
        assert_int_equal(place, ++one->last[from - 'a']);
        at += len;
    }
    assert_string_equal(at, *at != '\0' ? " " : ""); // nothing is lost
    one->heard[0] = '\0';
}

static void each_hears_each_once_in_order(void **state) {
    (void)state;
    struct dice dice;
    dice_seed(&dice, seed_of_this_run());
    for (unsigned round = 0; round < repetitions(300); round++) {
        struct server servers[SERVERS];
        struct client clients[8] = {0};
        for (unsigned i = 0; i < SERVERS; i++) start(&servers[i], i, 512, RUN);
        for (unsigned i = 0; i < 8; i++) joins(&clients[i], &servers[i % SERVERS]);
        for (unsigned step = 0; step < 600; step++) {
            unsigned to = (unsigned)dice_below(&dice, SERVERS), from = (unsigned)dice_below(&dice, SERVERS);
            struct client *one = &clients[dice_below(&dice, 8)];
            if (from == to || servers[to].heard[from] < servers[from].heard[from]) comes(&servers[to], from);
            if (dice_below(&dice, 8) == 0) moves(one, &servers[dice_below(&dice, SERVERS)]);
            if (dice_below(&dice, 4) == 0) listens_by(one, 1 + dice_below(&dice, 300));
            check(one);
        }
        for (unsigned i = 0; i < SERVERS * SERVERS; i++)
            while (servers[i / SERVERS].heard[i % SERVERS] < servers[i % SERVERS].heard[i % SERVERS])
                comes(&servers[i / SERVERS], i % SERVERS);
        for (unsigned i = 0; i < 8; i++) {
            assert_int_equal(listens_by(&clients[i], 1000), SUBSCRIBER_DONE);
            check(&clients[i]);
            for (unsigned k = 0; k < SERVERS; k++) assert_int_equal(clients[i].last[k], servers[k].heard[k]);
            leaves(&clients[i]);
        }
        for (unsigned i = 0; i < SERVERS; i++) stop(&servers[i]);
    }
}

#define STORY(name) cmocka_unit_test_setup_teardown(name, two_servers, end)

int main(void) {
    const struct CMUnitTest tests[] = {
        STORY(it_hears_from_now_on),
        STORY(it_goes_on_where_it_was),
        STORY(it_goes_on_elsewhere_exactly),
        STORY(what_it_has_heard_elsewhere_is_not_said_again_when_it_comes),
        STORY(also_of_a_server_that_was_not_known_there),
        STORY(what_is_lost_is_told_at_its_place),
        STORY(who_comes_later_is_told_as_much_as_it_lacks),
        STORY(what_has_left_the_reel_is_told_first),
        STORY(what_nobody_can_read_is_no_error),
        STORY(a_cursor_of_another_tree_is_no_error),
        STORY(an_earlier_run_without_an_end_may_have_said_more),
        STORY(what_stands_behind_a_dot_comes_back),
        STORY(the_last_ones_come_first),
        STORY(it_begins_some_time_ago),
        STORY(who_stand_together_share_the_work),
        cmocka_unit_test(each_hears_each_once_in_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
