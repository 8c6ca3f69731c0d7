// The key of encrypted federation links. See link_key.h.
#include "base/link_key.h"

#include <sodium.h>
#include <string.h>

#define PASSES 2
#define MEMORY (19u << 20)

bool link_key_allows(const char *secret) {
    size_t characters = 0;
    for (; *secret; secret++) characters += ((unsigned char)*secret & 0xc0) != 0x80;
    return characters >= LINK_SECRET_MIN;
}

int link_key_derive(const char *secret, struct secret_key *key) {
    static const unsigned char salt[crypto_pwhash_SALTBYTES + 1] = "herald-link-salt";
    return crypto_pwhash(key->bytes, sizeof key->bytes, secret, strlen(secret), salt, PASSES, MEMORY,
                         crypto_pwhash_ALG_ARGON2ID13);
}
