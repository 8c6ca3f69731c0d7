// Keeps root's files out of another user's data directory. Root's default directory is that of the service, so one
// start as root would otherwise leave files that the service cannot open.
#pragma once

#include "base/err.h"

// Call this before anything is written to `data`. As root, it returns -1 if the database belongs to another user. As
// another user, it returns -1 if permissions keep it from using or creating the directory, and logs a warning if root has
// left files there. Each text has the remedy.
int data_owner_check(const char *data, struct err *err);
