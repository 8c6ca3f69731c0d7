// Starts background threads.
#pragma once

#include <pthread.h>

// Starts a thread with all signals blocked, because the main thread handles them. `name` has at most 15
// characters and appears in tools such as top. Returns 0, or an error number.
int thread_start(pthread_t *thread, const char *name, void *(*run)(void *context), void *context);
