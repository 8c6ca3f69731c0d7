// The part of the connection state machine (plan.h) that handles login responses, redirects, lost connections
// and logout.
//
//   plan_take_answer ──► success ──► plan_take_word ──► plan_lost, redirect, end_refused
//                           └──► plan_leave ──► plan_left
#pragma once

#include "client/plan_state.h"

// plan_take_answer handles a message from a server while the login is pending. plan_take_word handles a
// message after the login. Both return false if the message is unexpected in the current state.
bool plan_take_answer(struct plan *plan, unsigned slot, const struct message *message);
bool plan_take_word(struct plan *plan, const struct message *message);

void plan_leave(struct plan *plan);                 // sends LOGOUT
void plan_lost(struct plan *plan, const char *why); // after a lost connection, backs off or ends the session
void plan_left(struct plan *plan, bool in_order);   // ends the session after a logout
// Extends the logout timeout if the server is still active (rule 8).
void plan_stay_or_leave(struct plan *plan);
