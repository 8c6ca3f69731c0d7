// Finds the addresses that a target leads to. A data directory and --discover supply them, and a URL reports its stream port.
//
// All of them belong to the target's server. A command that has a URL uses HTTP if the stream port is closed or lacks TLS.
#pragma once

#include "cli/connect/local_admin.h"
#include "cli/connect/target.h"

struct route {
    struct addresses servers;
    struct security security; // the target's, and what an https URL or the control socket adds
    struct local_admin local; // It is used only if the target has a directory.
    struct login token_user;  // the login of an access token's user, once the server has named it
    bool uses_http;           // The target's channel is HTTP, or route_use_http has chosen it.
    bool has_live_url;        // The server has named a URL, has responded at one, or has other known nodes.
};

// Fills args->route, except for a data directory of an HTTP command, which api_open asks. Prints the cause unless it returns
// EXIT_DONE. The caller wipes `local` afterwards.
enum exits route_find(struct args *args);

// Returns the user of the target or of its access token, or NULL.
const char *route_user(const struct args *args);

// Returns true if the route has URLs that are as secure as the user has asked for.
bool route_has_api(const struct args *args);
// Both return whether a messaging command can move from the stream to HTTP, and the second also moves it.
bool route_may_use_http(const struct args *args);
bool route_use_http(const struct args *args);
// Prints how to open the stream port, for a command that has a URL and cannot use HTTP.
void route_advise(const struct args *args);
