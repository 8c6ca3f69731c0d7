// The threads that serve connections. See workers.h.
#include "serve/workers.h"

#include "net/thread.h"

#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

struct protocol {
    void (*turned)(void *context);
    void *context;
};

struct worker {
    struct loop *loop;
    struct wake *end;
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
    for (unsigned i = 0; i < worker->protocol_count; i++)
        worker->protocols[i].turned(worker->protocols[i].context);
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
        if (worker->end) {
            loop_on_turn(worker->loop, on_turn, worker);
            continue;
        }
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
        loop_close(workers->all[i].loop);
    }
    free(workers);
}
