// The client side of TLS on a non-blocking socket, for the load generators.
//
// It offers only TLS 1.3 with AES-128-GCM, the first choice of browsers, so every server uses the same cipher.
// It does not verify certificates, because the generators connect only to loopback addresses.
#pragma once

#include <openssl/ssl.h>
#include <sys/types.h>

// Returns NULL if memory is exhausted. It also ignores SIGPIPE, which OpenSSL's writes would raise.
SSL_CTX *tls_client_context(void);

// Returns NULL if memory is exhausted. The caller still owns the socket, and frees the result with SSL_free.
SSL *tls_client_open(SSL_CTX *context, int fd);

// The next three functions return -1 and set errno on failure. EAGAIN means that the socket is not ready.
int tls_client_handshake(SSL *tls);
ssize_t tls_client_send(SSL *tls, const char *data, size_t len);
// Returns 0 at the end of the stream. If it fills `data`, it may hold more bytes, which epoll does not report.
ssize_t tls_client_receive(SSL *tls, char *data, size_t size);
