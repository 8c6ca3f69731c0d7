// Blocks and disables the accounts whose expiry date has passed (store/directory/account_expiry.h). It runs on the main thread.
// Rules 1 to 5 also cover the lapses of connected accounts (lapse_plan.h).
//
// Rules:
//  1. Only a single server or the coordinator proposes. A single server begins before it serves any client.
//  2. In a cluster, the date must also have passed by the clocks of the other nodes (member_confirmed_time).
//  3. After the clock has jumped by more than a week, nothing is proposed for an hour, or until the clock is set back.
//     In a cluster, waiting is not enough. Until another node confirms the jump, only the last trusted time counts.
//  4. In a cluster, or while any account has a date, the file `last_running` gets the trusted time daily and at shutdown,
//     so that rule 3 also covers a jump between two runs. The time of the last change alone would not do, because a server
//     can be idle for weeks. A stop of more than a week looks like a jump.
//  5. A few changes are outstanding at a time, so that other writes take turns with them.
//  6. Every node blocks expired accounts without a write (auth/blocked.h). Rule 2 applies while the other nodes respond.
//     While its clock is in doubt, a node counts on from the last good time with the monotonic clock, so that a jump ahead
//     neither blocks an account early nor spares an account. `last_running` gets that time too, and gets it every minute
//     while an account is overdue. A clock that is set back lifts the blocking, because that may be a correction.
#pragma once

#include "cluster/members/member.h"

struct expiry_schedule;
struct http_server;
struct serving;

// `home` belongs to the main thread's loop, and `member` is NULL on a single server. Everything is borrowed. Returns
// NULL with `err` on failure.
struct expiry_schedule *expiry_schedule_open(const struct serving *on, struct member *member,
                                             struct mailbox *home, struct err *err);
// Call this every second. It reads the database only after a commit, or while an account is due.
void expiry_schedule_tick(struct expiry_schedule *schedule);
// Lends the HTTP server to the plan of lapses, until expiry_schedule_stop.
void expiry_schedule_use_http(struct expiry_schedule *schedule, struct http_server *http);
// Returns true until the accounts that were due at the last tick are disabled, or a write has failed.
bool expiry_schedule_is_busy(const struct expiry_schedule *schedule);

// Stop the schedule, close the proposer, drain `home`, and then close the schedule. Both functions accept NULL.
void expiry_schedule_stop(struct expiry_schedule *schedule);
void expiry_schedule_close(struct expiry_schedule *schedule);
