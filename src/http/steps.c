// Processes a complete HTTP request as a sequence of steps that ends with the response.
//
// A step that needs a result from another thread returns STEP_WAITING. When the result arrives in the
// worker's mailbox, the same step runs again and picks it up.
#include "http/steps.h"

#include "auth/desk.h"
#include "auth/signed_in.h"
#include "base/clock.h"
#include "cluster/member.h"
#include "cluster/propose.h"
#include "http/call_answer.h"
#include "http/call_audit.h"
#include "http/call_read.h"
#include "http/directory/edit.h"
#include "http/handlers.h"
#include "http/routes.h"
#include "http/server_private.h"
#include "http/signin/credentials.h"
#include "http/signin/sessions.h"

#include <stddef.h>
#include <stdlib.h>
#include <utlist.h>

#define CLOCK_WAIT_MS 5000u // maximum wait for the database to reach a client's revision

static step step_request, step_started, step_clock, step_session, step_change, step_repeat, step_who,
    step_may, step_allowance, step_hash, step_propose, step_copies, step_tell, step_look;

static step *const changes[] = {
    step_request,   // Validate the parameters and headers.
    step_started,   // Wait until a starting node can check credentials.
    step_clock,     // Wait for the database revision in Herald-Clock.
    step_session,   // Look up the session cookie.
    step_change,    // Build the database write from the request.
    step_repeat,    // Look for an earlier result under the same Idempotency-Key.
    step_who,       // Authenticate the client.
    step_may,       // Check permissions.
    step_allowance, // Apply the per-address rate limit for new accounts.
    step_hash,      // Hash a new password with argon2id.
    step_propose,   // Submit the write and wait until it is durable.
    step_copies,    // Wait until enough nodes have the write (Herald-Write-Concern).
    step_tell,      // Send the result.
};
static step *const imports[] = {step_request, step_started, step_clock, step_session, step_who, step_may,
                                step_change, // The steps from here on repeat for each database write.
                                step_hash,    step_propose, step_tell};
static step *const reads[] = {step_request, step_started, step_clock, step_session,
                              step_who,     step_may,     step_look};
static step *const anyones[] = {step_look}; // Public routes skip authentication and Herald-Clock.

// Runs the request's processing steps until one of them waits or responds. The last step never returns
// STEP_DONE.
static void take_steps(struct call *call) {
    while ((*call->step)(call) == STEP_DONE) call->step++;
}

static void go_on(struct call *call) {
    struct conn *conn = call->conn;
    take_steps(call);
    conn_settle(conn);
}

static void on_again(struct mail *mail, void *context) {
    (void)context;
    go_on((struct call *)mail);
}

static bool is_public(const struct call *call) {
    enum who who = call->route->who;
    return who == WHO_ANYONE || (who == WHO_MONITOR && call->worker->settings.metrics == DIRECTORY_PUBLIC);
}

void steps_request(struct conn *conn) {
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
    call->step = is_public(call)                ? anyones
                 : call->route->many            ? imports
                 : call->route->prepare != NULL ? changes
                                                : reads;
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
    if (call->parked) DL_DELETE(conn->worker->parked, call);
    if (call->edit != NULL) edit_free(call->edit);
    if (call->kept != NULL) call->forget(call->kept);
    buf_wipe(&call->credentials.text);
    secret_wipe(&call->credentials, sizeof call->credentials);
    conn->call = NULL;
    free(call);
}

static enum went done_if(bool well) {
    return well ? STEP_DONE : STEP_OVER;
}

// --- validation, consistency and sessions -----------------------------------------------------------------

static enum went step_request(struct call *call) {
    return done_if(call_check(call) && call_read_concern(call) && credentials_read(call) &&
                   call_read_clock(call));
}

static bool is_stopping(struct call *call) {
    if (!call->worker->draining) return false;
    call_problem(call, PROBLEM_STOPPING,
                 call->edit != NULL ? "nothing was changed; use another server, or try again later"
                                    : "use another server, or try again later",
                 NULL);
    return true;
}

struct mark {
    struct proposal proposal; // An empty log entry (barrier). Must be the first field.
    struct call *call;
};

static void on_marked(struct proposal *proposal, void *context) {
    (void)context;
    go_on(((struct mark *)proposal)->call);
}

static bool end_mark(struct call *call) {
    call->certain = call->mark->answer.outcome == OUTCOME_DONE;
    free(call->mark);
    call->mark = NULL;
    worker_let_go(call->worker); // The open snapshot may lack the writes just waited for.
    return call->certain;
}

static enum went take_mark(struct call *call) {
    if (end_mark(call)) return STEP_DONE;
    char lost[ROSTER_TROUBLE] = "";
    struct member *member = call->worker->server->member;
    bool known = member != NULL && member_say_trouble(member, lost);
    call_problem(call, PROBLEM_STORAGE, known ? lost : "the other nodes do not respond; try again later",
                 NULL);
    return STEP_OVER;
}

// Submits a barrier: an empty entry in the replicated log. When the barrier completes, this node has applied
// all earlier writes. Returns false when out of memory.
static bool take_place(struct call *call, unsigned copies) {
    struct mark *mark = calloc(1, sizeof *mark);
    if (mark == NULL) return false;
    *mark = (struct mark){.proposal = {.home = call->worker->mailbox, .done = on_marked, .copies = copies},
                          .call = call};
    call->mark = &mark->proposal;
    propose(call->worker->proposer, call->mark);
    return true;
}

// Waits until this node has applied everything that is already in the replicated log.
static enum went be_certain(struct call *call) {
    if (call->mark != NULL) return take_mark(call);
    if (is_stopping(call)) return STEP_OVER;
    if (take_place(call, 0)) return STEP_WAITING;
    call_problem(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
    return STEP_OVER;
}

// A node that is starting does not know which credentials were revoked while it was down. A request with
// credentials therefore waits until the node has caught up with the replicated log, for at most
// REPLICA_FATE_MS.
static enum went step_started(struct call *call) {
    bool authenticates = call->credentials.kind != CREDENTIALS_NONE || call->route->who == WHO_SIGNS_IN;
    bool waited = call->mark != NULL;
    if (waited && end_mark(call)) return STEP_DONE;
    if (!authenticates || !member_is_starting(call->worker->server->member)) return STEP_DONE;
    if (is_stopping(call)) return STEP_OVER;
    if (!waited && take_place(call, 0)) return STEP_WAITING;
    call_problem(
        call, PROBLEM_BUSY,
        "this node is starting and has not caught up with the cluster; try again, or use another node", NULL);
    return STEP_OVER;
}

bool call_reaches(struct call *call, uint64_t clock) {
    struct http_worker *worker = call->worker;
    if (proposer_clock(worker->proposer) >= clock || (call->due_ms > 0 && call->clock == clock)) return true;
    call->clock = clock;
    call->due_ms = loop_now(worker->loop) + CLOCK_WAIT_MS;
    call->parked = true;
    DL_APPEND(worker->parked, call);
    return false;
}

static enum went step_clock(struct call *call) {
    if (call->linearizable && !call->certain) {
        enum went went = be_certain(call);
        if (went != STEP_DONE) return went;
    }
    if (!call_reaches(call, call->clock)) return STEP_WAITING;
    if (proposer_clock(call->worker->proposer) >= call->clock) return STEP_DONE;
    call_problem(call, PROBLEM_CLOCK,
                 "this node has not reached that Herald-Clock yet; try again, or use another node", NULL);
    return STEP_OVER;
}

void steps_clock(struct http_worker *worker) {
    uint64_t now = loop_now(worker->loop), clock = proposer_clock(worker->proposer);
    struct call *call, *next;
    DL_FOREACH_SAFE(worker->parked, call, next) {
        if (clock < call->clock && call->due_ms > now && !worker->draining) continue;
        DL_DELETE(worker->parked, call);
        call->parked = false;
        go_on(call);
    }
}

// Returns whether this node is known to be unable to write to the cluster. Signing in then does not wait for
// the other nodes.
static bool is_cut_off(struct call *call) {
    struct member *member = call->worker->server->member;
    char lost[ROSTER_TROUBLE];
    if (member == NULL || member_say_trouble(member, lost)) return member != NULL;
    proposer_trouble(call->worker->proposer, lost, sizeof lost);
    return lost[0] != '\0';
}

// Looks up a session or reset link by its token. Another node may have just created it, so an unknown token
// is looked up again after this node has caught up with the replicated log. Sets *is if a session of the
// given kind was found.
static enum went find_session(struct call *call, enum session_kind kind, bool *is) {
    struct http_worker *worker = call->worker;
    bool looked = call->mark != NULL;
    struct err err;
    if (looked) (void)end_mark(call);
    worker_let_go(worker); // Reopen the snapshot: session writes do not refresh it.
    int found = signed_in_find(worker->server->signed_in, worker_store(worker), &call->credentials.token,
                               clock_wall_ms(), &call->session, &call->account, &err);
    if (found < 0) {
        call_broken(call, &err);
        return STEP_OVER;
    }
    if (found == 0 && !looked && !call->certain && worker->server->member != NULL && !worker->draining &&
        !is_cut_off(call) && take_place(call, 0))
        return STEP_WAITING;
    *is = found == 1 && call->session.kind == kind;
    if (*is) call->asker = ASKER_ACCOUNT;
    call->as_of = worker->held_clock;
    return STEP_DONE;
}

// Authenticates by session cookie. If the other nodes are unreachable, a user whose session has not been
// replicated to this node must sign in again here.
static enum went step_session(struct call *call) {
    struct credentials *credentials = &call->credentials;
    bool is;
    if (credentials->kind != CREDENTIALS_COOKIE) return STEP_DONE;
    enum went went = find_session(call, SESSION_BROWSER, &is);
    if (went != STEP_DONE) return went;
    call->lapsed = !is;
    if (!is) credentials->kind = CREDENTIALS_NONE;
    return STEP_DONE;
}

// --- preparing a write ------------------------------------------------------------------------------------

static enum went step_change(struct call *call) {
    return done_if(call->route->prepare(call));
}

static enum went step_repeat(struct call *call) {
    struct answer answer;
    struct err err;
    struct change_request *request = &call->edit->proposal.change.request;
    if (request->key[0] == '\0') return STEP_DONE;
    credentials_scope(call, &request->scope);
    int found = store_repeat(worker_store(call->worker), request, &answer, &err);
    if (found == 0) return STEP_DONE;
    if (found < 0) {
        call_broken(call, &err);
        return STEP_OVER;
    }
    call->edit->proposal.answer = answer;
    while (call->step[1] != step_copies) call->step++; // Skip ahead to step_copies.
    return STEP_DONE;
}

// --- authentication and permissions -----------------------------------------------------------------------

static void on_told(struct request *request) {
    struct call *call = request->asker;
    call->told = request;
    go_on(call);
}

static enum went ask(struct call *call, enum request_kind kind, struct str login, struct str secret) {
    struct http_worker *worker = call->worker;
    if (is_stopping(call)) return STEP_OVER;
    struct request *request = request_new(kind, &call->conn->from, login, secret);
    if (request == NULL) {
        call_problem(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
        return STEP_OVER;
    }
    call->asked_us = timing_now_us();
    desk_ask(worker->server->on.desk, request, worker->mailbox, on_told, call);
    return STEP_WAITING;
}

// Handles the result of a password check. `wait` is the error detail for a rate-limited client.
static enum went take_verdict(struct call *call, const char *wait) {
    struct request *told = call->told;
    call->told = NULL;
    switch (told->verdict) {
    case VERDICT_OK: break;
    case VERDICT_WAIT: call_problem_wait(call, PROBLEM_WAIT, wait, told->wait_ms); break;
    case VERDICT_WRONG:
        call_problem(call, PROBLEM_CREDENTIALS_WRONG, told->info,
                     call->route->who == WHO_SIGNS_IN ? "password" : "Authorization");
        break;
    default: call_problem(call, PROBLEM_BUSY, told->info, NULL); break;
    }
    enum went went = told->verdict == VERDICT_OK ? STEP_DONE : STEP_OVER;
    request_free(told);
    return went;
}

// Returns whether a request with wrong credentials could be a retry of a write that already succeeded, such
// as a password change. Its idempotency key is then looked up again before the request is rejected.
static bool may_be_done(const struct call *call) {
    return call->told->verdict == VERDICT_WRONG && call->edit != NULL &&
           repeat_may_be_done(&call->edit->proposal.change.request, call->worker->server->member != NULL,
                              call->certain);
}

static enum went look_again(struct call *call) {
    enum went went = be_certain(call);
    if (went != STEP_DONE) return went;
    call->looks = false;
    call->step = changes;
    while (call->step[1] != step_repeat) call->step++; // Go back to step_repeat.
    return STEP_DONE;
}

// Verifies an admin token. Another node may have just created the token, so an unknown token is checked again
// after this node has caught up with the replicated log.
static enum went step_admin(struct call *call) {
    if (call->mark != NULL ||
        (call->worker->server->member != NULL && !call->certain && !credentials_is_admin(call))) {
        enum went went = be_certain(call);
        if (went != STEP_DONE) return went;
    }
    return done_if(credentials_admin(call));
}

static enum went step_link(struct call *call) {
    bool is;
    enum went went = find_session(call, SESSION_LINK, &is);
    if (went != STEP_DONE) return went;
    call->edit->proposal.change.uuid = call->account.uuid;
    if (is) return STEP_DONE;
    sessions_refuse_link(call);
    return STEP_OVER;
}

static enum went step_who(struct call *call) {
    const struct credentials *credentials = &call->credentials;
    if (call->looks) return look_again(call);
    if (credentials->kind == CREDENTIALS_NONE || credentials->kind == CREDENTIALS_COOKIE) return STEP_DONE;
    if (credentials->kind == CREDENTIALS_BEARER) return step_admin(call);
    if (credentials->kind == CREDENTIALS_LINK) return step_link(call);
    if (call->told == NULL) return ask(call, REQUEST_VERIFY, credentials->login, credentials->secret);
    metrics_time(&call->worker->metrics, METRICS_HASH, timing_now_us() - call->asked_us);
    if (may_be_done(call)) {
        request_free(call->told);
        call->told = NULL;
        call->looks = true;
        return look_again(call);
    }
    if (call->told->verdict == VERDICT_OK) {
        call->asker = ASKER_ACCOUNT;
        call->account = call->told->account;
        call->as_of = call->told->as_of;
    }
    return take_verdict(call, "too many failed logins from your address; wait for the time in Retry-After");
}

// Checks that the option self_service lets users make this change to their own account. Returns false after
// it has sent an error response.
static bool permit_self_service(struct call *call) {
    if (call->worker->settings.self_service == SELF_SERVICE_ALL || call->route->who != WHO_OWNER ||
        call->edit == NULL || call_is_admins(call))
        return true;
    const struct change *change = &call->edit->proposal.change;
    // Users who remove their password lock themselves out, so that is treated like deleting the account.
    bool sets_password = change->sets == CHANGE_SETS_SECRET && call->edit->hashes;
    if (change->kind != CHANGE_DELETE && (change->kind != CHANGE_MODIFY || sets_password)) return true;
    call_problem(call, PROBLEM_FORBIDDEN,
                 "on this server you can only change your password; ask an admin for other changes", NULL);
    return false;
}

static enum went step_may(struct call *call) {
    return done_if(permit_call(call) && permit_self_service(call));
}

static enum went step_allowance(struct call *call) {
    if (call->told != NULL)
        return take_verdict(call, "too many new accounts from your address (registers_per_minute); wait for "
                                  "the time in Retry-After");
    if (call->edit->proposal.change.kind != CHANGE_CREATE || call_is_admins(call) ||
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
    go_on(edit_of((struct job *)mail)->call);
}

static enum went step_hash(struct call *call) {
    struct edit *edit = call->edit;
    if (!edit->hashes) return STEP_DONE;
    if (edit->job.work == NULL) {
        if (is_stopping(call)) return STEP_OVER;
        edit->job = (struct job){.home = call->worker->mailbox, .work = hash_work, .mail.deliver = on_hashed};
        call->asked_us = timing_now_us();
        if (desk_hash(call->worker->server->on.desk, &edit->job)) return STEP_WAITING;
        call_problem(call, PROBLEM_BUSY,
                     "too many passwords are waiting to be hashed (hash_queue); try again", NULL);
        return STEP_OVER;
    }
    metrics_time(&call->worker->metrics, METRICS_HASH, timing_now_us() - call->asked_us);
    if (edit->hashed) return STEP_DONE;
    call_problem(call, PROBLEM_BUSY, "the password could not be hashed; nothing was changed, try again",
                 NULL);
    return STEP_OVER;
}

static void on_proposed(struct proposal *proposal, void *context) {
    (void)context;
    go_on(((struct edit *)((char *)proposal - offsetof(struct edit, proposal)))->call);
}

// Marks an account with new credentials as local to this server. Other federated servers do not learn these
// credentials, so the account's clients must not be redirected to them.
static void keep_here(const struct call *call) {
    const struct change *change = &call->edit->proposal.change;
    const struct answer *answer = &call->edit->proposal.answer;
    bool alone =
        change->kind == CHANGE_CREATE ||
        (change->kind == CHANGE_MODIFY && (change->sets & (CHANGE_SETS_LOGIN | CHANGE_SETS_SECRET)) != 0);
    if (alone && answer->outcome == OUTCOME_DONE)
        desk_alone(call->worker->server->on.desk, answer->account.created);
}

// Returns true if the request needs another write, and prepares that write. Ending all sessions and using a
// reset link take several writes. `If-Match: *` is retried with the version that the rejected attempt
// reported.
static bool goes_on(struct edit *edit) {
    const struct answer *answer = &edit->proposal.answer;
    bool done = answer->outcome == OUTCOME_DONE;
    if (edit->all && (done || answer->outcome == OUTCOME_ABSENT)) return sessions_next(edit->call);
    if (done && edit->call->credentials.kind == CREDENTIALS_LINK && answer->kind == CHANGE_MODIFY) {
        call_audit_change(edit->call);
        keep_here(edit->call);
        sessions_enter(edit->call);
        return true;
    }
    if (!edit->replaces || answer->outcome != OUTCOME_VERSION || answer->version == 0) return false;
    edit->proposal.change.expected = answer->version;
    return true;
}

// Records in the write which credentials authorized it, so that they are checked again when it is applied.
static void allow(const struct call *call, struct change *change) {
    const struct account *account = &call->account;
    if (call->asker == ASKER_ADMIN) change->admin = call->admin;
    if (call->asker != ASKER_ACCOUNT) return;
    if (call->route->who == WHO_SIGNS_IN) {
        change->member = account->uuid;
        change->credential = account->credential_version;
    } else if (call->route->who == WHO_OWNER &&
               memcmp(&account->uuid, &call->target, sizeof call->target) == 0) {
        change->credential = account->credential_version;
    } else if (account->admin) {
        change->person = account->uuid;
        change->person_credential = account->credential_version;
    }
}

static enum went step_propose(struct call *call) {
    struct proposal *proposal = &call->edit->proposal;
    struct metrics *metrics = &call->worker->metrics;
    if (proposal->done != NULL && !goes_on(call->edit)) {
        metrics_time(metrics, METRICS_QUEUE, proposal->waited_us);
        metrics_time(metrics, METRICS_APPLY, proposal->committed_us);
        keep_here(call);
        return STEP_DONE;
    }
    if (is_stopping(call)) return STEP_OVER;
    allow(call, &proposal->change);
    sessions_note_link(call, &proposal->change);
    proposal->change.at_ms = clock_wall_ms();
    proposal->home = call->worker->mailbox;
    proposal->done = on_proposed;
    if (sessions_may_be_held(call) && is_cut_off(call)) {
        proposal->answer.outcome = OUTCOME_FAILED;
        return STEP_DONE;
    }
    propose(call->worker->proposer, proposal);
    return STEP_WAITING;
}

// Waits until as many nodes have the write as Herald-Write-Concern requests. The write has already succeeded,
// so the response only reports how many nodes have it.
static enum went step_copies(struct call *call) {
    enum outcome outcome = call->edit->proposal.answer.outcome;
    bool done = outcome == OUTCOME_DONE || outcome == OUTCOME_REPEATED;
    if (call->copies < 2 || !done) return STEP_DONE;
    if (call->mark == NULL && !call->worker->draining && take_place(call, call->copies)) return STEP_WAITING;
    call->copies = call->mark != NULL && call->mark->answer.outcome == OUTCOME_DONE ? call->mark->copies : 1;
    free(call->mark);
    call->mark = NULL;
    return STEP_DONE;
}

static enum went step_tell(struct call *call) {
    call_audit_change(call);
    if (call->route->many && import_took(call)) {
        do call->step--;
        while (call->step[1] != step_change); // Go back to step_change.
        return STEP_DONE;
    }
    call_changed(call, &call->edit->proposal.answer);
    return STEP_OVER;
}

// --- reads ------------------------------------------------------------------------------------------------

static enum went step_look(struct call *call) {
    call->route->handle(call);
    return STEP_OVER; // A handler that has not responded runs again through call_again.
}
