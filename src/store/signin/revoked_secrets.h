// The digests of revoked secrets: admin tokens, incoming webhooks and client secrets. An admin can supply such secrets,
// so without this record a site file or a script would bring a leaked one back.
//
// A change with the flag `tracks_secrets` records the secret that it ends, and is refused if it brings a recorded one.
// With `keeps_secret` it records nothing, which lets a site file replace a token with one that has the same secret.
// A digest is never deleted, and belongs to no account. Only admins can add one.
#pragma once

#include "store/store.h"

#define SECRET_IS_REVOKED                                                                                    \
    "this secret was revoked or replaced, and can never be used again; create a new one with: openssl rand " \
    "-hex 32"

// Returns 1 if the secret was revoked, 0 if not, and -1 on error.
int store_secret_is_revoked(struct store *store, const struct secret_digest *secret, struct err *err);
// Replaces *secret, which starts as zeros, with the next revoked digest. Returns 1, 0 at the end, or -1.
int store_next_revoked_secret(struct store *store, struct secret_digest *secret, struct err *err);

// `ending` is the kind of change that takes the secret from the object `uuid`. Returning false ends the list.
typedef bool secret_holder_callback(enum change_kind ending, const struct uuid *uuid, void *context);
// Lists the objects that accept the secret. `each` may be NULL. Returns their number, or -1.
int store_secret_holders(struct store *store, const struct secret_digest *secret,
                         secret_holder_callback *each, void *context, struct err *err);
