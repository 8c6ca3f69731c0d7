// The threads that serve connections. See workers.h.
#include "serve/workers.h"

#include "net/thread.h"

#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

#define PROBE_CHECKS 5u // A worker that is silent for this many checks is woken, because it may just be idle.

struct protocol {
    void (*turned)(void *context);
    void *context;
};

struct worker {
    struct loop *loop;
    struct wake *end, *probe;
    atomic_uint silent_checks; // calls of workers_find_hung since the last event loop iteration
    struct protocol protocols[WORKERS_PROTOCOLS];
    unsigned protocol_count;
    pthread_t thread;
    bool running;
};

struct workers {
    unsigned count;
    struct worker all[];
};

static void on_turn(void *context) {
    struct worker *worker = context;
    atomic_store_explicit(&worker->silent_checks, 0, memory_order_relaxed);
    for (unsigned i = 0; i < worker->protocol_count; i++)
        worker->protocols[i].turned(worker->protocols[i].context);
}

static void on_probe(void *context) {
    (void)context; // on_turn follows.
}

static void on_end(void *context) {
    struct worker *worker = context;
    loop_stop(worker->loop);
}

struct workers *workers_open(unsigned count, struct err *err) {
    struct workers *workers = calloc(1, sizeof *workers + count * sizeof *workers->all);
    if (!workers) {
        (void)err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    for (; workers->count < count; workers->count++) {
        struct worker *worker = &workers->all[workers->count];
        worker->loop = loop_open(err);
        worker->end = worker->loop ? wake_open(worker->loop, on_end, worker, err) : NULL;
        worker->probe = worker->end ? wake_open(worker->loop, on_probe, NULL, err) : NULL;
        if (worker->probe) {
            loop_on_turn(worker->loop, on_turn, worker);
            continue;
        }
        wake_close(worker->end);
        if (worker->loop) loop_close(worker->loop);
        workers_close(workers);
        return NULL;
    }
    return workers;
}

unsigned workers_count(const struct workers *workers) {
    return workers->count;
}

struct loop *workers_loop(const struct workers *workers, unsigned index) {
    return workers->all[index].loop;
}

void workers_on_turn(struct workers *workers, unsigned index, void (*turned)(void *context), void *context) {
    struct worker *worker = &workers->all[index];
    assert(!worker->running && worker->protocol_count < WORKERS_PROTOCOLS);
    worker->protocols[worker->protocol_count++] = (struct protocol){turned, context};
}

static void *work(void *context) {
    struct worker *worker = context;
    loop_run(worker->loop);
    return NULL;
}

int workers_start(struct workers *workers, struct err *err) {
    int failed = 0;
    for (unsigned i = 0; i < workers->count && failed == 0; i++) {
        struct worker *worker = &workers->all[i];
        char name[16]; // Linux limits a thread name to 16 bytes
        (void)snprintf(name, sizeof name, "shard %u", (i + 1) % 10000);
        failed = thread_start(&worker->thread, name, work, worker);
        worker->running = failed == 0;
    }
    if (failed == 0) return 0;
    workers_stop(workers);
    return err_system(err, failed, "cannot start a thread");
}

unsigned workers_find_hung(struct workers *workers) {
    unsigned hung = 0;
    for (unsigned i = 0; i < workers->count; i++) {
        struct worker *worker = &workers->all[i];
        unsigned silent = atomic_fetch_add_explicit(&worker->silent_checks, 1, memory_order_relaxed) + 1;
        if (silent >= PROBE_CHECKS) wake_send(worker->probe);
        if (silent > WORKERS_HUNG_CHECKS && hung == 0) hung = i + 1;
    }
    return hung;
}

void workers_stop(struct workers *workers) {
    for (unsigned i = 0; workers && i < workers->count; i++) {
        struct worker *worker = &workers->all[i];
        if (!worker->running) continue;
        wake_send(worker->end);
        pthread_join(worker->thread, NULL);
        worker->running = false;
    }
}

void workers_close(struct workers *workers) {
    if (!workers) return;
    workers_stop(workers);
    for (unsigned i = 0; i < workers->count; i++) {
        wake_close(workers->all[i].end);
        wake_close(workers->all[i].probe);
        loop_close(workers->all[i].loop);
    }
    free(workers);
}
