// The last hour of this server in steps of ten seconds, 30 KiB of it (GET /v1/load). On the core thread; any may read.
#pragma once

#include "base/err.h"

struct load;
struct http_server;
struct load *load_open(struct http_server *server, struct err *err); // NULL: `err`
void load_close(struct load *load);                                  // NULL is fine
