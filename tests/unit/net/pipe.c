// A connection in the clear, sealed on its way: two pipes over real sockets, each with an owner.
#include "tls_papers.h"
#include "until.h"

#include "net/sock.h"
#include "net/tls_mutual.h"
#include "net/tls_tunnel.h"

#include <errno.h>
#include <sys/socket.h>

#define MUCH (4u << 20) // more than all sockets and pipes on the way hold

struct world {
    struct folder here, there;
    struct tls_context *server, *client;
    struct loop *loop;
    struct tls_tunnel *pipes;
    int asker, answerer; // their owners'
};

static bool no_token(void *context, const char *fingerprint) {
    (void)context, (void)fingerprint;
    return false;
}

// shows: whoever asks has a certificate to show.
static void make_contexts(struct world *world, bool shows) {
    const struct str local = {"127.0.0.1", 9};
    char authority[PATH_ROOM];
    struct tls_certificate *cluster = tls_authority_of_cluster(STR("the secret of this cluster"), NULL);
    struct tls_certificate *here =
        tls_member_papers(world->here.path, cluster, "00000000000000aa", &local, 1, NULL);
    struct tls_certificate *there =
        tls_member_papers(world->there.path, cluster, "00000000000000bb", &local, 1, NULL);
    world->server = tls_context_mutual(here, cluster, &(struct tls_tokens){no_token, NULL}, NULL);
    struct tls_authorities known = {.file = folder_file(&world->there, TLS_AUTHORITY_FILE, authority),
                                    .shown = shows ? there : NULL};
    world->client = tls_context_client(&known, NULL);
    assert_true(world->server != NULL && world->client != NULL);
    tls_certificate_close(cluster);
    tls_certificate_close(here);
    tls_certificate_close(there);
}

static int open_end(struct world *world, int fd, struct tls *tls, struct buf out) {
    struct err err = {0};
    struct tls_tunnel_end end = {.fd = fd, .tls = tls, .out = out};
    assert_non_null(tls);
    int owner = tls_tunnel_open(&world->pipes, world->loop, &end, &err);
    if (owner < 0) fail_msg("%s", err.text);
    assert_null(end.tls);
    return owner;
}

static void set_up(struct world *world, bool shows) {
    int wire[2];
    struct buf hello = {0}, none = {0};
    *world = (struct world){0};
    folder_make(&world->here);
    folder_make(&world->there);
    make_contexts(world, shows);
    world->loop = open_loop();
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, wire), 0);
    struct tls *tls = tls_connect(world->client, &(struct tls_wish){.host = "127.0.0.1"}, &hello, NULL);
    world->asker = open_end(world, wire[0], tls, hello);
    world->answerer = open_end(world, wire[1], tls_accept(world->server, NULL, NULL), none);
}

static void tear_down(struct world *world) {
    tls_tunnel_close_all(&world->pipes);
    assert_null(world->pipes);
    loop_close(world->loop);
    tls_context_close(world->server);
    tls_context_close(world->client);
    folder_remove(&world->here);
    folder_remove(&world->there);
    close(world->asker);
    close(world->answerer);
}

// Turns until the other owner has heard `len` bytes, or the end (then fewer).
static size_t hear(struct world *world, int fd, char *heard, size_t len) {
    size_t at = 0;
    bool late = false;
    struct timer *deadline = timer_open(world->loop, until_late, &late, NULL);
    timer_start(deadline, DEADLINE_MS, 0);
    while (at < len && !late) {
        ssize_t got = recv(fd, heard + at, len - at, 0);
        if (got == 0 || (got < 0 && errno != EAGAIN)) break;
        if (got > 0) at += (size_t)got;
        if (got < 0) loop_turn(world->loop, true);
    }
    assert_false(late);
    timer_close(deadline);
    return at;
}

static void what_one_owner_says_the_other_one_hears(void **state) {
    (void)state;
    struct world world;
    char heard[16];
    set_up(&world, true);
    assert_int_equal(send(world.asker, "hear ye", 7, 0), 7); // before they have shaken hands
    assert_int_equal(hear(&world, world.answerer, heard, 7), 7);
    assert_memory_equal(heard, "hear ye", 7);
    assert_int_equal(send(world.answerer, "oyez", 4, 0), 4);
    assert_int_equal(hear(&world, world.asker, heard, 4), 4);
    assert_memory_equal(heard, "oyez", 4);
    tear_down(&world);
}

static void who_does_not_listen_holds_up_who_speaks_and_nothing_is_lost(void **state) {
    (void)state;
    struct world world;
    char *said = malloc(MUCH), *heard = malloc(MUCH);
    size_t sent = 0;
    assert_true(said != NULL && heard != NULL);
    for (size_t i = 0; i < MUCH; i++) said[i] = (char)(i * 31 + i / 251);
    set_up(&world, true);
    for (int quiet = 0; quiet < 50; quiet++) {
        ssize_t took = send(world.asker, said + sent, MUCH - sent, MSG_DONTWAIT);
        if (took > 0) {
            sent += (size_t)took;
            quiet = 0;
        }
        loop_turn(world.loop, false);
    }
    assert_in_range(sent, TLS_TUNNEL_PIECE, MUCH / 2); // the rest waits with its owner
    assert_int_equal(hear(&world, world.answerer, heard, sent), sent);
    assert_memory_equal(heard, said, sent);
    free(said);
    free(heard);
    tear_down(&world);
}

static void who_has_said_all_is_still_answered(void **state) {
    (void)state;
    struct world world;
    char heard[16];
    set_up(&world, true);
    assert_int_equal(send(world.asker, "goodbye", 7, 0), 7);
    assert_int_equal(shutdown(world.asker, SHUT_WR), 0);
    assert_int_equal(hear(&world, world.answerer, heard, 8), 7);
    assert_int_equal(send(world.answerer, "farewell", 8, 0), 8);
    assert_int_equal(shutdown(world.answerer, SHUT_WR), 0);
    assert_int_equal(hear(&world, world.asker, heard, 9), 8);
    assert_memory_equal(heard, "farewell", 8);
    assert_null(world.pipes); // nothing is left of them
    tear_down(&world);
}

static void who_has_nothing_to_show_is_not_heard(void **state) {
    (void)state;
    struct world world;
    char heard[16];
    set_up(&world, false);
    assert_int_equal(send(world.asker, "a secret", 8, 0), 8);
    assert_int_equal(hear(&world, world.answerer, heard, 8), 0);
    assert_int_equal(hear(&world, world.asker, heard, 8), 0);
    assert_null(world.pipes);
    tear_down(&world);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_one_owner_says_the_other_one_hears),
        cmocka_unit_test(who_does_not_listen_holds_up_who_speaks_and_nothing_is_lost),
        cmocka_unit_test(who_has_said_all_is_still_answered),
        cmocka_unit_test(who_has_nothing_to_show_is_not_heard),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
