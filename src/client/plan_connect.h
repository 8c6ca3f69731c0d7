// The part of the connection state machine (plan.h) before a login: which server to try, when to back off,
// and when to give up.
//
//   plan_round_begin ──► plan_go_on: ask_next, dial_more ──► plan_slot_failed ──► plan_go_on ... ──► round_failed
#pragma once

#include "client/plan_state.h"

struct plan_server *plan_server_at(struct plan *plan, unsigned slot);
void plan_tell(struct plan *plan, enum herald_kind kind, const char *server);
void plan_let_go(struct plan *plan, unsigned slot);
// Closes all connections except `but` (PLAN_SLOTS for none).
void plan_let_all_go(struct plan *plan, unsigned but);

void plan_round_begin(struct plan *plan); // starts trying all servers
void plan_round_of(struct plan *plan);    // starts trying the servers in plan->line
void plan_go_on(struct plan *plan);
// Reports HERALD_LOST with plan->text, and backs off (rule 6).
void plan_pause(struct plan *plan, const char *server);

// Both functions mark a connection attempt as failed. The reason is `words`, or has already been recorded.
// Call plan_go_on afterwards.
void plan_slot_troubled(struct plan *plan, unsigned slot, struct str words, bool spoke);
void plan_slot_failed(struct plan *plan, unsigned slot);
// Retries the login without a resume position (rule 10).
void plan_slot_bare(struct plan *plan, unsigned slot);

void plan_ask(struct plan *plan, unsigned slot, enum command command); // sends LOGIN or REGISTER

// Handles timeouts while the client is connecting (PLAN_ROUND) or waiting to retry (PLAN_PAUSE).
void plan_seek_tick(struct plan *plan);
uint64_t plan_seek_due(const struct plan *plan);

bool plan_leaves_nothing(const struct plan *plan);           // true if no work is pending before a logout
void plan_end(struct plan *plan, enum herald_status status); // ends the session; plan->text is the reason
void plan_end_asked(struct plan *plan);
