// Hashes of PBKDF2 (RFC 8018) with SHA-256 or SHA-512, a part of imported_hash.h: each product writes them in its own way.
//
//   Django    pbkdf2_sha256$ROUNDS$salt$HASH        FreeIPA   {PBKDF2_SHA256}, and rounds, salt and hash in one
//   389ds     {PBKDF2-SHA512}ROUNDS$SALT$HASH       kept      $pbkdf2-sha512$ROUNDS$SALT$HASH
#pragma once

#include "base/err.h"
#include "base/secret.h"
#include "base/text.h"

#include <stdbool.h>

#define PBKDF2_ROUNDS_MOST 4000000u // One verification then takes one to three seconds of a core.
#define PBKDF2_HASH_MOST   32u      // bytes that are kept; fewer beside a long salt,
#define PBKDF2_HASH_LEAST  12u      // but so many
#define PBKDF2_SALT_MOST   64u      // The longest salt, in bytes.

struct pbkdf2_parts {
    unsigned sha; // 256 or 512
    uint64_t rounds;
    uint8_t salt[PBKDF2_SALT_MOST], hash[512];
    size_t salt_len, hash_len;
};

bool pbkdf2_is(struct str text); // in any of these forms, whole or not
// What is kept of it. -1: `err` says what is wrong with it, without repeating it.
int pbkdf2_read(struct str text, char hash[SECRET_HASH_SIZE - 1], struct err *err);
// Splits a hash in any of these forms. Returns false if it is malformed.
bool pbkdf2_parse(struct str text, struct pbkdf2_parts *parts);
