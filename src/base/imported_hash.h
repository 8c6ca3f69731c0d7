// Hashes of passwords that other products have made: whoever moves to Herald brings them along.
//
//   "{CRYPT}$6$...", "3|$argon2id$..." ──► imported_hash_read ──► "=$6$...": kept in place of a hash of ours
//                                          kind, length, cost      │
//   the first right password ──► imported_hash_verify ──► a hash of ours replaces it
//
// Nothing of another kind is ever kept, nor of a cost beyond those below: who may log in makes this server do the work.
#pragma once

#include "base/err.h"
#include "base/secret.h"
#include "base/text.h"

#include <stdbool.h>

// The most that a hash may cost, about a second of one processor each.
#define IMPORTED_HASH_BCRYPT_COST 14u            // $2a$, $2b$, $2y$, $wp$2y$: the logarithm of its rounds
#define IMPORTED_HASH_SHA_ROUNDS  1000000u       // $5$, $6$
#define IMPORTED_HASH_PHPASS_COST 20u            // $P$, $H$: the logarithm of its rounds
#define IMPORTED_HASH_MEMORY_KIB  (128u * 1024u) // $argon2id$, $argon2i$, $y$, $gy$, $7$
#define IMPORTED_HASH_PASSES_KIB  (512u * 1024u) // the same, times how often it is passed through
// PBKDF2: PBKDF2_ROUNDS_MOST
#define IMPORTED_HASH_PASSWORD_SIZE 512u // no password as long as this is right: some kinds take its square

// What crypt(3) and its kin write numbers with, six bits each.
#define IMPORTED_HASH_DIGITS "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

// Whether a text has the shape of a hash, also of a kind or length that is not taken: nobody types such a password.
bool imported_hash_looks_hashed(struct str text);

// What is kept of a hash. -1: `err` says what is wrong with it, without repeating it.
int imported_hash_read(struct str text, char hash[SECRET_HASH_SIZE], struct err *err);
// Whether a hash that is kept is one of these.
bool imported_hash_is(const char *hash);

// In a library of its own (base_foreign): it wraps libxcrypt and OpenSSL's digests.
// 1: `password` is what it was made from; 2: it is without the blanks around it, which do not count there; 0: it is not;
// -1: memory is out. May take a second.
int imported_hash_verify(const char *hash, struct str password);
// Of something that is no secret, as a WebSocket asks for it.
void imported_hash_sha1(struct str text, uint8_t digest[20]);
