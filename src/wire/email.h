// E-mail addresses of accounts: their syntax, and the form in which they are compared.
#pragma once

#include "base/buf.h"
#include "base/err.h"

#define CHANGE_EMAIL_MAX 254 // bytes

struct email {
    char text[CHANGE_EMAIL_MAX + 1]; // the address as the user typed it
    char fold[CHANGE_EMAIL_MAX + 1]; // case-folded, for comparisons
};

// Parses a new e-mail address. It must have the syntax of an HTML e-mail field, extended by visible non-ASCII
// characters. That excludes display names, lists, comments and quoted local parts. Returns 0, or -1 with an
// error that does not repeat `raw`.
int email_parse(struct str raw, struct email *email, struct err *err);
// Like email_parse, but only requires visible characters on both sides of the last "@". Use it to look up or copy a stored
// address, because earlier releases stored addresses that email_parse refuses.
int email_parse_stored(struct str raw, struct email *email, struct err *err);
