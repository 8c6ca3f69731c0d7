// RSA-2048 keys and RS256 signatures (RSASSA-PKCS1-v1_5 with SHA-256), on OpenSSL.
#pragma once

#include "base/buf.h"

#define RSA_SIGNATURE_SIZE 256

struct rsa_key;

// Generates a private key and appends it in DER format. This takes up to a second, so it must not run on an
// event loop. The caller wipes `der`. Returns -1 on failure.
int rsa_generate(struct buf *der);

// Returns NULL if `der` is not an RSA-2048 private key, or if out of memory.
struct rsa_key *rsa_open(struct str der);
void rsa_close(struct rsa_key *key); // NULL is fine.

// Signing takes about a millisecond. Returns -1 on failure.
int rsa_sign(struct rsa_key *key, struct str message, unsigned char signature[RSA_SIGNATURE_SIZE]);
bool rsa_verify(struct rsa_key *key, struct str message, struct str signature);
// Appends the public modulus and exponent in base64url, as a JSON Web Key has them. Returns -1 on failure.
int rsa_public_parts(const struct rsa_key *key, struct buf *modulus, struct buf *exponent);
