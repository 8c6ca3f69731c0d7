// TLS for federation links. See tls_link.h.
#include "net/tls_link.h"

#include "base/link_key.h"
#include "net/tls_private.h"

#include <stdlib.h>
#include <string.h>

#define IDENTITY   "herald-link-1"
#define SECRET_MAX 256
// A server ignores the key if it picks a suite with another hash, so a link offers only this one.
#define SUITE_NAME "TLS_AES_128_GCM_SHA256"
#define SUITE_CODE "\x13\x01"

struct tls_links {
    pthread_mutex_t lock; // protects all other fields
    char secret[SECRET_MAX + 1];
    struct secret_key key;
    bool has_key;
    struct tls_context *server, *client; // They have no certificate, and are created at their first use.
};

// --- the secret ---------------------------------------------------------------------------------------------

struct tls_links *tls_links_open(const char *secret, struct err *err) {
    struct tls_links *links = calloc(1, sizeof *links);
    if (links == NULL) {
        err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    pthread_mutex_init(&links->lock, NULL);
    (void)tls_links_set_secret(links, secret);
    return links;
}

bool tls_links_set_secret(struct tls_links *links, const char *secret) {
    pthread_mutex_lock(&links->lock);
    bool differs = strcmp(links->secret, secret) != 0;
    if (differs) {
        secret_wipe(links->secret, sizeof links->secret);
        secret_wipe(&links->key, sizeof links->key);
        links->has_key = false;
        (void)str_copy(str_of(secret), links->secret, sizeof links->secret);
    }
    pthread_mutex_unlock(&links->lock);
    return differs;
}

void tls_links_close(struct tls_links *links) {
    if (links == NULL) return;
    tls_context_close(links->server);
    tls_context_close(links->client);
    pthread_mutex_destroy(&links->lock);
    secret_wipe(links, sizeof *links);
    free(links);
}

// A short secret gets a random key, so the peer sees the same refusal as for any other secret.
static int copy_key(struct tls *tls, struct secret_key *key) {
    struct tls_links *links = tls->links;
    pthread_mutex_lock(&links->lock);
    tls->has_short_secret = !link_key_allows(links->secret);
    if (tls->has_short_secret)
        secret_random(&links->key, sizeof links->key);
    else if (!links->has_key)
        links->has_key = link_key_derive(links->secret, &links->key) == 0;
    int rc = links->has_key || tls->has_short_secret ? 0 : -1;
    *key = links->key;
    pthread_mutex_unlock(&links->lock);
    return rc;
}

// OpenSSL takes an external key in the form of a session. Returns NULL if out of memory.
static SSL_SESSION *new_session(SSL *ssl) {
    struct tls *tls = SSL_get_app_data(ssl);
    struct secret_key key;
    SSL_SESSION *session = copy_key(tls, &key) == 0 ? SSL_SESSION_new() : NULL;
    if (session == NULL || SSL_SESSION_set1_master_key(session, key.bytes, sizeof key.bytes) != 1 ||
        SSL_SESSION_set_cipher(session, SSL_CIPHER_find(ssl, (const unsigned char *)SUITE_CODE)) != 1 ||
        SSL_SESSION_set_protocol_version(session, TLS1_3_VERSION) != 1) {
        SSL_SESSION_free(session);
        session = NULL;
        tls->no_memory = true;
    }
    secret_wipe(&key, sizeof key);
    // Links are few and busy. Releasing the buffers would allocate and wipe 17 KiB for every message.
    SSL_clear_mode(ssl, SSL_MODE_RELEASE_BUFFERS);
    return session;
}

static struct tls_context *context_for(struct tls_links *links, bool is_server, struct err *err) {
    pthread_mutex_lock(&links->lock);
    struct tls_context **slot = is_server ? &links->server : &links->client;
    if (*slot == NULL)
        *slot = is_server ? tls_context_serving(NULL, NULL, err)
                          : tls_context_client(&(struct tls_authorities){0}, err);
    struct tls_context *context = *slot;
    pthread_mutex_unlock(&links->lock);
    return context;
}

// --- the parent ---------------------------------------------------------------------------------------------

static int find_session(SSL *ssl, const unsigned char *identity, size_t len, SSL_SESSION **session) {
    bool is_link = str_equal_text((struct str){(const char *)identity, len}, IDENTITY);
    *session = is_link ? new_session(ssl) : NULL;
    return !is_link || *session != NULL;
}

struct tls *tls_link_accept(struct tls_links *links, struct tls_context *certified, const char *protocol,
                            struct err *err) {
    struct tls_context *context = certified != NULL ? certified : context_for(links, true, err);
    struct tls *tls = context != NULL ? tls_accept(context, protocol, err) : NULL;
    if (tls == NULL) return NULL;
    tls->links = links;
    SSL_set_psk_find_session_callback(tls->ssl, find_session);
    return tls;
}

// --- the child ----------------------------------------------------------------------------------------------

static int use_session(SSL *ssl, const EVP_MD *hash, const unsigned char **identity, size_t *len,
                       SSL_SESSION **session) {
    (void)hash; // It can only be that of the one suite.
    *identity = (const unsigned char *)IDENTITY;
    *len = sizeof IDENTITY - 1;
    *session = new_session(ssl);
    return *session != NULL;
}

// A server that ignores the key presents a certificate instead. The context trusts no CA, so that handshake fails.
struct tls *tls_link_connect(struct tls_links *links, struct buf *out, struct err *err) {
    struct tls_context *context = context_for(links, false, err);
    struct tls *tls = context != NULL ? tls_open(context, err) : NULL;
    if (tls == NULL) return NULL;
    tls->links = links;
    tls->wish.host = "the parent";
    SSL_set_connect_state(tls->ssl);
    SSL_set_psk_use_session_callback(tls->ssl, use_session);
    int rc = SSL_set_ciphersuites(tls->ssl, SUITE_NAME) == 1
                 ? tls_receive(tls, (struct str){0}, out, out, err)
                 : tls_error(err, "cannot set up TLS");
    if (rc == 0 && tls->has_short_secret)
        rc = err_set(err, ERR_INVALID, "an encrypted link needs a server secret of at least %d characters",
                     LINK_SECRET_MIN);
    if (rc == 0) return tls;
    tls_close(tls);
    return NULL;
}

// --- the outcome --------------------------------------------------------------------------------------------

enum tls_link_state tls_link_state(const struct tls *tls) {
    // The server issues no tickets, so only the key can resume a session.
    if (tls->ready) return !tls->broken && SSL_session_reused(tls->ssl) == 1 ? TLS_LINK_READY : TLS_LINK_NONE;
    if (tls->has_short_secret) return TLS_LINK_SHORT_SECRET;
    // The alert for a wrong key depends on the version of OpenSSL.
    bool is_other = tls->server ? tls->reason == SSL_R_BINDER_DOES_NOT_VERIFY
                                : tls->reason == SSL_AD_REASON_OFFSET + SSL_AD_DECRYPT_ERROR ||
                                      tls->reason == SSL_AD_REASON_OFFSET + SSL_AD_ILLEGAL_PARAMETER;
    return is_other ? TLS_LINK_OTHER_SECRET : TLS_LINK_NONE;
}
