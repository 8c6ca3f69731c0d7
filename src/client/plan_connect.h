// The plan's part up to a login: whom to dial and to ask, when to pause, and when to give up.
//
//   plan_round_begin ──► plan_go_on: ask_next, dial_more ──► plan_slot_failed ──► plan_go_on ... ──► round_failed
#pragma once

#include "client/plan_state.h"

struct plan_server *plan_server_at(struct plan *plan, unsigned slot);
void plan_tell(struct plan *plan, enum herald_kind kind, const char *server);
void plan_let_go(struct plan *plan, unsigned slot);
void plan_let_all_go(struct plan *plan, unsigned but); // PLAN_SLOTS: all

void plan_round_begin(struct plan *plan); // of all servers
void plan_round_of(struct plan *plan);    // of plan->line
void plan_go_on(struct plan *plan);
void plan_pause(struct plan *plan, const char *server); // HERALD_LOST with plan->text, rule 6

// With the words that are its trouble; or its trouble is noted already. plan_go_on is to follow.
void plan_slot_troubled(struct plan *plan, unsigned slot, struct str words, bool spoke);
void plan_slot_failed(struct plan *plan, unsigned slot);
void plan_slot_bare(struct plan *plan, unsigned slot); // rule 10

void plan_ask(struct plan *plan, unsigned slot, enum command command); // LOGIN or REGISTER

// The time, in PLAN_ROUND and PLAN_PAUSE.
void plan_seek_tick(struct plan *plan);
uint64_t plan_seek_due(const struct plan *plan);

bool plan_leaves_nothing(const struct plan *plan);           // to log out now is all there is to do
void plan_end(struct plan *plan, enum herald_status status); // with plan->text
void plan_end_asked(struct plan *plan);
