// What can this server be asked? Is it alive, and can it be given work?
#include "http/handlers.h"

#include "base/text.h"
#include "cluster/log/propose_health.h"
#include "cluster/members/member.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/ops/problem_checks.h"
#include "http/ops/site_name.h"
#include "http/server.h"
#include "http/server_private.h"
#include "net/tls_certificate.h"
#include "serve/conn_limits.h"
#include "store/files/avatars.h"
#include "upstream/options.h"
#include "wire/value.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define DETAIL_SIZE (ROSTER_TROUBLE + 64)

void openapi_get(struct call *call) {
    struct buf *document = &call->worker->document;
    call_fresh(call);
    if (document->len == 0 && http_server_openapi(document) != 0) buf_free(document);
    if (document->len == 0 || buf_append_str(&call->worker->body, buf_str(document)) != 0)
        call->conn->doomed = true;
    call_reply(call, 200, "application/yaml");
}

// What a page shows before anybody has signed in. In the words of the options.
void about_get(struct call *call) {
    struct http_worker *worker = call->worker;
    const struct http_settings *settings = &worker->settings;
    struct buf *body = &worker->body;
    struct store_meta meta;
    struct avatar logo;
    struct err err;
    char site_name[SITE_NAME_MAX + 1], key[TLS_FINGERPRINT_SIZE];
    int has_admin = store_has_admin(worker_store(worker), &err);
    int has_logo = store_avatar(worker_store(worker), LOGO_OWNER, &logo, &err);
    if (has_admin < 0 || has_logo < 0 || store_meta(worker_store(worker), &meta, &err) != 0) {
        call_broken(call, &err);
        return;
    }
    call_fresh(call);
    int rc = buf_append_text(&worker->header, "Cache-Control: no-store\r\n");
    if (worker->server->member != NULL) rc |= buf_append_text(&worker->header, "Herald-Cluster: true\r\n");
    rc |= buf_append_text(body, "{\"name\":");
    rc |= value_write_text(body, str_of(settings->name));
    if (site_name_read(worker_store(worker), site_name))
        rc |= buf_append_text(body, ",\"site_name\":") | value_write_text(body, str_of(site_name));
    if (has_logo) rc |= buf_printf(body, ",\"logo\":%" PRIu64, logo.version);
    if (settings->is_private) rc |= buf_append_text(body, ",\"private\":true");
    if (mailer_is_enabled(worker->server->mailer)) rc |= buf_append_text(body, ",\"mail\":true");
    if (upstream_options()->issuer[0])
        rc |= buf_append_text(body, ",\"provider\":") |
              value_write_text(body, str_of(upstream_options()->name)) |
              buf_append_text(body, ",\"provider_issuer\":") |
              value_write_text(body, str_of(upstream_options()->issuer));
    if (!proposer_public_stream(worker->proposer)) rc |= buf_append_text(body, ",\"public_stream\":false");
    if (settings->address[0])
        rc |= buf_append_text(body, ",\"address\":") | value_write_text(body, str_of(settings->address));
    rc |= buf_printf(body,
                     ",\"version\":\"" HERALD_VERSION "\",\"registration\":\"%s\",\"anonymous\":\"%s\","
                     "\"max_message\":%zu,\"has_admin\":%s",
                     settings->registration == REGISTRATION_OPEN ? "open" : "admin",
                     settings->anonymous ? "accept" : "refuse", settings->max_message,
                     has_admin ? "true" : "false");
    rc |= buf_printf(body, ",\"stream_port\":%u,\"stream_tls\":%s", (unsigned)stream_port(worker->stream),
                     settings->tls != NULL ? "true" : "false");
    if (settings->tls_self_signed && tls_context_fingerprint(settings->tls, key) == 0)
        rc |= buf_printf(body, ",\"stream_key\":\"%s\"", key);
    rc |= buf_printf(body, ",\"self_service\":\"%s\",\"web\":\"%s\",\"password_min\":%u",
                     settings->self_service == SELF_SERVICE_ALL ? "all" : "password",
                     settings->web == WEB_YES ? "yes" : "no", settings->password_min);
    if (settings->metrics == DIRECTORY_PUBLIC)
        rc |= buf_printf(body, ",\"accounts\":%" PRIu64 ",\"connections\":%u", meta.accounts,
                         conn_limits_now(worker->server->on.visitors));
    if ((rc | buf_append_text(body, "}")) != 0) call->conn->doomed = true;
    call_json(call, 200);
}

static void answer_health(struct call *call, const char *word, const char *trouble) {
    struct buf *body = &call->worker->body;
    call_fresh(call);
    if ((buf_append_text(&call->worker->header, "Cache-Control: no-store\r\n") |
         buf_printf(body, "{\"status\":\"%s\"", word) |
         (trouble[0] ? buf_append_text(body, ",\"trouble\":") | value_write_text(body, str_of(trouble)) : 0) |
         buf_append_text(body, "}")) != 0)
        call->conn->doomed = true;
    call_json(call, 200);
}

static enum problem tell(char detail[DETAIL_SIZE], enum problem problem, const char *what, const char *more) {
    (void)snprintf(detail, DETAIL_SIZE, "%s%s", what, more);
    return problem;
}

void health_live(struct call *call) {
    if (problem_list_has(LISTED_WORKER))
        call_problem(call, PROBLEM_BUSY, problem_list_summary(LISTED_WORKER), NULL);
    else
        answer_health(call, "live", "");
}

// Returns why the server is not ready, with the text for the client in `detail` or the database's error in `err`.
// Returns PROBLEM_COUNT if it is ready. Load balancers act on this, so it does not wait for the periodic checks.
static enum problem find_obstacle(struct http_worker *worker, char detail[DETAIL_SIZE], struct err *err) {
    struct store_meta meta;
    char why[240] = "";
    struct store *store = worker_store(worker);
    const char *trouble = store_trouble(store);
    *err = (struct err){0};
    detail[0] = '\0';
    if (worker->draining) return tell(detail, PROBLEM_STOPPING, "use another server, or try again later", "");
    if (problem_list_has(LISTED_WORKER))
        return tell(detail, PROBLEM_BUSY, problem_list_summary(LISTED_WORKER), "");
    if (store_meta(store, &meta, err) != 0) {
        if (!store_is_damaged(store)) return PROBLEM_STORAGE;
        *err = (struct err){0};
        return tell(detail, PROBLEM_STORAGE,
                    worker->server->member != NULL ? STORE_DAMAGED_ON_NODE : DAMAGE_SENTENCE, "");
    }
    if (trouble != NULL)
        return tell(detail, PROBLEM_STORAGE, trouble, ": reads work, but writes are rejected");
    if (worker->server->member == NULL && store_is_damaged(store)) return PROBLEM_COUNT;
    enum fitness fitness = member_fitness(worker->server->member, worker->proposer);
    if (member_say_trouble(worker->server->member, detail) || fitness == FITNESS_WRONG_CLOCK ||
        fitness == FITNESS_SLOW_DISK)
        return PROBLEM_STORAGE;
    if (fitness == FITNESS_HUNG) return tell(detail, PROBLEM_STORAGE, fitness_sentence(fitness), "");
    // A node retries by itself, so its error is current. Only the log has the error, because it may name files.
    if (worker->server->member != NULL) proposer_trouble(worker->proposer, why, sizeof why);
    if (why[0] && strstr(detail, STORE_DAMAGED) != NULL) return PROBLEM_STORAGE;
    if (why[0] || fitness == FITNESS_FAILING)
        return tell(detail, PROBLEM_STORAGE,
                    "writes are currently rejected; see the server log for the cause", "");
    if (fitness != FITNESS_FIT)
        return tell(detail, PROBLEM_STORAGE, "this node is catching up with the cluster", "");
    return PROBLEM_COUNT;
}

uint64_t health_public_problems(const struct http_worker *worker) {
    // A password reset causes an e-mail only if its account exists, so a problem with that e-mail reveals the account.
    // Public metrics already show the queue exactly while the mail server is down.
    uint64_t hidden = LISTED_NOTICES | LISTED_BIT(LISTED_MAIL_DEFERRED);
    if (worker->settings.metrics != DIRECTORY_PUBLIC) hidden |= LISTED_BIT(LISTED_MAIL);
    return ~hidden;
}

// Joins the public texts of as many problems as fit.
static void describe_problems(struct http_worker *worker, char trouble[DETAIL_SIZE]) {
    struct listed_problem problems[LISTED_COUNT];
    problem_checks_refresh(worker->server, worker_store(worker));
    size_t count = problem_list_read(problems), len = 0;
    trouble[0] = '\0';
    for (size_t i = 0; i < count; i++) {
        const char *text = problems[i].sentence[0] ? problems[i].sentence : problems[i].summary;
        if ((LISTED_BIT(problems[i].id) & health_public_problems(worker)) == 0 ||
            len + strlen(text) + sizeof "; " > DETAIL_SIZE)
            continue;
        len += (size_t)snprintf(trouble + len, DETAIL_SIZE - len, "%s%s", len > 0 ? "; " : "", text);
    }
    if (len > 0 && worker->settings.is_private)
        (void)snprintf(trouble, DETAIL_SIZE, "the server needs attention; an admin can run herald status");
}

bool health_is_ready(struct http_worker *worker) {
    char detail[DETAIL_SIZE];
    struct err err;
    return find_obstacle(worker, detail, &err) == PROBLEM_COUNT;
}

void health_ready(struct call *call) {
    char detail[DETAIL_SIZE];
    struct err err;
    enum problem problem = find_obstacle(call->worker, detail, &err);
    if (problem == PROBLEM_COUNT) describe_problems(call->worker, detail);
    if (problem == PROBLEM_COUNT)
        answer_health(call, "ready", detail);
    else if (err.text[0])
        call_broken(call, &err);
    else
        call_problem(call, problem, detail, NULL);
}
