// The worker threads that serve connections, each with its own event loop. Every protocol runs on all
// workers:
//
//   workers_open ──► each protocol opens its mailboxes, timers and sockets on each loop ──► workers_start
//   workers_stop ──► each protocol closes them ──► workers_close
//
// A connection stays on one thread, so state shared only by that thread's connections needs no lock.
#pragma once

#include "net/loop.h"

#define WORKERS_PROTOCOLS 4u // most protocols that the worker threads can serve

struct workers;
struct workers *workers_open(unsigned count, struct err *err); // does not start the threads
unsigned workers_count(const struct workers *workers);
struct loop *workers_loop(const struct workers *workers, unsigned index);
// Registers the callback `turned` to run at the end of each event loop iteration of worker thread `index`.
// Callbacks run in the order of registration. Call this before workers_start.
void workers_on_turn(struct workers *workers, unsigned index, void (*turned)(void *context), void *context);

int workers_start(struct workers *workers, struct err *err); // on failure, returns -1 with no thread running
void workers_stop(struct workers *workers);                  // ends the threads; idempotent; accepts NULL
void workers_close(struct workers *workers);                 // stops the threads first; accepts NULL

#define WORKERS_HUNG_CHECKS 15u

// Call this once a second. Returns the number, from 1, of a worker that has finished no event loop iteration during
// the last WORKERS_HUNG_CHECKS calls, or 0. It counts calls instead of time, so a suspended process is not hung.
unsigned workers_find_hung(struct workers *workers);
