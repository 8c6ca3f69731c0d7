// Creates backups for GET /v1/backup. See backups.h.
#include "http/ops/backups.h"
#include "http/api_section.h"

#include "http/call_answer.h"
#include "http/call_audit.h"
#include "http/call_read.h"
#include "http/files/download.h"
#include "http/handlers.h"
#include "http/server_private.h"
#include "http/signin/credentials.h"
#include "net/thread.h"
#include "store/files/file_unlink.h"
#include "wire/json_writer.h"

#include <stddef.h>
#include <stdio.h>
#include <unistd.h>

#define PATH_MOST 4200

static void path_of(const struct backups *backups, size_t which, char path[PATH_MOST]) {
    (void)snprintf(path, PATH_MOST, "%s/backup.%zu", backups->directory, which);
}

void backups_init(struct backups *backups, const char *directory) {
    char path[PATH_MOST];
    *backups = (struct backups){.directory = directory};
    for (size_t i = 0; i < BACKUPS_MOST; i++) {
        backups->each[i].all = backups;
        path_of(backups, i, path);
        (void)unlink(path);
    }
}

static void *make(void *context) {
    struct backup *backup = context;
    struct backups *all = backup->all;
    char path[PATH_MOST];
    path_of(all, (size_t)(backup - all->each), path);
    const struct backup_request request = {.directory = all->directory,
                                           .path = path,
                                           .files = backup->files,
                                           .papers = backup->papers,
                                           .stop = &all->stop};
    if (backup->files) file_unlink_hold();
    backup->stream = store_backup_open(&request, &backup->made, &backup->err);
    call_again(backup->call);
    return NULL;
}

struct backup *backups_begin(struct backups *backups, struct call *call, bool papers, bool files,
                             struct err *err) {
    struct backup *backup = NULL;
    for (size_t i = 0; i < BACKUPS_MOST && !backup; i++)
        if (!atomic_exchange(&backups->each[i].taken, true)) backup = &backups->each[i];
    if (!backup) {
        (void)err_set(err, ERR_BUSY, "%d backups are already being created or downloaded; try again later",
                      BACKUPS_MOST);
        return NULL;
    }
    backup->more = 1;
    backup->unsent = (struct str){0};
    backup->call = call;
    backup->papers = papers;
    backup->files = files;
    backup->err = (struct err){0};
    int errnum = thread_start(&backup->thread, "backup copy", make, backup);
    if (errnum == 0) {
        backup->threaded = true;
        return backup;
    }
    (void)err_system(err, errnum, "cannot create a backup");
    atomic_store(&backup->taken, false);
    return NULL;
}

static void join(struct backup *backup) {
    if (backup->threaded) (void)pthread_join(backup->thread, NULL);
    backup->threaded = false;
}

void backups_end(struct backup *backup) {
    join(backup); // Does not block: the backup thread is about to exit.
    backup_stream_close(backup->stream);
    backup->stream = NULL;
    buf_free(&backup->piece);
    if (backup->files) file_unlink_release();
    atomic_store(&backup->taken, false);
}

void backups_warn_of_missing(const struct backup_summary *files) {
    if (files->missing == 0) return;
    log_warn(L_MSG("the backup lacks files that are missing or damaged on this server"),
             L_UINT("files", files->missing),
             L_STR("cure", "keep your earlier backups, and see herald status for how to repair the files"));
}

void backups_stop(struct backups *backups) {
    atomic_store(&backups->stop, true);
}

void backups_fini(struct backups *backups) {
    backups_stop(backups);
    for (size_t i = 0; i < BACKUPS_MOST; i++) join(&backups->each[i]);
}

// --- the state of scheduled backups -------------------------------------------------------------------------

static bool read_status(const struct backups *backups, struct backup_status *status) {
    return backups->read_status && backups->read_status(backups->status_context, status);
}

void backups_put_status(const struct backups *backups, struct json_writer *json) {
    struct backup_status status;
    if (!read_status(backups, &status)) return;
    json_begin_object(json, "backup");
    json_put_text(json, "directory", status.directory);
    if (status.last_ms != 0)
        json_put_time(json, "last", status.last_ms);
    else
        json_put_text(json, "last", NULL);
    if (status.next_ms != 0)
        json_put_time(json, "next", status.next_ms);
    else
        json_put_text(json, "next", NULL);
    json_end_object(json);
}

static int write_metric(struct buf *out, const char *name, const char *type, const char *help,
                        uint64_t value) {
    return buf_printf(out, "# HELP %s %s.\n# TYPE %s %s\n%s %llu\n", name, help, name, type, name,
                      (unsigned long long)value);
}

int backups_write_metrics(const struct backups *backups, struct buf *out) {
    struct backup_status status;
    if (!read_status(backups, &status)) return 0;
    return write_metric(out, "herald_backup_last_time_seconds", "gauge",
                        "Time of the last scheduled backup in seconds since the Unix epoch, or 0",
                        (uint64_t)status.last_ms / 1000) |
           write_metric(out, "herald_backup_interval_seconds", "gauge", "The option backup_every",
                        status.every_ms / 1000) |
           write_metric(out, "herald_backup_failures_total", "counter", "Scheduled backups that failed",
                        status.failures);
}

// --- the route --------------------------------------------------------------------------------------------

static void release(struct conn_body *body) {
    backups_end((struct backup *)body);
}

static struct backup *backup_of(void *job) {
    return (struct backup *)((char *)job - offsetof(struct backup, job));
}

static void read_piece(struct job *job) {
    struct backup *backup = backup_of(job);
    buf_truncate(&backup->piece, 0);
    do backup->more = backup_stream_read(backup->stream, &backup->piece, &backup->err);
    while (backup->more == 1 && backup->piece.len < BACKUP_BLOCK);
    if (backup->more < 0) log_error(L_MSG("backup failed"), L_STR("why", backup->err.text));
}

static void on_piece(struct mail *mail, void *context) {
    (void)context;
    struct backup *backup = backup_of(mail);
    backup->body.busy = false;
    backup->unsent = buf_str(&backup->piece);
    if (backup->more < 0) backup->conn->doomed = true;
    conn_settle(backup->conn);
}

// Returns false if the server is stopping.
static bool start_piece(struct backup *backup) {
    struct http_worker *worker = backup->conn->worker;
    backup->job = (struct job){.home = worker->mailbox, .work = read_piece, .mail.deliver = on_piece};
    backup->more = -1; // A pool that closes returns the job without running it.
    backup->body.busy = downloads_submit(worker->server->downloads, &backup->job);
    return backup->body.busy;
}

static void send_more(struct conn_body *body) {
    struct backup *backup = (struct backup *)body;
    struct conn *conn = backup->conn;
    if (connection_send(&conn->transport, &backup->unsent) != 0) {
        conn->doomed = true;
    } else if (backup->unsent.len > 0) {
        body->blocked = true;
    } else if (backup->more == 0) {
        backups_warn_of_missing(&backup_stream_contents(backup->stream)->files);
        conn_end_body(conn);
        conn_finish(conn);
    } else if (conn->transport.out.len == 0) {
        conn->doomed = !start_piece(backup);
    }
}

// Sets *papers if `with=key` requests the TLS key and certificate. Returns false after it has sent an error
// response.
static bool wants_papers(struct call *call, bool *papers) {
    struct str with;
    if (!call_parameter(call, "with", papers, &with)) return false;
    if (!*papers || str_equal_text(with, "key")) return true;
    return call_refuse(call, PROBLEM_PARAMETER, "the only valid value is key", "with");
}

static bool wants_files(struct call *call, bool *files) {
    struct str value;
    bool found;
    *files = true;
    return call_parameter(call, "files", &found, &value) && (!found || call_switch(call, "files", files));
}

// The user whom `for_user` names. A deleted account has only a UUID, and an unknown login has none.
struct exported_user {
    struct account account;
    bool has_uuid;
};

// Returns false after it has sent an error response.
static bool read_exported_user(struct call *call, struct exported_user *user) {
    struct account account;
    struct login login = {0};
    struct str text;
    struct err err;
    bool given;
    *user = (struct exported_user){0};
    if (!call_parameter(call, "for_user", &given, &text)) return false;
    if (!given) return true;
    user->has_uuid = uuid_parse(text, &user->account.uuid);
    if (!user->has_uuid && login_parse(text, &login, NULL) != 0)
        return call_refuse(call, PROBLEM_PARAMETER, "the user must be a login or a UUID", "for_user");
    (void)str_copy(str_of(login.name), user->account.login, sizeof user->account.login);
    struct store *store = worker_store(call->worker);
    int found = user->has_uuid ? store_find_uuid(store, &user->account.uuid, &account, NULL, &err)
                               : store_find(store, login.fold, &account, NULL, &err);
    if (found == 1) *user = (struct exported_user){account, true};
    if (found < 0) return call_fail(call, &err);
    return true;
}

static void begin(struct call *call) {
    struct exported_user user;
    bool papers, files;
    struct err err;
    if (!wants_papers(call, &papers) || !wants_files(call, &files) || !read_exported_user(call, &user))
        return;
    if (call->worker->draining) {
        call_problem(call, PROBLEM_STOPPING, "use another server, or try again later", NULL);
        return;
    }
    call->backup = backups_begin(&call->worker->server->backups, call, papers, files, &err);
    if (!call->backup) call_problem(call, PROBLEM_BUSY, err.text, NULL);
}

static void refuse(struct call *call, const struct err *err) {
    if (call->worker->draining) {
        call_problem(call, PROBLEM_STOPPING, "use another server, or try again later", NULL);
    } else if (err->code == ERR_ABSENT) {
        call_problem(call, PROBLEM_PARAMETER, err->text, "with");
    } else {
        log_error(L_MSG("backup failed"), L_STR("why", err->text));
        call_problem(call, PROBLEM_STORAGE, err->text, NULL);
    }
}

static void give(struct call *call, const struct exported_user *user) {
    struct backup *backup = call->backup;
    struct buf *header = &call->worker->header;
    call_audit(call, AUDIT_backup_made,
               (struct audit){.login = str_of(user->account.login[0] ? user->account.login : NULL),
                              .uuid = user->has_uuid ? &user->account.uuid : NULL,
                              .details = {L_UINT("bytes", backup->made.bytes),
                                          L_STR("key", backup->papers ? "yes" : "no")}});
    call->saw = true;
    call->seen = backup->made.clock;
    call_fresh(call);
    call_put_clock(call);
    if (buf_append_text(header, "Cache-Control: no-store\r\n") != 0) call->conn->doomed = true;
    const struct http_reply reply = {.status = 200,
                                     .type = "application/vnd.sqlite3",
                                     .headers = buf_str(header),
                                     .length = backup->made.bytes,
                                     .close = true};
    if (call->conn->http.request.method == METHOD_HEAD) {
        backups_end(backup);
        conn_reply(call->conn, &reply);
        return;
    }
    backup->conn = call->conn;
    backup->body =
        (struct conn_body){.send_more = send_more, .release = release, .stall_ms = BACKUP_STALL_MS};
    conn_reply_body(call->conn, &reply, &backup->body);
}

void backup_get(struct call *call) {
    struct backup *backup = call->backup;
    struct exported_user user;
    if (!backup) {
        begin(call);
    } else if (backup->stream == NULL) {
        struct err err = backup->err;
        backups_end(backup);
        refuse(call, &err);
    } else if (!credentials_hold(call) || !read_exported_user(call, &user)) {
        backups_end(backup); // The credentials may have been revoked during the backup.
    } else {
        give(call, &user);
    }
}

static const struct route routes[] = {
    {METHOD_GET, "/v1/backup", WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .handle = backup_get,
     .scopes = TOKEN_SCOPE_BACKUP, .query = "with files for_user", .operation = "getBackup", .tag = "backup",
     .summary = "Download a backup",
     .about = "Returns a consistent snapshot of the database, including password hashes, TOTP seeds and room "
              "messages, followed by the uploaded files. `herald restore` creates a data directory from the "
              "file. The response starts only "
              "when the snapshot is complete, which can take some time.",
     .gives = "200 Backup"},
};

static const struct openapi_parameter parameters[] = {
    {"with", "query", "{enum: [key]}",
     "`key` includes the TLS key and certificate that the server generated."},
    {"files", "query", "{type: boolean, default: true}", "`false` leaves out the uploaded files."},
    {"for_user", "query", "{type: string}",
     "The login or UUID of the user whose data the client will extract. The audit log names this user. The "
     "backup is still complete."},
    {NULL, NULL, NULL, NULL},
};

const struct api_section backup_api = {routes, sizeof routes / sizeof *routes, parameters, NULL, NULL};
