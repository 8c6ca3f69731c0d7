// One thread's copy of the keys in the database (store/signin/keys.h), ready for use. Every function that takes
// `now_ms` ignores the keys that are withdrawn at that time.
#pragma once

#include "oauth/rotation.h"
#include "store/signin/keys.h"

struct keyring;
struct rsa_key;

struct keyring_key {
    struct uuid id;
    struct oauth_key_times times;
    struct secret_key secret; // KEY_ENCRYPTION
    struct rsa_key *rsa;      // KEY_SIGNING
};

struct keyring *keyring_open(void); // Returns NULL if out of memory.
void keyring_close(struct keyring *ring);
// Replaces the keys with those in the database. On failure, it returns -1 and the keyring is empty.
int keyring_load(struct keyring *ring, struct store *store, int64_t now_ms, struct err *err);

// Returns the key for new tokens, or NULL if there is none.
const struct keyring_key *keyring_current(const struct keyring *ring, enum key_kind kind, int64_t now_ms);
// Iterates from the newest key to the oldest. Pass NULL to get the first key. Returns NULL at the end.
const struct keyring_key *keyring_next(const struct keyring *ring, enum key_kind kind,
                                       const struct keyring_key *previous, int64_t now_ms);

// Encrypts with the current key (base/seal.h). Returns -1 if there is none, or if out of memory.
int keyring_seal(const struct keyring *ring, const char *purpose, struct str plain, int64_t now_ms,
                 struct buf *out);
// Decrypts into `plain`, which holds `capacity` bytes. Returns the key that fits, or NULL if none does.
const struct keyring_key *keyring_unseal(const struct keyring *ring, const char *purpose, struct str text,
                                         int64_t now_ms, void *plain, size_t capacity, size_t *len);

// Appends a dot and the signature to the first two parts of an ID token. Returns -1 on failure.
int keyring_sign(const struct keyring_key *key, struct buf *token);
// Returns whether one of the signing keys made the RS256 signature of an ID token, and sets its signed part.
bool keyring_verify(const struct keyring *ring, struct str token, int64_t now_ms, struct str *signed_part);
