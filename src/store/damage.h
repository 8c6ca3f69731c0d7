// Records that SQLite has reported corruption in a database, and lets a single server write in spite of it.
//
// A report from any connection of this process marks the writer that has the same directory. The mark lasts until
// the writer is closed or a snapshot replaces the database.
#pragma once

#include <stdbool.h>

struct err;
struct store;

#define STORE_DAMAGED "the database is damaged" // Every report of corruption starts with these words.
// A restore would take the whole cluster back, so a node advises it only if it knows that no other node has a copy.
#define STORE_DAMAGED_ON_NODE                                                                                \
    STORE_DAMAGED ": check the disk; a running node fetches an intact copy if another node has one"

bool store_reports_damage(const struct err *err);

// Returns true if the database of this connection is marked as damaged. Any thread may call it.
bool store_is_damaged(const struct store *store);

// Checks the small tables without which a server cannot start. It takes no longer in a large database.
int store_check_essentials(struct store *writer, struct err *err);

// These two keep the mark of a single server across a restart. The first creates DATA/damaged if the database is marked.
// If that file exists, the second checks the whole database, and either marks the open writer or removes the file.
void store_record_damage(const struct store *store);
void store_recall_damage(const char *directory);

// A clean-up removes old rows that no request needs. If a clean-up made the writer's last transaction fail and the
// database is damaged, this function suspends that clean-up for a minute of elapsed time and returns true. The caller
// can then roll back and repeat the transaction. A savepoint would not do, because SQLite refuses all further writes in
// a transaction that has met corruption. A cluster node must never call this function, because it would diverge.
bool store_suspend_failed_cleanup(struct store *writer);
void store_resume_cleanups(struct store *writer);
