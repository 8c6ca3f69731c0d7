// Admin tokens, and secrets of sessions: 256 random bits as text, "herald_" before them. Only their digest is kept. See
// credentials.c.
#pragma once

#include "base/buf.h"
#include "base/secret.h"
#include "wire/change.h"

#define TOKEN_TEXT_SIZE 72

// A link by which that account's password is set, once: a SESSION_ADD, and its secret (sessions.c).
void link_make(struct change *change, const struct uuid *account, char secret[TOKEN_TEXT_SIZE]); // wipe
int link_write(struct buf *out, const char *address, const char *secret); // as JSON: "ADDRESS/#link=SECRET"

void token_make(char text[TOKEN_TEXT_SIZE]); // wipe
