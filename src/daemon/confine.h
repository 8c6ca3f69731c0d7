// Gives up the rights that heraldd never uses, so that a compromised server can do less to its host. Wraps libseccomp.
// docs/decisions/0027-confinement.md has the reasons.
#pragma once

#include "daemon/config.h"

// Confines the process unless `confine` is off, and logs what is in force. A step that the kernel refuses is left
// out. Call this before the first thread starts, because only later threads and child processes inherit the result.
void confine_process(const struct config *config);
