// The default server and user, which `herald login --save` writes to ~/.config/herald/login. The password is in another file
// (saved.h). Only `user` and `servers` are required:
//
//   user alice
//   servers 127.0.0.1:3780,http://127.0.0.1:3781
//   directory /srv/herald
//   ca /etc/ssl/company.pem         or: key SHA256:...
//   encryption tls                  or: plaintext
#pragma once

#include "cli/connect/target.h"

// Each function returns -1 and sets `err` on failure, or 0.

// Leaves login->user NULL if no login is saved. The strings point into `text`, which the caller frees in any case.
int saved_login_read(struct saved_login *login, struct buf *text, struct err *err);
// Makes the server and the user of this command the default.
int saved_login_write(const struct args *args, struct err *err);
// Removes the saved login if it has this command's user and one of its servers. Sets *removed.
int saved_login_remove(const struct args *args, bool *removed, struct err *err);
