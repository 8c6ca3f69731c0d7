// Finds the server of a data directory, and lets whoever can open its control socket administer it without credentials.
//
// The socket names its server's addresses and TLS key, and gives a short-lived token (http/signin/local_token.h). A command
// asks the socket again before its HTTP requests, so it outlasts the token and a restart, and sends nothing to the port
// while its server is down. It never fails over to another node. local_need.c decides which commands use the token.
//
// A command uses the default address instead in these cases, unless it has --data:
//
//  1. Nothing names a server, and the command needs no token from the socket, or cannot open the socket.
//  2. Nothing names a server, the command may work anonymously, and another server responds at the default address.
//  3. The server of HERALD_DATA may be running, but gives no usable address. Its socket is closed to this user, or it runs
//     in a container.
#pragma once

#include "ask/servers.h"
#include "cli/args.h"

struct local_admin {
    bool active;             // The command talks only to the socket's server.
    bool gives_token;        // It also sends the socket's token.
    char authorization[160]; // a header line
    char url[ARGS_SERVER_MAX + 1],
        key[HTTP_KEY_SIZE];           // The key is empty without TLS, and the URL without an HTTP port.
    char stream[ARGS_SERVER_MAX + 1]; // It is set only for a command that uses the stream.
    bool proxy_header;
    unsigned permitted; // the LOCAL_... needs that the server grants to anonymous clients
    uint64_t fetched_ms;
    // If the command could have used the socket, one of these says why it does not.
    int unreachable; // the errno of connecting
    struct err refusal;
};

// Decides whether the command uses the socket's server, and then replaces args->servers with its URL. Prints the cause unless
// it returns EXIT_DONE. The caller must wipe `local`.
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
// Returns a set of these needs, or 0 if the command has credentials, acts as a user or has its own use of the socket.
unsigned local_need(const struct args *args);
