// TLS for the load generators. See tls_client.h.
#include "tls_client.h"

#include <errno.h>
#include <openssl/err.h>
#include <signal.h>
#include <stdbool.h>

#define READ_AHEAD (96u << 10) // One system call reads several records. Larger buffers would use mmap.

SSL_CTX *tls_client_context(void) {
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    if (context == NULL || SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) != 1 ||
        SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256") != 1) {
        SSL_CTX_free(context);
        return NULL;
    }
    SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                  SSL_MODE_RELEASE_BUFFERS);
    SSL_CTX_set_options(context, SSL_OP_IGNORE_UNEXPECTED_EOF);
    SSL_CTX_set_read_ahead(context, 1);
    SSL_CTX_set_default_read_buffer_len(context, READ_AHEAD);
    (void)signal(SIGPIPE, SIG_IGN);
    return context;
}

SSL *tls_client_open(SSL_CTX *context, int fd) {
    SSL *tls = SSL_new(context);
    if (tls != NULL && SSL_set_fd(tls, fd) == 1) return tls;
    SSL_free(tls);
    return NULL;
}

// Translates the error of an OpenSSL call to errno, and returns -1.
static int fail(const SSL *tls, int result) {
    int error = SSL_get_error(tls, result);
    errno = error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE ? EAGAIN : EPROTO;
    ERR_clear_error();
    return -1;
}

int tls_client_handshake(SSL *tls) {
    int result = SSL_connect(tls);
    return result == 1 ? 0 : fail(tls, result);
}

ssize_t tls_client_send(SSL *tls, const char *data, size_t len) {
    size_t sent = 0;
    return SSL_write_ex(tls, data, len, &sent) == 1 ? (ssize_t)sent : fail(tls, 0);
}

ssize_t tls_client_receive(SSL *tls, char *data, size_t size) {
    size_t len = 0, part = 0;
    while (SSL_read_ex(tls, data + len, size - len, &part) == 1) {
        len += part;
        if (len == size || !SSL_has_pending(tls)) return (ssize_t)len;
    }
    bool closed = SSL_get_error(tls, 0) == SSL_ERROR_ZERO_RETURN;
    (void)fail(tls, 0);
    return len > 0 || closed ? (ssize_t)len : -1;
}
