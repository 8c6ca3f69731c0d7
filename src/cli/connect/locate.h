// Finds the stream port for a messaging command that names its server by a URL or by a data directory.
#pragma once

#include "cli/args.h"

// Replaces each URL in args->servers with "host:port", where the port is the one that the server reports at /v1/about or
// on its control socket. The URLs are kept in args->api_urls. An https URL turns on args->tls. If no port has the TLS that
// its URL requires, a command that can use HTTP does so. Does nothing if the command uses HTTP anyway. Any result other
// than EXIT_DONE has been reported to the user.
enum exits locate_streams(struct args *args);
// Makes the command use args->api_urls, if args->may_use_http allows that. Returns whether it does.
bool locate_fall_back(struct args *args);
// Prints how to open the stream port, for a command that has a URL and cannot use HTTP.
void locate_advise(const struct args *args);
