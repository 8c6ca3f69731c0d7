// The load history of the last hour, for the web UI. It is a ring buffer of samples, which the code calls
// steps. Each value is either a total for the sample's interval or a gauge at the end of the interval.
#include "http/ops/load_history.h"

#include "auth/desk.h"
#include "base/clock.h"
#include "cluster/members/member.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/handlers.h"
#include "http/ops/problem_monitor.h"
#include "http/server_private.h"
#include "serve/conn_limits.h"
#include "store/disk.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/sysinfo.h>

#define STEP_MS 10000u
#define STEPS   360u

// The metrics in each load sample. Each entry has a name and a flag for cumulative counters. For a counter, a
// sample stores the increase.
#define LOAD_NUMBERS(X)                                                                                      \
    X(activities, true)                                                                                      \
    X(sign_ins, true)                                                                                        \
    X(wrong, true)                                                                                           \
    X(cpu_ms, true)                                                                                          \
    X(listeners, false)                                                                                      \
    X(connections, false)                                                                                    \
    X(sent_us, false)                                                                                        \
    X(disk_free, false)                                                                                      \
    X(away, false)                                                                                           \
    X(room_messages, true)

enum {
#define LOAD_ENUM(name, counted) LOAD_##name,
    LOAD_NUMBERS(LOAD_ENUM)
#undef LOAD_ENUM
        LOAD_COUNT
};

struct load {
    struct http_server *server;
    struct timer *timer;
    pthread_mutex_t lock; // protects the ring buffer
    struct load_step {
        int64_t at_ms;
        uint64_t numbers[LOAD_COUNT];
    } steps[STEPS];
    uint64_t count;              // number of samples taken; the latest is number count - 1
    uint64_t before[LOAD_COUNT]; // counter values at the previous sample
    struct timing sent;          // the fan-out latency histogram at the previous sample
    struct member_view *view;    // NULL unless this server is a cluster node
};

// Returns the p99 fan-out latency in microseconds since the previous sample, or 0 if no message was sent.
static uint64_t sent_within(struct load *load, const struct timing *now) {
    uint64_t counts[TIMING_BOUNDS + 1], all = 0, passed = 0;
    for (unsigned i = 0; i <= TIMING_BOUNDS; i++) {
        counts[i] = now->counts[i] - load->sent.counts[i];
        all += counts[i];
        load->sent.counts[i] = now->counts[i];
    }
    for (unsigned i = 0; i < TIMING_BOUNDS && all > 0; i++) {
        passed += counts[i];
        if (passed * 100 >= all * 99) return timing_bound_us(i);
    }
    return all > 0 ? 2 * timing_bound_us(TIMING_BOUNDS - 1) : 0;
}

static uint64_t count_away(struct load *load) {
    uint64_t away = 0;
    if (load->view == NULL) return 0;
    member_look(load->server->member, load->view);
    for (size_t i = 0; i < load->view->roster.count; i++)
        away += strcmp(member_state(load->view, i), "away") == 0;
    return away;
}

static uint64_t cpu_ms(void) {
    struct rusage usage;
    if (getrusage(RUSAGE_SELF, &usage) != 0) return 0;
    return (uint64_t)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1000 +
           (uint64_t)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1000;
}

static void look(struct load *load, uint64_t now[LOAD_COUNT]) {
    const struct serving *on = &load->server->on;
    struct stream_gauges stream;
    struct desk_gauges logins;
    struct store_disk disk;
    stream_gauges(load->server->stream, &stream);
    desk_gauges(on->desk, &logins);
    store_disk(load->server->workers[0].store, &disk);
    now[LOAD_activities] = stream.activities;
    now[LOAD_sign_ins] = logins.succeeded;
    now[LOAD_wrong] = logins.failed;
    now[LOAD_cpu_ms] = cpu_ms();
    now[LOAD_listeners] = stream.listeners;
    now[LOAD_connections] = conn_limits_now(on->visitors);
    now[LOAD_sent_us] = sent_within(load, &stream.fanout);
    now[LOAD_disk_free] = disk.free;
    now[LOAD_away] = count_away(load);
    now[LOAD_room_messages] = problem_monitor_room_messages(load->server->monitor);
}

static void on_step(void *context) {
    static const bool counted[LOAD_COUNT] = {
#define LOAD_COUNTED(name, is) is,
        LOAD_NUMBERS(LOAD_COUNTED)
#undef LOAD_COUNTED
    };
    struct load *load = context;
    uint64_t now[LOAD_COUNT];
    look(load, now);
    pthread_mutex_lock(&load->lock);
    struct load_step *last = &load->steps[load->count++ % STEPS];
    last->at_ms = clock_wall_ms();
    for (unsigned i = 0; i < LOAD_COUNT; i++) {
        last->numbers[i] = now[i] - (counted[i] ? load->before[i] : 0);
        load->before[i] = now[i];
    }
    pthread_mutex_unlock(&load->lock);
}

struct load *load_open(struct http_server *server, struct err *err) {
    struct load *load = calloc(1, sizeof *load);
    if (load == NULL) {
        err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    load->server = server;
    pthread_mutex_init(&load->lock, NULL);
    if (server->member != NULL) load->view = malloc(sizeof *load->view);
    load->timer = timer_open(server->on.loop, on_step, load, err);
    if (load->timer == NULL) {
        load_close(load);
        return NULL;
    }
    timer_start(load->timer, STEP_MS, STEP_MS);
    return load;
}

void load_close(struct load *load) {
    if (load == NULL) return;
    timer_close(load->timer);
    pthread_mutex_destroy(&load->lock);
    free(load->view);
    free(load);
}

static int put_steps(struct load *load, struct buf *out, int64_t since_ms) {
    uint64_t first = load->count > STEPS ? load->count - STEPS : 0;
    bool begun = false;
    int rc = 0;
    for (uint64_t i = first; i < load->count; i++) {
        const struct load_step *one = &load->steps[i % STEPS];
        if (one->at_ms <= since_ms) continue;
        rc |= buf_printf(out, "%s[%" PRId64, begun ? "," : "", one->at_ms);
        for (unsigned n = 0; n < LOAD_COUNT; n++) rc |= buf_printf(out, ",%" PRIu64, one->numbers[n]);
        rc |= buf_append_text(out, "]");
        begun = true;
    }
    return rc;
}

void load_get(struct call *call) {
    static const char *const names[LOAD_COUNT] = {
#define LOAD_NAME(name, counted) #name,
        LOAD_NUMBERS(LOAD_NAME)
#undef LOAD_NAME
    };
    struct load *load = call->worker->server->load;
    struct buf *out = &call->worker->body;
    struct str value;
    bool found;
    uint64_t since = 0;
    if (!call_parameter(call, "since", &found, &value)) return;
    if (found && (!text_parse_u64(value, &since) || since > INT64_MAX)) {
        call_problem(call, PROBLEM_PARAMETER,
                     "since must be a time in milliseconds, such as the first number of a step", "since");
        return;
    }
    call_fresh(call);
    int rc = buf_printf(out, "{\"cores\":%d,\"numbers\":[\"at\"", get_nprocs());
    for (unsigned n = 0; n < LOAD_COUNT; n++) rc |= buf_printf(out, ",\"%s\"", names[n]);
    rc |= buf_append_text(out, "],\"steps\":[");
    pthread_mutex_lock(&load->lock);
    rc |= put_steps(load, out, (int64_t)since);
    pthread_mutex_unlock(&load->lock);
    if ((rc | buf_append_text(out, "]}")) != 0) call->conn->doomed = true;
    call_json(call, 200);
}
