// Creates backups and sends them to clients. Only a few run at a time, each on its own thread, so that they
// block neither the storage thread nor a worker.
//
//   backups_begin ──► new thread: store_backup_open ──► call_again ──► worker: conn_reply_body ──► backups_end
//
// The snapshot of the database has a name in the data directory only while it is being written. If the server is
// killed during that time, the next start deletes the file. Uploaded files are sent from where they lie, and none is
// unlinked meanwhile. The threads for downloads (files/download.h) read each piece of the response.
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "http/proto/conn.h"
#include "net/pool.h"
#include "store/backup/backup.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#define BACKUPS_MOST 2 // maximum number of concurrent backups

struct call;

struct backup {
    struct conn_body body; // must be the first field
    struct conn *conn;
    struct backup_stream *stream; // It is NULL after a failure, which `err` describes.
    struct store_backup made;
    struct err err;

    // Private to backups.c.
    struct backups *all;
    struct call *call;
    bool papers, files, threaded;
    atomic_bool taken;
    pthread_t thread;
    // `stream`, `err`, `piece` and `more` belong to the job while body.busy is set.
    struct job job;
    struct buf piece;
    int more;          // the last result of backup_stream_read
    struct str unsent; // the rest of `piece`
};

// The state of scheduled backups. Times are wall clock times.
struct backup_status {
    char directory[4096];
    int64_t last_ms; // 0 if there is no backup yet
    int64_t next_ms; // 0 while a backup waits for the first account
    uint64_t every_ms, failures;
};
// Returns false if scheduled backups are off. Any thread may call it.
typedef bool backup_status_reader(void *context, struct backup_status *status);

struct backups {
    backup_status_reader *read_status; // NULL without a schedule
    void *status_context;
    const char *directory;
    atomic_bool stop;
    struct backup each[BACKUPS_MOST];
};

// `directory` is the data directory, and must outlive `backups`.
void backups_init(struct backups *backups, const char *directory);

// Starts a backup, and calls call_again(call) when it is complete. `papers` includes the TLS key and
// certificate, and `files` the uploaded files.
// Returns NULL and sets `err` on failure, with ERR_BUSY if BACKUPS_MOST are in progress. Any
// worker thread may call it.
struct backup *backups_begin(struct backups *backups, struct call *call, bool papers, bool files,
                             struct err *err);
// Releases a completed backup. Call it on the worker thread that started the backup.
void backups_end(struct backup *backup);

// Logs a warning if a backup lacks files.
void backups_warn_of_missing(const struct backup_summary *files);

// These two describe the scheduled backups, and write nothing while those are off.
struct json_writer;
void backups_put_status(const struct backups *backups, struct json_writer *json); // the field `backup`
int backups_write_metrics(const struct backups *backups, struct buf *out); // Returns -1 when out of memory.

// Aborts the running backups and refuses new backups. Any thread may call it.
void backups_stop(struct backups *backups);
// Waits for the backup threads. Call it after the worker threads have ended. Accepts a zeroed struct.
void backups_fini(struct backups *backups);
