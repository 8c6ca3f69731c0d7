// The mail queue and its thread. See mailer.h.
#include "notify/mailer.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/log_backoff.h"
#include "base/secret.h"
#include "net/thread.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <utlist.h>

#define PAUSE_FIRST_MS      1000u
#define SERVER_PAUSE_MAX_MS 60000u
#define EMAIL_PAUSE_MAX_MS  900000u
#define NEVER               UINT64_MAX

struct mailer {
    struct smtp *smtp;
    pthread_t thread;
    bool started; // Only the main thread uses it.

    // The lock protects the remaining fields. Nobody holds it while talking to the mail server.
    pthread_mutex_t lock;
    pthread_cond_t changed;
    struct smtp_settings settings;
    struct outgoing_email *queue; // sorted by kind
    struct mailer_status status;
    uint64_t resume_ms; // The queue pauses until this time.
    unsigned pause_ms;
    uint64_t missed_resume_ms; // The same two fields for EMAIL_MISSED, which observes both pauses.
    unsigned missed_pause_ms;
    bool urgent_turn;                       // See take_next.
    const struct outgoing_email *postponed; // the latest e-mail that failed after RCPT, while it is queued
    struct log_backoff logged;
    bool stopping;
};

void outgoing_email_free(struct outgoing_email *email) {
    if (email == NULL) return;
    if (email->tracker != NULL) email->tracker->freed(email);
    buf_wipe(&email->message);
    free(email);
}

const char *email_kind_name(enum email_kind kind) {
    static const char *const names[] = {
        [EMAIL_TEST] = "test",       [EMAIL_RESET] = "reset",           [EMAIL_NOTICE] = "notice",
        [EMAIL_PROBLEM] = "problem", [EMAIL_SIGNUPS] = "signups",       [EMAIL_VERIFICATION] = "verification",
        [EMAIL_LAPSE] = "lapse",     [EMAIL_INVITATION] = "invitation", [EMAIL_MISSED] = "missed"};
    return names[kind];
}

// --- the queue. The caller of these functions holds the lock -----------------------------------------------

static void enqueue(struct mailer *mailer, struct outgoing_email *email) {
    struct outgoing_email *later = mailer->queue;
    if (later != NULL && later->prev->kind <= email->kind) later = NULL;
    while (later != NULL && later->kind <= email->kind) later = later->next;
    DL_PREPEND_ELEM(mailer->queue, later, email); // It appends if `later` is NULL.
}

static void finish(struct mailer *mailer, struct outgoing_email *email) {
    mailer->status.queued--;
    if (mailer->postponed == email) {
        mailer->postponed = NULL;
        mailer->status.deferral[0] = '\0';
    }
    if (email->home != NULL)
        mailbox_post(email->home, &email->done);
    else
        outgoing_email_free(email);
}

static void note_failure(struct mailer *mailer, struct outgoing_email *email, const char *why) {
    struct mailer_status *status = &mailer->status;
    email->fate = EMAIL_FAILED;
    if (why != email->error) str_copy(str_of(why), email->error, sizeof email->error);
    status->failed++;
    status->last_failure.at_ms = clock_wall_ms();
    str_copy(str_of(email->to), status->last_failure.to, sizeof status->last_failure.to);
    str_copy(str_of(why), status->last_failure.error, sizeof status->last_failure.error);
    log_warn(L_MSG("e-mail not sent"), L_STR("kind", email_kind_name(email->kind)), L_STR("to", email->to),
             L_STR("why", why));
}

// Removes and returns the first e-mail that is due or has expired. Otherwise it returns NULL and sets *wake_ms.
// The turns after a failure alternate between the e-mail with the fewest attempts and the most urgent e-mail. Failing
// e-mails therefore cannot use every turn, and untried invitations cannot starve a deferred password reset.
static struct outgoing_email *take_next(struct mailer *mailer, uint64_t now_ms, uint64_t *wake_ms) {
    struct outgoing_email *email, *next = NULL;
    bool reset_waits = false;
    *wake_ms = NEVER;
    DL_FOREACH(mailer->queue, email) {
        uint64_t due_ms = email->due_ms > mailer->resume_ms ? email->due_ms : mailer->resume_ms;
        // The mail server may have deferred a reset at a rate limit, which missed messages must not use up again.
        reset_waits |= email->kind == EMAIL_RESET && email->pause_ms < 2 * SERVER_PAUSE_MAX_MS;
        if (email->kind == EMAIL_MISSED && (next != NULL || reset_waits)) break;
        if (email->kind == EMAIL_MISSED && due_ms < mailer->missed_resume_ms)
            due_ms = mailer->missed_resume_ms;
        bool at_once = email->home != NULL || email->expires_ms <= now_ms;
        if (at_once || (due_ms <= now_ms && (next == NULL || email->pause_ms < next->pause_ms))) {
            next = email;
            if (at_once || mailer->pause_ms == 0 || mailer->urgent_turn || email->pause_ms == 0) break;
        }
        if (due_ms < *wake_ms) *wake_ms = due_ms;
    }
    if (next != NULL) DL_DELETE(mailer->queue, next);
    return next;
}

// A deferral is often a rate limit, which would also hit the next e-mail. Failures in a row therefore lengthen the
// queue's pause, unless they are the retries of a single e-mail.
static void pause_queue(struct mailer *mailer, const struct outgoing_email *email, enum smtp_result result,
                        uint64_t now_ms) {
    if (email->kind == EMAIL_MISSED) {
        bool finished = result == SMTP_SENT || result == SMTP_REJECTED;
        mailer->missed_pause_ms =
            finished ? 0 : clock_backoff(mailer->missed_pause_ms, PAUSE_FIRST_MS, SERVER_PAUSE_MAX_MS);
        mailer->missed_resume_ms = now_ms + mailer->missed_pause_ms;
        if (!finished) return;
    }
    if (mailer->pause_ms > 0) mailer->urgent_turn = !mailer->urgent_turn;
    if (result == SMTP_SENT || result == SMTP_REJECTED)
        mailer->pause_ms = 0;
    else if (result == SMTP_UNAVAILABLE || email != mailer->postponed)
        mailer->pause_ms = clock_backoff(mailer->pause_ms, PAUSE_FIRST_MS, SERVER_PAUSE_MAX_MS);
    else if (mailer->pause_ms == 0)
        mailer->pause_ms = PAUSE_FIRST_MS;
    mailer->resume_ms = now_ms + mailer->pause_ms;
}

static void postpone(struct mailer *mailer, struct outgoing_email *email, uint64_t now_ms) {
    if (email->pause_ms == 0)
        log_info(L_MSG("e-mail deferred"), L_STR("to", email->to), L_STR("why", email->error));
    email->pause_ms = clock_backoff(email->pause_ms, PAUSE_FIRST_MS, EMAIL_PAUSE_MAX_MS);
    email->due_ms = now_ms + email->pause_ms;
    mailer->postponed = email;
    (void)snprintf(mailer->status.deferral, sizeof mailer->status.deferral,
                   "the e-mail to %.160s was deferred: %.320s", email->to, email->error);
}

static void note_server(struct mailer *mailer, enum smtp_result result, const char *error, uint64_t now_ms) {
    char *trouble = mailer->status.trouble;
    if (result == SMTP_UNAVAILABLE || result == SMTP_INTERRUPTED) {
        str_copy(str_of(error), trouble, SMTP_ERROR_SIZE);
        if (log_backoff_is(&mailer->logged, "unavailable", mailer->settings.url, now_ms))
            log_warn(L_MSG("mail server unavailable"), L_STR("why", error),
                     L_UINT("queued", mailer->status.queued));
    } else {
        if (trouble[0] != '\0') log_info(L_MSG("mail server available again"));
        trouble[0] = '\0';
        mailer->logged = (struct log_backoff){0};
    }
}

static void note_result(struct mailer *mailer, struct outgoing_email *email, enum smtp_result result) {
    uint64_t now_ms = clock_monotonic_ms();
    note_server(mailer, result, email->error, now_ms);
    pause_queue(mailer, email, result, now_ms);
    if (result == SMTP_SENT) {
        email->error[0] = '\0';
        email->fate = EMAIL_SENT;
        mailer->status.sent++;
        log_info(L_MSG("e-mail sent"), L_STR("kind", email_kind_name(email->kind)), L_STR("to", email->to));
        finish(mailer, email);
    } else if (result == SMTP_REJECTED || email->home != NULL) {
        note_failure(mailer, email, email->error);
        finish(mailer, email);
    } else {
        if (result != SMTP_UNAVAILABLE) postpone(mailer, email, now_ms);
        enqueue(mailer, email);
    }
}

// --- the mail thread. It holds the lock except while it waits or talks to the mail server -----------------

static void attempt(struct mailer *mailer, struct outgoing_email *email) {
    struct smtp_settings settings = mailer->settings;
    pthread_mutex_unlock(&mailer->lock);
    bool outdated = email->tracker != NULL && email->tracker->is_outdated(email);
    enum smtp_result result =
        outdated ? SMTP_REJECTED
                 : smtp_send(mailer->smtp, &settings, email->to, buf_str(&email->message), email->error);
    secret_wipe(&settings, sizeof settings);
    pthread_mutex_lock(&mailer->lock);
    if (outdated)
        finish(mailer, email);
    else if (mailer->stopping && result != SMTP_SENT)
        enqueue(mailer, email);
    else
        note_result(mailer, email, result);
}

static void give_up(struct mailer *mailer, struct outgoing_email *email) {
    const char *why = !mailer->status.enabled             ? "mail was turned off"
                      : mailer->status.trouble[0] != '\0' ? mailer->status.trouble
                      : email->error[0] != '\0'           ? email->error
                                                          : "it waited too long in the queue";
    note_failure(mailer, email, why);
    finish(mailer, email);
}

static void wait_until(struct mailer *mailer, uint64_t now_ms, uint64_t wake_ms) {
    struct timespec until;
    if (wake_ms == NEVER) {
        pthread_cond_wait(&mailer->changed, &mailer->lock);
        return;
    }
    clock_gettime(CLOCK_MONOTONIC, &until);
    uint64_t ns = (uint64_t)until.tv_nsec + (wake_ms - now_ms) * 1000000;
    until.tv_sec += (time_t)(ns / 1000000000);
    until.tv_nsec = (long)(ns % 1000000000);
    pthread_cond_timedwait(&mailer->changed, &mailer->lock, &until);
}

static void drop_queue(struct mailer *mailer) {
    unsigned lost = 0;
    while (mailer->queue != NULL) {
        struct outgoing_email *email = mailer->queue;
        DL_DELETE(mailer->queue, email);
        str_copy(STR("the server is stopping"), email->error, sizeof email->error);
        lost += email->tracker == NULL;
        finish(mailer, email);
    }
    if (lost > 0) log_warn(L_MSG("unsent e-mails were dropped at shutdown"), L_UINT("count", lost));
}

static void *run(void *context) {
    struct mailer *mailer = context;
    bool connected = false;
    pthread_mutex_lock(&mailer->lock);
    while (!mailer->stopping) {
        uint64_t now_ms = clock_monotonic_ms(), wake_ms;
        struct outgoing_email *email = take_next(mailer, now_ms, &wake_ms);
        if (email != NULL && (email->expires_ms <= now_ms || !mailer->status.enabled)) {
            give_up(mailer, email);
        } else if (email != NULL) {
            attempt(mailer, email);
            connected = true;
        } else if (connected) {
            pthread_mutex_unlock(&mailer->lock);
            smtp_disconnect(mailer->smtp);
            pthread_mutex_lock(&mailer->lock);
            connected = false;
        } else {
            wait_until(mailer, now_ms, wake_ms);
        }
    }
    drop_queue(mailer);
    pthread_mutex_unlock(&mailer->lock);
    return NULL;
}

// --- the main thread --------------------------------------------------------------------------------------

struct mailer *mailer_open(struct err *err) {
    struct mailer *mailer = calloc(1, sizeof *mailer);
    if (mailer == NULL) {
        err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    pthread_mutex_init(&mailer->lock, NULL);
    thread_cond_init(&mailer->changed);
    return mailer;
}

static int start_thread(struct mailer *mailer, struct err *err) {
    if (mailer->smtp == NULL) mailer->smtp = smtp_open(err);
    if (mailer->smtp == NULL) return -1;
    int failure = thread_start(&mailer->thread, "mail", run, mailer);
    mailer->started = failure == 0;
    return failure == 0 ? 0 : err_system(err, failure, "cannot start the mail thread");
}

int mailer_configure(struct mailer *mailer, const struct smtp_settings *settings, struct err *err) {
    struct mailer_status *status = &mailer->status;
    bool enabled = settings->url[0] != '\0';
    if (enabled && !mailer->started && start_thread(mailer, err) != 0) return -1;
    pthread_mutex_lock(&mailer->lock);
    mailer->settings = *settings;
    mailer->resume_ms = mailer->pause_ms = 0;
    mailer->missed_resume_ms = mailer->missed_pause_ms = 0;
    for (struct outgoing_email *email = mailer->queue; email != NULL; email = email->next) email->due_ms = 0;
    status->enabled = enabled;
    if (!enabled) status->trouble[0] = '\0';
    str_copy(str_of(settings->url), status->server, sizeof status->server);
    str_copy(str_of(settings->from), status->from, sizeof status->from);
    pthread_cond_signal(&mailer->changed);
    pthread_mutex_unlock(&mailer->lock);
    return 0;
}

void mailer_cancel(struct mailer *mailer) {
    pthread_mutex_lock(&mailer->lock);
    mailer->stopping = true;
    pthread_cond_signal(&mailer->changed);
    pthread_mutex_unlock(&mailer->lock);
    if (mailer->smtp != NULL) smtp_cancel(mailer->smtp);
}

void mailer_stop(struct mailer *mailer) {
    if (mailer == NULL) return;
    mailer_cancel(mailer);
    if (mailer->started) pthread_join(mailer->thread, NULL);
    mailer->started = false;
}

void mailer_close(struct mailer *mailer) {
    if (mailer == NULL) return;
    smtp_close(mailer->smtp);
    pthread_cond_destroy(&mailer->changed);
    pthread_mutex_destroy(&mailer->lock);
    secret_wipe(&mailer->settings, sizeof mailer->settings);
    free(mailer);
}

// --- any thread -------------------------------------------------------------------------------------------

void mailer_status(struct mailer *mailer, struct mailer_status *status) {
    pthread_mutex_lock(&mailer->lock);
    *status = mailer->status;
    pthread_mutex_unlock(&mailer->lock);
}

bool mailer_is_enabled(struct mailer *mailer) {
    struct mailer_status status;
    mailer_status(mailer, &status);
    return status.enabled;
}

bool mailer_has_room(struct mailer *mailer) {
    struct mailer_status status;
    mailer_status(mailer, &status);
    return status.queued < MAILER_QUEUE_MAX - MAILER_QUEUE_RESERVE;
}

bool mailer_submit(struct mailer *mailer, struct outgoing_email *email) {
    pthread_mutex_lock(&mailer->lock);
    const char *refusal = mailer->stopping                            ? "the server is stopping"
                          : !mailer->status.enabled                   ? "mail was turned off"
                          : mailer->status.queued >= MAILER_QUEUE_MAX ? "the mail queue is full"
                                                                      : NULL;
    if (refusal == NULL) {
        email->expires_ms = clock_monotonic_ms() + email->lasts_ms;
        enqueue(mailer, email);
        mailer->status.queued++;
        pthread_cond_signal(&mailer->changed);
    } else {
        if (!mailer->stopping || email->tracker == NULL) note_failure(mailer, email, refusal);
        outgoing_email_free(email);
    }
    pthread_mutex_unlock(&mailer->lock);
    return refusal == NULL;
}

int mailer_write_metrics(struct mailer *mailer, struct buf *out) {
    struct mailer_status status;
    mailer_status(mailer, &status);
    const struct {
        const char *name, *type, *help;
        uint64_t value;
    } metrics[] = {
        {"herald_mail_queued", "gauge", "E-mails waiting to be sent", status.queued},
        {"herald_mail_sent_total", "counter", "E-mails that the mail server accepted", status.sent},
        {"herald_mail_failed_total", "counter", "E-mails that were rejected or given up", status.failed},
        {"herald_mail_unavailable", "gauge", "1 if the mail server was unavailable at the latest attempt",
         status.trouble[0] != '\0'},
    };
    int rc = 0;
    for (size_t i = 0; i < sizeof metrics / sizeof metrics[0]; i++)
        rc |=
            buf_printf(out, "# HELP %s %s\n# TYPE %s %s\n%s %" PRIu64 "\n", metrics[i].name, metrics[i].help,
                       metrics[i].name, metrics[i].type, metrics[i].name, metrics[i].value);
    return rc;
}
