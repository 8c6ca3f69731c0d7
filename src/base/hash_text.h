// The text form of a stored password hash, for exporting it from one account database and importing it into
// another.
//
//   native     "$herald$KEY$argon2id$v=19$..."   KEY is the key of the password digest (base/secret.h)
//   imported   in the original product's format  (base/imported_hash.h)
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "base/secret.h"

// Appends the text form of `hash`, which must not be empty. Returns -1 if out of memory.
int hash_text_write(const struct secret_key *key, const char *hash, struct buf *out);
// Parses an exported hash, or a hash from another product. Returns -1 with an error that does not quote
// `text`.
int hash_text_read(struct str text, struct secret_key *key, char hash[SECRET_HASH_SIZE], struct err *err);
