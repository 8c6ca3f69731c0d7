// The short-lived tokens with which a client of the control socket uses the HTTP API.
//
//   herald_local_ | expiry on the monotonic clock | MAC of the expiry
//
// The key of the MAC exists only in this process. A token therefore takes no memory, needs no quorum, and works neither on
// another node nor after a restart. It is checked when a request begins, so a backup or a stream can outlast it.
//
// The request is ASKER_ADMIN with PRINCIPAL_LOCAL_TOKEN, and its write has change.machine.
#pragma once

#include "http/call.h"

#define LOCAL_TOKEN_PREFIX "herald_local_"
#define LOCAL_TOKEN_MS     60000u // `herald` needs a token for only one request.
#define LOCAL_TOKEN_SIZE   (sizeof LOCAL_TOKEN_PREFIX + 2 * (sizeof(uint64_t) + SECRET_DIGEST_SIZE))

// The issuer of a password link that such a token creates. Unlike LINK_BY_MACHINE, it leaves the user's TOTP in place.
#define LINK_BY_LOCAL_TOKEN "local admin"

void local_token_make(const struct secret_key *key, uint64_t now_ms, char text[LOCAL_TOKEN_SIZE]);
bool local_token_is_valid(const struct secret_key *key, uint64_t now_ms, struct str text);

static inline bool call_is_local(const struct call *call) {
    return call->principal.method == PRINCIPAL_LOCAL_TOKEN;
}

// A merge uses change.machine too, and some kinds then skip checks that the other side has made. This function refuses those
// kinds, and completes the others. Returns false after it has sent an error response.
bool local_token_prepare_write(struct call *call);
