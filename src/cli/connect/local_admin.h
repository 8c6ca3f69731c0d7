// Finds the server of a data directory, and lets whoever can open its control socket administer it without credentials.
//
// The socket names its server's addresses and TLS key, and gives a short-lived token (http/signin/local_token.h). A command
// asks the socket again before its HTTP requests, so it outlasts the token and a restart, and sends nothing to the port
// while its server is down. These addresses are on this machine, so they need no TLS unless the server offers it.
#pragma once

#include "cli/args.h"

struct local_admin {
    char authorization[160]; // a header line
    char key[HTTP_KEY_SIZE]; // It is empty without TLS.
    bool proxy_header;
    unsigned public_parts; // PUBLIC_... of target.h
    uint64_t fetched_ms;   // 0 until the socket has responded
    bool waits_forever;    // The caller sets this so that local_admin_open waits for a stopped server.
};

// Fills the addresses, `security` and `local` of args->route from the target's directory. With --timeout, it waits for a
// stopped server. Prints the cause unless it returns EXIT_DONE.
enum exits local_admin_open(const struct args *args);
// Brings them up to date before a request. Returns false and sets `err` on failure.
bool local_admin_refresh(const struct args *args, struct err *err);
