// Runs history queries on background threads. See history_pool.h.
#include "http/messaging/history_pool.h"

#include "http/call_answer.h"
#include "http/messaging/room_name.h"
#include "http/server_private.h"

#include <stdlib.h>

int history_pool_open(struct history_pool *pool, const char *directory, struct err *err) {
    static const size_t waiting[HISTORY_LANES] = {
        [HISTORY_PAGES] = HISTORY_PAGES_WAITING, [HISTORY_SEARCHES] = HISTORY_SEARCHES_WAITING};
    pool->directory = directory;
    for (size_t i = 0; i < HISTORY_LANES; i++) {
        pool->threads[i].pool = pool_open(i == HISTORY_SEARCHES ? "search" : "history", 1, waiting[i], err);
        if (pool->threads[i].pool == NULL) return -1;
    }
    return 0;
}

void history_pool_close(struct history_pool *pool) {
    for (size_t i = 0; i < HISTORY_LANES; i++) {
        pool_close(pool->threads[i].pool);
        store_close(pool->threads[i].store);
        pool->threads[i] = (struct history_thread){0};
    }
}

static void free_job(void *kept) {
    struct history_job *job = kept;
    buf_free(&job->body);
    free(job);
}

void *history_job_new(struct call *call, size_t size) {
    struct history_job *job = calloc(1, size);
    if (job == NULL) {
        call_problem(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
        return NULL;
    }
    call->kept = job;
    call->forget = free_job;
    return job;
}

static void run_query(struct job *pool_job) {
    struct history_job *job = (struct history_job *)pool_job;
    struct history_thread *thread = &job->pool->threads[job->lane];
    if (thread->store == NULL) thread->store = store_open_reader(job->pool->directory, &job->err);
    if (thread->store == NULL || store_hold(thread->store, 0, &job->err) != 0) return;
    if (store_clock(thread->store, &job->clock, &job->err) == 0) job->result = job->query(job, thread->store);
    store_release(thread->store);
}

static void on_finished(struct mail *mail, void *context) {
    (void)context;
    steps_resume(((struct history_job *)mail)->call);
}

static void respond(struct call *call, const struct history_job *job) {
    call->saw = true;
    call->seen = job->clock;
    if (job->result == 0) {
        room_name_refuse(call, job->direct);
        return;
    }
    call->secret = true; // Browsers must not keep private messages in their caches.
    call_fresh(call);
    if (buf_append_str(&call->worker->body, buf_str(&job->body)) != 0) call->conn->doomed = true;
    call_json(call, 200);
}

enum step_result step_history_query(struct call *call) {
    struct history_job *job = call->kept;
    if (job->call != NULL) {
        if (job->result >= 0) return STEP_DONE;
        if (call->worker->draining)
            return step_refuse(call, PROBLEM_STOPPING, "use another server, or try again later", NULL);
        return step_fail(call, &job->err);
    }
    job->job = (struct job){.home = call->worker->mailbox, .work = run_query, .mail.deliver = on_finished};
    job->call = call;
    job->pool = &call->worker->server->history;
    job->result = -1;
    struct pool *pool = job->pool->threads[job->lane].pool;
    if (pool != NULL && pool_submit(pool, &job->job)) return STEP_WAITING;
    return step_refuse(call, PROBLEM_BUSY, "too many history requests are waiting; try again", NULL);
}

enum step_result step_history_job(struct call *call) {
    enum step_result result = step_history_query(call);
    if (result != STEP_DONE) return result;
    respond(call, call->kept);
    return STEP_OVER;
}
