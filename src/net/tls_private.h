// What the files of TLS share. Only they include OpenSSL.
#pragma once

#include "net/tls.h"
#include "net/tls_certificate.h"

#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <pthread.h>
#include <stdatomic.h>

struct tls_certificate {
    EVP_PKEY *key;
    X509 *own;
    STACK_OF(X509) * chain; // those above it
    char fingerprint[TLS_FINGERPRINT_SIZE];
};

// One certificate's settings. Connections hold it, also when a newer one has come. OpenSSL counts holders as
// well, but inside a library that race detectors do not see: counted here, it is freed where they do.
struct tls_base {
    atomic_uint holders;
    SSL_CTX *made;
};

struct tls_links;
struct tls_mutual;

struct tls_context {
    pthread_mutex_t lock; // of `current`
    struct tls_base *current;
    struct tls_mutual *mutual; // who is let in; NULL: everybody
    BIO_METHOD *bytes;         // how OpenSSL reads and writes: the caller's memory
};

struct tls {
    SSL *ssl;
    struct tls_base *base;
    struct str in;   // what is to be read during a call
    struct buf *out; // where to write during a call
    const char *protocol;
    struct tls_wish wish; // the client's side
    uint8_t hello[9];     // the beginning of a ClientHello, until it is whole
    uint8_t hello_len;
    uint32_t unfinished; // tls_unfinished_size
    bool responded;      // The server has sent a part of the handshake.
    bool server, ready, ended, finished, broken, no_memory;
    bool guest;              // tls_mutual.c
    bool has_short_secret;   // tls_link.c
    int reason;              // OpenSSL's reason why the connection broke, or 0
    struct tls_links *links; // tls_link.c
};

// What new connections begin with, held for the caller.
struct tls_base *tls_base_current(struct tls_context *context);
void tls_base_release(struct tls_base *base); // may be NULL

struct tls *tls_open(struct tls_context *context, struct err *err); // The caller chooses the side.
BIO_METHOD *tls_bytes_method(void);                                 // tls.c; NULL: memory is out
int tls_select_protocol(SSL *ssl, const unsigned char **chosen, unsigned char *chosen_len,
                        const unsigned char *offered, unsigned offered_len, void *context);
int tls_judge(X509_STORE_CTX *store, void *context); // of a client's context: is this the server?

// Takes `mutual`, which may be NULL: everybody is let in. On NULL it is still the caller's.
// Without a `certificate`, only a pre-shared key can complete a handshake.
struct tls_context *tls_context_serving(const struct tls_certificate *certificate, struct tls_mutual *mutual,
                                        struct err *err);

// --- tls_mutual.c
// `made` lets in whom `mutual` knows, and must not outlive it. -1: OpenSSL's list of errors says why.
int tls_mutual_demand(const struct tls_mutual *mutual, SSL_CTX *made);
void tls_mutual_close(struct tls_mutual *mutual); // NULL is fine

// Empties OpenSSL's list of errors of this thread into one: `what`, and why.
int tls_error(struct err *err, const char *what);
// -1: memory is out.
int tls_fingerprint(const X509 *certificate, char fingerprint[TLS_FINGERPRINT_SIZE]);

// --- tls_certificate.c
struct tls_certificate *tls_certificate_new(struct err *err); // empty
// The key in `path`; there is none: a new one, which is written there.
int tls_certificate_key(struct tls_certificate *certificate, const char *path, struct err *err);

// --- tls_sign.c
#define TLS_SUBJECT_MOST 2
struct tls_draft {
    struct {
        const char *field; // "CN", ...; NULL: none
        struct str value;
    } subject[TLS_SUBJECT_MOST];
    EVP_PKEY *key;
    const struct str *names; // host names and numeric addresses; NULL: it is not for any
    size_t name_count;
    const char *use;                  // "serverAuth,clientAuth"; NULL: it signs others
    int days;                         // 0: from 1970 to 9999, so that no clock matters
    const struct tls_certificate *by; // NULL: itself
};
X509 *tls_sign(const struct tls_draft *draft); // NULL: OpenSSL's list of errors says why

int tls_write_key(const char *path, const EVP_PKEY *key, struct err *err);                         // 0600
int tls_write_chain(const char *path, const struct tls_certificate *certificate, struct err *err); // 0644
