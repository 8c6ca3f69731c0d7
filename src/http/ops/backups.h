// Backups that are being made and sent: few at a time, each made on a thread of its own, so that neither the storage nor a
// worker waits for it.
//
//   backups_begin ──► a thread: store_backup_make ──► call_again ──► the worker: conn_reply_file ──► backups_end
//
// The file has a name in the data directory only while it is made. What a server that was killed has left of it goes at the
// next start.
#pragma once

#include "base/buf.h"
#include "base/err.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

// --- a file on its way to a client, a piece a turn, so that others on the loop have theirs -----------------

#define BODY_FILE_PIECE (64u * 1024)

struct body_file {
    int fd;
    uint64_t at, size;
    void (*done)(struct body_file *file); // all was sent, or nobody takes it any more
};

// Appends the next piece. -1: it cannot be read, or memory is out.
int body_file_next(struct body_file *file, struct buf *out);

// --- backups ----------------------------------------------------------------------------------------------

#define BACKUPS_MOST 2 // at a time

struct call;

struct backup {
    struct body_file file; // what is sent; first
    uint64_t clock;        // the event clock of what it holds
    int rc;                // of making it; `err`
    struct err err;

    // backups.c's.
    struct backups *all;
    struct call *call;
    bool papers, threaded;
    atomic_bool taken;
    pthread_t thread;
};

struct backups {
    char *directory;
    atomic_bool stop;
    struct backup each[BACKUPS_MOST];
};

int backups_init(struct backups *backups, const char *directory, struct err *err);

// Makes one, then call_again. NULL: `err`; ERR_BUSY: there are enough. Any worker's thread.
struct backup *backups_begin(struct backups *backups, struct call *call, bool papers, struct err *err);
void backups_end(struct backup *backup); // once it was made, and is no longer needed. On its worker's thread

// Those that are being made end soon, and no more are begun. Any thread.
void backups_stop(struct backups *backups);
void backups_fini(
    struct backups *backups); // when the workers' threads have ended; waits for these. Zeroed is fine
