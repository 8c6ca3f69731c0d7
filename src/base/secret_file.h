// Rules that all readers of password, token and key files share.
#pragma once

#include "base/err.h"

#include <stdbool.h>
#include <sys/stat.h>

// Returns true if systemd or a container runtime provides the file, which is then exempt from mode 0600. They choose the
// mode themselves, and keep other users out by other means. After resolving all symbolic links and "..", the file must lie
// below $CREDENTIALS_DIRECTORY or /run/secrets, and must not be world-writable. `opened` is the result of fstat.
bool secret_file_is_managed(const char *path, const struct stat *opened);

// Describes a failed open(), with the remedy if permission was denied. Returns -1.
int secret_file_open_failed(const char *path, int errnum, struct err *err);
