// Builds and sends the response to an HTTP request.
#pragma once

#include "http/call.h"

// --- answering (call_answer.c): all of these answer, after which the call is gone
void call_problem(struct call *call, enum problem problem, const char *detail, const char *field);
void call_problem_wait(struct call *call, enum problem problem, const char *detail, uint64_t wait_ms);
void call_broken(struct call *call, const struct err *err); // the store or memory failed: 503
// With worker->body as JSON, worker->header and Herald-Clock.
void call_json(struct call *call, unsigned status);
void call_reply(struct call *call, unsigned status, const char *type); // type NULL: no body
void call_changed(struct call *call, const struct answer *answer);     // what became of its change

// --- what an answer is made of
// Makes worker->header and worker->body empty, to be filled.
void call_fresh(struct call *call);
void call_put_clock(struct call *call);                 // the header Herald-Clock
void call_put_tag(struct call *call, uint64_t version); // the header ETag
// What a read was given out of the view of worker_store, before it answers: one thing of this version; or
// anything else. Herald-Clock is that of what was seen: whoever follows the change log from there on misses
// nothing, and whoever sends it elsewhere sees nothing older.
void call_saw(struct call *call, uint64_t version);
bool call_saw_all(struct call *call); // false: has answered
// Nothing could be done yet: route->handle once more, in the next turn of the loop.
void call_again(struct call *call);
// Whether this server has come as far, or has been waited for. False: route->handle once more, then (steps.c).
bool call_reaches(struct call *call, uint64_t clock);
