// Contexts: what the connections of a server, or of a client, have in common.
//
// Version 1.3 alone: no renegotiation, no compression, no cipher without forward secrecy. No session tickets:
// they would save a returning client one signature of ours, and cost keys that must be kept and changed.
#include "net/tls_private.h"

#include "net/system_cas.h"

#include <openssl/err.h>
#include <stdlib.h>
#include <string.h>

#define TLS_1_2_CIPHERS "ECDHE+AESGCM:ECDHE+CHACHA20" // used only after tls_allow_1_2

int tls_error(struct err *err, const char *what) {
    unsigned long code = ERR_peek_last_error();
    const char *why = code != 0 ? ERR_reason_error_string(code) : NULL;
    bool memory = code == 0 || ERR_GET_REASON(code) == ERR_R_MALLOC_FAILURE;
    ERR_clear_error();
    if (memory) return err_set(err, ERR_MEMORY, "%s: out of memory", what);
    return err_set(err, ERR_INVALID, "%s: %s", what, why != NULL ? why : "unknown error");
}

// --- making -----------------------------------------------------------------------------------------------

static SSL_CTX *common(const SSL_METHOD *method) {
    SSL_CTX *made = SSL_CTX_new(method);
    if (made == NULL) return NULL;
    // What was read is wiped in OpenSSL's memory, too: passwords are.
    SSL_CTX_set_options(made, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION | SSL_OP_CLEANSE_PLAINTEXT);
    SSL_CTX_set_mode(made, SSL_MODE_RELEASE_BUFFERS);
    SSL_CTX_set_session_cache_mode(made, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_read_ahead(made, 0);
    if (SSL_CTX_set_min_proto_version(made, TLS1_3_VERSION) == 1 &&
        SSL_CTX_set_max_proto_version(made, TLS1_3_VERSION) == 1)
        return made;
    SSL_CTX_free(made);
    return NULL;
}

static SSL_CTX *server_with(const struct tls_certificate *certificate, const struct tls_mutual *mutual,
                            struct err *err) {
    SSL_CTX *made = common(TLS_server_method());
    if (made != NULL && SSL_CTX_set_num_tickets(made, 0) == 1 &&
        SSL_CTX_set_cipher_list(made, TLS_1_2_CIPHERS) == 1 &&
        (mutual == NULL || tls_mutual_demand(mutual, made) == 0) &&
        (certificate == NULL ||
         SSL_CTX_use_cert_and_key(made, certificate->own, certificate->key, certificate->chain, 1) == 1)) {
        SSL_CTX_set_alpn_select_cb(made, tls_select_protocol, NULL);
        return made;
    }
    tls_error(err, "the certificate cannot be used for TLS");
    SSL_CTX_free(made);
    return NULL;
}

// OpenSSL's own paths exist only on the distribution that built it. Like OpenSSL, this ignores an invalid file.
static bool trust_system_cas(SSL_CTX *made) {
    if (access(X509_get_default_cert_file(), F_OK) == 0 || access(X509_get_default_cert_dir(), F_OK) == 0)
        return SSL_CTX_set_default_verify_paths(made) == 1;
    const char *file = system_ca_file(NULL), *directory = system_ca_directory();
    if (file != NULL && SSL_CTX_load_verify_file(made, file) != 1) ERR_clear_error();
    if (file == NULL && directory == NULL) directory = "/etc/ssl/certs"; // libcurl's default
    return directory == NULL || SSL_CTX_load_verify_dir(made, directory) == 1;
}

static SSL_CTX *client_with(const struct tls_authorities *authorities, struct err *err) {
    const struct tls_certificate *shown = authorities->shown;
    SSL_CTX *made = common(TLS_client_method());
    if (made == NULL) {
        tls_error(err, "cannot set up TLS");
        return NULL;
    }
    SSL_CTX_set_verify(made, SSL_VERIFY_PEER, NULL);
    SSL_CTX_set_cert_verify_callback(made, tls_judge, NULL);
    ERR_clear_error();
    if (authorities->system && !trust_system_cas(made)) {
        tls_error(err, "cannot read the system's trusted CA certificates");
    } else if (authorities->file != NULL && SSL_CTX_load_verify_file(made, authorities->file) != 1) {
        ERR_clear_error();
        err_set(err, ERR_INVALID, "cannot read certificates from %s: it must be a readable PEM file",
                authorities->file);
    } else if (shown != NULL &&
               SSL_CTX_use_cert_and_key(made, shown->own, shown->key, shown->chain, 1) != 1) {
        tls_error(err, "the certificate cannot be used as a client certificate");
    } else {
        return made;
    }
    SSL_CTX_free(made);
    return NULL;
}

// Takes `made`, which may be NULL. Held once.
static struct tls_base *base_of(SSL_CTX *made, struct err *err) {
    if (made == NULL) return NULL;
    struct tls_base *base = malloc(sizeof *base);
    if (base == NULL) {
        err_set(err, ERR_MEMORY, "out of memory");
        SSL_CTX_free(made);
        return NULL;
    }
    base->made = made;
    atomic_init(&base->holders, 1);
    return base;
}

void tls_base_release(struct tls_base *base) {
    if (base == NULL || atomic_fetch_sub(&base->holders, 1) != 1) return;
    SSL_CTX_free(base->made);
    free(base);
}

// Takes `first`, which may be NULL.
static struct tls_context *context_of(struct tls_base *first, struct err *err) {
    if (first == NULL) return NULL;
    struct tls_context *context = calloc(1, sizeof *context);
    if (context == NULL || (context->bytes = tls_bytes_method()) == NULL) {
        err_set(err, ERR_MEMORY, "out of memory");
        tls_base_release(first);
        free(context);
        return NULL;
    }
    pthread_mutex_init(&context->lock, NULL);
    context->current = first;
    return context;
}

struct tls_context *tls_context_serving(const struct tls_certificate *certificate, struct tls_mutual *mutual,
                                        struct err *err) {
    struct tls_context *context = context_of(base_of(server_with(certificate, mutual, err), err), err);
    if (context != NULL) context->mutual = mutual;
    return context;
}

struct tls_context *tls_context_server(const struct tls_certificate *certificate, struct err *err) {
    return tls_context_serving(certificate, NULL, err);
}

struct tls_context *tls_context_client(const struct tls_authorities *authorities, struct err *err) {
    return context_of(base_of(client_with(authorities, err), err), err);
}

// --- changing ---------------------------------------------------------------------------------------------

int tls_context_renew(struct tls_context *context, const struct tls_certificate *certificate,
                      struct err *err) {
    struct tls_base *fresh = base_of(server_with(certificate, context->mutual, err), err);
    if (fresh == NULL) return -1;
    pthread_mutex_lock(&context->lock);
    struct tls_base *old = context->current;
    context->current = fresh;
    pthread_mutex_unlock(&context->lock);
    tls_base_release(old); // its connections hold it
    return 0;
}

struct tls_base *tls_base_current(struct tls_context *context) {
    pthread_mutex_lock(&context->lock);
    struct tls_base *current = context->current;
    atomic_fetch_add(&current->holders, 1);
    pthread_mutex_unlock(&context->lock);
    return current;
}

int tls_context_fingerprint(struct tls_context *context, char fingerprint[TLS_FINGERPRINT_SIZE]) {
    struct tls_base *base = tls_base_current(context);
    int rc = tls_fingerprint(SSL_CTX_get0_certificate(base->made), fingerprint);
    tls_base_release(base);
    return rc;
}

void tls_context_close(struct tls_context *context) {
    if (context == NULL) return;
    tls_base_release(context->current);
    tls_mutual_close(context->mutual);
    BIO_meth_free(context->bytes);
    pthread_mutex_destroy(&context->lock);
    free(context);
}
