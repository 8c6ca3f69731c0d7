// Reloads the configuration. See reload.h.
#include "daemon/reload.h"

#include "base/log.h"
#include "base/problem_list.h"
#include "base/secret.h"
#include "daemon/option.h"
#include "daemon/systemd.h"
#include "http/upstream/client.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ERROR_SHOWN_MAX (LISTED_TEXT_SIZE - 64) // leaves room for the number of further errors

static void log_changed(const bool changed[OPTION_COUNT]) {
    for (unsigned i = 0; i < OPTION_COUNT; i++) {
        const struct option *option = option_of((enum option_id)i);
        if (changed[i] && option->reloads)
            log_info(L_MSG("option changed"), L_STR("option", option->key));
        else if (changed[i])
            log_warn(L_MSG("option changed, but takes effect only after a restart"),
                     L_STR("option", option->key));
    }
}

static void log_lines(enum log_level level, const char *message, struct str lines) {
    for (struct str line; text_line(&lines, &line);)
        log_write(level, (const struct log_field[]){L_MSG(message), L_STRN("why", line), {0}});
}

// logrotate moves the file away, and then sends SIGHUP to get a new file.
static void renew_log(void) {
    struct err err = {0};
    if (sink_renew(&err)) log_info(L_MSG("log file reopened"));
    if (err.text[0])
        log_warn(L_MSG("cannot reopen the log file; still writing to the old file"), L_STR("why", err.text));
}

// A join token is used only once, so that removing it afterwards changes nothing.
static bool needs_restart(enum option_id id) {
    return !option_of(id)->reloads && id != OPTION_join && id != OPTION_join_file;
}

// `changed` compares the file with the options in effect, so that undoing an edit also clears the problem.
static void report_restart(const bool changed[OPTION_COUNT]) {
    char cause[LISTED_TEXT_SIZE] = "the reload did not apply";
    size_t len = strlen(cause), count = 0;
    for (unsigned i = 0; i < OPTION_COUNT && len < sizeof cause; i++) {
        if (!changed[i] || !needs_restart((enum option_id)i)) continue;
        len += (size_t)snprintf(cause + len, sizeof cause - len, "%s %s", count++ > 0 ? "," : "",
                                option_of((enum option_id)i)->key);
    }
    if (count > 0)
        problem_list_set(LISTED_RESTART, cause,
                         "restart the server (systemctl restart herald), or undo the change and reload");
    else
        problem_list_clear(LISTED_RESTART);
}

static void report_rejection(const struct complaints *complaints) {
    char cause[LISTED_TEXT_SIZE], more[48] = "";
    struct str errors = buf_str(&complaints->errors), first = STR("out of memory");
    log_lines(LOG_ERROR, "configuration reload failed", errors);
    if (errors.len > 0) (void)text_line(&errors, &first);
    size_t len = first.len < ERROR_SHOWN_MAX ? first.len : ERROR_SHOWN_MAX;
    while (len > 0 && len < first.len && (first.ptr[len] & 0xc0) == 0x80)
        len--; // Keep UTF-8 characters whole.
    if (complaints->count > 1)
        (void)snprintf(more, sizeof more, " (the log lists all %u errors)", complaints->count);
    (void)snprintf(cause, sizeof cause, "%.*s%s", (int)len, first.ptr, more);
    problem_list_set(
        LISTED_RELOAD, cause,
        "correct the error and reload again (systemctl reload herald, or SIGHUP); until then, the "
        "previous configuration applies and a restart can fail");
}

// The configuration must be valid after a restart, and also now, without the options that need one.
static int read_configuration(const struct reload_parts *parts, struct config *fresh,
                              struct settings *settings, bool changed[OPTION_COUNT],
                              struct complaints *complaints) {
    if (config_reload(parts->config, fresh, complaints) != 0 ||
        config_settings(fresh, parts->machine, settings, complaints) != 0)
        return -1;
    config_diff(parts->config, fresh, changed);
    // The paths of the certificate wait for the restart together with `tls`.
    if (changed[OPTION_tls]) {
        option_copy(fresh, parts->config, OPTION_tls_certificate);
        option_copy(fresh, parts->config, OPTION_tls_key);
        changed[OPTION_tls_certificate] = changed[OPTION_tls_key] = false;
    }
    return config_settings(fresh, parts->machine, settings, complaints);
}

// These steps can fail, so they come before all others.
static int load_certificate_and_mail(const struct reload_parts *parts, const struct config *fresh,
                                     const struct settings *settings, const bool changed[OPTION_COUNT],
                                     struct complaints *complaints) {
    char place[OPTION_PLACE_SIZE];
    struct err err;
    if (parts->certificate && !changed[OPTION_tls] &&
        certificate_reload(parts->certificate, fresh, &settings->stream, &err) != 0)
        option_place(fresh, OPTION_tls, place);
    else if (http_server_configure_mail(parts->http, &fresh->smtp, &err) != 0)
        option_place(fresh, OPTION_smtp, place);
    else
        return 0;
    complain(complaints, place, "%s", err.text);
    return -1;
}

static void apply(const struct reload_parts *parts, const struct config *fresh, struct settings *settings) {
    config_apply(parts->config, fresh);
    log_configure(fresh->log_level, fresh->log_format);
    conn_limits_set_limits(parts->on->visitors, &settings->visitors);
    desk_reload(parts->on->desk, &settings->desk);
    stream_reload(parts->stream, &settings->stream);
    settings->http.tls = certificate_context(parts->certificate);
    settings->http.ldap_port = ldap_server_port(parts->ldap);
    http_server_reload(parts->http, &settings->http);
    ldap_server_reload(parts->ldap, &settings->ldap);
    backup_schedule_configure(parts->backups, fresh);
}

static void reload_configuration(const struct reload_parts *parts) {
    struct complaints complaints = {0};
    struct settings settings;
    bool changed[OPTION_COUNT];
    struct config *fresh = malloc(sizeof *fresh);
    if (!fresh) complain(&complaints, "SIGHUP", "out of memory");
    if (!fresh || read_configuration(parts, fresh, &settings, changed, &complaints) != 0 ||
        load_certificate_and_mail(parts, fresh, &settings, changed, &complaints) != 0) {
        report_rejection(&complaints);
        goto out;
    }
    log_lines(LOG_WARN, "configuration", buf_str(&complaints.warnings));
    log_changed(changed);
    apply(parts, fresh, &settings);
    // The secret for another provider or client ID must not reach the present provider.
    bool same_client = !changed[OPTION_provider] && !changed[OPTION_provider_client_id];
    upstream_client_reload(settings.http.address, same_client ? fresh->provider_secret : NULL);
    problem_list_clear(LISTED_RELOAD);
    report_restart(changed);
    log_info(L_MSG("configuration reloaded"));
out:
    if (fresh) config_wipe(fresh);
    free(fresh);
    secret_wipe(&settings, sizeof settings);
    complaints_free(&complaints);
}

void reload_run(const struct reload_parts *parts) {
    systemd_reloading();
    renew_log();
    reload_configuration(parts);
    systemd_show_problems(); // The status line must be current when `systemctl reload` returns.
    systemd_ready();
}
