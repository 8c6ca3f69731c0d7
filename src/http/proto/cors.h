// Cross-origin resource sharing (CORS), implemented in http.c. The option allow_origin lists the origins
// whose web pages may call the API. Browsers enforce the result.
#pragma once

#include "http/proto/http.h"

#define CORS_ORIGINS_MAX 1000 // bytes

// Returns whether `allowed` is "*" or a comma-separated list of origins. An origin is a scheme, a host and an
// optional port, without a path.
bool cors_valid(struct str allowed);

// Returns whether the list `allowed` permits `origin`.
bool cors_allows(const char *allowed, struct str origin);

// Appends the CORS headers for the response to `request`. They tell the browser whether the calling page may
// read the response and, for a preflight request, which methods and headers it may send. Returns -1 when out
// of memory.
int cors_write(const char *allowed, const struct http_request *request, struct buf *out);
