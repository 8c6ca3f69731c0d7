// One member asks another at its port; a machine with a join token asks to be let in.
#include "etcd/member_client.h"

#include "base/clock.h"
#include "base/secret.h"
#include "etcd/etcd.h"
#include "net/tls_private.h"
#include "port.h"

#define SECRET STR("the secret of this cluster")
#define HERE   "00000000000000aa"
#define THERE  "00000000000000bb"

struct world {
    struct scratch here, there;
    struct port port;
    char print[TLS_FINGERPRINT_SIZE]; // of the cluster
    char open[TLS_FINGERPRINT_SIZE];  // of the token that is
    char authority[128], certificate[128], key[128];
    struct member_papers papers;
};

// libcurl would have the directory of those that the machine trusts read, unless another one is named.
static unsigned trusted_directories, others;
int X509_STORE_load_path(X509_STORE *store, const char *path) {
    (void)store;
    if (strcmp(path, TLS_NOBODY) == 0)
        others++;
    else
        trusted_directories++;
    return 1;
}

static bool is_open(void *context, const char *fingerprint) {
    const struct world *world = context;
    return strcmp(world->open, fingerprint) == 0;
}

static const struct str LOCAL = {"10.9.8.7", 8}; // not where it is reached

static int set_up(void **state) {
    struct world *world = calloc(1, sizeof *world);
    struct err err = {0};
    if (world == NULL || scratch_make(&world->here) != 0 || scratch_make(&world->there) != 0) return -1;
    struct tls_certificate *cluster = tls_authority_of_cluster(SECRET, &err);
    struct tls_certificate *token = tls_authority_of_token(STR("that of a join token"), &err);
    struct tls_certificate *own = tls_member_papers(world->here.root, cluster, HERE, &LOCAL, 1, &err);
    if (own == NULL) fail_msg("%s", err.text);
    (void)str_copy(str_of(tls_certificate_fingerprint(cluster)), world->print, sizeof world->print);
    (void)str_copy(str_of(tls_certificate_fingerprint(token)), world->open, sizeof world->open);
    port_open(&world->port, tls_context_mutual(own, cluster, &(struct tls_tokens){is_open, world}, &err));
    tls_certificate_close(own);
    tls_certificate_close(token);
    tls_certificate_close(cluster);
    snprintf(world->authority, sizeof world->authority, "%s/ca.pem", world->there.root);
    snprintf(world->certificate, sizeof world->certificate, "%s/node.pem", world->there.root);
    snprintf(world->key, sizeof world->key, "%s/node.key", world->there.root);
    world->papers = (struct member_papers){.certificate = world->certificate, .key = world->key};
    trusted_directories = others = 0;
    *state = world;
    return 0;
}

static int tear_down(void **state) {
    struct world *world = *state;
    port_close(&world->port);
    scratch_remove(&world->here);
    scratch_remove(&world->there);
    free(world);
    return 0;
}

// Who asks becomes a member of the cluster with that secret, or a guest with that token.
static void be_member(struct world *world, struct str secret) {
    struct tls_certificate *cluster = tls_authority_of_cluster(secret, NULL);
    struct tls_certificate *own = tls_member_papers(world->there.root, cluster, THERE, &LOCAL, 1, NULL);
    assert_non_null(own);
    tls_certificate_close(own);
    tls_certificate_close(cluster);
    world->papers.authority = world->authority;
}

static void be_guest(struct world *world, struct str secret) {
    struct tls_certificate *token = tls_authority_of_token(secret, NULL);
    struct tls_certificate *own = tls_guest_papers(world->there.root, token, NULL);
    assert_non_null(own);
    tls_certificate_close(own);
    tls_certificate_close(token);
    world->papers.print = world->print;
}

static struct member_client *open_ask(const struct world *world) {
    struct err err = {0};
    struct member_client *ask = member_client_open(world->port.address, &world->papers, &err);
    if (ask == NULL) fail_msg("%s", err.text);
    return ask;
}

static void assert_says(struct member_client *ask, const char *method, const char *path, struct str body,
                        const char *words) {
    struct buf answer = {0};
    struct err err = {0};
    unsigned status = 0;
    struct member_whole whole = {0};
    if (member_client_ask(ask, method, path, body, 1000, &answer, &status, &whole, &err) != 0)
        fail_msg("%s", err.text);
    assert_int_equal(status, 200);
    assert_int_equal(whole.size, 7);
    assert_true(whole.image == UINT64_MAX);
    assert_true(str_equal_text(buf_str(&answer), words));
    buf_free(&answer);
}

static void assert_fails(struct member_client *ask, const char *path, enum err_code code, const char *words) {
    struct buf answer = {0};
    struct err err = {0};
    unsigned status;
    assert_int_equal(member_client_ask(ask, "GET", path, (struct str){0}, 8, &answer, &status, NULL, &err),
                     -1);
    if (err.code != code || strstr(err.text, words) == NULL) fail_msg("%s: %s", err_name(err.code), err.text);
    buf_free(&answer);
}

// --- those who are let in -----------------------------------------------------------------------------------

static void a_member_is_answered(void **state) {
    struct world *world = *state;
    unsigned status;
    struct buf answer = {0};
    be_member(world, SECRET);
    struct member_client *ask = open_ask(world);
    assert_says(ask, "GET", "/say/oyez", (struct str){0}, "oyez");
    assert_says(ask, "POST", "/echo", STR("{\"hear\":\"ye\"}"), "{\"hear\":\"ye\"}");
    assert_says(ask, "POST", "/echo", (struct str){0}, "");
    assert_says(ask, "GET", "/say/again", (struct str){0}, "again");
    assert_int_equal(member_client_ask(ask, "GET", "/busy", (struct str){0}, 8, &answer, &status, NULL, NULL),
                     0);
    assert_int_equal(status, 503);
    assert_string_equal(world->port.last.member, THERE);
    assert_true(trusted_directories == 0 && others > 0);
    member_client_close(ask);
}

static void a_single_get_returns_the_response_and_the_local_address(void **state) {
    struct world *world = *state;
    struct buf response = {0};
    struct member_get get = {.path = "/say/hello", .most = 8, .response = &response};
    be_member(world, SECRET);
    assert_int_equal(member_client_get(world->port.address, &world->papers, &get, NULL), 0);
    assert_int_equal(get.status, 200);
    assert_true(str_equal_text(buf_str(&response), "hello"));
    assert_string_equal(get.here, "127.0.0.1");
    buf_free(&response);

    get = (struct member_get){.path = "/say/hello", .most = 8, .foreign_name = "not in the certificate"};
    be_member(world, STR("the secret of another cluster"));
    assert_int_equal(member_client_get(world->port.address, &world->papers, &get, NULL), -1);
    assert_string_equal(get.here, "");
    assert_false(get.has_foreign_name);
}

static void a_machine_with_a_token_knows_the_cluster_by_its_fingerprint(void **state) {
    struct world *world = *state;
    be_guest(world, STR("that of a join token"));
    struct member_client *ask = open_ask(world);
    assert_int_equal(world->port.questions, 0); // nothing has been said yet
    assert_says(ask, "POST", "/echo", STR("{}"), "{}");
    assert_string_equal(world->port.last.token, world->open);
    assert_true(trusted_directories == 0 && others > 0);
    member_client_close(ask);
}

// --- strangers ------------------------------------------------------------------------------------------------

static void assert_unopened(const struct world *world, enum err_code code, const char *words) {
    struct err err = {0};
    assert_null(member_client_open(world->port.address, &world->papers, &err));
    if (err.code != code || strstr(err.text, words) == NULL) fail_msg("%s: %s", err_name(err.code), err.text);
    assert_int_equal(world->port.questions, 0);
}

static void one_of_another_cluster_is_told_nothing(void **state) {
    struct world *world = *state;
    be_guest(world, STR("that of a join token"));
    world->papers.print = "SHA256:ZCp1hHYYoBL4uSuqZZE3Ap4G/s5VhuTc05pWhbEvcMs=";
    assert_unopened(world, ERR_BUSY, "its certificate does not belong to this cluster");
    be_member(world, STR("the secret of another cluster"));
    struct member_client *ask = open_ask(world);
    assert_fails(ask, "/say/oyez", ERR_BUSY, "its certificate does not belong to this cluster");
    assert_int_equal(world->port.questions, 0);
    member_client_close(ask);
}

// The authority's certificate is no secret: whoever was asked once has it.
static void who_only_shows_the_authority_is_told_nothing(void **state) {
    struct world *world = *state;
    struct port liar;
    struct tls_certificate *cluster = tls_authority_of_cluster(SECRET, NULL),
                           *other = tls_authority_of_cluster(STR("a guess"), NULL),
                           *own = tls_member_papers(world->here.root, other, HERE, &LOCAL, 1, NULL);
    assert_non_null(own);
    X509_free(sk_X509_pop(own->chain));
    X509_up_ref(cluster->own);
    assert_int_equal(sk_X509_push(own->chain, cluster->own), 1);
    port_open(&liar, tls_context_mutual(own, other, &(struct tls_tokens){is_open, world}, NULL));
    be_guest(world, STR("that of a join token"));
    struct member_client *ask = member_client_open(liar.address, &world->papers, NULL);
    assert_non_null(ask);
    assert_fails(ask, "/say/oyez", ERR_BUSY, "its certificate does not belong to this cluster");
    member_client_close(ask);
    port_close(&liar);
    assert_int_equal(liar.questions, 0);
    tls_certificate_close(own);
    tls_certificate_close(other);
    tls_certificate_close(cluster);
}

static void who_is_not_let_in_is_told_so(void **state) {
    struct world *world = *state;
    be_guest(world, STR("an old token"));
    struct member_client *ask = open_ask(world);
    assert_fails(ask, "/say/oyez", ERR_BUSY, "the node rejected this machine's certificate");
    assert_int_equal(world->port.questions, 0);
    member_client_close(ask);
}

// Standbys ask the voters' etcds by TLS, too.
static void those_that_the_machine_trusts_vouch_for_no_etcd(void **state) {
    struct world *world = *state;
    struct etcd_state none;
    be_member(world, SECRET);
    struct etcd_place place = {
        .authority = world->authority, .certificate = world->certificate, .key = world->key};
    snprintf(place.urls[0], sizeof place.urls[0], "https://%s", world->port.address);
    struct etcd *etcd = etcd_open(&place, NULL);
    assert_non_null(etcd);
    etcd_patience(etcd, 1000);
    assert_int_equal(etcd_status(etcd, &none, NULL), -1); // it is none
    assert_true(trusted_directories == 0 && others > 0);
    etcd_close(etcd);
}

// --- trouble ----------------------------------------------------------------------------------------------------

static void a_long_answer_is_cut_off_and_a_silent_one_given_up(void **state) {
    struct world *world = *state;
    static char much[MEMBER_BODY_MAX + 1];
    struct buf answer = {0};
    struct err err;
    unsigned status;
    be_member(world, SECRET);
    struct member_client *ask = open_ask(world);
    assert_fails(ask, "/say/123456789", ERR_LIMIT, "is too long");
    assert_says(ask, "GET", "/say/12345678", (struct str){0}, "12345678");
    uint64_t begun = clock_monotonic_ms();
    member_client_patience(ask, 100);
    assert_fails(ask, "/silent", ERR_BUSY, "the node does not respond");
    assert_true(clock_monotonic_ms() - begun < 9000);
    member_client_patience(ask, 10000);
    memset(much, 'x', sizeof much);
    assert_int_equal(member_client_ask(ask, "POST", "/echo", (struct str){much, MEMBER_BODY_MAX},
                                       MEMBER_BODY_MAX, &answer, &status, NULL, &err),
                     0);
    assert_int_equal(answer.len, MEMBER_BODY_MAX);
    assert_int_equal(member_client_ask(ask, "POST", "/echo", (struct str){much, sizeof much}, 8, &answer,
                                       &status, NULL, &err),
                     -1);
    assert_int_equal(err.code, ERR_LIMIT);
    buf_free(&answer);
    member_client_close(ask);
}

static void who_is_not_there_is_told_from_papers_that_are_not(void **state) {
    struct world *world = *state;
    struct err err = {0};
    be_member(world, SECRET);
    struct member_client *ask = member_client_open("127.0.0.1:1", &world->papers, &err);
    assert_fails(ask, "/say/oyez", ERR_BUSY, "127.0.0.1:1: nothing is listening at that address");
    member_client_close(ask);
    assert_int_equal(unlink(world->key), 0);
    ask = open_ask(world);
    assert_fails(ask, "/say/oyez", ERR_INVALID, "cannot be used");
    member_client_close(ask);
}

static void no_proxy_of_the_environment_is_asked(void **state) {
    struct world *world = *state;
    setenv("https_proxy", "http://127.0.0.1:1", 1);
    setenv("ALL_PROXY", "http://127.0.0.1:1", 1);
    be_member(world, SECRET);
    struct member_client *ask = open_ask(world);
    assert_says(ask, "GET", "/say/oyez", (struct str){0}, "oyez");
    member_client_close(ask);
    unsetenv("https_proxy");
    unsetenv("ALL_PROXY");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_member_is_answered, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_single_get_returns_the_response_and_the_local_address, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_machine_with_a_token_knows_the_cluster_by_its_fingerprint, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(one_of_another_cluster_is_told_nothing, set_up, tear_down),
        cmocka_unit_test_setup_teardown(who_only_shows_the_authority_is_told_nothing, set_up, tear_down),
        cmocka_unit_test_setup_teardown(who_is_not_let_in_is_told_so, set_up, tear_down),
        cmocka_unit_test_setup_teardown(those_that_the_machine_trusts_vouch_for_no_etcd, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_long_answer_is_cut_off_and_a_silent_one_given_up, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(who_is_not_there_is_told_from_papers_that_are_not, set_up, tear_down),
        cmocka_unit_test_setup_teardown(no_proxy_of_the_environment_is_asked, set_up, tear_down),
    };
    struct err err;
    if (secret_init(&err) != 0) return 1;
    return cmocka_run_group_tests_name("etcd member_client", tests, NULL, NULL);
}
