// Prepares a command that opens the database of a stopped server itself.
#pragma once

#include "cli/connect/target.h"
#include "cli/local/place.h"

#include <stdatomic.h>

struct stopped_server {
    const char *directory;
    const atomic_bool *stop; // It becomes true with SIGINT, SIGTERM or SIGHUP.
};

// If the process runs as root, it becomes the database's owner for good, so open other
// files before this call. Returns 0 or -1, and always sets `directory`.
int stopped_server_enter(struct stopped_server *server, const struct args *args, struct err *err);
