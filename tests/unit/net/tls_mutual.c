// Who is let in among the members of a cluster, and what everybody else gets.
#include "tls_world.h"

#include "base/secret.h"
#include "net/tls_mutual.h"
#include "net/tls_private.h"

#include <stdatomic.h>

#define HERE  "00000000000000aa"
#define THERE "00000000000000bb"

struct world {
    struct folder here, there; // a member that serves; whoever connects
    struct tls_certificate *cluster, *token;
    struct tls_context *serving, *asking;
    const char *open; // fingerprint of the one token that is; NULL: none
    unsigned asked;
};

static bool is_open(void *context, const char *fingerprint) {
    struct world *world = context;
    world->asked++;
    return world->open != NULL && strcmp(world->open, fingerprint) == 0;
}

static const struct str LOCAL = {"127.0.0.1", 9};

static int set_up(void **state) {
    struct world *world = calloc(1, sizeof *world);
    char path[PATH_ROOM];
    struct err err = {0};
    assert_non_null(world);
    folder_make(&world->here);
    folder_make(&world->there);
    world->cluster = tls_authority_of_cluster(STR("the secret of this cluster"), &err);
    world->token = tls_authority_of_token(STR("that of a join token"), &err);
    struct tls_certificate *own = tls_member_papers(world->here.path, world->cluster, HERE, &LOCAL, 1, &err);
    if (own == NULL) fail_msg("%s", err.text);
    world->serving = tls_context_mutual(own, world->cluster, &(struct tls_tokens){is_open, world}, &err);
    folder_file(&world->here, "ca.pem", path);
    world->asking = tls_context_client(&(struct tls_authorities){.file = path}, &err);
    assert_true(world->serving != NULL && world->asking != NULL);
    tls_certificate_close(own);
    *state = world;
    return 0;
}

static int tear_down(void **state) {
    struct world *world = *state;
    tls_context_close(world->serving);
    tls_context_close(world->asking);
    tls_certificate_close(world->cluster);
    tls_certificate_close(world->token);
    folder_remove(&world->here);
    folder_remove(&world->there);
    free(world);
    return 0;
}

// Connects, showing `shown` (NULL: nothing), and waits for what comes of it.
static void visit(struct pair *pair, const struct world *world, const struct tls_certificate *shown) {
    SSL_CTX *made = world->asking->current->made;
    if (shown != NULL)
        assert_int_equal(SSL_CTX_use_cert_and_key(made, shown->own, shown->key, shown->chain, 1), 1);
    pair_open(pair, world->asking, world->serving, &(struct tls_wish){.host = "127.0.0.1"});
    settle(pair);
}

static struct tls_certificate *member_of(const struct world *world, struct str secret, const char *id) {
    struct tls_certificate *cluster = tls_authority_of_cluster(secret, NULL);
    struct tls_certificate *made = tls_member_papers(world->there.path, cluster, id, &LOCAL, 1, NULL);
    assert_non_null(made);
    tls_certificate_close(cluster);
    return made;
}

static struct tls_certificate *guest_of(const struct world *world, const struct tls_certificate *token) {
    struct tls_certificate *made = tls_guest_papers(world->there.path, token, NULL);
    assert_non_null(made);
    return made;
}

// --- those who are let in ---------------------------------------------------------------------------------

static void a_member_is_let_in_and_known_by_its_id(void **state) {
    struct world *world = *state;
    struct tls_certificate *member = member_of(world, STR("the secret of this cluster"), THERE);
    struct tls_visitor visitor;
    struct pair pair;
    visit(&pair, world, member);
    assert_true(greeted(&pair));
    assert_int_equal(tls_visitor(pair.server.tls, &visitor), 0);
    assert_string_equal(visitor.member, THERE);
    assert_string_equal(visitor.token, "");
    assert_string_equal(visitor.key, tls_certificate_fingerprint(member));
    assert_int_equal(world->asked, 0);
    say(&pair.client, STR("hear ye"));
    say(&pair.server, STR("oyez"));
    settle(&pair);
    assert_true(heard(&pair.server, "hear ye") && heard(&pair.client, "oyez"));
    pair_close(&pair);
    tls_certificate_close(member);
}

static void a_guest_is_let_in_while_its_token_is_open(void **state) {
    struct world *world = *state;
    struct tls_certificate *guest = guest_of(world, world->token);
    struct tls_visitor visitor;
    struct pair pair;
    world->open = tls_certificate_fingerprint(world->token);
    visit(&pair, world, guest);
    assert_true(greeted(&pair));
    assert_int_equal(tls_visitor(pair.server.tls, &visitor), 0);
    assert_string_equal(visitor.member, "");
    assert_string_equal(visitor.token, world->open);
    assert_string_equal(visitor.key, tls_certificate_fingerprint(guest));
    pair_close(&pair);
    world->open = NULL;
    visit(&pair, world, guest);
    assert_true(pair.server.failed);
    pair_close(&pair);
    tls_certificate_close(guest);
}

// --- strangers --------------------------------------------------------------------------------------------

// The server's last flight is an alert; before it there is the greeting, which names nobody's authorities.
static void assert_turned_away(struct world *world, const struct tls_certificate *shown) {
    struct pair pair;
    visit(&pair, world, shown);
    assert_true(pair.server.failed && pair.client.failed);
    assert_false(tls_ready(pair.server.tls));
    assert_string_equal(pair.server.err.text,
                        "TLS: the peer is not a node of this cluster and has no valid join token");
    assert_non_null(strstr(pair.client.err.text, "the peer refused the connection"));
    assert_int_equal(pair.client.heard.len, 0);
    assert_int_equal(sk_X509_NAME_num(SSL_get0_peer_CA_list(pair.client.tls->ssl)), -1);
    pair_close(&pair);
}

static void who_shows_nothing_is_turned_away(void **state) {
    assert_turned_away(*state, NULL);
}

static void a_member_of_another_cluster_is_turned_away(void **state) {
    struct tls_certificate *member = member_of(*state, STR("the secret of another cluster"), THERE);
    assert_turned_away(*state, member);
    tls_certificate_close(member);
}

static void a_member_without_an_id_is_turned_away(void **state) {
    const char *const ids[] = {"", "00000000000000b", "00000000000000BB", "00000000000000bbb"};
    for (size_t i = 0; i < sizeof ids / sizeof *ids; i++) {
        struct tls_certificate *member = member_of(*state, STR("the secret of this cluster"), ids[i]);
        assert_turned_away(*state, member);
        tls_certificate_close(member);
    }
}

static void a_guest_whose_token_is_unknown_is_turned_away(void **state) {
    struct world *world = *state;
    struct tls_certificate *token = tls_authority_of_token(STR("a guess"), NULL),
                           *guest = guest_of(world, token);
    world->open = tls_certificate_fingerprint(world->token);
    assert_turned_away(world, guest);
    assert_true(world->asked > 0);
    tls_certificate_close(guest);
    tls_certificate_close(token);
}

// A token's certificate is seen by those that a guest connects to; without the secret it opens nothing.
static void who_shows_a_tokens_certificate_without_its_secret_is_turned_away(void **state) {
    struct world *world = *state;
    struct tls_certificate *guess = tls_authority_of_token(STR("a guess"), NULL),
                           *guest = guest_of(world, guess);
    world->open = tls_certificate_fingerprint(world->token);
    X509_free(sk_X509_pop(guest->chain));
    X509_up_ref(world->token->own);
    assert_int_equal(sk_X509_push(guest->chain, world->token->own), 1);
    SSL_CTX *made = world->asking->current->made; // which would not send it unasked
    SSL_CTX_set_mode(made, SSL_MODE_NO_AUTO_CHAIN);
    assert_turned_away(world, guest);
    assert_true(world->asked > 0);
    tls_certificate_close(guest);
    tls_certificate_close(guess);
}

static void more_certificates_than_anybody_needs_are_not_kept(void **state) {
    struct world *world = *state;
    struct tls_certificate *member = member_of(world, STR("the secret of this cluster"), THERE);
    struct pair pair;
    for (int i = 0; i < 100; i++) {
        X509_up_ref(world->cluster->own);
        assert_true(sk_X509_push(member->chain, world->cluster->own) > 0);
    }
    visit(&pair, world, member);
    assert_true(pair.server.failed);
    assert_string_equal(pair.server.err.text, "TLS: excessive message size");
    pair_close(&pair);
    tls_certificate_close(member);
}

static void a_renewed_certificate_opens_no_door(void **state) {
    struct world *world = *state;
    struct err err = {0};
    struct tls_certificate *own = tls_member_papers(world->here.path, world->cluster, HERE, &LOCAL, 1, &err);
    assert_int_equal(tls_context_renew(world->serving, own, &err), 0);
    tls_certificate_close(own);
    assert_turned_away(world, NULL);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_member_is_let_in_and_known_by_its_id, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_guest_is_let_in_while_its_token_is_open, set_up, tear_down),
        cmocka_unit_test_setup_teardown(who_shows_nothing_is_turned_away, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_member_of_another_cluster_is_turned_away, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_member_without_an_id_is_turned_away, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_guest_whose_token_is_unknown_is_turned_away, set_up, tear_down),
        cmocka_unit_test_setup_teardown(who_shows_a_tokens_certificate_without_its_secret_is_turned_away,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(more_certificates_than_anybody_needs_are_not_kept, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_renewed_certificate_opens_no_door, set_up, tear_down),
    };
    struct err err;
    if (secret_init(&err) != 0) return 1;
    return cmocka_run_group_tests_name("net tls_mutual", tests, NULL, NULL);
}
