// The idempotency keys of recent public messages. This server remembers each key for ten minutes, in memory,
// so that a client can retry a request without publishing twice. Keys belong to an account. Any thread may
// call these functions, except for opening and closing.
//
//   recent_keys_claim ──► KEY_NEW ──► publish ──► recent_keys_finish
#pragma once

#include "base/secret.h"
#include "base/uuid.h"

#define RECENT_KEYS_MS  (UINT64_C(10) * 60 * 1000)
#define RECENT_KEYS_MAX 100000u // Beyond this number, the oldest key is forgotten early.

struct recent_keys;

struct recent_keys *recent_keys_open(void);       // Returns NULL if out of memory.
void recent_keys_close(struct recent_keys *keys); // Accepts NULL.

enum key_status {
    KEY_NEW,       // The caller publishes the message, and must then call recent_keys_finish.
    KEY_PUBLISHED, // The message was already published with the sequence number in claim->sequence.
    KEY_REUSED,    // The account has used the key for a message with other content.
    KEY_PENDING,   // Another thread is publishing the message. Try again in a later loop iteration.
    KEY_NO_MEMORY,
};

struct key_claim {
    struct secret_digest id; // Identifies the account and the key.
    uint64_t sequence;
};

// Looks up an account's key, and reserves the key if it is new. `now_ms` is monotonic time.
enum key_status recent_keys_claim(struct recent_keys *keys, const struct uuid *account, struct str key,
                                  struct str content, uint64_t now_ms, struct key_claim *claim);
// Records the sequence number of the published message. A `sequence` of 0 means that nothing was published,
// and releases the key.
void recent_keys_finish(struct recent_keys *keys, const struct key_claim *claim, uint64_t sequence);
