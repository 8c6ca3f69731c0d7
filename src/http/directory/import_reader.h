// Reads the file of POST /v1/import on the import thread, so that no file delays an event loop or a password check.
//
//   worker: import_reader_fetch ──► import thread: one batch of records ──► worker: import_reader_take, for each
//
// Imports take turns after each batch. Only the first batch, which opens the file, can take long.
#pragma once

#include "http/directory/import_update.h"

#define IMPORT_BATCH_RECORDS 256u
#define IMPORT_WORKBOOKS_MAX                                                                                 \
    8u // at a time, because the budget for request bodies does not count their unpacked text

struct import_thread;
struct import_thread *import_thread_open(const char *directory, struct err *err);
// Returns the waiting requests to their workers. Call it after the worker threads have ended. Both accept NULL.
void import_thread_stop(struct import_thread *thread);
void import_thread_close(struct import_thread *thread);

// Zero it first. The worker must not touch it between import_reader_fetch and the next run of the request's step.
struct import_reader {
    struct job job;
    // The caller sets these before the first fetch.
    struct list_source source;
    uint64_t after; // Records up to this offset are skipped.
    bool scanning;  // Read the whole file into `scan` before the first record.
    // The caller may read these.
    struct list list; // It is ahead of the records that were taken.
    struct import_scan scan;
    struct err open_error; // the error of list_open
    uint64_t line, offset; // the position of the last record that was taken
    // These are private.
    struct call *call;
    struct import_thread *thread;
    bool opened, is_workbook;
    size_t taken, count;
    struct import_item {
        enum list_result result;
        struct list_record record;
        struct err err;
        uint64_t line, offset;
    } items[IMPORT_BATCH_RECORDS];
};

bool import_reader_is_empty(const struct import_reader *reader);
// Suspends the request until the next batch is read, which may be empty, or sends an error response.
void import_reader_fetch(struct import_reader *reader, struct call *call);
// Works like list_next. The reader must not be empty.
enum list_result import_reader_take(struct import_reader *reader, struct list_record *record,
                                    struct err *err);
void import_reader_fini(struct import_reader *reader);
