// The routes that publish, edit and delete messages. They describe the request as a protocol message, pass it to
// publish() (stream/publish.h), and respond once the result is reported.
#include "http/handlers.h"

#include "base/translatable.h"
#include "http/call_answer.h"
#include "http/call_audit.h"
#include "http/call_read.h"
#include "http/directory/edit.h"
#include "http/messaging/history.h"
#include "http/signin/credentials.h"
#include "http/signin/local_token.h"
#include "store/signin/apps.h"
#include "stream/publish.h"
#include "wire/value.h"

#include <inttypes.h>
#include <stdlib.h>

#define TRIES_MAX 1000u // iterations of the event loop in which a ring buffer may be busy

// The state of a request, in call->kept.
struct publication {
    struct publisher publisher; // This must be the first field.
    struct call *call;
    struct buf target; // the decoded `to`, `with` or origin
    struct account author;
    bool on_behalf; // An admin token publishes as `author`.
    bool reported;
    struct publish_result result; // Its strings are replaced by the next two fields.
    struct buf reason, origin;
};

static void publication_free(void *kept) {
    struct publication *publication = kept;
    publisher_fini(&publication->publisher);
    buf_free(&publication->target);
    buf_free(&publication->reason);
    buf_free(&publication->origin);
    free(publication);
}

// --- responses ---------------------------------------------------------------------------------------------

static int write_accepted(struct buf *body, const struct publication *publication) {
    const struct publish_result *result = &publication->result;
    int rc = buf_append_text(body, "{\"authenticated_user\":");
    rc |= value_write_text(body, str_of(publication->author.login));
    if (publication->origin.len == 0) return rc | buf_append_text(body, ",\"stored\":false}");
    if (result->id != 0) rc |= buf_printf(body, ",\"id\":%" PRIu64, result->id);
    rc |= buf_append_text(body, ",\"name\":[");
    rc |= value_write_text(body, buf_str(&publication->origin));
    return rc | buf_printf(body, ",%" PRIu64 "]}", result->name.last);
}

static void respond_done(const struct publication *publication) {
    const struct publish_result *result = &publication->result;
    struct call *call = publication->call;
    struct audit what = {
        .details = {L_STRN("origin", buf_str(&publication->origin)), L_UINT("number", result->name.last)}};
    if (result->command == COMMAND_ACTIVITY_DELETE && call_is_admins(call) && !result->audited)
        call_audit(call, AUDIT_message_deleted, what);
    if (publication->on_behalf && !result->repeated) {
        what.login = str_of(publication->author.login);
        what.uuid = &publication->author.uuid;
        call_audit(call, AUDIT_message_on_behalf, what);
    }
    call_fresh(call);
    if (call->route->method != METHOD_POST) {
        call_reply(call, 204, NULL);
        return;
    }
    if (write_accepted(&call->worker->body, publication) != 0 ||
        (result->repeated && buf_append_text(&call->worker->header, "Idempotency-Replayed: true\r\n") != 0))
        call->conn->doomed = true;
    call_json(call, 202);
}

static void respond(const struct publication *publication) {
    static const struct {
        enum problem problem;
        const char *field, *detail; // A NULL detail stands for the result's reason.
    } problems[] = {
        [PUBLISH_INVALID] = {PROBLEM_JSON, NULL, NULL},
        [PUBLISH_TOO_LONG] = {PROBLEM_TOO_LARGE, NULL,
                              TRANSLATABLE(
                                  "the message and its envelope exceed max_message; send a shorter message")},
        [PUBLISH_REVOKED] = {PROBLEM_CREDENTIALS_WRONG, "Authorization",
                             TRANSLATABLE(
                                 "the account was changed during the request; send its new credentials")},
        [PUBLISH_NO_MEMORY] = {PROBLEM_BUSY, NULL, NULL},
        // Clients retry after 503, which would publish a message without a key twice.
        [PUBLISH_IN_DOUBT] = {PROBLEM_IN_DOUBT, NULL, NULL},
        [PUBLISH_NO_GROUP] = {PROBLEM_NO_GROUP, "to", NULL},
        [PUBLISH_NO_USER] = {PROBLEM_NO_IDENTITY, "with", NULL},
        [PUBLISH_NO_SPEAKER] = {PROBLEM_NO_SPEAKER, NULL, NULL},
        [PUBLISH_BLOCKED] = {PROBLEM_BLOCKED, NULL, NULL},
        [PUBLISH_STREAM_OFF] = {PROBLEM_NO_SPEAKER, NULL, NULL},
        [PUBLISH_NO_MESSAGE] = {PROBLEM_NO_ACTIVITY, NULL, NULL},
        [PUBLISH_MISADDRESSED] = {PROBLEM_FIELD, "to", NULL},
        [PUBLISH_FORBIDDEN] = {PROBLEM_FORBIDDEN, "Authorization", NULL},
        [PUBLISH_NO_DIRECT] = {PROBLEM_FORBIDDEN, "Authorization", NULL},
        [PUBLISH_OTHER_ROOM] = {PROBLEM_FORBIDDEN, "Authorization", NULL},
        [PUBLISH_OTHER_MESSAGE] = {PROBLEM_FORBIDDEN, "Authorization", NULL},
        [PUBLISH_LIMITED_FILES] = {PROBLEM_FORBIDDEN, "files", NULL},
        [PUBLISH_KEY_REUSED] = {PROBLEM_KEY_REUSED, "Idempotency-Key", NULL},
        [PUBLISH_TOO_MANY_ROOMS] = {PROBLEM_FULL, "with", NULL},
        [PUBLISH_OVER_QUOTA] = {PROBLEM_STORAGE_FULL, NULL, NULL},
        [PUBLISH_TOO_LARGE] = {PROBLEM_TOO_LARGE, NULL, NULL},
        [PUBLISH_BAD_FILES] = {PROBLEM_FIELD, "files", NULL},
        [PUBLISH_TOO_MANY_FILES] = {PROBLEM_FULL, "files", NULL},
        [PUBLISH_NO_THREAD] = {PROBLEM_NO_ACTIVITY, "thread", NULL},
        [PUBLISH_BAD_IN_ROOM] = {PROBLEM_FIELD, "in_room", NULL},
        [PUBLISH_BAD_THREAD] = {PROBLEM_FIELD, "thread", NULL},
        [PUBLISH_UNAVAILABLE] = {PROBLEM_STORAGE, NULL, NULL},
        [PUBLISH_UNKNOWN] = {PROBLEM_UNKNOWN, NULL, NULL},
    };
    enum publish_status status = publication->result.status;
    if (status == PUBLISH_DONE)
        respond_done(publication);
    else
        call_problem(publication->call, problems[status].problem,
                     problems[status].detail != NULL ? problems[status].detail : publication->result.reason,
                     problems[status].field);
}

static void on_report(struct publisher *publisher, const struct publish_result *result) {
    struct publication *publication = (struct publication *)publisher;
    const char *reason = result->reason != NULL ? result->reason : "";
    publication->reported = true;
    publication->result = *result;
    if (buf_append_str(&publication->origin, result->name.id) == 0 &&
        buf_append(&publication->reason, reason, strlen(reason) + 1) == 0) {
        publication->result.reason = publication->reason.data;
    } else {
        publication->result.reason = publish_reason(PUBLISH_NO_MEMORY);
        publication->call->conn->doomed = true;
    }
}

static void on_resume(struct publisher *publisher) {
    struct publication *publication = (struct publication *)publisher;
    struct conn *conn = publication->call->conn;
    respond(publication);
    conn_settle(conn);
}

static void on_batch_complete(struct mail *mail, void *context) {
    struct call *call = (struct call *)mail;
    (void)context;
    stream_save(call->worker->stream, call->worker->index);
    on_resume(call->kept);
}

// A message is written to the ring buffer's file before its response is sent. The first request in an iteration of
// the event loop does that at once. The others wait in the mailbox, so that their messages share one write.
static void save_and_respond(struct publication *publication) {
    struct call *call = publication->call;
    struct http_worker *worker = call->worker;
    if (worker->has_published && !worker->draining) {
        call->mail.deliver = on_batch_complete;
        call_again(call);
        return;
    }
    worker->has_published = true;
    stream_save(worker->stream, worker->index);
    respond(publication);
}

// --- requests ----------------------------------------------------------------------------------------------

// Creates the request's state, or reuses it if the request runs again. Returns NULL after it has responded.
static struct publication *publication_of(struct call *call) {
    static const struct publisher_ops ops = {.report = on_report, .resume = on_resume};
    if (call->kept != NULL) return call->kept;
    struct publication *publication = malloc(sizeof *publication);
    if (publication == NULL) {
        call_problem(call, PROBLEM_BUSY, publish_reason(PUBLISH_NO_MEMORY), NULL);
        return NULL;
    }
    *publication = (struct publication){.publisher.ops = &ops, .call = call};
    if (call->asker == ASKER_ACCOUNT) publication->author = call->account;
    call->kept = publication;
    call->forget = publication_free;
    return publication;
}

static void retry(struct call *call, uint64_t wait_ms) {
    if (wait_ms > 1)
        call_problem_wait(call, PROBLEM_WAIT, PUBLISH_LIMIT_EXCEEDED, wait_ms);
    else if (call->tries++ < TRIES_MAX && !call->worker->draining)
        call_again(call);
    else
        call_problem(call, PROBLEM_BUSY,
                     TRANSLATABLE("the server is busy and did not publish the message; try again"), NULL);
}

static void submit(struct publication *publication, struct message *request) {
    struct call *call = publication->call;
    const struct account *author = &publication->author;
    struct sender sender = {.publisher = &publication->publisher,
                            .account = author->uuid,
                            .credential = call->asker == ASKER_ACCOUNT ? author->credential_version : 0,
                            .as_of = call->principal.as_of,
                            .user = str_of(uuid_is_nil(&author->uuid) ? LOGIN_ANONYMOUS : author->login),
                            .admin = call_is_admins(call),
                            .guest = author->guest,
                            .local = call_is_local(call),
                            .from = &call->conn->from,
                            .token_label = call->label,
                            .no_direct =
                                publication->on_behalf || (call->principal.limits & PRINCIPAL_NO_DIRECT) != 0,
                            .rooms = call->rooms.applies ? &call->rooms : NULL,
                            .paid_us = &call->conn->paid_us};
    struct str activity = {0};
    uint64_t wait_ms = 0;
    if (call->asker == ASKER_ADMIN) sender.token = call->principal.id;
    if (call->route->takes == TAKES_ACTIVITY)
        activity = call->request->body.len > 0 ? call->request->body : STR("");
    if (stream_publish(call->worker->stream, call->worker->index, &sender, request, activity, &wait_ms) !=
        PUBLISH_TAKEN)
        retry(call, wait_ms);
    else if (publication->reported)
        save_and_respond(publication);
}

// Reads the parameter `as`, with which a backend publishes on behalf of a user. Returns false after it has responded.
static bool take_author(struct publication *publication) {
    struct call *call = publication->call;
    struct store *store = NULL;
    struct str name;
    struct login login;
    struct uuid uuid;
    struct err err;
    int found = 0;
    if (!call_parameter(call, "as", &publication->on_behalf, &name)) return false;
    if (!publication->on_behalf && call->asker == ASKER_ACCOUNT) return true;
    if (publication->on_behalf && call->asker == ASKER_ADMIN) store = worker_store(call->worker);
    if (store != NULL && uuid_parse(name, &uuid))
        found = store_find_uuid(store, &uuid, &publication->author, NULL, &err);
    if (store != NULL && found == 0 && login_parse(name, &login, NULL) == 0)
        found = store_find(store, login.fold, &publication->author, NULL, &err);
    if (found == 1) found = store_token_acts_for(store, &call->principal.id, &publication->author, &err);
    if (found < 0) return call_fail(call, &err);
    if (found == 0 && !publication->on_behalf)
        return call_refuse(call, PROBLEM_FORBIDDEN,
                           "send an account's login and password (Basic), or name the author with `as`",
                           "Authorization");
    if (found == 0)
        return call_refuse(
            call, PROBLEM_FORBIDDEN,
            "`as` needs an admin token that was created with --act-for GROUP, and an enabled user of that "
            "group who is not an admin",
            "as");
    return true;
}

// Reads the parameter `files` into `ids`. Returns false after it has responded.
static bool take_files(struct call *call, struct uuid ids[MESSAGE_FILES_MAX], struct message *request) {
    struct str list;
    bool found;
    if (!call_parameter(call, "files", &found, &list)) return false;
    request->files = ids;
    for (size_t at = 0; list.len > 0 && at <= list.len;) {
        const char *comma = memchr(list.ptr + at, ',', list.len - at);
        size_t end = comma != NULL ? (size_t)(comma - list.ptr) : list.len;
        if (request->file_count == MESSAGE_FILES_MAX)
            return call_refuse(call, PROBLEM_FULL, publish_reason(PUBLISH_TOO_MANY_FILES), "files");
        if (!uuid_parse((struct str){list.ptr + at, end - at}, &ids[request->file_count++]))
            return call_refuse(call, PROBLEM_PARAMETER,
                               "files must be the IDs of uploaded files, separated by commas", "files");
        at = end + 1;
    }
    if (request->file_count == 0 || request->command == COMMAND_ROOM_MESSAGE) return true;
    return call_refuse(call, PROBLEM_FIELD, publish_reason(PUBLISH_BAD_FILES), "files");
}

void activities_post(struct call *call) {
    struct uuid files[MESSAGE_FILES_MAX];
    struct publication *publication = publication_of(call);
    struct message request = {.command = COMMAND_ACTIVITY_MESSAGE};
    if (publication == NULL || !take_author(publication) ||
        !activities_room(call, &publication->target, &request.to, &request.with) ||
        !history_read_reply(call, &request.thread, &request.in_room) || !edit_key(call, &request.key))
        return;
    if (request.to.ptr != NULL || request.with.ptr != NULL) request.command = COMMAND_ROOM_MESSAGE;
    if (request.thread != 0 && request.command != COMMAND_ROOM_MESSAGE)
        call_problem(call, PROBLEM_FIELD, HISTORY_THREAD_NEEDS_ROOM, "thread");
    else if (take_files(call, files, &request))
        submit(publication, &request);
}

// Edits or deletes the message that the path names.
static void change_message(struct call *call, enum command command) {
    struct publication *publication = publication_of(call);
    struct message request = {.command = command};
    if (publication == NULL) return;
    buf_truncate(&publication->target, 0);
    if (http_decode(call->conn->params[0], &publication->target, NULL) != 0 ||
        !text_parse_u64(call->conn->params[1], &request.name.last)) {
        call_problem(call, PROBLEM_NO_ACTIVITY, publish_reason(PUBLISH_NO_MESSAGE), NULL);
        return;
    }
    request.name.id = buf_str(&publication->target);
    submit(publication, &request);
}

void activities_edit(struct call *call) {
    change_message(call, COMMAND_ACTIVITY_EDIT);
}

void activities_delete(struct call *call) {
    change_message(call, COMMAND_ACTIVITY_DELETE);
}
