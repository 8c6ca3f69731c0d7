// Keeps hashed registration locks in DATA/registrations, so that they survive a restart.
//
// The file is an array of records of one disk sector, each with its own checksum. A lock keeps its slot until it ends,
// and the slot is then overwritten with zeros. A torn write therefore damages only one record, a removal needs no disk
// space, and no trace of the login stays in the file. The file is deleted with its last record.
//
// All functions run on the main thread. A thread of this module writes the changed slots, and retries after a failure.
#pragma once

#include "net/loop.h"
#include "tree/locks.h"

#define LOCK_FILE "registrations"

struct lock_file;

// `mailbox` belongs to `loop`. Returns NULL if memory runs out.
struct lock_file *lock_file_open(const char *directory, struct loop *loop, struct mailbox *mailbox);
// Call this once, before any lock is added. `reload` returns the lock that it created for the record, or NULL to remove
// the record. An unreadable file and damaged records are logged and skipped.
void lock_file_load(struct lock_file *file,
                    struct lock *(*reload)(void *context, const struct login *login,
                                           const struct lock_account *account),
                    void *context);

// Gives the lock a slot. The lock is borrowed until lock_file_remove or lock_file_end.
void lock_file_add(struct lock_file *file, struct lock *lock);
void lock_file_remove(struct lock_file *file, struct lock *lock);
// Starts writing the changed slots, unless a write is running or has just failed. Call this in each turn of the loop.
void lock_file_turn(struct lock_file *file);
// Returns whether a write is running, or will begin in this turn.
bool lock_file_is_busy(const struct lock_file *file);
// Returns whether the lock's record is known to be on the disk.
bool lock_file_holds(const struct lock_file *file, const struct lock *lock);

// Waits for the running write, and starts no other. The mailbox must be drained between this and lock_file_close.
void lock_file_end(struct lock_file *file);
void lock_file_close(struct lock_file *file); // accepts NULL
