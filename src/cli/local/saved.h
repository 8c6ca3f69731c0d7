// Secrets that were kept with --save: ~/.config/herald/secrets, mode 0600, a line each:
//
//   alice@127.0.0.1:3780 mbwk6xkzxqk7h2f4m5ykk7ltza
//
// A list of servers is one tree: what was saved for one of them is good for all.
#pragma once

#include "cli/args.h"

// For the user of the arguments at its servers. A server without a port has port 3780; names are compared without case.
int saved_find(struct args *args, struct err *err); // 1: args->secret is set; 0: none; -1: error
int saved_keep(const struct args *args, struct str secret,
               struct err *err);                            // in place of what was there; 0 or -1
int saved_forget(const struct args *args, struct err *err); // how many lines; -1: error
