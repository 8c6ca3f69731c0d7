// Reads what a backup holds about one user. It works on the bytes of the backup, and writes no file.
//
// The data covers the account, the user's own messages and files, and both sides of the user's direct conversations. It
// has no secrets, no room messages of other users, and nothing that is deleted or only awaits its removal.
#pragma once

#include "base/err.h"
#include "base/text.h"

struct user_data_ops {
    // Takes one record, a JSON object whose first field is `type`. The records of one type are adjacent, the "account"
    // comes first, and the records of type "message" are ordered by room and time. Returns 0, or -1 with `err`.
    int (*record)(void *context, struct str json, struct err *err);
    // Takes the contents for the preceding record of type "file". The pointer is NULL if the backup lacks them.
    int (*contents)(void *context, struct str bytes, struct err *err);
    // Takes the logins of the form LOGIN.formerN, if an import took the user's login from other accounts.
    void (*predecessors)(void *context, struct str logins);
};

// `backup` is a whole backup whose checksum was verified, and `user` is a login or a UUID. A deleted account has data as
// long as it has messages. Returns 0, or -1:
//   ERR_ABSENT   the backup has nothing about the user
//   ERR_VERSION  the backup is older than the previous release, or newer than this program
int user_data_read(struct str backup, const char *user, const struct user_data_ops *ops, void *context,
                   struct err *err);
