// The thread that looks for problems. See problem_monitor.h.
#include "http/ops/problem_monitor.h"

#include "cluster/members/member.h"
#include "http/mail/problem_mail.h"
#include "http/ops/problem_checks.h"
#include "http/server.h"
#include "http/server_private.h"
#include "http/signup/signup_summary.h"
#include "net/thread.h"
#include "store/messages/messages.h"

#include <stdatomic.h>
#include <stdlib.h>

#define CHECK_MS 1000

struct problem_monitor {
    const struct http_server *server;
    pthread_t thread;
    bool started;

    // Fields of the thread.
    struct problem_checks checks;
    struct problem_mail *mail;
    struct signup_summary *summary;
    struct member_view *view; // NULL on a single server
    uint64_t stored;          // history_state.stored at the last successful read, or UINT64_MAX

    atomic_uint_fast64_t room_messages;

    pthread_mutex_t lock; // protects the remaining fields
    pthread_cond_t changed;
    struct problem_sender sender;
    char home[HTTP_HOME_SIZE];
    bool stopping;
};

// The database's counter outlasts a restart, and goes back if a node installs a snapshot with fewer messages.
static void count_room_messages(struct problem_monitor *monitor) {
    struct history_state state;
    if (store_history_state(monitor->checks.store, &state, NULL) != 0) return;
    if (state.stored > monitor->stored) monitor->room_messages += state.stored - monitor->stored;
    monitor->stored = state.stored;
}

static void *run(void *context) {
    struct problem_monitor *monitor = context;
    pthread_mutex_lock(&monitor->lock);
    while (!monitor->stopping) {
        struct problem_sender sender = monitor->sender;
        char home[HTTP_HOME_SIZE];
        (void)str_copy(str_of(monitor->home), home, sizeof home);
        pthread_mutex_unlock(&monitor->lock);
        if (monitor->view != NULL) member_look(monitor->server->member, monitor->view);
        count_room_messages(monitor);
        problem_checks_run(&monitor->checks);
        // An outdated e-mail is withdrawn at once, and replaced before the check of the mail queue can see the gap.
        struct roster_mail report = problem_mail_run(monitor->mail, &sender, monitor->view);
        report.signups = signup_summary_run(monitor->summary, home, report.mailer, monitor->view);
        member_note_mail(monitor->server->member, report);
        problem_checks_mail(&monitor->checks);
        if (monitor->view == NULL) store_record_damage(monitor->checks.store);
        pthread_mutex_lock(&monitor->lock);
        if (!monitor->stopping) (void)thread_cond_wait(&monitor->changed, &monitor->lock, CHECK_MS);
    }
    pthread_mutex_unlock(&monitor->lock);
    if (monitor->view == NULL) store_record_damage(monitor->checks.store);
    return NULL;
}

static int start(struct problem_monitor *monitor, struct err *err) {
    const struct http_server *server = monitor->server;
    struct store *store = store_open_reader(server->on.directory, err);
    if (store == NULL) return -1;
    if (server->member != NULL) monitor->view = malloc(sizeof *monitor->view);
    monitor->checks = (struct problem_checks){.server = server, .store = store, .view = monitor->view};
    monitor->mail = problem_mail_open(server->mailer, store, server->on.directory);
    monitor->summary = signup_summary_open(server->mailer, store, server->on.directory);
    if (monitor->mail == NULL || monitor->summary == NULL ||
        (server->member != NULL && monitor->view == NULL))
        return err_set(err, ERR_MEMORY, "out of memory");
    problem_monitor_reload(monitor);
    monitor->stored = UINT64_MAX;
    count_room_messages(monitor);
    int failure = thread_start(&monitor->thread, "problems", run, monitor);
    monitor->started = failure == 0;
    return failure == 0 ? 0 : err_system(err, failure, "cannot start the thread that looks for problems");
}

struct problem_monitor *problem_monitor_open(const struct http_server *server, struct err *err) {
    struct problem_monitor *monitor = calloc(1, sizeof *monitor);
    if (monitor == NULL) {
        err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    monitor->server = server;
    pthread_mutex_init(&monitor->lock, NULL);
    thread_cond_init(&monitor->changed);
    if (start(monitor, err) == 0) return monitor;
    problem_monitor_close(monitor);
    return NULL;
}

void problem_monitor_reload(struct problem_monitor *monitor) {
    const struct http_settings *settings = &monitor->server->settings;
    pthread_mutex_lock(&monitor->lock);
    (void)str_copy(str_of(settings->name), monitor->sender.name, sizeof monitor->sender.name);
    (void)str_copy(str_of(settings->address), monitor->sender.address, sizeof monitor->sender.address);
    http_server_home(monitor->server, monitor->home);
    if (settings->web != WEB_YES) monitor->home[0] = '\0'; // The summary then names a command.
    pthread_mutex_unlock(&monitor->lock);
}

uint64_t problem_monitor_room_messages(const struct problem_monitor *monitor) {
    return monitor->room_messages;
}

void problem_monitor_close(struct problem_monitor *monitor) {
    if (monitor == NULL) return;
    pthread_mutex_lock(&monitor->lock);
    monitor->stopping = true;
    pthread_cond_signal(&monitor->changed);
    pthread_mutex_unlock(&monitor->lock);
    if (monitor->started) pthread_join(monitor->thread, NULL);
    problem_mail_close(monitor->mail);
    signup_summary_close(monitor->summary);
    store_close(monitor->checks.store);
    pthread_cond_destroy(&monitor->changed);
    pthread_mutex_destroy(&monitor->lock);
    free(monitor->view);
    free(monitor);
}
