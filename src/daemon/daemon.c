// Assembly, from below:
//
//   signals ──┐
//             ▼
//           loop ◄── mailbox ◄── proposer (the storage thread, state.db)
//             ▲         ▲           ▲
//             │         └─ desk ────┤ proposes accounts
//             └── stream, HTTP ─────┘ on the threads of the workers
//
// and down again in the opposite order, once the stream and HTTP have drained.
#include "daemon/daemon.h"

#include "auth/serving.h"
#include "auth/uses.h"
#include "base/atomic_file.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/notice.h"
#include "base/problem_list.h"
#include "base/secret.h"
#include "base/startup_step.h"
#include "cluster/files/file_repair.h"
#include "cluster/log/propose.h"
#include "cluster/members/member.h"
#include "cluster/members/member_files.h"
#include "daemon/backup_schedule.h"
#include "daemon/certificate.h"
#include "daemon/expiry_schedule.h"
#include "daemon/membership.h"
#include "daemon/option.h"
#include "daemon/reload.h"
#include "daemon/start_check.h"
#include "daemon/startup.h"
#include "daemon/systemd.h"
#include "http/ops/startup_responder.h"
#include "http/server.h"
#include "http/upstream/client.h"
#include "ldap/server.h"
#include "net/inherited_sockets.h"
#include "serve/input_budget.h"
#include "serve/workers.h"
#include "store/backup/reset.h"
#include "store/damage.h"
#include "store/directory/cache.h"
#include "store/directory/directory.h"
#include "store/files/file_volume.h"
#include "stream/stream.h"
#include "stream/upgrade/rooms_import.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const int watched[] = {SIGTERM, SIGINT, SIGHUP};
#define WATCHED (sizeof watched / sizeof *watched)

#define TICK_MS         1000
#define EXPIRY_START_MS 30000 // Accounts that take longer are disabled while the server serves.
#define FEW_CONNECTIONS 4096
#define SECRET_FILE     "server_secret" // in the data directory

struct daemon {
    struct config *config;
    const struct machine *machine;
    struct loop *loop;
    struct mailbox *mailbox; // answers of the proposer
    struct cache *cache;     // NULL: off
    struct member *member;   // of a cluster; NULL: alone
    struct proposer *proposer;
    struct file_repair *repair;
    struct rooms_import *import;     // NULL if an earlier release left no room messages
    struct certificate *certificate; // NULL if TLS is off
    struct membership *membership;   // NULL: alone
    struct serving on;               // its workers, visitors and desk are this one's
    struct stream *stream;
    struct http_server *http; // also when only the control socket is there
    bool serves_http;         // it listens
    struct ldap_server *ldap; // NULL if LDAP is off
    struct backup_schedule *backups;
    struct expiry_schedule *expiry;
    unsigned draining;
    struct signal_watch *signals[WATCHED];
    struct timer *watchdog; // of the service manager; NULL: none
    struct timer
        *tick; // resumes a stalled log, checks the certificate and the workers, and updates the status line
    struct startup startup;
    struct data_lock lock;
    bool started, reload_pending, stopping;
};

// --- SIGHUP -----------------------------------------------------------------------------------------------

static void reload(struct daemon *daemon) {
    reload_run(&(struct reload_parts){.config = daemon->config,
                                      .machine = daemon->machine,
                                      .on = &daemon->on,
                                      .certificate = daemon->certificate,
                                      .stream = daemon->stream,
                                      .http = daemon->http,
                                      .backups = daemon->backups,
                                      .ldap = daemon->ldap});
}

// --- SIGTERM, SIGINT --------------------------------------------------------------------------------------
//
//   http_server_drain ──► what was asked over HTTP is answered; idle connections and followers end ──────────┐
//   stream_drain ──► nobody new is let in ──► shards: each client is finished ──► links: goodbye ──► drained ──► loop_stop
//
// Links go last, for what the clients said still goes out on them. After drain_timeout, the stop waits only for
// unsaved registration locks (auth/lock_save.c). A second signal ends the process at once, and loses only those.

static void drained(void *context) {
    struct daemon *daemon = context;
    if (--daemon->draining == 0) loop_stop(daemon->loop);
}

static void begin_drain(struct daemon *daemon) {
    backup_schedule_stop(daemon->backups);
    daemon->draining = 2;
    proposer_lift_rates(daemon->proposer);
    upstream_client_stop();
    http_server_drain(daemon->http, drained, daemon);
    ldap_server_drain(daemon->ldap);
    desk_stop(daemon->on.desk);
    stream_drain(daemon->stream, drained, daemon);
}

// A signal that arrives during startup takes effect in daemon_run.
static void caught(void *context, int number) {
    struct daemon *daemon = context;
    const char *name = number == SIGTERM ? "SIGTERM" : number == SIGINT ? "SIGINT" : "SIGHUP";
    if (daemon->stopping && number != SIGHUP) {
        log_warn(L_MSG("stopped immediately"), L_STR("signal", name));
        _exit(EXIT_SUCCESS);
    }
    if (daemon->stopping) return;
    if (number == SIGHUP) {
        if (daemon->started)
            reload(daemon);
        else
            daemon->reload_pending = true;
        return;
    }
    daemon->stopping = true;
    systemd_stopping();
    log_info(L_MSG("stopping"), L_STR("signal", name));
    if (daemon->started)
        begin_drain(daemon);
    else
        daemon->startup.stop_requested = true;
}

static int watch_signals(struct daemon *daemon, struct err *err) {
    for (size_t i = 0; i < WATCHED; i++) {
        daemon->signals[i] = signal_open(daemon->loop, watched[i], caught, daemon, err);
        if (!daemon->signals[i]) return -1;
    }
    return 0;
}

// --- start ------------------------------------------------------------------------------------------------

// The default directory is made with all above it (~/.local/state may not be there yet); of one that was
// given, only the last part is: the rest is more likely misspelt than missing.
static int make_parents(const struct config *config, struct err *err) {
    char path[CONFIG_PATH_MAX + 1];
    if (config->origin[OPTION_data].kind != ORIGIN_DEFAULT) return 0;
    str_copy(str_of(config->data), path, sizeof path);
    for (char *slash = path; (slash = strchr(slash + 1, '/')) != NULL; *slash = '/') {
        *slash = '\0';
        if (mkdir(path, 0700) != 0 && errno != EEXIST && errno != EROFS)
            return err_system(err, errno, "cannot create %s for the data directory; choose one with --data",
                              path);
    }
    return 0;
}

// The journal keeps what it is told, and others may read it: there the secret stands in a file, which is named.
static void keep_secret(const struct config *config, const char *secret) {
    char path[CONFIG_PATH_MAX + sizeof "/" SECRET_FILE];
    struct buf line = {0};
    struct err err = {0};
    (void)snprintf(path, sizeof path, "%s/" SECRET_FILE, config->data);
    int rc = buf_printf(&line, "%s\n", secret);
    if (rc == 0) rc = atomic_file_write(path, 0600, buf_str(&line), &err);
    buf_wipe(&line);
    if (rc == 0)
        log_info(L_MSG("generated a server secret, valid until the next start"), L_STR("file", path),
                 L_STR("use", "to federate, copy the file to the other server and run: heraldd --connect "
                              "HOST:PORT --secret-file "
                              "FILE"));
    else
        log_warn(L_MSG("generated a server secret, but cannot save it"), L_STR("why", err.text),
                 L_STR("cure", "set secret_file if other servers need to connect"));
}

static void say_secret(const struct config *config, const struct stream_settings *settings,
                       const struct address *address) {
    const char *secret = settings->tree.secret;
    if (notice_in_journal()) {
        keep_secret(config, secret);
        return;
    }
    char host[ADDRESS_TEXT_SIZE];
    address_format_host(address, host);
    const char *told = settings->advertise[0] ? settings->advertise : host;
    char target[ADDRESS_HOST_MAX + 16], text[1024];
    snprintf(target, sizeof target, strchr(told, ':') ? "[%s]:%u" : "%s:%u", told,
             settings->advertise_port ? settings->advertise_port : address_port(address));
    (void)snprintf(
        text, sizeof text,
        "server secret: %s\n"
        "To federate another server, run: heraldd --connect %s --secret-file FILE\n"
        "FILE (mode 0600) must contain this secret. It changes at each start unless you set secret_file.\n",
        secret, target);
    // The one place where a secret is shown, and only one that nobody could know yet.
    notice(
        LOG_INFO, text,
        (const struct log_field[]){
            L_MSG("generated a server secret, valid until the next start"),
            L_STR("secret", secret),
            L_STR("use", "to federate another server, run: heraldd --connect HOST:PORT --secret-file FILE"),
            {0}});
    secret_wipe(text, sizeof text);
}

// What every protocol stands on.
static int open_serving(struct daemon *daemon, const struct settings *settings, struct err *err) {
    struct serving *on = &daemon->on;
    *on = (struct serving){
        .loop = daemon->loop, .proposer = daemon->proposer, .directory = daemon->config->data};
    input_budget_configure(settings->stream.max_message);
    on->workers = workers_open(settings->workers, err);
    if (on->workers) on->visitors = conn_limits_open(&settings->visitors, err);
    if (on->visitors)
        on->desk = desk_open(on->loop, daemon->mailbox, on->proposer, on->directory, &settings->desk, err);
    return on->desk ? 0 : -1;
}

static int open_stream(struct daemon *daemon, struct settings *settings, struct err *err) {
    struct config *config = daemon->config;
    if (!settings->stream.tree.secret[0]) config_make_secret(config, settings);
    if (config->tls != CONFIG_TLS_OFF && !daemon->certificate) {
        daemon->certificate = certificate_open(config, &settings->stream, err);
        if (!daemon->certificate) return -1;
    }
    settings->stream.tls = settings->http.tls = settings->ldap.tls = certificate_context(daemon->certificate);
    daemon->stream = stream_open(&daemon->on, &settings->stream, err);
    return daemon->stream ? 0 : -1;
}

// The port that nobody has asked for may be taken, by another server's on this machine: then there is no API.
static int listen_for_http(struct daemon *daemon, struct err *err) {
    struct address address;
    char text[ADDRESS_TEXT_SIZE];
    if (http_server_listen(daemon->http, startup_responder_take_listener(daemon->startup.responder), err) ==
        0) {
        http_server_address(daemon->http, &address);
        address_format(&address, text);
        daemon->serves_http = true;
        log_info(L_MSG("listening for HTTP"), L_STR("address", text),
                 L_STR("scheme", daemon->certificate ? "https" : "http"));
        return 0;
    }
    if (daemon->config->origin[OPTION_http].kind != ORIGIN_DEFAULT) return -1;
    log_warn(L_MSG("running without the HTTP API"), L_STR("why", err->text),
             L_STR("cure", "give --http HOST:PORT, or --http off"));
    return 0;
}

static int write_metrics(void *context, struct buf *out) {
    const struct daemon *daemon = context;
    return ldap_server_metrics(daemon->ldap, out) | certificate_write_metrics(daemon->certificate, out);
}

// Off, it still has the control socket.
static int open_http(struct daemon *daemon, const struct settings *settings, struct err *err) {
    daemon->http = http_server_open(&daemon->on, &settings->http, daemon->stream, daemon->member, err);
    if (!daemon->http || http_server_configure_mail(daemon->http, &daemon->config->smtp, err) != 0) return -1;
    http_server_add_metrics(daemon->http, write_metrics, daemon);
    expiry_schedule_use_http(daemon->expiry, daemon->http);
    if (settings->serves_http && listen_for_http(daemon, err) != 0) return -1;
    http_server_send_logouts(daemon->http);
    return 0;
}

static int open_ldap(struct daemon *daemon, struct settings *settings, struct err *err) {
    if (settings->ldap.listen.len == 0) return 0;
    daemon->ldap = ldap_server_open(&daemon->on, &settings->ldap, daemon->member, err);
    settings->http.ldap_port = ldap_server_port(daemon->ldap);
    return daemon->ldap ? 0 : -1;
}

// Else it is learnt when clients are turned away.
static void say_few_files(const struct daemon *daemon, const struct settings *settings) {
    if (daemon->config->visitors.most != 0 || settings->visitors.most >= FEW_CONNECTIONS) return;
    log_warn(L_MSG("the open file limit is low"), L_UINT("open_files", daemon->machine->descriptors),
             L_UINT("connections", settings->visitors.most),
             L_STR("cure", "raise the hard limit (ulimit -Hn, LimitNOFILE=), or set max_connections"));
}

static void say_no_admin(const struct daemon *daemon, const struct settings *settings) {
    char cure[CONFIG_PATH_MAX + 200];
    if (!daemon->serves_http || store_has_admin(desk_store(daemon->on.desk), NULL) != 0) return;
    bool web = settings->http.web == WEB_YES; // A password link opens the web UI.
    (void)snprintf(cure, sizeof cure, "to become one, %s: herald admin %s --data '%s'",
                   web ? "run this on this machine and open the link that it prints"
                       : "create an account with a password and run this on this machine",
                   web ? "link" : "add LOGIN", daemon->config->data);
    log_info(L_MSG("this server has no admin yet"), L_STR("cure", cure));
}

// The last word of the start: all that is to be there is.
static void say_listening(const struct daemon *daemon, const struct settings *settings) {
    struct address address;
    char text[ADDRESS_TEXT_SIZE];
    for (size_t i = 1; stream_address(daemon->stream, i, &address); i++) {
        address_format(&address, text);
        log_info(L_MSG("listening on an additional address"), L_STR("address", text));
    }
    (void)stream_address(daemon->stream, 0, &address);
    address_format(&address, text);
    say_few_files(daemon, settings);
    say_no_admin(daemon, settings);
    bool is_open = daemon->config->open == OPEN_YES;
    log_info(L_MSG(is_open ? "this server is open" : "this server is private"));
    // The nodes of a cluster authenticate with certificates. A private server shows its generated secret to nobody,
    // so it accepts no link.
    bool lacks_secret = daemon->config->secret_made && !daemon->member;
    if (lacks_secret && is_open) say_secret(daemon->config, &settings->stream, &address);
    if (lacks_secret && !is_open)
        log_info(L_MSG("federation is off"),
                 L_STR("cure", "set secret_file if other servers need to connect"));
    log_info(L_MSG("listening"), L_STR("address", text), L_STR("id", stream_id(daemon->stream)));
}

static void say_alive(void *context) {
    (void)context;
    if (!problem_list_has(LISTED_WORKER)) systemd_alive();
}

static int open_watchdog(struct daemon *daemon, struct err *err) {
    uint64_t every_ms = systemd_patience_ms();
    if (every_ms == 0) return 0;
    daemon->watchdog = timer_open(daemon->loop, say_alive, daemon, err);
    if (daemon->watchdog) timer_start(daemon->watchdog, 0, every_ms);
    return daemon->watchdog ? 0 : -1;
}

static void check_workers(struct daemon *daemon) {
    unsigned hung = workers_find_hung(daemon->on.workers);
    if (hung != 0) {
        char cause[80];
        (void)snprintf(cause, sizeof cause, "the thread shard %u has been silent for at least %u seconds",
                       hung, WORKERS_HUNG_CHECKS);
        problem_list_set(LISTED_WORKER, cause,
                         "check that the disk responds; then kill the server and start it again, unless "
                         "systemd does that");
    } else if (problem_list_has(LISTED_WORKER)) {
        problem_list_clear(LISTED_WORKER);
        if (daemon->watchdog)
            systemd_alive(); // After a skipped ping, the next regular ping would be too late.
    }
}

static void tick(void *context) {
    struct daemon *daemon = context;
    log_catch_up();
    certificate_report(daemon->certificate);
    if (!daemon->started) return;
    check_workers(daemon);
    active_users_tick(uses_table(daemon->on.desk), clock_wall_ms());
    expiry_schedule_tick(daemon->expiry);
    systemd_show_problems();
}

static int open_tick(struct daemon *daemon, struct err *err) {
    daemon->tick = timer_open(daemon->loop, tick, daemon, err);
    if (daemon->tick) timer_start(daemon->tick, TICK_MS, TICK_MS);
    return daemon->tick ? 0 : -1;
}

static int open_cache(struct daemon *daemon, struct err *err) {
    size_t bytes = daemon->config->account_cache;
    if (bytes > 0) daemon->cache = cache_open(bytes, err);
    return bytes == 0 || daemon->cache ? 0 : -1;
}

// Runs on the startup thread.
static int open_proposer(void *context, struct err *err) {
    struct daemon *daemon = context;
    const char *data = daemon->config->data;
    struct buf token = {0};
    bool is_open = start_check(daemon->config, &daemon->lock, &token, err) == 0 &&
                   rooms_import_prepare(data, err) == 0 && file_volume_watch(data, err) == 0 &&
                   membership_open(daemon->config, token.data, &daemon->member, err) == 0;
    buf_wipe(&token);
    if (!is_open) return -1;
    if (daemon->member) full_disk_use_witnesses(member_find_witness, daemon->member);
    daemon->proposer = daemon->member ? proposer_open_ordered(data, daemon->cache, daemon->mailbox,
                                                              member_order, daemon->member, err)
                                      : proposer_open(data, daemon->cache, daemon->mailbox, err);
    if (!daemon->proposer) return -1;
    data_clear_markers(data);
    if (!daemon->member) store_recall_damage(data);
    daemon->repair = file_repair_open(data, daemon->proposer, daemon->member ? member_file_peers : NULL,
                                      daemon->member, err);
    if (!daemon->repair) return -1;
    // A single server imports before it listens. A node has to wait for the others, so it imports while serving.
    return rooms_import_open(&daemon->import, data, daemon->proposer, !daemon->member, err);
}

// A node that has joined without the option `cluster` knows only now where it serves clients.
static int use_detected_address(struct daemon *daemon, struct settings *settings, struct err *err) {
    const char *address = member_detected_address(daemon->member);
    struct complaints complaints = {0};
    if (!address || daemon->config->cluster.address[0]) return 0;
    if (daemon->config->origin[OPTION_http].kind == ORIGIN_DEFAULT) { // The responder listens on loopback.
        startup_responder_close(daemon->startup.responder);
        daemon->startup.responder = NULL;
    }
    config_detect(daemon->config, address, &complaints);
    int rc = config_settings(daemon->config, daemon->machine, settings, &complaints);
    if (rc != 0 || complaints.count > 0)
        rc = err_set(err, ERR_INVALID, "cannot serve clients at %s; set the option cluster", address);
    complaints_free(&complaints);
    return rc;
}

static int open_storage(struct daemon *daemon, struct settings *settings, struct err *err) {
    daemon->startup = (struct startup){.loop = daemon->loop,
                                       .config = daemon->config,
                                       .settings = settings,
                                       .work = open_proposer,
                                       .context = daemon};
    int rc = startup_run(&daemon->startup, err);
    daemon->certificate = daemon->startup.certificate;
    return rc == 0 ? use_detected_address(daemon, settings, err) : rc;
}

// A single server first disables the accounts that expired while it was stopped. A node only blocks them for now.
static int open_expiry(struct daemon *daemon, struct err *err) {
    daemon->expiry = expiry_schedule_open(&daemon->on, daemon->member, daemon->mailbox, err);
    if (!daemon->expiry) return -1;
    expiry_schedule_tick(daemon->expiry);
    uint64_t until_ms = clock_monotonic_ms() + EXPIRY_START_MS;
    while (expiry_schedule_is_busy(daemon->expiry) && !daemon->stopping && clock_monotonic_ms() < until_ms) {
        startup_step_set("disabling expired accounts");
        loop_turn(daemon->loop, true);
    }
    return 0;
}

static int open_membership(struct daemon *daemon, struct err *err) {
    if (!daemon->member) return 0;
    daemon->membership = membership_serve(daemon->loop, daemon->config, daemon->member, daemon->proposer,
                                          daemon->http, daemon->stream, daemon->serves_http, err);
    return daemon->membership ? 0 : -1;
}

static int open_backups(struct daemon *daemon, struct err *err) {
    daemon->backups = backup_schedule_open(&daemon->on, daemon->member, err);
    if (!daemon->backups) return -1;
    http_server_report_backups(daemon->http, backup_schedule_status, daemon->backups);
    backup_schedule_configure(daemon->backups, daemon->config);
    return 0;
}

struct daemon *daemon_open(struct config *config, const struct machine *machine, struct settings *settings,
                           struct err *err) {
    struct daemon *daemon = calloc(1, sizeof *daemon);
    if (!daemon) {
        err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    daemon->config = config;
    daemon->machine = machine;
    daemon->lock.fd = -1;
    upstream_options_set(&config->provider);
    systemd_meet();
    if (make_parents(config, err) == 0 && (daemon->loop = loop_open(err)) &&
        (daemon->mailbox = mailbox_open(daemon->loop, daemon, err)) && watch_signals(daemon, err) == 0 &&
        open_tick(daemon, err) == 0 && open_cache(daemon, err) == 0 &&
        open_storage(daemon, settings, err) == 0 &&
        upstream_client_start(settings->http.address, config->provider_secret, err) == 0 &&
        open_serving(daemon, settings, err) == 0 && open_expiry(daemon, err) == 0 &&
        open_stream(daemon, settings, err) == 0 && open_ldap(daemon, settings, err) == 0 &&
        open_http(daemon, settings, err) == 0 && open_membership(daemon, err) == 0 &&
        open_backups(daemon, err) == 0 && workers_start(daemon->on.workers, err) == 0 &&
        open_watchdog(daemon, err) == 0) {
        say_listening(daemon, settings);
        inherited_sockets_forget();
        if (!daemon->stopping) systemd_ready();
        return daemon;
    }
    daemon_close(daemon);
    return NULL;
}

void daemon_run(struct daemon *daemon) {
    daemon->started = true;
    if (daemon->stopping)
        begin_drain(daemon);
    else if (daemon->reload_pending)
        reload(daemon);
    loop_run(daemon->loop);
}

static void log_totals(const struct stream *stream) {
    struct stream_totals totals;
    stream_totals(stream, &totals);
    log_info(L_MSG("stopped"), L_UINT("accepted", totals.accepted), L_UINT("activities", totals.activities),
             L_UINT("deliveries", totals.deliveries), L_UINT("lapped", totals.lapped),
             L_UINT("refused", totals.refused));
}

// Without quorum, the write would only delay the shutdown.
static void save_active_users(struct daemon *daemon) {
    char trouble[ROSTER_TROUBLE];
    if (daemon->started && !member_say_trouble(daemon->member, trouble))
        active_users_finish(uses_table(daemon->on.desk), clock_wall_ms());
}

void daemon_close(struct daemon *daemon) {
    if (!daemon) return;
    startup_responder_close(daemon->startup.responder);
    upstream_client_stop();
    workers_stop(daemon->on.workers);
    backup_schedule_close(daemon->backups);
    stream_stop(daemon->stream);
    http_server_stop(daemon->http);
    save_active_users(daemon);
    expiry_schedule_stop(daemon->expiry);
    desk_end(daemon->on.desk); // nobody proposes or watches any more
    rooms_import_stop(daemon->import);
    if (daemon->member) member_leave_off(daemon->member);
    file_repair_close(daemon->repair);
    proposer_close(daemon->proposer);                    // answers lie in the mailbox,
    if (daemon->mailbox) mailbox_drain(daemon->mailbox); // and are heard while who has asked is there
    expiry_schedule_close(daemon->expiry);
    rooms_import_close(daemon->import);
    if (daemon->stream) log_totals(daemon->stream);
    stream_close(daemon->stream);
    http_server_close(daemon->http);
    ldap_server_close(daemon->ldap);
    desk_close(daemon->on.desk);
    conn_limits_close(daemon->on.visitors);
    workers_close(daemon->on.workers);
    member_close(daemon->member);
    file_volume_unwatch();
    cache_close(daemon->cache);
    certificate_close(daemon->certificate);
    timer_close(daemon->watchdog);
    timer_close(daemon->tick);
    membership_close(daemon->membership);
    for (size_t i = 0; i < WATCHED; i++) signal_close(daemon->signals[i]);
    mailbox_close(daemon->mailbox);
    loop_close(daemon->loop);
    start_check_unlock(daemon->config, &daemon->lock);
    free(daemon);
}
