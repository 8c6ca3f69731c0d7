// Passkey signatures, and the HMACs of one-time passwords and of webhooks.
#pragma once

#include "base/buf.h"
#include "base/text.h"

#define SIGNATURE_SHA1_SIZE   20
#define SIGNATURE_SHA256_SIZE 32

// A public key is a SubjectPublicKeyInfo in DER. Its type determines the algorithm: ES256 for P-256, RS256 for
// RSA with 2,048 to 4,096 bits, and Ed25519. No other key is supported.
bool signature_key_supported(struct str public_key);
// Returns false if the signature is wrong, the key is not supported, or memory ran out.
bool signature_verify(struct str public_key, struct str message, struct str signature);

// These append a public key to `der`. Numbers are big-endian. They return false if the parts do not form a key, or
// memory ran out. An RSA key may still have a size that is not supported.
bool signature_encode_p256(struct str x, struct str y, struct buf *der);
bool signature_encode_ed25519(struct str point, struct buf *der);
bool signature_encode_rsa(struct str modulus, struct str exponent, struct buf *der);

// These return false if memory ran out.
bool signature_hmac_sha1(struct str key, struct str message, uint8_t mac[SIGNATURE_SHA1_SIZE]);
bool signature_hmac_sha256(struct str key, struct str message, uint8_t mac[SIGNATURE_SHA256_SIZE]);
