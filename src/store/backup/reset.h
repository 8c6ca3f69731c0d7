// Sets a stopped server's data aside, and records what a reset or a restore has left in a data directory.
//
//   DATA/resetting     the folder of an unfinished reset; no server starts while it exists
//   DATA/reset-TIME    the folder of a finished reset
//   DATA/earlier-TIME  the folder with the database that a restore has replaced
//   DATA/was_reset     exists from a reset until the next successful start
//   DATA/restored      exists from a restore until the next successful start, and holds the database's epoch
//
// daemon/start_check.h decides from these files whether a server may start.
#pragma once

#include "base/err.h"

#include <stdbool.h>
#include <stdint.h>
#include <sys/stat.h>

#define RESET_UNFINISHED  "resetting"
#define RESET_MARKER      "was_reset"
#define RESTORE_MARKER    "restored"
#define RESET_FOLDER_SIZE 48
#define RESET_PREFIX      "reset-"
#define EARLIER_PREFIX    "earlier-"

// Returns true if `name` is that of a folder into which a reset or a restore has moved a database.
bool data_is_earlier_folder(const char *name);
// Returns true if the folder with such a name was created more than a minute after this Unix time. Names are not exact,
// because each folder needs a second of its own.
bool data_folder_is_later(const char *name, int64_t at_ms);

// Moves the database, the cluster membership and the public messages into a new folder of `directory`, and writes
// that folder's name to `folder`. The name is empty if there was nothing to move, or no directory. Run by root, it gives
// what it creates to the directory's owner. Repeating the call completes a reset that failed or was killed.
// Fails with ERR_BUSY if a server or its etcd is using the directory.
int store_reset(const char *directory, int64_t now_ms, char folder[RESET_FOLDER_SIZE], struct err *err);
// Like store_reset for a restore, which has locked the open directory `fd`. It moves only the database.
int data_set_database_aside(int fd, const char *directory, int64_t now_ms, char folder[RESET_FOLDER_SIZE],
                            struct err *err);
// Returns true if the open directory `fd` has a database, or a write-ahead log that SQLite would apply to one.
bool data_has_database(int fd);
// Removes a working folder with its database, also one that a killed command has left. `path` is relative to `fd`.
void data_remove_scratch(int fd, const char *path);

// A starting server opens and closes its database several times, so DATA/lock does not show that it runs. A server
// therefore holds a shared lock on the directory itself, and a command that needs a stopped server an exclusive lock.
// The lock lasts until `fd` is closed. Both functions fail with ERR_BUSY.
int data_lock_for_server(int fd, const char *directory, struct err *err);
int data_lock_for_command(int fd, const char *directory, struct err *err);

// Returns true if `directory` has an entry with this name.
bool data_has(const char *directory, const char *name);
// Gets the status of the database file, for a command that must not create one. Fails with ERR_ABSENT if there is none.
int data_find_database(const char *directory, struct stat *found, struct err *err);
// Creates RESTORE_MARKER in the open directory `fd`, for the restored database with this epoch.
int data_mark_restored(int fd, const char *directory, uint64_t epoch, struct err *err);
// Returns 1 if a restore has produced the directory's database and no server has used it since, 0 if not, or -1.
// No writer may have the database open.
int data_is_restored(const char *directory, struct err *err);
// Removes both markers.
void data_clear_markers(const char *directory);
