// The slow part of startup. See startup.h.
#include "daemon/startup.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/size_text.h"
#include "base/startup_step.h"
#include "daemon/certificate.h"
#include "daemon/membership.h"
#include "daemon/systemd.h"
#include "http/ops/startup_responder.h"
#include "net/inherited_sockets.h"
#include "net/thread.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define CHECK_MS 200u // A startup that takes less time opens no responder.
// An ordinary restart must not cause a 503. A proxy tries another server if the port is closed, a script waits for
// the port to open, and with socket activation clients wait. Only a new node has no clients, and responds at once.
#define SILENT_MS 5000u
#define REPORT_MS 5000u
// A join that is interrupted at the wrong moment uses up its token, so short steps get time to finish.
#define STOP_MS 2000u

struct run {
    struct startup *startup;
    struct wake *finished;
    int rc;
    struct err err;
    uint64_t respond_ms, report_ms; // when each action is due
    uint64_t exit_ms;               // 0 until a stop is requested
    uint64_t reported_bytes;
};

static void *run_work(void *context) {
    struct run *run = context;
    run->rc = run->startup->work(run->startup->context, &run->err);
    wake_send(run->finished);
    return NULL;
}

static void on_finished(void *context) {
    const struct run *run = context;
    loop_stop(run->startup->loop);
}

// Failures are not reported here. The rest of the startup repeats these steps, and reports them.
static void serve_health_checks(struct startup *startup) {
    const struct config *config = startup->config;
    const struct settings *settings = startup->settings;
    bool uses_tls = config->tls != CONFIG_TLS_OFF;
    struct err err;
    if (!settings->serves_http) return;
    if (!startup->responder)
        startup->responder =
            startup_responder_open(startup->loop, &settings->http, &settings->visitors, uses_tls, &err);
    if (!startup->responder || !uses_tls || startup->certificate) return;
    // A joining machine gets the cluster's self-signed certificate when it is admitted. It must not present
    // another certificate before that, because clients pin the first key that they see.
    if (config->tls != CONFIG_TLS_FILE && membership_awaits_admission(config)) return;
    startup->certificate = certificate_open(config, &settings->stream, &err);
    if (startup->certificate)
        startup_responder_use_tls(startup->responder, certificate_context(startup->certificate));
}

static void report(struct run *run) {
    struct startup_step step = startup_step_get();
    char text[200], done[SIZE_TEXT_SIZE], total[SIZE_TEXT_SIZE];
    if (step.total > 0) { // A step that knows its progress logs it by itself.
        (void)snprintf(text, sizeof text, "%s (%s of %s)", step.activity, size_text(step.done, done),
                       size_text(step.total, total));
    } else {
        (void)snprintf(text, sizeof text, "%s", step.activity);
        log_info(L_MSG("still starting"), L_STR("step", text));
    }
    systemd_starting(text, step.done != run->reported_bytes);
    run->reported_bytes = step.done;
}

static void on_check(void *context) {
    struct run *run = context;
    uint64_t now_ms = clock_monotonic_ms();
    if (run->startup->stop_requested && run->exit_ms == 0) run->exit_ms = now_ms + STOP_MS;
    if (run->exit_ms != 0 && now_ms >= run->exit_ms) {
        log_info(L_MSG("stopped before the startup was complete"),
                 L_STR("step", startup_step_get().activity));
        _exit(EXIT_SUCCESS);
    }
    if (now_ms >= run->respond_ms) serve_health_checks(run->startup);
    if (now_ms < run->report_ms) return;
    run->report_ms = now_ms + REPORT_MS;
    report(run);
}

// A node that joins without the option `cluster` does not know yet where its HTTP port will be.
static bool lacks_address(const struct config *config) {
    return membership_awaits_admission(config) && !config->cluster.address[0] &&
           config->origin[OPTION_http].kind == ORIGIN_DEFAULT;
}

int startup_run(struct startup *startup, struct err *err) {
    uint64_t now_ms = clock_monotonic_ms();
    bool responds_at_once = membership_awaits_admission(startup->config) && !inherited_sockets_exist();
    struct run run = {.startup = startup,
                      .rc = -1,
                      .respond_ms = responds_at_once ? now_ms : now_ms + SILENT_MS,
                      .report_ms = now_ms + REPORT_MS};
    if (lacks_address(startup->config)) run.respond_ms = UINT64_MAX;
    pthread_t thread;
    struct timer *check = timer_open(startup->loop, on_check, &run, &run.err);
    if (check) run.finished = wake_open(startup->loop, on_finished, &run, &run.err);
    if (!run.finished) goto out;
    int errnum = thread_start(&thread, "startup", run_work, &run);
    if (errnum != 0) {
        (void)err_system(&run.err, errnum, "cannot start a thread");
        goto out;
    }
    timer_start(check, CHECK_MS, CHECK_MS);
    loop_run(startup->loop);
    (void)pthread_join(thread, NULL);
    if (run.rc == 0 && startup->responder) serve_health_checks(startup); // TLS clients may still be waiting.
out:
    wake_close(run.finished);
    timer_close(check);
    if (run.rc != 0) *err = run.err;
    return run.rc;
}
