// The passwords that --save has stored. ~/.config/herald/secrets has mode 0600, and a line for each user and address:
//
//   alice@127.0.0.1:3780 mbwk6xkzxqk7h2f4m5ykk7ltza
//   alice@http://127.0.0.1:3781 mbwk6xkzxqk7h2f4m5ykk7ltza
//
// The servers of a list share their accounts, so a password for one of them serves all. These functions use args->user, and
// the addresses in args->servers and args->api_urls. A stream address without a port has port 3780, and case is ignored.
#pragma once

#include "cli/args.h"

// Returns 1 after it has appended the password, 0 if there is none, and -1 with `err`. Both may be NULL.
int saved_find(const struct args *args, struct buf *password, struct err *err);
bool saved_has_user(const struct args *args);       // Returns true if the user has a password at any address.
int saved_load(struct args *args, struct err *err); // Works like saved_find, and sets args->secret.
int saved_keep(const struct args *args, struct str secret,
               struct err *err);                            // Replaces a saved password. Returns 0 or -1.
int saved_forget(const struct args *args, struct err *err); // Returns the number of removed lines, or -1.
void saved_say_refused(const struct args *args);
