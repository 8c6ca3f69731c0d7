// The CAs of a cluster and of a join token, and the certificates that they sign. See tls_authority.h.
#include "net/tls_authority.h"

#include "base/secret.h"
#include "net/tls_private.h"

#include <openssl/core_names.h>
#include <openssl/kdf.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>

#define SEED_SIZE 32
#define PATH_MOST 4096

// --- authorities ------------------------------------------------------------------------------------------

// Derives a key seed by HKDF-SHA256 without salt. Never change an `info` string: that would yield a different
// CA.
static int derive(struct str secret, const char *info, unsigned char seed[SEED_SIZE]) {
    EVP_KDF *hkdf = EVP_KDF_fetch(NULL, "HKDF", NULL);
    EVP_KDF_CTX *context = EVP_KDF_CTX_new(hkdf);
    const OSSL_PARAM given[] = {
        OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, (char *)"SHA256", 0),
        OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_KEY, (void *)secret.ptr, secret.len),
        OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_INFO, (void *)info, strlen(info)),
        OSSL_PARAM_construct_end(),
    };
    int rc = context != NULL && EVP_KDF_derive(context, seed, SEED_SIZE, given) == 1 ? 0 : -1;
    EVP_KDF_CTX_free(context);
    EVP_KDF_free(hkdf);
    return rc;
}

static struct tls_certificate *authority(struct str secret, const char *info, struct str name,
                                         struct err *err) {
    unsigned char seed[SEED_SIZE];
    struct tls_certificate *made = tls_certificate_new(err);
    if (made == NULL) return NULL;
    if (derive(secret, info, seed) == 0)
        made->key = EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL, seed, sizeof seed);
    secret_wipe(seed, sizeof seed);
    if (made->key != NULL)
        made->own = tls_sign(&(struct tls_draft){.subject = {{"CN", name}}, .key = made->key});
    // Parse the extensions now. Otherwise the first handshakes do so, with a synchronization that ThreadSanitizer cannot see.
    if (made->own != NULL) (void)X509_check_purpose(made->own, -1, 0);
    if (made->own != NULL && tls_fingerprint(made->own, made->fingerprint) == 0) return made;
    tls_error(err, "cannot create a certificate authority");
    tls_certificate_close(made);
    return NULL;
}

struct tls_certificate *tls_authority_of_cluster(struct str secret, struct err *err) {
    return authority(secret, "herald cluster ca 1", STR("herald cluster"), err);
}

struct tls_certificate *tls_authority_of_token(struct str secret, struct err *err) {
    return authority(secret, "herald join token 1", STR("herald join token"), err);
}

// --- certificates of nodes and of joining machines (guests) ------------------------------------------------

static int path_in(const char *directory, const char *name, char path[PATH_MOST], struct err *err) {
    int len = snprintf(path, PATH_MOST, "%s/%s", directory, name);
    return len > 0 && len < PATH_MOST ? 0 : err_set(err, ERR_INVALID, "%s: the path is too long", directory);
}

// Completes and signs the certificate `draft`. Returns the TLS credentials: certificate, key and issuer
// certificate.
static struct tls_certificate *papers(const char *directory, struct tls_draft *draft, struct err *err) {
    char path[PATH_MOST];
    struct tls_certificate *made = tls_certificate_new(err);
    if (made == NULL) return NULL;
    if (path_in(directory, TLS_NODE_KEY_FILE, path, err) != 0 || tls_certificate_key(made, path, err) != 0)
        goto failed;
    draft->key = made->key;
    made->own = tls_sign(draft);
    if (made->own == NULL || tls_fingerprint(made->own, made->fingerprint) != 0 ||
        X509_up_ref(draft->by->own) != 1) {
        tls_error(err, "cannot create a certificate");
        goto failed;
    }
    if (sk_X509_push(made->chain, draft->by->own) <= 0) {
        X509_free(draft->by->own);
        err_set(err, ERR_MEMORY, "out of memory");
        goto failed;
    }
    if (path_in(directory, TLS_NODE_FILE, path, err) == 0 && tls_write_chain(path, made, err) == 0)
        return made;
failed:
    tls_certificate_close(made);
    return NULL;
}

struct tls_certificate *tls_member_papers(const char *directory, const struct tls_certificate *cluster,
                                          const char member[TLS_MEMBER_SIZE], const struct str *names,
                                          size_t count, struct err *err) {
    char path[PATH_MOST];
    struct tls_draft draft = {.subject = {{"O", STR("herald")}, {"UID", str_of(member)}},
                              .names = names,
                              .name_count = count,
                              .use = "serverAuth,clientAuth",
                              .by = cluster};
    if (path_in(directory, TLS_AUTHORITY_FILE, path, err) != 0 || tls_write_chain(path, cluster, err) != 0)
        return NULL;
    return papers(directory, &draft, err);
}

struct tls_certificate *tls_guest_papers(const char *directory, const struct tls_certificate *token,
                                         struct err *err) {
    struct tls_draft draft = {.subject = {{"CN", STR("herald guest")}}, .use = "clientAuth", .by = token};
    return papers(directory, &draft, err);
}
