// Responds with an uploaded file. See download.h. Everything but `run_step` runs on the connection's worker thread.
#include "http/files/download.h"

#include "base/translatable.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/files/download_reader.h"
#include "http/server_private.h"
#include "http/signin/credentials.h"
#include "store/files/file_volume.h"
#include "store/files/missing_files.h"

#include <errno.h>
#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <utlist.h>

#define DOWNLOAD_THREADS 4

struct downloads {
    const char *directory;
    struct pool *pool; // NULL after downloads_stop
    struct verified_files verified;
    pthread_mutex_t lock; // It guards `counted`.
    struct download *counted;
};

struct download {
    struct job job; // must be the first field
    struct conn_body body;
    struct downloads *all;
    struct conn *conn;
    const char *cache_control;
    struct byte_range range; // the bytes that the head describes
    bool is_partial;

    struct file_reader reader; // It belongs to the pool while body.busy is set.
    enum read_result result;   // of the last step
    struct str unsent;         // the rest of reader.piece

    struct principal principal;
    bool is_by_user;
    uint64_t commits; // proposer_commits when the permission was last checked

    bool is_counted;
    struct download *prev, *next; // in all->counted
};

// --- the shared state -------------------------------------------------------------------------------------

struct downloads *downloads_open(const char *directory, struct err *err) {
    struct downloads *downloads = calloc(1, sizeof *downloads);
    if (downloads == NULL) {
        (void)err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    downloads->directory = directory;
    pthread_mutex_init(&downloads->lock, NULL);
    pthread_mutex_init(&downloads->verified.lock, NULL);
    // A connection has at most one step in the queue, so max_connections bounds it.
    downloads->pool = pool_open("download", DOWNLOAD_THREADS, SIZE_MAX, err);
    if (downloads->pool != NULL) return downloads;
    downloads_close(downloads);
    return NULL;
}

bool downloads_submit(struct downloads *downloads, struct job *job) {
    return downloads->pool != NULL && pool_submit(downloads->pool, job);
}

void downloads_stop(struct downloads *downloads) {
    if (downloads == NULL) return;
    pool_close(downloads->pool);
    downloads->pool = NULL;
}

void downloads_close(struct downloads *downloads) {
    if (downloads == NULL) return;
    pthread_mutex_destroy(&downloads->lock);
    pthread_mutex_destroy(&downloads->verified.lock);
    free(downloads);
}

// Counts a download against the limits. Returns false after it has sent an error response.
static bool admit(struct call *call, struct download *download) {
    struct downloads *all = download->all;
    const struct download *other;
    unsigned total = 0, own = 0;
    char detail[128];
    pthread_mutex_lock(&all->lock);
    DL_FOREACH(all->counted, other) {
        total++;
        own += uuid_equal(&other->principal.id, &download->principal.id);
    }
    download->is_counted = total < DOWNLOADS_MAX && own < USER_DOWNLOADS_MAX;
    if (download->is_counted) DL_APPEND(all->counted, download);
    pthread_mutex_unlock(&all->lock);
    if (download->is_counted) return true;
    bool by_user = own >= USER_DOWNLOADS_MAX;
    (void)snprintf(detail, sizeof detail, "%s can have at most %d downloads at a time; try again later",
                   by_user ? "a user" : "a server", by_user ? USER_DOWNLOADS_MAX : DOWNLOADS_MAX);
    return call_refuse_wait(call, by_user ? PROBLEM_WAIT : PROBLEM_BUSY, detail, 1000);
}

static void download_free(struct download *download) {
    if (download->is_counted) {
        pthread_mutex_lock(&download->all->lock);
        DL_DELETE(download->all->counted, download);
        pthread_mutex_unlock(&download->all->lock);
    }
    buf_free(&download->reader.piece);
    free(download);
}

// --- steps on the pool ------------------------------------------------------------------------------------

static void run_step(struct job *job) {
    struct download *download = (struct download *)job;
    download->result = file_reader_step(&download->reader);
}

// Returns false if the server is stopping.
static bool start_step(struct download *download, void (*done)(struct mail *mail, void *context)) {
    download->job =
        (struct job){.home = download->conn->worker->mailbox, .work = run_step, .mail.deliver = done};
    download->result = READ_FAILED; // A pool that closes returns the step without running it.
    download->reader.errnum = ECANCELED;
    download->body.busy = downloads_submit(download->all, &download->job);
    return download->body.busy;
}

// Reports a step that has failed because of the file or the disk. Returns false if the file was merely deleted.
static bool report_failure(const struct download *download) {
    const struct file_reader *reader = &download->reader;
    struct stored_file file;
    char id[UUID_TEXT_SIZE];
    struct err err;
    if (store_file(worker_store(download->conn->worker), &reader->file.id, &file, NULL) == 0) return false;
    if (download->result == READ_ABSENT || download->result == READ_DAMAGED) {
        (void)missing_files_report(&reader->file.id);
    } else if (download->result == READ_FAILED && reader->errnum != ECANCELED) {
        uuid_format(&reader->file.id, id);
        (void)err_system(&err, reader->errnum, "cannot read the file %s", id);
        log_error(L_MSG("download failed"), L_STR("why", err.text));
    }
    return true;
}

// --- the body ---------------------------------------------------------------------------------------------

static struct download *download_of(struct conn_body *body) {
    return (struct download *)((char *)body - offsetof(struct download, body));
}

// Checks the permission again if the database has changed. As in streams, a database error revokes nothing.
static bool is_still_permitted(struct download *download) {
    struct http_worker *worker = download->conn->worker;
    const struct principal *principal = &download->principal;
    const struct stored_file *file = &download->reader.file;
    uint64_t commits = proposer_commits(worker->proposer);
    struct account account;
    struct stored_file current;
    if (!download->is_by_user || commits == download->commits) return true;
    download->commits = commits;
    if (credentials_check(worker, principal, &account, NULL) == 0) return false;
    return file->role == FILE_AVATAR || store_readable_file(worker_store(worker), &principal->id,
                                                            (principal->limits & PRINCIPAL_NO_DIRECT) != 0,
                                                            &file->id, &current, NULL) != 0;
}

static void on_body_step(struct mail *mail, void *context) {
    (void)context;
    struct download *download = (struct download *)mail;
    struct conn *conn = download->conn;
    download->body.busy = false;
    download->body.blocked = download->result == READ_SOCKET_FULL;
    download->unsent = buf_str(&download->reader.piece);
    if (download->result != READ_OK && download->result != READ_SOCKET_FULL) {
        if (download->result != READ_SOCKET_LOST) (void)report_failure(download);
        conn->doomed = true;
    }
    conn_settle(conn);
}

static void send_more(struct conn_body *body) {
    struct download *download = download_of(body);
    struct conn *conn = download->conn;
    const struct byte_range *rest = &download->reader.range;
    if (connection_send(&conn->transport, &download->unsent) != 0)
        conn->doomed = true;
    else if (download->unsent.len > 0)
        body->blocked = true;
    else if (rest->start == rest->end)
        conn_end_body(conn);
    else if (conn->transport.out.len == 0)
        conn->doomed = !is_still_permitted(download) || !start_step(download, on_body_step);
}

static void release_body(struct conn_body *body) {
    download_free(download_of(body));
}

// --- the head ---------------------------------------------------------------------------------------------

// The contents of a file never change, so a part of its random ID can be its ETag. That part is never 0.
static uint64_t version_of(const struct stored_file *file) {
    uint64_t version = 0;
    for (size_t i = 0; i < sizeof version; i++) version = version << 8 | file->id.bytes[i];
    return version;
}

// Starts worker->header with the headers that a response with status 304 has too.
static void begin_headers(struct call *call, const struct stored_file *file, const char *cache_control) {
    call_fresh(call);
    call_put_clock(call);
    call_put_tag(call, version_of(file));
    if (buf_printf(&call->worker->header,
                   "Cache-Control: %s\r\n"
                   "X-Content-Type-Options: nosniff\r\n"
                   "Content-Security-Policy: sandbox\r\n",
                   cache_control) != 0)
        call->conn->doomed = true;
}

static struct http_reply describe(struct call *call, const struct download *download) {
    const struct file_reader *reader = &download->reader;
    const struct byte_range *range = &download->range;
    struct buf *header = &call->worker->header;
    begin_headers(call, &reader->file, download->cache_control);
    int rc = buf_printf(header, "Accept-Ranges: bytes\r\nHerald-Checksum: %" PRIu32 "\r\n", reader->file.crc);
    // In a sandboxed tab of its own, Chromium cannot play a video. A player in a page ignores the disposition.
    bool is_image = reader->media_type != NULL && str_starts_with(str_of(reader->media_type), "image/");
    rc |= disposition_write(header, is_image, str_of(reader->file.name));
    if (download->is_partial)
        rc |= buf_printf(header, "Content-Range: bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64 "\r\n", range->start,
                         range->end - 1, reader->file.size);
    if (call_header_text(call, "Origin").len > 0)
        rc |= buf_append_text(
            header, "Access-Control-Expose-Headers: Content-Disposition, Content-Range, Herald-Checksum\r\n");
    if (rc != 0) call->conn->doomed = true;
    return (struct http_reply){.status = download->is_partial ? 206 : 200,
                               .type = reader->media_type != NULL ? reader->media_type
                                                                  : "application/octet-stream",
                               .headers = buf_str(header),
                               .length = range->end - range->start};
}

// Sends the head. It frees the download, or hands it to the connection if more steps follow.
static void send_head(struct call *call, struct download *download) {
    struct conn *conn = call->conn;
    struct file_reader *reader = &download->reader;
    struct http_reply reply = describe(call, download);
    if (reader->range.start == reader->range.end) {
        reply.body = buf_str(&reader->piece);
        conn_reply(conn, &reply);
        download_free(download);
        return;
    }
    reader->task = conn->transport.tls != NULL ? READ_INTO_PIECE : READ_TO_SOCKET;
    reader->socket = sock_fd(conn->transport.sock);
    download->body = (struct conn_body){.send_more = send_more, .release = release_body};
    conn_reply_body(conn, &reply, &download->body);
}

static void refuse_missing(struct call *call) {
    call_problem(
        call, PROBLEM_FILE_MISSING,
        TRANSLATABLE(
            "this server's copy of the file is missing or damaged; try again later, or ask an admin"),
        NULL);
}

static void refuse_unreadable(struct call *call, const struct download *download) {
    if (!report_failure(download))
        call_problem(call, PROBLEM_NO_FILE, TRANSLATABLE("the file has just been deleted"), NULL);
    else if (download->result != READ_FAILED)
        refuse_missing(call);
    else if (call->worker->draining)
        call_problem(call, PROBLEM_STOPPING, "use another server, or try again later", NULL);
    else
        call_problem(call, PROBLEM_STORAGE, "the server cannot read the file; try again later", NULL);
}

static void on_first_step(struct mail *mail, void *context) {
    (void)context;
    struct download *download = (struct download *)mail;
    struct conn *conn = download->conn;
    if (download->result == READ_OK) {
        send_head(conn->call, download);
    } else {
        refuse_unreadable(conn->call, download);
        download_free(download);
    }
    conn_settle(conn);
}

// --- the request ------------------------------------------------------------------------------------------

// Returns false after it has sent an error response.
static bool read_range(struct call *call, const struct stored_file *file, struct byte_range *range,
                       bool *is_partial) {
    struct buf *header = &call->worker->header;
    struct str value, condition;
    bool has_range, has_condition;
    char text[128];
    if (!call_header(call, "Range", &has_range, &value) ||
        !call_header(call, "If-Range", &has_condition, &condition))
        return false;
    (void)snprintf(text, sizeof text, "\"%" PRIu64 "\"", version_of(file));
    // RFC 9110 defines ranges only for GET.
    bool applies = has_range && call->request->method == METHOD_GET &&
                   (!has_condition || str_equal_text(condition, text));
    enum range_result result = range_parse(applies ? value : STR(""), file->size, range);
    *is_partial = result == RANGE_PART;
    if (result != RANGE_INVALID) return true;
    call_fresh(call);
    call_put_clock(call);
    if (buf_printf(header, "Content-Range: bytes */%" PRIu64 "\r\n", file->size) != 0)
        call->conn->doomed = true;
    (void)snprintf(text, sizeof text,
                   "the file has %" PRIu64 " bytes; request some of them as bytes=FIRST-LAST", file->size);
    conn_problem(call->conn, PROBLEM_RANGE, text, "Range", buf_str(header));
    return false;
}

// Returns false if the caller must free the download, because the request has been refused.
static bool start(struct call *call, struct download *download) {
    struct file_reader *reader = &download->reader;
    if (!read_range(call, &reader->file, &download->range, &download->is_partial)) return false;
    if (reader->file.size == 0) { // It has no entry on the disk.
        send_head(call, download);
        return true;
    }
    if (file_volume_latest().state == VOLUME_HUNG)
        return call_refuse(call, PROBLEM_BUSY,
                           "the server's folder for files does not respond; try again later", NULL);
    if (missing_files_has(&reader->file.id)) {
        refuse_missing(call);
        return false;
    }
    if (call->request->method == METHOD_GET) reader->range = download->range;
    bool is_small = file_reader_needs_one_step(reader);
    reader->task = is_small ? READ_INTO_PIECE : READ_ONLY_CHECK;
    if (!is_small && !admit(call, download)) return false;
    if (start_step(download, on_first_step)) return true;
    return call_refuse(call, PROBLEM_STOPPING, "use another server, or try again later", NULL);
}

void download_respond(struct call *call, const struct stored_file *file, const char *cache_control) {
    struct downloads *all = call->worker->server->downloads;
    bool is_cached;
    if (!call_not_modified(call, version_of(file), &is_cached)) return;
    if (is_cached) {
        begin_headers(call, file, cache_control);
        conn_reply(call->conn,
                   &(struct http_reply){.status = 304, .headers = buf_str(&call->worker->header)});
        return;
    }
    struct download *download = malloc(sizeof *download);
    if (download == NULL) {
        call_problem(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
        return;
    }
    *download =
        (struct download){.all = all,
                          .conn = call->conn,
                          .cache_control = cache_control,
                          .reader = {.directory = all->directory, .verified = &all->verified, .file = *file},
                          .principal = call->principal,
                          .is_by_user = call->asker == ASKER_ACCOUNT,
                          .commits = call->worker->held_commits};
    // A short-lived access token would otherwise make a long download impossible.
    download->principal.expires_ms = 0;
    if (!start(call, download)) download_free(download);
}
