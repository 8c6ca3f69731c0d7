// Web pages of other origins (CORS): which may ask, as the option allow_origin says (http.c). Browsers keep to it.
#pragma once

#include "http/proto/http.h"

#define CORS_ORIGINS_MAX 1000 // bytes

// Is it "*", or origins with commas between: a scheme, a host, perhaps a port, and nothing behind?
bool cors_valid(struct str allowed);

// Does `allowed` have that origin?
bool cors_allows(const char *allowed, struct str origin);

// Appends the headers with which an answer to `request` tells whether the page that asked may see it, and, of
// OPTIONS, what pages may send. -1: memory is out.
int cors_write(const char *allowed, const struct http_request *request, struct buf *out);
