// The key of encrypted federation links, which is derived from the server secret.
//
// Anyone who records a link's handshake can test guesses of the secret offline. The secret must therefore be long,
// and each guess costs an Argon2id hash. The parameters are part of docs/reference/server-protocol.md.
#pragma once

#include "base/secret.h"

#define LINK_SECRET_MIN 16 // characters

bool link_key_allows(const char *secret); // Returns whether the UTF-8 text has LINK_SECRET_MIN characters.
// Takes about 50 ms and 19 MiB. Returns -1 if out of memory.
int link_key_derive(const char *secret, struct secret_key *key);
