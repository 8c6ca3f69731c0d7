// A join token holds what a machine needs to join a cluster, as a single word that an operator copies.
//
//   "heraldjoin" followed by the base32 of: version, CA fingerprint, secret, addresses, checksum
//
// A token has only letters and digits and is case-insensitive, because shells, mail and chat programs mangle
// other characters. Whitespace inside it is ignored. The secret belongs to the token and is not the cluster
// secret. A machine proves that it has the token's secret (net/tls_authority.h) and then receives everything
// else, so the cluster stores only fingerprints of tokens.
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "net/tls_certificate.h"

#include <stdint.h>

#define TOKEN_ADDRESSES    8
#define TOKEN_ADDRESS_SIZE 128 // including the terminator
#define TOKEN_SECRET_SIZE  16
#define TOKEN_TEXT_MAX     4096

struct token {
    char addresses[TOKEN_ADDRESSES]
                  [TOKEN_ADDRESS_SIZE]; // HOST:PORT of cluster ports, to be tried in this order
    size_t count;
    char authority[TLS_FINGERPRINT_SIZE]; // fingerprint of the cluster's CA
    uint8_t secret[TOKEN_SECRET_SIZE];    // random
};

// Appends the encoded token, omitting addresses that other machines cannot use (0.0.0.0, or port 0). Returns
// -1 with ERR_INVALID if no usable address remains, or with ERR_MEMORY.
int token_write(const struct token *token, struct buf *text, struct err *err);
// Parses a token. Returns -1 with ERR_INVALID if it is truncated or mistyped, or with ERR_VERSION if a newer
// Herald created it. `err` never quotes the input.
int token_read(struct str text, struct token *token, struct err *err);
