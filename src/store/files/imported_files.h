// Removes the files of an import that was not committed (store/messages/history_import.h).
//
// Other files that the database does not name stay for 30 days (unnamed_files.h). An import therefore lists its IDs in
// DATA/imported_files before it writes the first file.
#pragma once

#include "store/store.h"

#define IMPORTED_FILES_RECORD "imported_files"

// Makes the list durable. `ids` is an array of struct uuid. Returns 0 or -1.
int imported_files_record(struct store *writer, struct str ids, struct err *err);
// Removes the listed files that the database lacks, and then the list. After a failure it logs a warning, and keeps the
// list for the next call. Call it outside a transaction. Opening a writer calls it too.
void imported_files_settle(struct store *writer);
