// Combines the writes of one commit to the write-ahead log (WAL).
//
// SQLite writes each changed page as a frame, with one system call for the frame's header and another for the page.
// This buffer replaces the write method of the WAL file during a commit, and passes on many frames at once:
//
//   header, page, header, page, ..., commit header │ page │ fsync
//   └─────────────── one write ──────────────────┘
//
// The header of the commit frame is never held back. SQLite therefore learns of every failed write before it syncs
// the file or makes the transaction visible, and the file gets the same bytes as without the buffer.
#pragma once

#include <sqlite3.h>

// Runs a COMMIT statement with the buffer, and returns the result of sqlite3_step. The caller resets the statement.
int wal_buffer_commit(sqlite3_stmt *commit);
