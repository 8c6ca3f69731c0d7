// Keeps root's files out of another user's data directory. Root's default directory is that of the service, so one
// start as root would otherwise leave files that the service cannot open.
#pragma once

#include "base/err.h"

// Call this before anything is written to `data`. As root, it returns -1 if the database belongs to another user. As
// another user, it logs a warning with the remedy if root has left files there.
int data_owner_check(const char *data, struct err *err);
