// The keys that sign ID tokens and encrypt codes and access tokens. They are replicated to every node, but
// never appear in the change feed, exports, mirrors or backups. Each change of keys advances the database
// revision. wire/signin_change.h describes the changes.
#pragma once

#include "store/store.h"

#define KEYS_MOST 16 // most keys of one kind that are not yet withdrawn

enum key_kind { KEY_SIGNING = 1, KEY_ENCRYPTION = 2 };

struct stored_key {
    struct uuid id; // A signing key and an encryption key that were added together have the same ID.
    enum key_kind kind;
    uint64_t created;      // database revision
    int64_t signs_from_ms; // Unix time from which new tokens use the key
    int64_t withdrawn_ms;  // Unix time from which the key is invalid; INT64_MAX if none is planned
    struct str bytes;      // the private key; borrowed
};

// Lists the keys that are not withdrawn at `now_ms`, oldest first. Returns their number, or -1 on error.
int store_keys(struct store *store, int64_t now_ms, bool (*each)(const struct stored_key *key, void *context),
               void *context, struct err *err);
