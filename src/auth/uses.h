// Every protocol reports here that a user has used an account. That feeds the last activity (active_users.h) and the
// audit log. Whatever an admin or an admin token does to or for a user is not a use of that user's account.
//
// These functions may be called on any thread.
#pragma once

#include "auth/active_users.h"
#include "auth/principal.h"
#include "net/sock.h"

struct desk;

// A correct credential of the sort that programs send again and again.
struct repeated_sign_in {
    const struct account *account;
    const struct address *from;
    const char *protocol;     // "http", "tcp", "ldap" or "forward"
    struct uuid app_password; // nil for the account's password
    const char *app;          // the protected site, or NULL
};

struct active_users *uses_table(const struct desk *desk);
void uses_note(struct desk *desk, const struct uuid *account);
void uses_note_principal(struct desk *desk, const struct principal *principal); // It accepts every principal.
// Also logs `signed_in`, once a day for each credential, protocol and address. An IPv6 /64 counts as one address.
void uses_note_sign_in(struct desk *desk, const struct repeated_sign_in *sign_in);
