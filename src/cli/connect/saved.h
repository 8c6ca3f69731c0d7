// The passwords that --save has stored. ~/.config/herald/secrets has mode 0600, and a line for each user and address:
//
//   alice@127.0.0.1:3780 mbwk6xkzxqk7h2f4m5ykk7ltza
//   alice@http://127.0.0.1:3781 mbwk6xkzxqk7h2f4m5ykk7ltza
//
// The servers of a list share their accounts, so a password for one of them serves all. These functions use the target's user and
// the route's addresses, and ignore case.
#pragma once

#include "cli/args.h"

// Returns 1 after it has appended the password, 0 if there is none, and -1 with `err`. Both may be NULL.
int saved_find(const struct args *args, struct buf *password, struct err *err);
int saved_load(struct args *args, struct err *err); // Works like saved_find, and sets args->secret.
int saved_keep(const struct args *args, struct str secret,
               struct err *err);                            // Replaces a saved password. Returns 0 or -1.
int saved_forget(const struct args *args, struct err *err); // Returns the number of removed lines, or -1.
void saved_say_refused(const struct args *args);
// Returns the text that follows `herald login` in a hint. Without it, the user would send the password to the default server.
const char *saved_same_server(const struct args *args);
bool saved_is_same_user(struct str one, const char *other);
