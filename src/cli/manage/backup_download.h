// The download behind `herald backup` (backup.c), for commands that read a temporary backup.
#pragma once

#include "base/atomic_file.h"
#include "cli/connect/api.h"

// Writes a backup to out->fd and verifies its checksum. `name` stands for the file in error messages. Prints the cause
// unless it returns EXIT_DONE. The server's audit log names `user`, a login or a UUID.
enum exits backup_download(struct api *api, struct atomic_file *out, const char *name, const char *user);
