// The table of mail routes, and the admins' routes for the queue's status, unsent invitations and a test e-mail.
#include "http/mail/mail_routes.h"

#include "base/clock.h"
#include "http/call_answer.h"
#include "http/call_audit.h"
#include "http/call_read.h"
#include "http/cursor.h"
#include "http/fields.h"
#include "http/mail/compose.h"
#include "http/mail/invitations.h"
#include "http/server_private.h"
#include "notify/missed.h"
#include "store/messages/missed_mail.h"
#include "wire/json_writer.h"
#include "wire/mime.h"

#include <stdio.h>

#define QUEUE_FULL_WAIT_MS 10000

bool mail_permit_sending(struct call *call) {
    struct mailer *mailer = call->worker->server->mailer;
    if (!mailer_is_enabled(mailer))
        return call_refuse(call, PROBLEM_MAIL_OFF,
                           "an admin must first set the server options smtp and mail_from", NULL);
    if (mailer_has_room(mailer)) return true;
    return call_refuse_wait(call, PROBLEM_BUSY,
                            "9000 e-mails are already waiting to be sent; try again later",
                            QUEUE_FULL_WAIT_MS);
}

static void put_missed(struct json_writer *json, const struct http_worker *worker,
                       const struct missed_site *site) {
    const struct missed_obstacle *obstacle = missed_find_obstacle(worker->server->missed);
    char trouble[256] =
        "the links in these e-mails name the HTTP listener; set the option address to the public URL";
    if (obstacle != NULL)
        (void)snprintf(trouble, sizeof trouble, "%s; %s", obstacle->cause, obstacle->remedy);
    json_begin_object(json, "missed");
    json_put_int(json, "limit", (int64_t)site->limit);
    json_put_int(json, "sent", (int64_t)site->sent);
    json_put_int(json, "dropped", (int64_t)site->dropped);
    if (obstacle != NULL || worker->settings.address[0] == '\0') json_put_text(json, "trouble", trouble);
    json_end_object(json);
}

static void mail_get(struct call *call) {
    struct mailer_status status;
    struct missed_site site;
    struct err err;
    if (store_missed_site(worker_store(call->worker), clock_wall_ms(), &site, &err) != 0) {
        call_broken(call, &err);
        return;
    }
    mailer_status(call->worker->server->mailer, &status);
    struct json_writer json = call_begin_json(call);
    json_put_bool(&json, "enabled", status.enabled);
    if (status.enabled) json_put_text(&json, "server", status.server);
    if (status.enabled) json_put_text(&json, "from", status.from);
    json_put_int(&json, "queued", status.queued);
    json_put_int(&json, "sent", (int64_t)status.sent);
    json_put_int(&json, "failed", (int64_t)status.failed);
    const char *trouble = status.trouble[0] != '\0' ? status.trouble : status.deferral;
    if (trouble[0] != '\0') json_put_text(&json, "trouble", trouble);
    if (status.last_failure.at_ms != 0) {
        json_begin_object(&json, "last_failure");
        json_put_time(&json, "at", status.last_failure.at_ms);
        json_put_text(&json, "to", status.last_failure.to);
        json_put_text(&json, "error", status.last_failure.error);
        json_end_object(&json);
    }
    if (site.limit > 0) put_missed(&json, call->worker, &site);
    call->secret = true;
    call_send_json(call, 200, &json);
}

static void put_unsent(const struct unsent_invitation *unsent, void *context) {
    struct json_writer *json = context;
    json_begin_object(json, NULL);
    json_put_uuid(json, "uuid", &unsent->account->uuid);
    json_put_text(json, "login", unsent->account->login);
    json_put_text(json, "email", unsent->account->email);
    json_put_time(json, "requested_at", unsent->requested_ms);
    json_put_text(json, "state", unsent->error != NULL ? "failed" : "waiting");
    if (unsent->error != NULL) json_put_text(json, "error", unsent->error);
    json_end_object(json);
}

static void mail_list_unsent(struct call *call) {
    struct http_worker *worker = call->worker;
    struct buf next = {0};
    struct str after;
    struct err err;
    uint64_t cursor = 0;
    unsigned limit;
    bool resumes;
    if (!call_limit(call, &limit) || !call_parameter(call, "after", &resumes, &after)) return;
    if (resumes && !cursor_parse(after, &cursor)) {
        call_problem(call, PROBLEM_PARAMETER, "after must be the \"next\" value of the previous page",
                     "after");
        return;
    }
    struct json_writer json = call_begin_json(call);
    json_begin_array(&json, "invitations");
    int more = invitations_list(worker->server->invitations, worker_store(worker), &cursor, limit, put_unsent,
                                &json, &err);
    if (more < 0) {
        call_broken(call, &err);
        return;
    }
    json_end_array(&json);
    if (more && cursor_write(&next, cursor) != 0) call->conn->doomed = true;
    json_put_raw(&json, "next", more ? buf_str(&next) : STR("null"));
    buf_free(&next);
    call->secret = true;
    call_send_json(call, 200, &json);
}

// --- the test e-mail --------------------------------------------------------------------------------------

static void forget_email(void *email) {
    outgoing_email_free(email);
}

static void on_attempted(struct mail *mail, void *context) {
    struct outgoing_email *email = (struct outgoing_email *)mail;
    struct call *call = email->context;
    (void)context;
    call->kept = email;
    call->forget = forget_email;
    steps_resume(call);
}

// Waits for the mail thread, which returns the e-mail in call->kept.
static enum step_result step_send_test(struct call *call) {
    struct field to = {.name = "to", .required = true};
    struct account recipient = {0};
    if (call->kept != NULL) return STEP_DONE;
    if (!fields_read(call, &to, 1) || !mail_permit_sending(call)) return STEP_OVER;
    struct str address = value_text(to.value);
    if (!str_copy(address, recipient.email, sizeof recipient.email) ||
        strlen(recipient.email) != address.len || !mime_address_is_safe(recipient.email))
        return step_refuse(call, PROBLEM_FIELD, MAIL_ADDRESS_UNSAFE, "to");
    struct outgoing_email *email = email_compose(call->worker, EMAIL_TEST, &recipient, "");
    if (email != NULL) {
        email->home = call->worker->mailbox;
        email->done.deliver = on_attempted;
        email->context = call;
    }
    if (email == NULL || !mailer_submit(call->worker->server->mailer, email))
        return step_refuse(call, PROBLEM_BUSY, "the e-mail could not be queued; try again later", NULL);
    call_audit(call, AUDIT_mail_queued,
               (struct audit){.details = {L_STR("kind", "test"), L_STR("to", recipient.email)}});
    return STEP_WAITING;
}

// A failure is not a 5xx status, which would make clients and proxies retry at another node and hide the error.
static void mail_test_result(struct call *call) {
    const struct outgoing_email *email = call->kept;
    if (email->error[0] != '\0') {
        call_problem(call, PROBLEM_MAIL_FAILED, email->error, NULL);
        return;
    }
    call_fresh(call);
    call_reply(call, 204, NULL);
}

static const struct step test_steps[] = {
    STEPS_AUTHORIZE,
    STEP(step_send_test),
    STEP(step_look),
};

// --- the section ------------------------------------------------------------------------------------------

static const struct route routes[] = {
    {METHOD_POST, "/v1/resets", WHO_ANYONE, TAKES_JSON, JSON_MAX, .handle = resets_create,
     .steps = reset_steps, .operation = "requestReset", .tag = "sessions",
     .summary = "Request a password reset e-mail",
     .about = "The response is the same whether or not an e-mail is sent. The link goes only to a verified "
              "address, never to an admin, and at most once in five minutes. It expires after one hour.",
     .body = "ResetRequest", .gives = "202,400,401,403,422,503"},
    {METHOD_POST, "/v1/identities/{uuid}/invitations", WHO_ADMIN, TAKES_NOTHING, JSON_MAX,
     .prepare = invitations_create, .steps = mailed_link_steps, .operation = "inviteUser", .tag = "sessions",
     .summary = "Mail a link to set a password",
     .about = "The link works once, expires after 7 days, and verifies the address when it is used.",
     .query = "unsent", .gives = "202 QueuedEmail,204,404,409"},
    {METHOD_POST, "/v1/identities/{uuid}/verifications", WHO_OWNER, TAKES_NOTHING, JSON_MAX,
     .prepare = verifications_create, .steps = mailed_link_steps, .guests = true,
     .operation = "requestVerification", .tag = "sessions", .summary = "Mail a link to verify the address",
     .about = "The link expires after 24 hours. A user's request counts against `registers_per_minute`.",
     .gives = "202 QueuedEmail,404,409"},
    {METHOD_POST, "/v1/verifications", WHO_ACCOUNT, TAKES_JSON, JSON_MAX, .prepare = verifications_confirm,
     .steps = confirmation_steps, .guests = true, .operation = "confirmVerification", .tag = "sessions",
     .summary = "Verify your e-mail address",
     .about = "Only the user for whom the link was created can use it.", .body = "Verification",
     .gives = "200 Identity,409,422"},
    {METHOD_GET, "/v1/mail", WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .handle = mail_get, .operation = "getMail",
     .tag = "server", .summary = "Get the state of outgoing mail",
     .about = "Each node has its own queue. The counts start when the server starts.",
     .gives = "200 MailStatus"},
    {METHOD_GET, "/v1/mail/invitations", WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .handle = mail_list_unsent,
     .query = "limit after", .operation = "listUnsentInvitations", .tag = "server",
     .summary = "List waiting and failed invitations",
     .about =
         "Each node lists the invitations that were requested from it. A page can be short or empty although "
         "more pages follow.",
     .gives = "200 UnsentInvitations"},
    {METHOD_POST, "/v1/mail/test", WHO_ADMIN, TAKES_JSON, JSON_MAX, .handle = mail_test_result,
     .steps = test_steps, .operation = "sendTestMail", .tag = "server", .summary = "Send a test e-mail",
     .about =
         "Tries once and waits for the result, which can take a minute. The problem `mail_failed` has the "
         "mail server's error in `detail`.",
     .body = "TestEmail", .gives = "204,409,422"},
};

static const struct openapi_parameter parameters[] = {
    {"unsent", "query", "{type: boolean, default: false}",
     "Send nothing and respond with 204 if the user has a password, or a valid link from an admin, mailed or "
     "not."},
    {NULL, NULL, NULL, NULL},
};

static const char *const schemas[] = {
    "    ResetRequest:",
    "      type: object",
    "      additionalProperties: false",
    "      required: [login]",
    "      properties:",
    "        login: {type: string, description: A login or a verified e-mail address.}",
    "    QueuedEmail:",
    "      type: object",
    "      required: [to, until]",
    "      properties:",
    "        to: {type: string}",
    "        until: {$ref: '#/components/schemas/Time'}",
    "    Verification:",
    "      type: object",
    "      additionalProperties: false",
    "      required: [link]",
    "      properties:",
    "        link: {type: string, description: \"The part of the link after `#verify=`.\"}",
    "    TestEmail:",
    "      type: object",
    "      additionalProperties: false",
    "      required: [to]",
    "      properties:",
    "        to: {type: string}",
    "    UnsentInvitations:",
    "      type: object",
    "      required: [invitations, next]",
    "      properties:",
    "        invitations:",
    "          type: array",
    "          items:",
    "            type: object",
    "            required: [uuid, login, email, requested_at, state]",
    "            properties:",
    "              uuid: {$ref: '#/components/schemas/Uuid'}",
    "              login: {type: string}",
    "              email: {type: string, description: The user's current address.}",
    "              requested_at: {$ref: '#/components/schemas/Time'}",
    "              state: {enum: [waiting, failed]}",
    "              error: {type: string, description: Why the invitation failed.}",
    "        next: {type: [string, 'null'], description: Pass this as `after` to get the next page.}",
    "    MailStatus:",
    "      type: object",
    "      required: [enabled, queued, sent, failed]",
    "      properties:",
    "        enabled: {type: boolean}",
    "        server: {type: string, description: The option `smtp`.}",
    "        from: {type: string, description: The option `mail_from`.}",
    "        queued: {type: integer, format: int32}",
    "        sent: {type: integer, format: int64}",
    "        failed: {type: integer, format: int64, description: E-mails that were rejected or given up.}",
    "        trouble: {type: string, description: Why e-mails are waiting.}",
    "        missed:",
    "          description: E-mails about missed messages in the last 24 hours, while they are turned on.",
    "          type: object",
    "          required: [limit, sent, dropped]",
    "          properties:",
    "            limit: {type: integer, format: int32, description: The setting `herald.mail.missed`.}",
    "            sent: {type: integer, format: int32}",
    "            dropped: {type: integer, format: int32}",
    "            trouble: {type: string, description: Why the setting does not work on this node.}",
    "        last_failure:",
    "          type: object",
    "          required: [at, to, error]",
    "          properties:",
    "            at: {$ref: '#/components/schemas/Time'}",
    "            to: {type: string}",
    "            error: {type: string}",
    NULL,
};

static const struct openapi_example examples[] = {
    {"ResetRequest", NULL, "{login: alice}"},
    {"QueuedEmail", NULL, "{to: alice@example.org, until: '2026-02-07T09:30:00.000Z'}"},
    {"Verification", NULL, "{link: herald_5f1c}"},
    {"TestEmail", NULL, "{to: alice@example.org}"},
    {"UnsentInvitations", NULL,
     "{invitations: [{uuid: 0194d2a6-7c3e-7b1a-9f52-3c8e5d1b6a40, login: alice, email: alice@example.org, "
     "requested_at: '2026-01-31T09:30:00.000Z', state: waiting}], next: null}"},
    {"MailStatus", NULL,
     "{enabled: true, server: 'smtps://herald@mail.example.org', from: herald@example.org, queued: 0, sent: "
     "12, "
     "failed: 0}"},
    {0},
};

const struct api_section mail_api = {.routes = routes,
                                     .count = sizeof routes / sizeof routes[0],
                                     .parameters = parameters,
                                     .schemas = schemas,
                                     .examples = examples};
