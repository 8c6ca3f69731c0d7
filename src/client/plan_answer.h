// The part of the connection state machine (plan.h) that handles login responses, redirects, lost connections
// and logout.
//
//   plan_take_answer ──► success ──► plan_take_word ──► plan_lost, redirect, end_refused
//                           └──► plan_leave ──► plan_left
#pragma once

#include "client/plan_state.h"

// Handle a message from a server with a pending login, and from the logged-in server, respectively. Both
// return false if the message is unexpected in this state.
bool plan_take_answer(struct plan *plan, unsigned slot, const struct message *message);
bool plan_take_word(struct plan *plan, const struct message *message);

void plan_leave(struct plan *plan);                 // sends LOGOUT
void plan_lost(struct plan *plan, const char *why); // goes from PLAN_IN to PLAN_PAUSE, or ends
void plan_left(struct plan *plan, bool in_order);   // ends the session from PLAN_LEAVING
void plan_stay_or_leave(struct plan *plan); // at plan->until, waits longer if the logout progresses (rule 8)
