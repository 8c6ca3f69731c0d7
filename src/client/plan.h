// What a session does next: which server to dial, when, and what to say there. A pure core: time and dice are
// arguments; sockets are the rim's (session.c).
//
//   plan_start        one answers, and the others are let go      plan_logout, all is sent
//   ──────────► ROUND ─────────────────────────────────────► IN ───────────────────────────► LEAVING
//               │ ▲ ▲                                        │ │                                │
//               │ │ └──────── REDIRECT: a round of one ──────┘ │ lost                           │ the server closes
//    nobody     │ │                                            │                                ▼
//    answers    ▼ │                                            │                              ENDED
//               PAUSE ◄────────────────────────────────────────┘                                ▲
//                 │ 200 ms .. 10 s, drawn by the dice                                           │
//                 └───────────────────────────── at give_up ────────────────────────────────────┘
//
// Rules, numbered as in the code and the tests:
//  1. First round: all servers are dialled at once (PLAN_SLOTS at most at a time). The order in which they
//     accept is their order from then on: later rounds dial the first, and each next one when the ones before
//     it have not accepted within PLAN_HEAD_START_MS, or at once when they failed.
//  2. One server at a time is asked. Those that have accepted wait in line with nothing said to them; who does
//     not answer within connect_timeout (REGISTER: PLAN_REGISTER_MS more, for the servers ask one another) is
//     left and the next one in line is asked. If its name has another address, that one is dialled before.
//  3. REGISTER, when answered, is followed by LOGIN on the same connection. Lost before the answer it may have
//     been done: the next connection tries LOGIN, and REGISTER again if that is refused.
//  4. LOGIN_FAILED and REGISTER_FAILED end the session; LOGIN_FAILED does not when the same secret was right
//     before, unless PLAN_REFUSALS come in a row: a server may be too busy to look, or not know the name yet.
//     Other words instead of an answer (INVALID_MESSAGE: too many connections, say) count as no answer.
//  5. A REDIRECT is followed at once. The same step (from, to) twice or more than max_redirects without a stay
//     of PLAN_STAY_MS end the session. When the target is invalid or does not answer, a new round of the list begins
//     after a pause, with the server that redirected last.
//  6. A pause is drawn between 200 ms and a most that begins at 400 ms, doubles up to 10 s with each failure,
//     and begins anew after a stay.
//  7. What was sent on a connection that is lost, and was not heard back, may have been taken or not. A logout
//     that ends in good order says so (HERALD_UNKNOWN) when there is any of that, and does not promise
//     HERALD_DONE.
//  8. After a LOGOUT the server has connect_timeout for each step that it makes: while it takes or says
//     something it is waited for, since it may take little at a time.
//  9. A server may tell of others that have the same accounts. They are dialled behind those of the list, and
//     take part from the next round on, PLAN_LEARNT of them at most.
// 10. A LOGIN may say from where to go on. Servers of others may take that for a wrong message (INVALID_MESSAGE): such a
//     one is asked once more in that round, on a new connection and without it.
// 11. Who asks for rooms is logged in when LOGIN_SUCCESS is followed by the server's roll; from the second time on it has to be the
//     same one, for the "teachers" of another roll are others. Any other server counts as one that does not answer. So nothing
//     is ever published at one, nor heard there.
// 12. A session with rooms dials the server that it has just lost last. A node without quorum closes such sessions, but
//     would accept them again.
#pragma once

#include "client/plan_state.h"

// `servers` is copied. -1: memory is out.
int plan_init(struct plan *plan, const struct plan_settings *settings, const struct where *servers,
              size_t count, uint64_t seed, const struct plan_ops *ops, void *context);
void plan_fini(struct plan *plan);

void plan_start(struct plan *plan, uint64_t now);
void plan_learn(struct plan *plan, const struct where *where); // rule 9
void plan_accepted(struct plan *plan, unsigned slot, uint64_t now);
// It could not be connected, or the connection is over. in_order: the server closed its side after whole
// lines.
void plan_closed(struct plan *plan, unsigned slot, const char *why, bool in_order, uint64_t now);
// Anything but what is heard. False: not a message for this moment; answer INVALID_MESSAGE and
// plan_closed.
bool plan_message(struct plan *plan, unsigned slot, const struct message *message, uint64_t now);
// The server we are logged in at has refused a publication, which was left out: what follows it goes out on another
// connection, at once.
void plan_again(struct plan *plan, uint64_t now);
void plan_sent_all(struct plan *plan, uint64_t now); // nothing is unsent any more
void plan_logout(struct plan *plan, uint64_t now);
void plan_tick(struct plan *plan, uint64_t now);
uint64_t plan_due(const struct plan *plan); // when plan_tick is; UINT64_MAX: never
void plan_abort(struct plan *plan, enum herald_status status, const char *why); // ENDED, now

// The slot whose server we are logged in at, in which publications go and activities come; PLAN_SLOTS: none.
unsigned plan_home(const struct plan *plan);
