// Records this server's load for GET /v1/load: one sample every ten seconds for the last hour, in 31 KiB. The
// main thread takes the samples, and any thread may read them.
#pragma once

#include "base/err.h"

struct load;
struct http_server;
// Returns NULL and sets `err` on failure.
struct load *load_open(struct http_server *server, struct err *err);
void load_close(struct load *load); // Accepts NULL.
