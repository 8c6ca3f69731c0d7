// Sealed messages: data that the server hands to a client and later reads back, such as access tokens. The
// client can neither read nor alter them.
//
//   base64url( 24 random bytes | XChaCha20-Poly1305(plain, associated data = purpose) | 16-byte tag )
//
// The purpose is authenticated but not transmitted, so a message never opens under another purpose.
#pragma once

#include "base/buf.h"
#include "base/secret.h"

#define SEAL_PLAIN_MAX 8192u // most bytes of plaintext in one message

// Appends the sealed text of `plain`, which must not exceed SEAL_PLAIN_MAX. Returns -1 when out of memory.
int seal_encrypt(const struct secret_key *key, const char *purpose, struct str plain, struct buf *out);
// Decrypts `text` into `plain`, which holds `capacity` bytes, and sets *len. Returns false if the text is
// malformed, too long or altered, or was sealed with another key or purpose.
bool seal_decrypt(const struct secret_key *key, const char *purpose, struct str text, void *plain,
                  size_t capacity, size_t *len);
