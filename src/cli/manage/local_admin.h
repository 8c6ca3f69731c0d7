// Lets whoever can open the control socket run administrative commands without credentials.
//
// The socket names its server's HTTP address and TLS key, and gives a short-lived token (http/signin/local_token.h). The
// command asks the socket again before its requests, so it outlasts the token and a restart, and sends nothing to the port
// while its server is down. It never fails over to another node. local_need.c decides which commands take part.
#pragma once

#include "ask/servers.h"
#include "cli/args.h"

struct local_admin {
    bool active;             // The command talks only to the socket's server.
    bool anonymous;          // The socket's server permits the command to anyone, so it sends no token.
    char authorization[160]; // a header line
    char key[HTTP_KEY_SIZE]; // empty without TLS
    bool proxy_header;
    uint64_t fetched_ms;
    // If the command could have used the socket, one of these says why it does not.
    int unreachable; // the errno of connecting
    struct err refusal;
};

// Decides whether the command uses the socket, and then replaces args->servers. A socket that cannot be used is an error only
// with --data. Prints the cause unless it returns EXIT_DONE. The caller must wipe `local`.
enum exits local_admin_open(struct local_admin *local, struct args *args);
// Brings the token, the address and `server` up to date before a request. Returns false and sets `err` on failure.
bool local_admin_refresh(struct local_admin *local, struct args *args, struct server_known *server,
                         struct err *err);
// For a command that lacks credentials or a server: prints why the socket did not help, if it could have.
void local_admin_explain(const struct local_admin *local, const struct args *args);

// --- local_need.c ------------------------------------------------------------------------------------------

// What a server must permit so that a command works without credentials.
enum {
    LOCAL_DIRECTORY = 1,
    LOCAL_METRICS = 2,
    LOCAL_PREFERS_ADMIN = 4, // The command may work anonymously, but shows or does more for an admin.
    LOCAL_ADMIN = 8,         // The command never works anonymously.
};
// Returns a set of these needs, or 0 if the command acts as a user or has its own use of the socket.
unsigned local_need(const struct args *args);
// Returns whether an option, a variable or the saved token names a server or a credential.
bool local_is_overridden(const struct args *args);
