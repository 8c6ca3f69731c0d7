// The authority of a cluster and what it signs: the same for everybody who has the secret, and good at any time.
#include "tls_papers.h"

#include "base/atomic_file.h"
#include "base/secret.h"
#include "net/tls_authority.h"
#include "net/tls_private.h"

#include <openssl/err.h>

static const char MEMBER[] = "0123456789abcdef";

static int set_up(void **state) {
    struct folder *folder = malloc(sizeof *folder);
    assert_non_null(folder);
    folder_make(folder);
    *state = folder;
    return 0;
}

static int tear_down(void **state) {
    folder_remove(*state);
    free(*state);
    return 0;
}

// 0, 1, 2, ...
static struct str counting(size_t len) {
    static char bytes[32];
    for (size_t i = 0; i < sizeof bytes; i++) bytes[i] = (char)i;
    return (struct str){bytes, len};
}

static struct tls_certificate *cluster_of(struct str secret) {
    struct err err = {0};
    struct tls_certificate *made = tls_authority_of_cluster(secret, &err);
    if (made == NULL) fail_msg("%s", err.text);
    return made;
}

static struct tls_certificate *member_in(const struct folder *folder, const struct tls_certificate *cluster,
                                         const struct str *names, size_t count) {
    struct err err = {0};
    struct tls_certificate *made = tls_member_papers(folder->path, cluster, MEMBER, names, count, &err);
    if (made == NULL) fail_msg("%s", err.text);
    return made;
}

static void digest_of(const X509 *certificate, char text[65]) {
    unsigned char digest[32];
    assert_int_equal(X509_digest(certificate, EVP_sha256(), digest, NULL), 1);
    for (size_t i = 0; i < sizeof digest; i++) snprintf(text + 2 * i, 3, "%02x", digest[i]);
}

// --- authorities ------------------------------------------------------------------------------------------

// The fingerprints are from Python's hmac and the command openssl. The digest holds the certificate to what it was
// when the first cluster was founded: members of several releases stand side by side.
static void the_authority_is_the_same_for_all_who_have_the_secret(void **state) {
    (void)state;
    char digest[65];
    struct tls_certificate *one = cluster_of(counting(32));
    assert_string_equal(tls_certificate_fingerprint(one),
                        "SHA256:ZCp1hHYYoBL4uSuqZZE3Ap4G/s5VhuTc05pWhbEvcMs=");
    digest_of(one->own, digest);
    assert_string_equal(digest, "9ffa8a4a5c24863fdb9ef20517da6af75042907176f251138c6c30fc38031bc7");
    struct tls_certificate *other = cluster_of(counting(31));
    assert_string_not_equal(tls_certificate_fingerprint(one), tls_certificate_fingerprint(other));
    struct tls_certificate *token = tls_authority_of_token(counting(16), NULL);
    assert_non_null(token);
    assert_string_equal(tls_certificate_fingerprint(token),
                        "SHA256:jbp3LvJ+45DWn/CLIUpF9lTH0pgFEBozBVaoI34D/Zg=");
    tls_certificate_close(token);
    tls_certificate_close(other);
    tls_certificate_close(one);
}

// --- members ----------------------------------------------------------------------------------------------

static int verified(const struct tls_certificate *cluster, const struct tls_certificate *shown, int purpose,
                    time_t when) {
    X509_STORE *trusted = X509_STORE_new();
    X509_STORE_CTX *context = X509_STORE_CTX_new();
    assert_int_equal(X509_STORE_add_cert(trusted, cluster->own), 1);
    assert_int_equal(X509_STORE_CTX_init(context, trusted, shown->own, NULL), 1);
    X509_VERIFY_PARAM *rules = X509_STORE_CTX_get0_param(context);
    X509_VERIFY_PARAM_set_flags(rules, X509_V_FLAG_X509_STRICT | X509_V_FLAG_CHECK_SS_SIGNATURE);
    X509_VERIFY_PARAM_set_purpose(rules, purpose);
    X509_VERIFY_PARAM_set_time(rules, when);
    (void)X509_verify_cert(context);
    int fault = X509_STORE_CTX_get_error(context);
    ERR_clear_error();
    X509_STORE_CTX_free(context);
    X509_STORE_free(trusted);
    return fault;
}

static void a_member_is_vouched_for_to_both_sides_whatever_the_clock_says(void **state) {
    const time_t clocks[] = {0, 1, 1700000000, 4102444800, 253402300798}; // 1970, now, 2100, 9999
    const struct str name = STR("s1.example");
    struct tls_certificate *cluster = cluster_of(counting(32)), *stranger = cluster_of(counting(31));
    struct tls_certificate *member = member_in(*state, cluster, &name, 1);
    for (size_t i = 0; i < sizeof clocks / sizeof *clocks; i++) {
        assert_int_equal(verified(cluster, member, X509_PURPOSE_SSL_SERVER, clocks[i]), X509_V_OK);
        assert_int_equal(verified(cluster, member, X509_PURPOSE_SSL_CLIENT, clocks[i]), X509_V_OK);
    }
    assert_int_not_equal(verified(stranger, member, X509_PURPOSE_SSL_SERVER, clocks[2]), X509_V_OK);
    tls_certificate_close(member);
    tls_certificate_close(stranger);
    tls_certificate_close(cluster);
}

static void a_member_has_its_addresses_its_names_and_its_id(void **state) {
    const struct str names[] = {STR("10.1.2.3"), STR("fd00::7"), STR("s1.example"), STR("no name")};
    char id[32];
    struct tls_certificate *cluster = cluster_of(counting(32)),
                           *member = member_in(*state, cluster, names, 4);
    assert_int_equal(X509_check_ip_asc(member->own, "10.1.2.3", 0), 1);
    assert_int_equal(X509_check_ip_asc(member->own, "fd00:0::7", 0), 1);
    assert_int_equal(X509_check_host(member->own, "s1.example", 0, 0, NULL), 1);
    assert_int_equal(X509_check_ip_asc(member->own, "10.1.2.4", 0), 0);
    assert_int_equal(X509_check_host(member->own, "s2.example", 0, 0, NULL), 0);
    assert_int_equal(X509_NAME_get_text_by_NID(X509_get_subject_name(member->own), NID_userId, id, sizeof id),
                     16);
    assert_string_equal(id, MEMBER);
    tls_certificate_close(member);
    tls_certificate_close(cluster);
}

static void read_text(const struct folder *folder, const char *name, char text[4096]) {
    char path[PATH_ROOM];
    struct buf bytes = {0};
    struct err err = {0};
    if (atomic_file_read(folder_file(folder, name, path), false, &bytes, &err) != 0) fail_msg("%s", err.text);
    assert_true(str_copy(buf_str(&bytes), text, 4096));
    buf_free(&bytes);
}

static unsigned mode_of(const struct folder *folder, const char *name) {
    char path[PATH_ROOM];
    struct stat status;
    assert_int_equal(stat(folder_file(folder, name, path), &status), 0);
    return status.st_mode & 0777;
}

static void the_key_stays_and_the_certificate_has_todays_names(void **state) {
    const struct folder *folder = *state;
    const struct str before = STR("10.1.2.3"), after = STR("10.1.2.4");
    char first_key[4096], second_key[4096], first[4096], second[4096], path[PATH_ROOM], key[PATH_ROOM];
    struct tls_certificate *cluster = cluster_of(counting(32));
    tls_certificate_close(member_in(folder, cluster, &before, 1));
    assert_int_equal(mode_of(folder, "node.key"), 0600);
    read_text(folder, "node.key", first_key);
    read_text(folder, "node.pem", first);
    // Of a write that was interrupted:
    assert_int_equal(atomic_file_write(folder_file(folder, "node.pem.new", path), 0600, STR("cut o"), NULL),
                     0);
    struct tls_certificate *member = member_in(folder, cluster, &after, 1);
    read_text(folder, "node.key", second_key);
    read_text(folder, "node.pem", second);
    assert_string_equal(first_key, second_key);
    assert_string_not_equal(first, second);
    assert_int_equal(X509_check_ip_asc(member->own, "10.1.2.4", 0), 1);

    // What the files hold is what the caller got, and the authority after it.
    struct tls_certificate *loaded = tls_certificate_load(folder_file(folder, "node.pem", path),
                                                          folder_file(folder, "node.key", key), NULL);
    assert_non_null(loaded);
    assert_int_equal(X509_cmp(loaded->own, member->own), 0);
    assert_int_equal(sk_X509_num(loaded->chain), 1);
    assert_int_equal(X509_cmp(sk_X509_value(loaded->chain, 0), cluster->own), 0);
    char authority[TLS_FINGERPRINT_SIZE];
    read_text(folder, "ca.pem", first);
    assert_int_equal(tls_fingerprint_of(str_of(first), authority, NULL), 0);
    assert_string_equal(authority, tls_certificate_fingerprint(cluster));
    tls_certificate_close(loaded);
    tls_certificate_close(member);
    tls_certificate_close(cluster);
}

static void a_guest_becomes_a_member_with_the_same_key(void **state) {
    const struct folder *folder = *state;
    const struct str name = STR("10.1.2.3");
    char path[PATH_ROOM];
    struct err err = {0};
    struct tls_certificate *token = tls_authority_of_token(counting(16), &err);
    struct tls_certificate *guest = tls_guest_papers(folder->path, token, &err);
    assert_non_null(guest);
    assert_int_equal(verified(token, guest, X509_PURPOSE_SSL_CLIENT, 1700000000), X509_V_OK);
    assert_int_not_equal(verified(token, guest, X509_PURPOSE_SSL_SERVER, 1700000000), X509_V_OK);
    assert_int_not_equal(access(folder_file(folder, "ca.pem", path), F_OK), 0);
    struct tls_certificate *cluster = cluster_of(counting(32)),
                           *member = member_in(folder, cluster, &name, 1);
    assert_string_equal(tls_certificate_fingerprint(guest), tls_certificate_fingerprint(member));
    tls_certificate_close(member);
    tls_certificate_close(cluster);
    tls_certificate_close(guest);
    tls_certificate_close(token);
}

static void a_file_that_cannot_be_written_or_used_is_named(void **state) {
    const struct folder *folder = *state;
    const struct str name = STR("10.1.2.3");
    char path[PATH_ROOM];
    struct err err = {0};
    struct tls_certificate *cluster = cluster_of(counting(32));
    assert_null(tls_member_papers(folder_file(folder, "nowhere", path), cluster, MEMBER, &name, 1, &err));
    assert_non_null(strstr(err.text, "nowhere/ca.pem"));
    tls_certificate_close(member_in(folder, cluster, &name, 1));
    assert_int_equal(chmod(folder_file(folder, "node.key", path), 0644), 0);
    assert_null(tls_member_papers(folder->path, cluster, MEMBER, &name, 1, &err));
    assert_non_null(strstr(err.text, "node.key: chmod 600"));
    tls_certificate_close(cluster);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_authority_is_the_same_for_all_who_have_the_secret, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_member_is_vouched_for_to_both_sides_whatever_the_clock_says, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_member_has_its_addresses_its_names_and_its_id, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_key_stays_and_the_certificate_has_todays_names, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_guest_becomes_a_member_with_the_same_key, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_file_that_cannot_be_written_or_used_is_named, set_up, tear_down),
    };
    struct err err;
    if (secret_init(&err) != 0) return 1;
    return cmocka_run_group_tests_name("net tls_authority", tests, NULL, NULL);
}
