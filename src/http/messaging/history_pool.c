// Runs history queries on background threads. See history_pool.h.
#include "http/messaging/history_pool.h"

#include "base/clock.h"
#include "http/call_answer.h"
#include "http/messaging/room_name.h"
#include "http/server_private.h"
#include "net/pool.h"
#include "net/thread.h"
#include "store/messages/message_walk.h"

#include <poll.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <utlist.h>

static const struct {
    const char *thread_name;
    size_t capacity;
} lanes[HISTORY_LANES] = {
    [HISTORY_PAGES] = {.thread_name = "history", .capacity = HISTORY_PAGES_WAITING},
    [HISTORY_SEARCHES] = {.thread_name = "search", .capacity = HISTORY_SEARCHES_WAITING},
    [HISTORY_COUNTS] = {.thread_name = "count", .capacity = HISTORY_COUNTS_WAITING}};

struct history_thread {
    pthread_t id;
    const char *directory;
    struct store *store;  // The thread opens it at first use.
    pthread_mutex_t lock; // It guards the remaining fields.
    pthread_cond_t changed;
    struct history_job *jobs;    // sorted by round; the first job may be running
    struct history_job *surplus; // the jobs beyond HISTORY_USER_STARTED, oldest first
    bool draining, closing;
};

// --- the queue -----------------------------------------------------------------------------------------------

// Puts a job into the first round after `round` that has no job of its user.
static void enqueue(struct history_thread *thread, struct history_job *job, uint64_t round) {
    struct history_job *other, *before = NULL;
    job->round = round + 1;
    DL_FOREACH(thread->jobs, other) {
        if (uuid_equal(&other->user, &job->user) && other->round >= job->round) job->round = other->round + 1;
        if (other->round <= job->round) before = other;
    }
    DL_APPEND_ELEM(thread->jobs, before, job);
}

// Returns the number of a user's jobs in a list, and adds the length of the list to *all.
static size_t count_jobs(const struct history_job *list, const struct uuid *user, size_t *all) {
    size_t own = 0;
    for (; list != NULL; list = list->next, ++*all) own += uuid_equal(&list->user, user);
    return own;
}

static bool submit(struct history_thread *thread, struct history_job *job) {
    size_t capacity = lanes[job->lane].capacity, all = 0;
    pthread_mutex_lock(&thread->lock);
    size_t own = count_jobs(thread->jobs, &job->user, &all) + count_jobs(thread->surplus, &job->user, &all);
    bool accepted = all < capacity && own < capacity / HISTORY_USER_SHARE;
    if (accepted && own < HISTORY_USER_STARTED)
        enqueue(thread, job, thread->jobs ? thread->jobs->round : 0);
    else if (accepted)
        DL_APPEND(thread->surplus, job);
    pthread_cond_signal(&thread->changed);
    pthread_mutex_unlock(&thread->lock);
    return accepted;
}

// Returns a job to its worker, and gives its place to the user's next job.
static void finish(struct history_thread *thread, struct history_job *job) {
    struct history_job *next = thread->surplus;
    while (next != NULL && !uuid_equal(&next->user, &job->user)) next = next->next;
    if (next != NULL) {
        DL_DELETE(thread->surplus, next);
        enqueue(thread, next, job->round);
    }
    mailbox_post(job->home, &job->mail);
}

// --- the threads ---------------------------------------------------------------------------------------------

bool history_job_should_pause(const struct history_job *job) {
    return clock_monotonic_ms() - job->slice_began_ms >= HISTORY_SLICE_MS;
}

uint64_t history_job_used_ms(const struct history_job *job) {
    return job->earlier_ms + clock_monotonic_ms() - job->slice_began_ms;
}

// The worker reads nothing from a connection while its request is in progress, so it does not notice the end.
static bool has_hung_up(int socket) {
    return poll(&(struct pollfd){.fd = socket, .events = POLLRDHUP}, 1, 0) == 1;
}

// Half of the time of a search goes to reading the search index, which the next search needs again.
static int open_store(struct history_thread *thread, struct history_job *job) {
    thread->store = store_open_reader(thread->directory, &job->err);
    if (thread->store == NULL) return -1;
    return job->lane == HISTORY_SEARCHES ? store_enlarge_cache(thread->store, &job->err) : 0;
}

static int run_slice(struct history_thread *thread, struct history_job *job) {
    if (thread->store == NULL && open_store(thread, job) != 0) return -1;
    if (store_hold(thread->store, 0, &job->err) != 0) return -1;
    job->hung_up = job->result == HISTORY_PAUSED && has_hung_up(job->socket);
    job->slice_began_ms = clock_monotonic_ms();
    int result = job->result == HISTORY_PAUSED || store_clock(thread->store, &job->clock, &job->err) == 0
                     ? job->query(job, thread->store)
                     : -1;
    job->earlier_ms = history_job_used_ms(job);
    store_release(thread->store);
    return result;
}

static void *run_jobs(void *context) {
    struct history_thread *thread = context;
    (void)setpriority(PRIO_PROCESS, 0, getpriority(PRIO_PROCESS, 0) + POOL_NICE); // The event loops go first.
    pthread_mutex_lock(&thread->lock);
    while (!thread->closing) {
        struct history_job *job = thread->jobs;
        if (job == NULL) {
            pthread_cond_wait(&thread->changed, &thread->lock);
            continue;
        }
        pthread_mutex_unlock(&thread->lock);
        job->result = run_slice(thread, job);
        pthread_mutex_lock(&thread->lock);
        DL_DELETE(thread->jobs, job);
        if (job->result == HISTORY_PAUSED && thread->draining) job->result = -1;
        if (job->result == HISTORY_PAUSED)
            enqueue(thread, job, job->round);
        else
            finish(thread, job);
    }
    pthread_mutex_unlock(&thread->lock);
    return NULL;
}

static void free_thread(struct history_thread *thread) {
    store_close(thread->store);
    pthread_cond_destroy(&thread->changed);
    pthread_mutex_destroy(&thread->lock);
    free(thread);
}

int history_pool_open(struct history_pool *pool, const char *directory, struct err *err) {
    for (size_t i = 0; i < HISTORY_LANES; i++) {
        struct history_thread *thread = calloc(1, sizeof *thread);
        if (thread == NULL) return err_set(err, ERR_MEMORY, "out of memory");
        thread->directory = directory;
        pthread_mutex_init(&thread->lock, NULL);
        pthread_cond_init(&thread->changed, NULL);
        int errnum = thread_start(&thread->id, lanes[i].thread_name, run_jobs, thread);
        if (errnum != 0) {
            free_thread(thread);
            return err_system(err, errnum, "cannot start a thread for the history");
        }
        pool->threads[i] = thread;
    }
    return 0;
}

void history_pool_drain(struct history_pool *pool) {
    struct history_thread *thread = pool->threads[HISTORY_SEARCHES];
    pthread_mutex_lock(&thread->lock);
    thread->draining = true;
    pthread_mutex_unlock(&thread->lock);
}

static void close_thread(struct history_thread *thread) {
    struct history_job *job, *next;
    pthread_mutex_lock(&thread->lock);
    thread->closing = true;
    pthread_cond_signal(&thread->changed);
    pthread_mutex_unlock(&thread->lock);
    pthread_join(thread->id, NULL);
    DL_CONCAT(thread->jobs, thread->surplus);
    DL_FOREACH_SAFE(thread->jobs, job, next) {
        job->result = -1;
        mailbox_post(job->home, &job->mail);
    }
    free_thread(thread);
}

void history_pool_close(struct history_pool *pool) {
    for (size_t i = 0; i < HISTORY_LANES; i++)
        if (pool->threads[i] != NULL) close_thread(pool->threads[i]);
    *pool = (struct history_pool){0};
}

// --- requests ------------------------------------------------------------------------------------------------

static void free_job(void *kept) {
    struct history_job *job = kept;
    if (job->fini != NULL) job->fini(job);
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
    job->mail.deliver = on_finished;
    job->home = call->worker->mailbox;
    job->call = call;
    job->user = call->account.uuid;
    job->socket = sock_fd(call->conn->transport.sock);
    struct history_thread *thread = call->worker->server->history.threads[job->lane];
    if (thread != NULL && submit(thread, job)) return STEP_WAITING;
    return step_refuse(call, PROBLEM_BUSY, "too many history requests are waiting; try again", NULL);
}

enum step_result step_history_job(struct call *call) {
    enum step_result result = step_history_query(call);
    if (result != STEP_DONE) return result;
    respond(call, call->kept);
    return STEP_OVER;
}
