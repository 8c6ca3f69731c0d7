// A thread that runs the checks for problems (problem_checks.h) and the e-mail about them (mail/problem_mail.h) once a
// second. No event loop therefore waits for a slow or failing disk on their behalf. Call these functions on the main
// thread.
#pragma once

#include "base/err.h"

#include <stdint.h>

struct http_server;
struct problem_monitor;

// The server's mailer must be open. Returns NULL and sets `err` on failure.
struct problem_monitor *problem_monitor_open(const struct http_server *server, struct err *err);
// Takes over the server's changed settings.
void problem_monitor_reload(struct problem_monitor *monitor);
// Returns the number of room and direct messages that the database has stored since the monitor was opened. The thread
// counts them for the load history, so the number is about a second old. It never decreases.
uint64_t problem_monitor_room_messages(const struct problem_monitor *monitor);
// Joins the thread. Call it before the mailer and the proposer are closed. Accepts NULL.
void problem_monitor_close(struct problem_monitor *monitor);
