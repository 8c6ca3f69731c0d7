// What a roll has kept of a password, as a text that another roll takes.
//
//   ours       "$herald$KEY$argon2id$v=19$..."   with the key that the secret's digest was made with (base/secret.h)
//   others'    as they have made it (base/imported_hash.h)
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "base/secret.h"

// Appends it; `hash` is not empty. -1: memory is out.
int hash_text_write(const struct secret_key *key, const char *hash, struct buf *out);
// Also what no roll has kept, but another product. -1: `err` says what is wrong with it, without repeating it.
int hash_text_read(struct str text, struct secret_key *key, char hash[SECRET_HASH_SIZE], struct err *err);
