// Moves the room messages of an earlier release from their ring buffer file into the database.
//
//   DATA/rooms ──rooms_import_prepare──► DATA/rooms.import ──IMPORT changes──► database; the file is removed
//        └──── of another generation, or not fully readable ──► DATA/rooms.rejected
//
// An import is idempotent, because a message keeps its name. An interrupted import therefore starts over, and
// every node of a cluster imports its own file. A node waits until it may write.
#pragma once

#include "cluster/log/propose.h"

// Renames the file if it belongs to the database in `directory`. Call it before a proposer or a cluster node
// opens the database, because either may start a new generation. Returns -1 if the directory is in use or
// cannot be changed.
int rooms_import_prepare(const char *directory, struct err *err);

struct rooms_import;
// Starts a thread that imports the file and retries after failures. Sets *import to NULL if there is no file.
// With `waits`, it returns only after the first attempt has ended. Returns -1 if the thread cannot start.
int rooms_import_open(struct rooms_import **import, const char *directory, struct proposer *proposer,
                      bool waits, struct err *err);
// Shut down in this order: rooms_import_stop, proposer_close, rooms_import_close. Both accept NULL.
void rooms_import_stop(struct rooms_import *import);
void rooms_import_close(struct rooms_import *import);
