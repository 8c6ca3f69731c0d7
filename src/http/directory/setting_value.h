// The rules for a new value of a setting, which the routes (settings.c) and `herald apply` share.
#pragma once

#include "wire/change.h"
#include "wire/known_settings.h"

#define SETTING_KEY_RULE                                                                                     \
    "the key must be 1 to 255 printable ASCII characters, without spaces and without . or .. as a path "     \
    "segment"

struct http_server;

// Checks the key and value of a SETTING_PUT that Herald itself reads, and gives the value its standard spelling. The change
// may then borrow `spelling`. Returns -1 and sets `err` if the write must be refused, with ERR_ABSENT for an unknown key.
int setting_value_accept(const struct http_server *server, struct change *change,
                         char spelling[KNOWN_SPELLING_SIZE], struct err *err);
