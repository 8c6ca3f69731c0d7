// heraldd: told, opened, run, closed.
#include "base/log.h"
#include "base/notice.h"
#include "base/secret.h"
#include "daemon/confine.h"
#include "daemon/crash.h"
#include "daemon/daemon.h"
#include "daemon/data_owner.h"
#include "store/backup/upgrade_copy.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { STOPPED = 0, CANNOT_START = 1, WRONG_OPTIONS = 2 }; // exit status

// What is wrong with the options, a line each.
static void tell(enum log_level level, struct str lines) {
    for (struct str line; text_line(&lines, &line);) {
        struct buf text = {0};
        if (buf_printf(&text, "heraldd: %.*s\n", (int)line.len, line.ptr) == 0 &&
            buf_append(&text, "", 1) == 0)
            notice(level, text.data,
                   (const struct log_field[]){L_MSG("configuration"), L_STRN("why", line), {0}});
        buf_free(&text);
    }
}

// Whatever is asked for but serving: true when that was all.
static bool grant(struct config *config) {
    struct buf text = {0};
    switch (config->wish) {
    case CONFIG_RUN: return false;
    case CONFIG_CHECK: buf_append_text(&text, "configuration ok\n"); break;
    case CONFIG_PRINT: config_print(config, &text); break;
    case CONFIG_HELP: config_help(&text); break;
    case CONFIG_VERSION: buf_append_text(&text, "heraldd " HERALD_VERSION "\n"); break;
    }
    printf("%.*s", (int)text.len, text.data ? text.data : "");
    buf_free(&text);
    return true;
}

static int cannot_start(const struct err *err) {
    log_error(L_MSG("cannot start"), L_STR("why", err->text));
    return CANNOT_START;
}

// A user who cannot read the data directory can still validate a configuration.
static bool check_data(const struct config *config) {
    struct err err;
    if (upgrade_copy_check(config->data, &err) == 0) return true;
    const bool is_refused = err.code == ERR_LIMIT || err.code == ERR_VERSION;
    (void)fprintf(stderr, "heraldd: %s%s\n", is_refused ? "" : "the database was not checked: ", err.text);
    return !is_refused;
}

static int serve(struct config *config, const struct machine *machine, struct settings *settings) {
    struct err err = {0};
    log_info(L_MSG("starting"), L_STR("version", HERALD_VERSION), L_STR("name", config->name),
             L_STR("data", config->data), L_INT("pid", getpid()));
    if (secret_init(&err) != 0 || data_owner_check(config->data, &err) != 0) return cannot_start(&err);
    confine_process(config);
    struct daemon *daemon = daemon_open(config, machine, settings, &err);
    if (!daemon) return cannot_start(&err);
    daemon_run(daemon);
    daemon_close(daemon);
    return STOPPED;
}

int main(int argc, char **argv) {
    static struct config config; // large for a stack, and there is one
    struct complaints complaints = {0};
    struct machine machine;
    struct settings settings;
    int status = STOPPED;
    umask(077);
    signal(SIGPIPE, SIG_IGN);
    signal(SIGXFSZ, SIG_IGN); // a file that may not grow is an error like a full disk
    machine_prepare(&machine);
    sink_begin();
    crash_report_install();

    bool told = config_load(&config, argc, argv, &complaints) == 0 &&
                config_settings(&config, &machine, &settings, &complaints) == 0;
    if (config.wish == CONFIG_RUN) log_configure(config.log_level, config.log_format);
    tell(LOG_WARN, buf_str(&complaints.warnings));
    tell(LOG_ERROR, buf_str(&complaints.errors));
    complaints_free(&complaints);

    if (!told)
        status = WRONG_OPTIONS;
    else if (config.wish == CONFIG_CHECK && !check_data(&config))
        status = CANNOT_START;
    else if (!grant(&config))
        status = serve(&config, &machine, &settings);
    config_wipe(&config);
    secret_wipe(&settings, sizeof settings);
    return status;
}
