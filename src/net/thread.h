// Starts background threads, and lets them wait.
#pragma once

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

// The signals that a thread causes by crashing. If the thread blocks one, the process dies without any report.
#define THREAD_FAULT_SIGNALS(X)   X(SIGSEGV) X(SIGBUS) X(SIGILL) X(SIGFPE) X(SIGABRT) X(SIGTRAP) X(SIGSYS)
#define THREAD_SIGNAL_STACK_BYTES 65536u

// Starts a thread that blocks all other signals, because the main thread handles them. `name` has at most 15
// characters and appears in crash reports and in tools such as top. Returns 0, or an error number.
int thread_start(pthread_t *thread, const char *name, void *(*run)(void *context), void *context);
// The same with attributes, which may be NULL.
int thread_start_with(pthread_t *thread, const pthread_attr_t *attributes, const char *name,
                      void *(*run)(void *context), void *context);

// Gives the calling thread THREAD_SIGNAL_STACK_BYTES at `stack`, on which a handler can report a stack overflow.
// thread_start does this for its threads. Returns false if it fails, or if a sanitizer has already done it.
bool thread_use_signal_stack(void *stack);

// Joins a thread that may be stuck on a hung file system. If it has not ended after `seconds`, detaches it and
// returns false. The caller must then leave the thread's memory to it.
bool thread_join_or_abandon(pthread_t thread, unsigned seconds);

// Initializes a condition variable whose timed waits use the monotonic clock.
void thread_cond_init(pthread_cond_t *cond);
// Waits on such a variable for at most `ms`. Returns false if the time has run out.
bool thread_cond_wait(pthread_cond_t *cond, pthread_mutex_t *mutex, uint64_t ms);
