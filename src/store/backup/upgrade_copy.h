// The copy of the database from before its last migration, with which an admin can return to the earlier release.
//
//   DATA/state.db ──copy its pages, sync──► DATA/before-upgrade.db.new ──rename──► DATA/before-upgrade.db
//
// The migration begins only afterwards, and is one transaction. old_copies.h deletes the copy. Opening a writer takes no
// copy, because restores, merges and snapshots migrate databases that are copies themselves.
#pragma once

#include "base/err.h"

#define UPGRADE_COPY "before-upgrade.db"

// Copies the database if it has an older schema, and replaces the copy of an earlier upgrade. Call it before the first
// writer is opened. Returns 0, or -1 with the database unchanged. ERR_LIMIT means that disk space is short.
int upgrade_copy_make(const char *directory, struct err *err);

// Changes no data, and also works while a server runs. Fails with ERR_LIMIT if upgrade_copy_make would lack space, with
// ERR_VERSION if a newer Herald has written the database, and with another code if the database cannot be read.
int upgrade_copy_check(const char *directory, struct err *err);
