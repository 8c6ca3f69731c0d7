// Reads import files on their own thread. See import_reader.h.
#include "http/directory/import_reader.h"

#include "base/clock.h"
#include "http/call_answer.h"
#include "http/server_private.h"

#include <assert.h>
#include <stdatomic.h>
#include <stdlib.h>

#define BATCH_MS    20u
#define BATCH_BYTES (256u * 1024)

struct import_thread {
    struct pool *pool;
    const char *directory;
    atomic_uint workbooks; // the readers with `is_workbook`
    struct parser *parser; // Only the thread uses this and `store`.
    struct store *store;   // It is open only during a list_open that looks up an account.
};

struct import_thread *import_thread_open(const char *directory, struct err *err) {
    struct import_thread *thread = calloc(1, sizeof *thread);
    if (thread != NULL) thread->parser = parser_open(WORKER_INPUT, WORKER_DEPTH);
    if (thread == NULL || thread->parser == NULL) {
        err_set(err, ERR_MEMORY, "out of memory");
    } else {
        thread->directory = directory;
        thread->pool = pool_open("import", 1, SIZE_MAX, err); // A connection has at most one job.
        if (thread->pool != NULL) return thread;
    }
    import_thread_close(thread);
    return NULL;
}

void import_thread_stop(struct import_thread *thread) {
    if (thread == NULL) return;
    pool_close(thread->pool);
    thread->pool = NULL;
}

void import_thread_close(struct import_thread *thread) {
    if (thread != NULL) parser_close(thread->parser);
    free(thread);
}

// --- on the import thread -----------------------------------------------------------------------------------

// The callback of struct list_accounts, which helps to choose the login column.
static int has_account(void *context, struct str text) {
    struct import_thread *thread = context;
    struct account account;
    struct login login;
    struct err err;
    if (login_parse(text, &login, &err) != 0) return 0;
    if (thread->store == NULL) thread->store = store_open_reader(thread->directory, &err);
    return thread->store != NULL ? store_find(thread->store, login.fold, &account, NULL, &err) : -1;
}

static int open_list(struct import_reader *reader) {
    struct import_thread *thread = reader->thread;
    if (reader->after == 0) reader->source.accounts = (struct list_accounts){has_account, thread};
    reader->opened = true;
    int rc = list_open(&reader->list, &reader->source, thread->parser, &reader->open_error);
    store_close(thread->store);
    thread->store = NULL;
    return rc;
}

static void read_batch(struct job *job) {
    struct import_reader *reader = (struct import_reader *)job;
    if (!reader->opened && open_list(reader) != 0) return;
    uint64_t until_ms = clock_monotonic_ms() + BATCH_MS;
    size_t bytes = 0;
    bool ended;
    do {
        struct import_item *item = &reader->items[reader->count];
        item->result = list_next(&reader->list, &item->record, &item->err);
        item->line = reader->list.line;
        item->offset = reader->list.offset;
        ended = item->result == LIST_END || item->result == LIST_FAILED;
        if (reader->scanning) {
            import_scan_add(&reader->scan, item->result, &item->record);
        } else if (ended || item->offset > reader->after) {
            bytes += item->record.body.cap + item->record.groups.cap;
            reader->count++;
        }
    } while (!ended && reader->count < IMPORT_BATCH_RECORDS && bytes < BATCH_BYTES &&
             clock_monotonic_ms() < until_ms);
    if (!ended || !reader->scanning) return;
    reader->scan.logins = reader->list.seen;
    reader->list.seen = (struct seen){0};
    list_close(&reader->list); // The next batch starts again at the top of the file.
    reader->scanning = reader->opened = false;
}

// --- on the request's worker --------------------------------------------------------------------------------

static void on_read(struct mail *mail, void *context) {
    (void)context;
    steps_resume(((struct import_reader *)mail)->call);
}

bool import_reader_is_empty(const struct import_reader *reader) {
    return reader->taken == reader->count;
}

// Returns false if too many workbooks are being read.
static bool admit(struct import_reader *reader, struct call *call) {
    reader->call = call;
    reader->thread = call->worker->server->imports;
    reader->is_workbook = decode_is_zip(reader->source.text);
    return !reader->is_workbook || atomic_fetch_add(&reader->thread->workbooks, 1) < IMPORT_WORKBOOKS_MAX;
}

void import_reader_fetch(struct import_reader *reader, struct call *call) {
    reader->taken = reader->count = 0;
    reader->job = (struct job){.home = call->worker->mailbox, .work = read_batch, .mail.deliver = on_read};
    if ((reader->call == NULL && !admit(reader, call)) || !pool_submit(reader->thread->pool, &reader->job))
        call_problem(call, PROBLEM_BUSY, "too many imports are in progress; try again when one has finished",
                     NULL);
}

enum list_result import_reader_take(struct import_reader *reader, struct list_record *record,
                                    struct err *err) {
    assert(!import_reader_is_empty(reader));
    struct import_item *item = &reader->items[reader->taken++];
    list_record_fini(record);
    *record = item->record;
    item->record = (struct list_record){0};
    *err = item->err;
    reader->line = item->line;
    reader->offset = item->offset;
    return item->result;
}

void import_reader_fini(struct import_reader *reader) {
    if (reader->is_workbook) atomic_fetch_sub(&reader->thread->workbooks, 1);
    if (reader->opened) list_close(&reader->list);
    import_scan_fini(&reader->scan);
    for (size_t i = 0; i < IMPORT_BATCH_RECORDS; i++) list_record_fini(&reader->items[i].record);
}
