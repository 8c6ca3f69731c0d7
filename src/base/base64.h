// Base 64 (RFC 4648), strictly: canonical, padded, nothing else in it. In constant time: it carries passwords.
#pragma once

#include "base/buf.h"

int base64_decode(struct str encoded, struct buf *out); // appends; -1: it is not, or memory is out
int base64_encode(struct str bytes, struct buf *out);   // appends; -1: memory is out
// The same in the alphabet for addresses, without padding.
int base64url_decode(struct str encoded, struct buf *out);
int base64url_encode(struct str bytes, struct buf *out);

// These decode text without padding into an array. They return false if the text is invalid or does not fit.
bool base64_unpadded_into(struct str encoded, void *bytes, size_t capacity, size_t *len);
bool base64url_into(struct str encoded, void *bytes, size_t capacity, size_t *len);
