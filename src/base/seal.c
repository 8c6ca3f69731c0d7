// Sealed messages, on libsodium. See seal.h.
#include "base/seal.h"

#include "base/base64.h"

#include <assert.h>
#include <sodium.h>
#include <string.h>

#define NONCE_SIZE crypto_aead_xchacha20poly1305_ietf_NPUBBYTES
#define TAG_SIZE   crypto_aead_xchacha20poly1305_ietf_ABYTES
#define SEALED_MAX (NONCE_SIZE + SEAL_PLAIN_MAX + TAG_SIZE)

static_assert(SECRET_KEY_SIZE == crypto_aead_xchacha20poly1305_ietf_KEYBYTES, "the key sizes must match");

int seal_encrypt(const struct secret_key *key, const char *purpose, struct str plain, struct buf *out) {
    unsigned char sealed[SEALED_MAX];
    assert(plain.len <= SEAL_PLAIN_MAX);
    secret_random(sealed, NONCE_SIZE);
    (void)crypto_aead_xchacha20poly1305_ietf_encrypt(
        sealed + NONCE_SIZE, NULL, (const unsigned char *)plain.ptr, plain.len,
        (const unsigned char *)purpose, strlen(purpose), NULL, sealed, key->bytes);
    return base64url_encode((struct str){(const char *)sealed, NONCE_SIZE + plain.len + TAG_SIZE}, out);
}

bool seal_decrypt(const struct secret_key *key, const char *purpose, struct str text, void *plain,
                  size_t capacity, size_t *len) {
    unsigned char sealed[SEALED_MAX];
    size_t size;
    if (text.len == 0 || !base64url_into(text, sealed, sizeof sealed, &size)) return false;
    if (size < NONCE_SIZE + TAG_SIZE || size - NONCE_SIZE - TAG_SIZE > capacity) return false;
    *len = size - NONCE_SIZE - TAG_SIZE;
    return crypto_aead_xchacha20poly1305_ietf_decrypt(plain, NULL, NULL, sealed + NONCE_SIZE,
                                                      size - NONCE_SIZE, (const unsigned char *)purpose,
                                                      strlen(purpose), sealed, key->bytes) == 0;
}
