// Keys in memory. See keyring.h.
#include "auth/keyring.h"

#include "base/base64.h"
#include "base/seal.h"
#include "net/rsa.h"
#include "oauth/claims.h"

#include <stdlib.h>
#include <string.h>

struct key_list { // from oldest to newest
    struct keyring_key keys[KEYS_MOST];
    size_t count;
};

struct keyring {
    struct key_list signing, encryption;
};

struct keyring *keyring_open(void) {
    return calloc(1, sizeof(struct keyring));
}

static void clear(struct keyring *ring) {
    for (size_t i = 0; i < ring->signing.count; i++) rsa_close(ring->signing.keys[i].rsa);
    secret_wipe(ring, sizeof *ring);
}

void keyring_close(struct keyring *ring) {
    clear(ring);
    free(ring);
}

// --- loading ----------------------------------------------------------------------------------------------

struct loading {
    struct keyring *ring, before;
    bool failed;
};

// Parsing an RSA key is expensive, so a key that was loaded before is taken over.
static struct rsa_key *take_rsa(struct key_list *before, const struct stored_key *stored) {
    for (size_t i = 0; i < before->count; i++) {
        struct rsa_key *rsa = before->keys[i].rsa;
        if (!uuid_equal(&before->keys[i].id, &stored->id) || rsa == NULL) continue;
        before->keys[i].rsa = NULL;
        return rsa;
    }
    return rsa_open(stored->bytes);
}

static bool add_key(const struct stored_key *stored, void *context) {
    struct loading *loading = context;
    struct key_list *list =
        stored->kind == KEY_SIGNING ? &loading->ring->signing : &loading->ring->encryption;
    if (list->count == KEYS_MOST) { // A late clock can keep more keys alive. The oldest key makes room.
        rsa_close(list->keys[0].rsa);
        memmove(list->keys, list->keys + 1, --list->count * sizeof *list->keys);
    }
    struct keyring_key *key = &list->keys[list->count++];
    *key = (struct keyring_key){.id = stored->id, .times = {stored->signs_from_ms, stored->withdrawn_ms}};
    if (stored->kind == KEY_SIGNING) {
        key->rsa = take_rsa(&loading->before.signing, stored);
        loading->failed = key->rsa == NULL;
    } else {
        loading->failed = stored->bytes.len != sizeof key->secret.bytes;
        if (!loading->failed) memcpy(key->secret.bytes, stored->bytes.ptr, stored->bytes.len);
    }
    return !loading->failed;
}

int keyring_load(struct keyring *ring, struct store *store, int64_t now_ms, struct err *err) {
    struct loading loading = {.ring = ring, .before = *ring};
    secret_wipe(ring, sizeof *ring);
    int rc = store_keys(store, now_ms, add_key, &loading, err) < 0 ? -1 : 0;
    if (loading.failed)
        rc = err_set(err, ERR_STORAGE, "a key for tokens is damaged; run `herald app rotate-key --now`");
    clear(&loading.before);
    if (rc != 0) clear(ring);
    return rc;
}

// --- choosing a key ---------------------------------------------------------------------------------------

static const struct key_list *list_of(const struct keyring *ring, enum key_kind kind) {
    return kind == KEY_SIGNING ? &ring->signing : &ring->encryption;
}

const struct keyring_key *keyring_current(const struct keyring *ring, enum key_kind kind, int64_t now_ms) {
    const struct key_list *list = list_of(ring, kind);
    struct oauth_key_times times[KEYS_MOST] = {0};
    for (size_t i = 0; i < list->count; i++) times[i] = list->keys[i].times;
    size_t current = oauth_rotation_current(times, list->count, now_ms);
    return current < list->count ? &list->keys[current] : NULL;
}

const struct keyring_key *keyring_next(const struct keyring *ring, enum key_kind kind,
                                       const struct keyring_key *previous, int64_t now_ms) {
    const struct key_list *list = list_of(ring, kind);
    for (size_t i = previous != NULL ? (size_t)(previous - list->keys) : list->count; i > 0; i--)
        if (now_ms < list->keys[i - 1].times.withdrawn_ms) return &list->keys[i - 1];
    return NULL;
}

// --- using a key ------------------------------------------------------------------------------------------

int keyring_seal(const struct keyring *ring, const char *purpose, struct str plain, int64_t now_ms,
                 struct buf *out) {
    const struct keyring_key *key = keyring_current(ring, KEY_ENCRYPTION, now_ms);
    return key != NULL ? seal_encrypt(&key->secret, purpose, plain, out) : -1;
}

const struct keyring_key *keyring_unseal(const struct keyring *ring, const char *purpose, struct str text,
                                         int64_t now_ms, void *plain, size_t capacity, size_t *len) {
    const struct keyring_key *key = NULL;
    while ((key = keyring_next(ring, KEY_ENCRYPTION, key, now_ms)) != NULL)
        if (seal_decrypt(&key->secret, purpose, text, plain, capacity, len)) break;
    return key;
}

int keyring_sign(const struct keyring_key *key, struct buf *token) {
    unsigned char signature[RSA_SIGNATURE_SIZE];
    if (rsa_sign(key->rsa, buf_str(token), signature) != 0 || buf_append_text(token, ".") != 0) return -1;
    return base64url_encode((struct str){(const char *)signature, sizeof signature}, token);
}

// The token's header is not read. The algorithm is always RS256, and there are few keys to try.
bool keyring_verify(const struct keyring *ring, struct str token, int64_t now_ms, struct str *signed_part) {
    const struct keyring_key *key = NULL;
    struct buf signature = {0};
    struct str encoded;
    if (oauth_id_token_split(token, signed_part, &encoded) && base64url_decode(encoded, &signature) == 0)
        while ((key = keyring_next(ring, KEY_SIGNING, key, now_ms)) != NULL)
            if (rsa_verify(key->rsa, *signed_part, buf_str(&signature))) break;
    buf_free(&signature);
    return key != NULL;
}
