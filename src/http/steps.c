// Processes a complete HTTP request as a sequence of steps that ends with the response.
//
// A step that needs a result from another thread returns STEP_WAITING. When the result arrives in the
// worker's mailbox, the same step runs again and picks it up.
#include "http/steps.h"

#include "auth/desk.h"
#include "auth/signed_in.h"
#include "base/clock.h"
#include "cluster/log/propose.h"
#include "cluster/log/propose_health.h"
#include "cluster/members/member.h"
#include "http/call_answer.h"
#include "http/call_audit.h"
#include "http/call_read.h"
#include "http/directory/edit.h"
#include "http/handlers.h"
#include "http/messaging/room_permit.h"
#include "http/oauth/access_tokens.h"
#include "http/ops/privacy.h"
#include "http/routes.h"
#include "http/server_private.h"
#include "http/signin/credentials.h"
#include "http/signin/local_token.h"
#include "http/signin/sessions.h"
#include "http/step_refusals.h"
#include "http/write_limit.h"

#include <assert.h>
#include <stddef.h>
#include <stdlib.h>
#include <utlist.h>

#define CLOCK_WAIT_MS 5000u // maximum wait for the database to reach a client's revision

static step_function step_restricts_metrics, step_who_or_retry, step_tell, step_import_result;

// --- the standard lists of steps. steps.h describes the shared steps ---------------------------------------

static const struct step public_steps[] = {STEP(step_look)};

static const struct step read_steps[] = {
    STEPS_AUTHORIZE,
    STEP(step_look),
};

static const struct step monitor_steps[] = {STEP_OR(step_restricts_metrics, read_steps), STEP(step_look)};

const struct step write_result_steps[] = {STEP(step_copies), STEP(step_audit), STEP(step_tell)};

const struct step prepared_write_steps[] = {
    STEP_OR(step_repeat, write_result_steps),         // Jumps if the Idempotency-Key has an earlier result.
    STEP_OR(step_who_or_retry, prepared_write_steps), // Jumps if another node may have such a result.
    STEP(step_may),
    STEP(step_check_password),
    STEP(step_allowance),
    STEP(step_hash),
    STEP(step_propose),
    STEP_GOTO(write_result_steps),
};

static const struct step write_steps[] = {
    STEP(step_request), STEP(step_started), STEP(step_clock),
    STEP(step_session), STEP(step_change),  STEP_GOTO(prepared_write_steps),
};

const struct step authenticated_write_steps[] = {
    STEPS_AUTHORIZE,
    STEP(step_change),
    STEP(step_propose),
    STEP_GOTO(write_result_steps),
};

static const struct step import_row_steps[] = {
    STEP(step_change),           STEP(step_hash), STEP(step_propose), STEP(step_import_result),
    STEP_GOTO(import_row_steps),
};

const struct step import_steps[] = {
    STEPS_AUTHORIZE,
    STEP_GOTO(import_row_steps),
};

// --- running the steps ------------------------------------------------------------------------------------

// Runs the request's steps until one of them waits or responds.
static void take_steps(struct call *call) {
    for (;;) {
        const struct step *step = call->step;
        enum step_result result = step->run != NULL ? step->run(call) : STEP_JUMP;
        if (result == STEP_WAITING || result == STEP_OVER) return;
        assert(result == STEP_DONE || step->jump != NULL);
        call->step = result == STEP_JUMP ? step->jump : step + 1;
    }
}

void steps_resume(struct call *call) {
    struct conn *conn = call->conn;
    take_steps(call);
    conn_settle(conn);
}

static void on_again(struct mail *mail, void *context) {
    (void)context;
    steps_resume((struct call *)mail);
}

void steps_request(struct conn *conn) {
    const struct route *route = conn->route;
    const struct step *standard = route->prepare ? write_steps : read_steps;
    if (route->who == WHO_ANYONE) standard = public_steps;
    if (route->who == WHO_MONITOR) standard = monitor_steps;
    steps_begin(conn, route->steps != NULL ? route->steps : standard);
}

void steps_begin(struct conn *conn, const struct step *steps) {
    struct call *call = calloc(1, sizeof *call);
    if (call == NULL) {
        conn->doomed = true;
        return;
    }
    call->mail.deliver = on_again;
    call->conn = conn;
    call->worker = conn->worker;
    call->route = conn->route;
    call->request = &conn->http.request;
    call->begun_us = timing_now_us();
    call->step = steps;
    conn->call = call;
    take_steps(call);
}

void steps_answered(struct conn *conn, unsigned status) {
    struct call *call = conn->call;
    struct metrics *metrics = &conn->worker->metrics;
    metrics_request(metrics, conn->route != NULL ? route_index(conn->route) : METRICS_ROUTES, status);
    conn->route = NULL;
    if (call == NULL) return;
    metrics_time(metrics, METRICS_REQUEST, timing_now_us() - call->begun_us);
    steps_forget(conn);
}

void steps_forget(struct conn *conn) {
    struct call *call = conn->call;
    if (call->parked) DL_DELETE(conn->worker->parked, call);
    if (call->edit != NULL) edit_free(call->edit);
    if (call->kept != NULL) call->forget(call->kept);
    buf_wipe(&call->credentials.text);
    secret_wipe(&call->credentials, sizeof call->credentials);
    conn->call = NULL;
    free(call);
}

// --- validation, consistency and sessions -----------------------------------------------------------------

enum step_result step_request(struct call *call) {
    return step_done_if(call_check(call) && call_read_concern(call) && credentials_read(call) &&
                        call_read_clock(call));
}

static bool is_stopping(struct call *call) {
    if (!call->worker->draining) return false;
    call_problem(call, PROBLEM_STOPPING, call->edit != NULL ? REFUSAL_STOPPING_WRITE : REFUSAL_STOPPING,
                 NULL);
    return true;
}

struct mark {
    struct proposal proposal; // A barrier, which has no change. Must be the first field.
    struct call *call;
};

static void on_marked(struct proposal *proposal, void *context) {
    (void)context;
    steps_resume(((struct mark *)proposal)->call);
}

static bool end_mark(struct call *call) {
    call->certain = call->mark->answer.outcome == OUTCOME_DONE;
    free(call->mark);
    call->mark = NULL;
    return call->certain;
}

static enum step_result refuse_without_quorum(struct call *call) {
    char lost[ROSTER_TROUBLE] = "";
    struct member *member = call->worker->server->member;
    bool known = member != NULL && member_say_trouble(member, lost);
    return step_refuse(call, PROBLEM_STORAGE, known ? lost : REFUSAL_NO_RESPONSE, NULL);
}

// Submits a barrier, which writes to the replicated log only if it asks for copies. When the barrier completes, this
// node has applied all earlier writes. Returns false when out of memory.
static bool submit_barrier(struct call *call, unsigned copies, void (*done)(struct proposal *, void *)) {
    struct mark *mark = calloc(1, sizeof *mark);
    if (mark == NULL) return false;
    *mark = (struct mark){.proposal = {.home = call->worker->mailbox, .done = done, .copies = copies},
                          .call = call};
    call->mark = &mark->proposal;
    propose(call->worker->proposer, call->mark);
    return true;
}

// Waits until this node has applied everything that is already in the replicated log.
static enum step_result be_certain(struct call *call) {
    if (call->mark != NULL) return end_mark(call) ? STEP_DONE : refuse_without_quorum(call);
    if (is_stopping(call)) return STEP_OVER;
    if (call->timed_out && steps_lack_quorum(call)) return refuse_without_quorum(call);
    if (submit_barrier(call, 0, on_marked)) return STEP_WAITING;
    return step_refuse(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
}

// Returns whether the route works without credentials, which it does only on an open server.
static bool admits_visitors(const struct call *call) {
    const struct http_settings *settings = &call->worker->settings;
    enum who who = call->route->who;
    return (who == WHO_READER && permit_readers(settings, ASKER_NOBODY, false)) ||
           (who == WHO_LISTENER && permit_listeners(settings, ASKER_NOBODY)) ||
           (who == WHO_CREATOR && settings->registration == REGISTRATION_OPEN);
}

// A node that is starting does not know which credentials were revoked while it was down. A request with
// credentials therefore waits until the node has caught up with the replicated log, for at most
// REPLICA_FATE_MS. So does a visitor's request, because the database may still be empty. After that time, a
// visitor reads the node's own database, as on any node that is behind. The later steps of such a
// request do not wait for a missing quorum again.
enum step_result step_started(struct call *call) {
    // A public route has this step only if it reads credentials in its own way.
    bool authenticates = call->credentials.kind != CREDENTIALS_NONE || call->route->who == WHO_SIGNS_IN ||
                         call->route->who == WHO_ANYONE;
    if (call->mark != NULL) {
        if (end_mark(call)) return STEP_DONE;
        call->timed_out = true;
    }
    if (!member_is_starting(call->worker->server->member) || (!authenticates && !admits_visitors(call)))
        return STEP_DONE;
    if (is_stopping(call)) return STEP_OVER;
    if (!call->timed_out && submit_barrier(call, 0, on_marked)) return STEP_WAITING;
    bool has_joined = proposer_revision(call->worker->proposer, NULL) > 0;
    if (!authenticates && call->route->who != WHO_CREATOR && has_joined) return STEP_DONE;
    return step_refuse(call, PROBLEM_BUSY, REFUSAL_STARTING, NULL);
}

static enum step_result step_restricts_metrics(struct call *call) {
    return call->worker->settings.metrics != DIRECTORY_PUBLIC ? STEP_JUMP : STEP_DONE;
}

void steps_park(struct call *call, uint64_t clock, uint64_t timeout_ms) {
    call->clock = clock;
    call->due_ms = loop_now(call->worker->loop) + timeout_ms;
    call->parked = true;
    DL_APPEND(call->worker->parked, call);
}

bool call_reaches(struct call *call, uint64_t clock) {
    struct http_worker *worker = call->worker;
    if (proposer_clock(worker->proposer) >= clock || (call->due_ms > 0 && call->clock == clock)) return true;
    steps_park(call, clock, CLOCK_WAIT_MS);
    return false;
}

enum step_result step_clock(struct call *call) {
    if (call->linearizable && !call->certain) {
        enum step_result result = be_certain(call);
        if (result != STEP_DONE) return result;
    }
    if (!call_reaches(call, call->clock)) return STEP_WAITING;
    if (proposer_clock(call->worker->proposer) >= call->clock) return STEP_DONE;
    return step_refuse(call, PROBLEM_CLOCK,
                       "this node has not reached that Herald-Clock yet; try again, or use another node",
                       NULL);
}

void steps_clock(struct http_worker *worker) {
    uint64_t now = loop_now(worker->loop), clock = proposer_clock(worker->proposer);
    struct call *call, *next;
    DL_FOREACH_SAFE(worker->parked, call, next) {
        if (clock < call->clock && call->due_ms > now && !worker->draining) continue;
        DL_DELETE(worker->parked, call);
        call->parked = false;
        steps_resume(call);
    }
}

bool steps_lack_quorum(const struct call *call) {
    struct member *member = call->worker->server->member;
    char lost[ROSTER_TROUBLE];
    if (member == NULL || member_say_trouble(member, lost)) return member != NULL;
    proposer_trouble(call->worker->proposer, lost, sizeof lost);
    return lost[0] != '\0';
}

static void on_caught_up(struct proposal *proposal, void *context) {
    (void)context;
    struct call *call = ((struct mark *)proposal)->call;
    (void)end_mark(call);
    steps_resume(call);
}

static bool may_be_stale(const struct call *call) {
    return call->worker->server->member != NULL && !call->certain;
}

bool steps_catch_up(struct call *call) {
    if (call->waited || !may_be_stale(call) || call->worker->draining || steps_lack_quorum(call))
        return false;
    call->waited = true;
    return submit_barrier(call, 0, on_caught_up);
}

enum step_result steps_confirm_absence(struct call *call) {
    if (steps_catch_up(call)) return STEP_WAITING;
    if (!may_be_stale(call)) return STEP_DONE;
    return step_refuse(call, PROBLEM_STORAGE, STEPS_NO_QUORUM, NULL);
}

// Authenticates by session cookie. If the other nodes are unreachable, a user whose session has not been
// replicated to this node must sign in again here.
enum step_result step_session(struct call *call) {
    bool is;
    if (call->credentials.kind != CREDENTIALS_COOKIE) return STEP_DONE;
    enum step_result result = sessions_find(call, SESSION_BROWSER, &is);
    if (result != STEP_DONE) return result;
    call->lapsed = !is;
    if (!is) call->credentials.kind = CREDENTIALS_NONE;
    return STEP_DONE;
}

// --- preparing a write ------------------------------------------------------------------------------------

enum step_result step_current(struct call *call) {
    return steps_catch_up(call) ? STEP_WAITING : STEP_DONE;
}

enum step_result step_change(struct call *call) {
    return step_done_if(call->route->prepare(call));
}

enum step_result step_repeat(struct call *call) {
    struct answer answer;
    struct err err;
    struct change_request *request = &call->edit->proposal.change.request;
    if (request->key[0] == '\0') return STEP_DONE;
    credentials_scope(call, &request->scope);
    int found = store_repeat(worker_store(call->worker), request, &answer, &err);
    if (found == 0) return STEP_DONE;
    if (found < 0) return step_fail(call, &err);
    call->edit->proposal.answer = answer;
    return STEP_JUMP;
}

// --- authentication and permissions -----------------------------------------------------------------------

static void on_told(struct request *request) {
    struct call *call = request->asker;
    call->told = request;
    steps_resume(call);
}

static enum step_result ask(struct call *call, enum request_kind kind, struct str login, struct str secret) {
    struct http_worker *worker = call->worker;
    if (is_stopping(call)) return STEP_OVER;
    struct request *request = request_new(kind, &call->conn->from, login, secret);
    if (request == NULL)
        return step_refuse(call, PROBLEM_BUSY,
                           "the server has no memory left for credentials of this length; try again later",
                           NULL);
    request->opens_session = call->route->who == WHO_SIGNS_IN;
    request->recheck = call->conn->checked;
    call->asked_us = timing_now_us();
    desk_ask(worker->server->on.desk, request, worker->mailbox, on_told, call);
    return STEP_WAITING;
}

// Handles the result of a password check. `wait` is the error detail for a rate-limited client.
static enum step_result take_verdict(struct call *call, const char *wait) {
    struct request *told = call->told;
    call->told = NULL;
    switch (told->verdict) {
    case VERDICT_OK: break;
    case VERDICT_WAIT: call_problem_wait(call, PROBLEM_WAIT, wait, told->wait_ms); break;
    case VERDICT_WRONG:
        call_problem(call, told->lacks_factor ? PROBLEM_FACTOR_REQUIRED : PROBLEM_CREDENTIALS_WRONG,
                     told->info,
                     told->awaits_approval              ? "login"
                     : call->route->who == WHO_SIGNS_IN ? "password"
                                                        : "Authorization");
        break;
    default: call_problem(call, PROBLEM_BUSY, told->info, NULL); break;
    }
    enum step_result result = told->verdict == VERDICT_OK ? STEP_DONE : STEP_OVER;
    request_free(told);
    return result;
}

// Returns whether a request with wrong credentials could be a retry of a write that already succeeded, such
// as a password change. Its idempotency key is then looked up again before the request is rejected.
static bool may_be_done(const struct call *call) {
    return call->told->verdict == VERDICT_WRONG && call->edit != NULL &&
           repeat_may_be_done(&call->edit->proposal.change.request, call->worker->server->member != NULL,
                              call->certain);
}

// Verifies an admin token. Another node may have just created the token, so an unknown token is checked again
// after this node has caught up with the replicated log.
static enum step_result step_admin(struct call *call) {
    if (call->mark != NULL ||
        (call->worker->server->member != NULL && !call->certain && !credentials_is_admin(call))) {
        enum step_result result = be_certain(call);
        if (result != STEP_DONE) return result;
    }
    return step_done_if(credentials_admin(call));
}

static enum step_result step_password(struct call *call) {
    const struct credentials *credentials = &call->credentials;
    if (call->told == NULL) return ask(call, REQUEST_VERIFY, credentials->login, credentials->secret);
    if (!call->told->recheck)
        metrics_time(&call->worker->metrics, METRICS_HASH, timing_now_us() - call->asked_us);
    if (call->told->verdict == VERDICT_OK) {
        call->asker = ASKER_ACCOUNT;
        call->account = call->told->account;
        call->principal = principal_of_login(call->told);
        credentials_restrict(call);
    }
    return take_verdict(call, REFUSAL_LOGIN_RATE);
}

enum step_result step_who(struct call *call) {
    if (call->credentials.kind == CREDENTIALS_BASIC) return step_password(call);
    if (call->credentials.kind == CREDENTIALS_BEARER) return step_admin(call);
    if (call->credentials.kind == CREDENTIALS_ACCESS_TOKEN) return step_access_token(call);
    if (call->credentials.kind == CREDENTIALS_LOCAL_TOKEN) credentials_local(call);
    return STEP_DONE;
}

// Like step_who, but jumps back to look up the idempotency key again before it rejects a wrong password.
static enum step_result step_who_or_retry(struct call *call) {
    if (call->told != NULL && may_be_done(call)) {
        request_free(call->told);
        call->told = NULL;
        call->looks = true;
    }
    if (!call->looks) return step_who(call);
    enum step_result result = be_certain(call);
    if (result != STEP_DONE) return result;
    call->looks = false;
    return STEP_JUMP;
}

enum step_result step_may(struct call *call) {
    enum step_result current = room_permit_may_lag(call) ? steps_confirm_absence(call) : STEP_DONE;
    if (current != STEP_DONE) return current;
    return step_done_if(permit_call(call) && permit_self_service(call));
}

enum step_result step_allowance(struct call *call) {
    const struct change *change = &call->edit->proposal.change;
    bool verifies = change->kind == CHANGE_SESSION_ADD && change->session == SESSION_VERIFY;
    if (call->told != NULL) return take_verdict(call, verifies ? REFUSAL_EMAIL_RATE : REFUSAL_ACCOUNT_RATE);
    if ((change->kind != CHANGE_CREATE && !verifies) || call_is_admins(call) ||
        !call->worker->settings.counts_registrations)
        return STEP_DONE;
    return ask(call, REQUEST_ALLOWANCE, (struct str){0}, (struct str){0});
}

// --- executing a write ------------------------------------------------------------------------------------

static struct edit *edit_of(struct job *job) {
    return (struct edit *)((char *)job - offsetof(struct edit, job));
}

static void hash_work(struct job *job) {
    struct edit *edit = edit_of(job);
    edit->hashed = secret_hash(&edit->digest, edit->proposal.change.secret_hash) == 0;
}

static void on_hashed(struct mail *mail, void *context) {
    (void)context;
    steps_resume(edit_of((struct job *)mail)->call);
}

enum step_result step_hash(struct call *call) {
    struct edit *edit = call->edit;
    if (!edit->hashes) return STEP_DONE;
    if (edit->job.work == NULL) {
        if (is_stopping(call)) return STEP_OVER;
        edit->job = (struct job){.home = call->worker->mailbox, .work = hash_work, .mail.deliver = on_hashed};
        call->asked_us = timing_now_us();
        if (desk_hash(call->worker->server->on.desk, &edit->job)) return STEP_WAITING;
        return step_refuse(call, PROBLEM_BUSY, REFUSAL_HASH_QUEUE, NULL);
    }
    metrics_time(&call->worker->metrics, METRICS_HASH, timing_now_us() - call->asked_us);
    if (edit->hashed) return STEP_DONE;
    return step_refuse(call, PROBLEM_BUSY, "the password could not be hashed; nothing was changed, try again",
                       NULL);
}

static void on_proposed(struct proposal *proposal, void *context) {
    (void)context;
    steps_resume(((struct edit *)((char *)proposal - offsetof(struct edit, proposal)))->call);
}

enum step_result step_propose(struct call *call) {
    struct proposal *proposal = &call->edit->proposal;
    if (proposal->done != NULL && !edit_retries(call->edit)) {
        proposal->done = NULL;
        metrics_time(&call->worker->metrics, METRICS_QUEUE, proposal->waited_us);
        metrics_time(&call->worker->metrics, METRICS_APPLY, proposal->committed_us);
        return STEP_DONE;
    }
    if (is_stopping(call) || !privacy_permit_write(call) || !sessions_permit_setting(call)) return STEP_OVER;
    if (call_is_local(call) && !local_token_prepare_write(call)) return STEP_OVER;
    credentials_record(call, &proposal->change);
    enum step_result settled = write_limit_apply(call);
    if (settled == STEP_DONE) settled = edit_settle(call);
    if (settled != STEP_DONE || call->edit->unchanged) return settled;
    sessions_note_link(call, &proposal->change);
    address_format_host(&call->conn->from, proposal->change.extension.address);
    proposal->change.at_ms = clock_wall_ms();
    proposal->home = call->worker->mailbox;
    if ((call->timed_out || sessions_may_be_held(call)) && steps_lack_quorum(call)) {
        proposal->answer.outcome = OUTCOME_FAILED;
        return STEP_DONE;
    }
    proposal->done = on_proposed;
    propose(call->worker->proposer, proposal);
    return STEP_WAITING;
}

// Waits until as many nodes have the write as Herald-Write-Concern requests. The write has already succeeded,
// so the response only reports how many nodes have it.
enum step_result step_copies(struct call *call) {
    enum outcome outcome = call->edit->proposal.answer.outcome;
    bool done = outcome == OUTCOME_DONE || outcome == OUTCOME_REPEATED;
    if (call->copies < 2 || !done) return STEP_DONE;
    if (call->mark == NULL && !call->worker->draining && submit_barrier(call, call->copies, on_marked))
        return STEP_WAITING;
    call->copies = call->mark != NULL && call->mark->answer.outcome == OUTCOME_DONE ? call->mark->copies : 1;
    free(call->mark);
    call->mark = NULL;
    return STEP_DONE;
}

// Buffers the audit line and lets the other requests of the same commit do so too. Their lines then share a
// system call, which still precedes the responses.
enum step_result step_audit(struct call *call) {
    bool first_run = !call->buffers_audit;
    call->buffers_audit = true;
    if (first_run) call_audit_change(call);
    if (first_run && !log_is_flushed() && !call->worker->draining) {
        call_again(call);
        return STEP_WAITING;
    }
    log_flush();
    return STEP_DONE;
}

static enum step_result step_tell(struct call *call) {
    call_changed(call, &call->edit->proposal.answer);
    return STEP_OVER;
}

// Counts the result of one write of an import, and responds only if the import cannot continue.
static enum step_result step_import_result(struct call *call) {
    call_audit_change(call);
    if (import_took(call)) return STEP_DONE;
    call_changed(call, &call->edit->proposal.answer);
    return STEP_OVER;
}

// --- reads ------------------------------------------------------------------------------------------------

enum step_result step_look(struct call *call) {
    struct http_worker *worker = call->worker; // A response frees the call.
    worker->handler = HANDLER_BEGUN;
    call->route->handle(call);
    worker->handler = HANDLER_NONE;
    return STEP_OVER; // A handler that has not responded runs again through call_again.
}
