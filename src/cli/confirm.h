// The question that a command asks on a terminal before it erases a message history or files, before a restore replaces
// a database, and before `admin link` creates or promotes a further admin. Other commands must not ask, because an admin
// may start an existing script from a terminal.
#pragma once

#include "cli/args.h"

// Returns true if confirm would ask: standard input and standard error are terminals, and --yes is absent.
bool confirm_asks(const struct args *args);
// Prints what the command is about to do and asks whether to continue. Returns true at once with --yes, and
// otherwise refuses if it cannot ask. Any answer but "y" or "yes" is a refusal, and so is a signal on the descriptor
// `signals`, which may be -1. After false, the command must change nothing and exit with EXIT_REFUSED.
bool confirm(const struct args *args, int signals, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
