// Processes an HTTP request as a sequence of steps, on the connection's worker thread.
//
// Each route has a list of steps. Most routes use one of the standard lists at the top of steps.c. A route
// with its own flow names its own list (route.steps), which can mix its own steps with those declared here:
//
//   const struct step example_steps[] = {
//       STEPS_AUTHORIZE,                   // Stands for the six steps from step_request to step_may.
//       STEP(step_change),                 // Continues with the next row.
//       STEP_OR(step_choose, other_steps), // Continues with other_steps if step_choose returns STEP_JUMP.
//       STEP_GOTO(write_result_steps),     // Always continues there.
//   };
#pragma once

#include "base/translatable.h"
#include "http/proto/conn.h"

struct call;

enum step_result {
    STEP_DONE,    // Continue with the next row.
    STEP_JUMP,    // Continue with the row's `jump`.
    STEP_WAITING, // The same step runs again when another thread has delivered a result.
    STEP_OVER,    // The step has responded or called steps_forget, and the call is gone.
};

typedef enum step_result step_function(struct call *call);

struct step {
    step_function *run; // NULL for an unconditional jump
    const struct step *jump;
};

#define STEP(function)            {.run = (function)}
#define STEP_OR(function, target) {.run = (function), .jump = (target)}
#define STEP_GOTO(target)         {.jump = (target)}

// Converts the result of a function that returns false after it has sent an error response.
static inline enum step_result step_done_if(bool passed) {
    return passed ? STEP_DONE : STEP_OVER;
}

// --- shared steps -----------------------------------------------------------------------------------------
step_function step_request;   // Validates the parameters and headers, and reads the credentials.
step_function step_started;   // Waits until a starting node can check credentials.
step_function step_clock;     // Waits for the database revision in Herald-Clock.
step_function step_session;   // Looks up the session cookie.
step_function step_current;   // Catches up with the cluster, for a body that names existing objects.
step_function step_change;    // Builds the database write (call->edit) with route->prepare.
step_function step_repeat;    // Jumps if the Idempotency-Key has an earlier result.
step_function step_who;       // Verifies the other kinds of credentials, and fills call->principal.
step_function step_may;       // Checks permissions.
step_function step_allowance; // Applies the per-address rate limit for new accounts.
step_function step_hash;      // Hashes a new password with argon2id.
step_function step_propose;   // Submits call->edit and waits for its outcome. It may run more than once.
step_function step_copies;    // Waits for the nodes that Herald-Write-Concern requires.
step_function step_audit;     // Writes the audit line of call->edit.
step_function step_look;      // Responds through route->handle.

// The rows with which most lists begin. They authenticate the client, and check that it may use the route.
#define STEPS_AUTHORIZE                                                                                      \
    STEP(step_request), STEP(step_started), STEP(step_clock), STEP(step_session), STEP(step_who),            \
        STEP(step_may)

extern const struct step prepared_write_steps[]; // The standard steps of a write that follow step_change.
// Authenticates before it calls `prepare`, and does not look up an Idempotency-Key.
extern const struct step authenticated_write_steps[];
extern const struct step import_steps[]; // Performs one write after another until `prepare` responds.
// Runs step_copies and step_audit, and responds with call_changed. A new feature lists those two steps itself,
// and then a step of its own that responds, as app_write_steps does (http/apps/app_routes.c).
extern const struct step write_result_steps[];

// --- for use inside steps and route handlers --------------------------------------------------------------
// Call this when something was not found that another node may have just created. If it returns true, the
// request is suspended until this node has applied the replicated log, and the step then runs again. It
// returns false on a single server, without quorum, and if the request has waited before.
bool steps_catch_up(struct call *call);
// Like steps_catch_up, for a request that must not be refused on stale data. Returns STEP_DONE if the thing
// certainly does not exist, STEP_WAITING, or STEP_OVER after it has responded with 503.
enum step_result steps_confirm_absence(struct call *call);
// Returns whether this node is known to be unable to write to the cluster.
bool steps_lack_quorum(const struct call *call);
#define STEPS_NO_QUORUM                                                                                      \
    TRANSLATABLE("this node cannot reach a majority of the cluster; try again later, or use another node")
// Suspends a request until the database reaches the revision `clock`, the timeout passes or the server stops.
void steps_park(struct call *call, uint64_t clock, uint64_t timeout_ms);
// Continues a request whose step returned STEP_WAITING, by running that step again.
void steps_resume(struct call *call);

// --- for the worker ---------------------------------------------------------------------------------------
// Connection callbacks (struct conn_ops). steps_request starts processing a complete request.
void steps_request(struct conn *conn);
// Starts a call with these steps. The body of the request may still be missing.
void steps_begin(struct conn *conn, const struct step *steps);
void steps_forget(struct conn *conn); // Frees the call without a response.
// Records metrics for the response, and frees the call if there is one.
void steps_answered(struct conn *conn, unsigned status);

// Resumes the requests that wait for a database revision, if it has been reached or their wait has timed out.
void steps_clock(struct http_worker *worker);
