// Lets the messaging commands accept the URL of a server's HTTP API in place of its messaging address,
// "host:port".
#pragma once

#include "cli/args.h"

// Replaces each URL in args->servers with "host:port", where the port is the one that the server reports at /v1/about.
// The URLs are kept in args->api_urls. An https URL turns on args->tls. Does nothing if there is no URL, or if the command
// uses HTTP itself. Any result other than EXIT_DONE has been reported to the user.
enum exits locate_streams(struct args *args);
