// Writes the history of another chat into the database of a stopped single server, in one transaction.
//
//   open ──► apply ... ──► record the files' IDs ──► apply ... ──► commit ──► close
//
// Without the commit, the database stays unchanged, also after a crash. imported_files.h then removes the files.
// Between open and commit, the lookups of store.h and rooms.h see the changes that have been applied.
#pragma once

#include "store/messages/rooms.h"

struct history_import {
    struct store *store;
    int directory;     // Its lock keeps a server from starting.
    int64_t now_us;    // the time at which the import began
    uint64_t revision; // the database's revision before the import
    uint64_t last_id;  // of the latest imported message
};

// Locks the directory and begins the transaction. Call history_import_close whatever the result. Returns 0 or -1.
//   ERR_ABSENT   the directory has no database
//   ERR_BUSY     a server is running
//   ERR_INVALID  the directory belongs to a cluster node
//   ERR_EXISTS   the database has had an import
int history_import_open(struct history_import *import, const char *directory, int64_t now_us,
                        struct err *err);
// Commits the transaction, and records that the database has had its import. Returns 0 or -1.
int history_import_commit(struct history_import *import, struct err *err);
// Rolls back unless the import is committed, and then removes the files that it has written.
void history_import_close(struct history_import *import);

// Returns 1 if the database has had an import, 0 if not, or -1. Sets *id to the highest ID at its end, or to 0. That ID comes
// from the time of the import, so two databases with the same ID share all rows up to it.
int store_import_end(struct store *store, uint64_t *id, struct err *err);

// Applies a change under the newest rules, and sets its time. FAILED means that the import must end.
enum outcome history_import_apply(struct history_import *import, struct change *change, struct answer *answer,
                                  struct err *err);
// Applies an IMPORT whose .room, .author, .sent_us and value are set. The calls must come in the order of .sent_us. The
// message gets the first free ID from that time on, and the name of an ordinary message with this ID. It counts as
// older than every membership that the import creates, so it is not unread in those rooms.
enum outcome history_import_message(struct history_import *import, struct change *change,
                                    struct answer *answer, struct err *err);

#define IMPORTED_NAME_MAX 300 // bytes
// Stores the name of an author without an account, as the title of that author's direct conversations. A purge of all of
// the author's messages, which an erasure includes, deletes the name. Returns 0 or -1.
int history_import_name_author(struct history_import *import, const struct uuid *author, struct str name,
                               struct err *err);
// Returns 1 after it has copied that name, 0 if there is none, or -1.
int store_imported_author(struct store *store, const struct uuid *author, char name[IMPORTED_NAME_MAX + 1],
                          struct err *err);

// Marks a direct conversation as read up to the message `id`, for `account`, which may be disabled. The marker stops before
// an unread message that was not imported. Returns 0 or -1.
int history_import_mark_read(struct history_import *import, const struct uuid *account,
                             const struct uuid *peer, uint64_t id, struct err *err);
