// The cryptography of Web Push, on OpenSSL: message encryption (RFC 8291) and ES256 signatures for VAPID (RFC 8292).
//
// A private key is a P-256 scalar, big-endian. A public key is an uncompressed point.
#pragma once

#include "base/buf.h"

#define WEB_PUSH_PRIVATE_SIZE   32
#define WEB_PUSH_PUBLIC_SIZE    65
#define WEB_PUSH_AUTH_SIZE      16
#define WEB_PUSH_SALT_SIZE      16
#define WEB_PUSH_SIGNATURE_SIZE 64
#define WEB_PUSH_PAYLOAD_MAX    3993 // Encryption makes this 4,096 bytes, which every push service accepts.

// Generates a key pair in well under a millisecond. Returns -1 on failure.
int web_push_generate(uint8_t private_key[WEB_PUSH_PRIVATE_SIZE], uint8_t public_key[WEB_PUSH_PUBLIC_SIZE]);
// Returns false if the bytes are not an uncompressed point on the curve, or if out of memory.
bool web_push_is_public_key(const uint8_t public_key[WEB_PUSH_PUBLIC_SIZE]);

// Holds the server's VAPID key and the objects that all messages share. Only one thread may use it at a time.
struct web_push;
// Returns NULL on failure.
struct web_push *web_push_open(const uint8_t private_key[WEB_PUSH_PRIVATE_SIZE]);
void web_push_close(struct web_push *push); // Accepts NULL.

// Writes r and s with 32 bytes each, as a JSON Web Signature has them. Returns -1 on failure.
int web_push_sign(struct web_push *push, struct str message, uint8_t signature[WEB_PUSH_SIGNATURE_SIZE]);

// The keys of a browser's subscription, which the Push API calls `p256dh` and `auth`.
struct web_push_recipient {
    const uint8_t *public_key, *auth;
};
// The random values of one message. Only a test chooses them.
struct web_push_randomness {
    uint8_t private_key[WEB_PUSH_PRIVATE_SIZE], salt[WEB_PUSH_SALT_SIZE];
};
// Appends a request body in the encoding `aes128gcm`, for a payload of at most WEB_PUSH_PAYLOAD_MAX bytes.
// `fixed` is NULL outside tests. Returns -1 on failure, and `out` is then as it was.
int web_push_encrypt(struct web_push *push, const struct web_push_recipient *recipient, struct str payload,
                     const struct web_push_randomness *fixed, struct buf *out);
