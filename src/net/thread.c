// Starts background threads, and lets them wait. See thread.h.
#include "net/thread.h"

#include <errno.h>
#include <signal.h>
#include <sys/mman.h>
#include <time.h>

#define JOIN_POLLS_PER_SECOND 500

// This is mapped, so the signal stack uses no memory before a crash.
struct start {
    void *(*run)(void *context);
    void *context;
    char signal_stack[THREAD_SIGNAL_STACK_BYTES];
};

bool thread_use_signal_stack(void *stack) {
    stack_t before;
    return sigaltstack(NULL, &before) == 0 && (before.ss_flags & SS_DISABLE) != 0 &&
           sigaltstack(&(stack_t){.ss_sp = stack, .ss_size = THREAD_SIGNAL_STACK_BYTES}, NULL) == 0;
}

static void *run_thread(void *context) {
    struct start *start = context;
    bool uses_stack = thread_use_signal_stack(start->signal_stack);
    void *result = start->run(start->context);
    if (uses_stack) (void)sigaltstack(&(stack_t){.ss_flags = SS_DISABLE}, NULL);
    (void)munmap(start, sizeof *start);
    return result;
}

int thread_start_with(pthread_t *thread, const pthread_attr_t *attributes, const char *name,
                      void *(*run)(void *context), void *context) {
    sigset_t blocked, before;
    struct start *start =
        mmap(NULL, sizeof *start, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
    if (start == MAP_FAILED) return EAGAIN; // as from pthread_create without memory for a stack
    start->run = run;
    start->context = context;
    sigfillset(&blocked);
#define UNBLOCK(number) sigdelset(&blocked, number);
    THREAD_FAULT_SIGNALS(UNBLOCK)
#undef UNBLOCK
    pthread_sigmask(SIG_SETMASK, &blocked, &before);
    int errnum = pthread_create(thread, attributes, run_thread, start);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (errnum == 0)
        (void)pthread_setname_np(*thread, name);
    else
        (void)munmap(start, sizeof *start);
    return errnum;
}

int thread_start(pthread_t *thread, const char *name, void *(*run)(void *context), void *context) {
    return thread_start_with(thread, NULL, name, run, context);
}

// This polls because pthread_timedjoin_np depends on the wall clock, and ThreadSanitizer does not know
// pthread_clockjoin_np.
bool thread_join_or_abandon(pthread_t thread, unsigned seconds) {
    for (unsigned polls = 0; polls < seconds * JOIN_POLLS_PER_SECOND; polls++) {
        if (pthread_tryjoin_np(thread, NULL) == 0) return true;
        (void)nanosleep(&(struct timespec){.tv_nsec = 1000000000 / JOIN_POLLS_PER_SECOND}, NULL);
    }
    (void)pthread_detach(thread);
    return false;
}

void thread_cond_init(pthread_cond_t *cond) {
    pthread_condattr_t monotonic;
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(cond, &monotonic);
    pthread_condattr_destroy(&monotonic);
}

bool thread_cond_wait(pthread_cond_t *cond, pthread_mutex_t *mutex, uint64_t ms) {
    struct timespec until;
    (void)clock_gettime(CLOCK_MONOTONIC, &until);
    long nanoseconds = until.tv_nsec + (long)(ms % 1000) * 1000000;
    until.tv_sec += (time_t)(ms / 1000) + nanoseconds / 1000000000;
    until.tv_nsec = nanoseconds % 1000000000;
    return pthread_cond_timedwait(cond, mutex, &until) == 0;
}
