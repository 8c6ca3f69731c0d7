// Finds the access that outlives an account. See remaining_access.h.
#include "store/signin/remaining_access.h"

#include "base/expiry_date.h"
#include "store/directory/account_history.h"
#include "store/directory/unix_entries.h"
#include "store/messages/webhooks.h"
#include "store/signin/grants.h"
#include "store/signin/logouts.h"
#include "store/signin/signups.h"

#include <limits.h>
#include <stdio.h>

struct search {
    struct store *store;
    struct account account; // a copy that is enabled, and a full user if it has ever been one
    struct remaining_access *access;
    struct buf
        traces; // the UUIDs of the applications that the user has used, and of the user's former groups
    bool was_admin, has_unix;
    int64_t left_ms; // the latest disabling or demotion, or INT64_MAX
    int64_t now_ms;
    struct err *err;
    bool failed;
};

// Records the failure of a lookup or a list, and returns whether it has found something.
static bool found(struct search *search, int result) {
    search->failed |= result < 0;
    return result > 0;
}

static void append(struct search *search, struct buf *to, const void *bytes, size_t len) {
    if (buf_append(to, bytes, len) == 0) return;
    err_set(search->err, ERR_MEMORY, "out of memory");
    search->failed = true;
}

static void add(struct search *search, enum access_kind kind, const char *name) {
    search->access->applies[kind] = true;
    append(search, &search->access->names[kind], name, strlen(name) + 1);
}

// --- the account's past ------------------------------------------------------------------------------------

static bool has_trace(const struct search *search, const struct uuid *uuid) {
    for (size_t at = 0; at < search->traces.len; at += sizeof *uuid)
        if (memcmp(search->traces.data + at, uuid, sizeof *uuid) == 0) return true;
    return false;
}

static void add_trace(struct search *search, const struct uuid *uuid) {
    if (!has_trace(search, uuid)) append(search, &search->traces, uuid, sizeof *uuid);
}

static bool visit_grant(const struct grant *grant, void *search) {
    add_trace(search, &grant->app);
    return true;
}

// LDAP binds leave no event, so a former group is the only trace of an application that uses LDAP.
static void trace_group(struct search *search, struct str name) {
    struct login parsed;
    struct group group;
    if (group_name_parse(name, &parsed, NULL) == 0 &&
        found(search, store_group_named(search->store, parsed.fold, &group, search->err)))
        add_trace(search, &group.uuid);
}

static bool visit_event(const struct account_event *event, void *context) {
    struct search *search = context;
    enum account_event_kind kind = event->action.kind;
    struct app app;
    if (kind == HISTORY_grant_made &&
        found(search, store_app_named(search->store, event->action.subject, &app, search->err)))
        add_trace(search, &app.uuid);
    if (kind == HISTORY_group_left) trace_group(search, event->action.subject);
    if (kind == HISTORY_became_full_user ||
        (kind == HISTORY_became_guest && event->at_ms != search->account.created_ms))
        search->account.guest = false;
    if (kind == HISTORY_admin_revoked) search->was_admin = true;
    if ((kind == HISTORY_admin_revoked || kind == HISTORY_disabled) && search->left_ms == INT64_MAX)
        search->left_ms = event->at_ms;
    return !search->failed;
}

// --- applications and hosts --------------------------------------------------------------------------------

// Processes outlive a removed Unix account. A number that has passed to another owner would end that owner's processes.
static void find_unix_number(struct search *search) {
    struct unix_entry own, active;
    char number[sizeof "4294967295"];
    search->has_unix =
        found(search, store_unix_latest(search->store, &search->account.uuid, &own, search->err));
    if (!search->has_unix) return;
    if (found(search, store_unix_numbered(search->store, own.fields.number, &active, search->err)) &&
        !uuid_equal(&active.owner, &own.owner))
        return;
    (void)snprintf(number, sizeof number, "%u", own.fields.number);
    add(search, ACCESS_processes, number);
}

static bool may_have_used(struct search *search, const struct app *app) {
    struct logout_counts logouts = {0};
    for (unsigned i = 0; i < app->settings.group_count; i++)
        if (has_trace(search, &app->settings.groups[i])) return true;
    if (has_trace(search, &app->uuid) ||
        found(search, store_app_admits(search->store, app, &search->account, search->err)))
        return true;
    (void)found(search,
                store_logouts_of(search->store, &search->account.uuid, &app->uuid, &logouts, search->err));
    return logouts.open + logouts.due > 0;
}

static bool may_know_secret(const struct search *search, const struct app *app) {
    const struct app_settings *settings = &app->settings;
    bool uses_secret = !(settings->flags & APP_PUBLIC) &&
                       (settings->redirects[0] != '\0' || settings->flags & (APP_DIRECTORY | APP_UNIX) ||
                        !uuid_is_nil(&settings->account));
    // The time of a new secret is known only until the application changes again.
    int64_t set_ms = app->secret_version == app->version ? app->modified_ms : app->created_ms;
    return search->was_admin && uses_secret && set_ms <= search->left_ms;
}

static bool visit_app(const struct app *app, void *context) {
    struct search *search = context;
    const struct app_settings *settings = &app->settings;
    if (may_know_secret(search, app)) add(search, ACCESS_app_secrets, app->name);
    if (!may_have_used(search, app)) return !search->failed;
    if (settings->forward[0] != '\0') add(search, ACCESS_protected_sites, app->name);
    if (settings->redirects[0] != '\0')
        add(search,
            settings->backchannel_logout[0] != '\0' ? ACCESS_apps_with_logout : ACCESS_apps_without_logout,
            app->name);
    if (settings->flags & APP_DIRECTORY) add(search, ACCESS_ldap_apps, app->name);
    if (settings->flags & APP_UNIX && search->has_unix) add(search, ACCESS_linux_hosts, app->name);
    return !search->failed;
}

// --- an admin's secrets ------------------------------------------------------------------------------------

static bool visit_token(const struct admin_token *token, void *context) {
    struct search *search = context;
    if (!expiry_has_passed(token->expires_ms, search->now_ms)) add(search, ACCESS_admin_tokens, token->label);
    return !search->failed;
}

static bool visit_webhook(const struct webhook *webhook, void *context) {
    struct search *search = context;
    if (webhook->created_ms <= search->left_ms)
        add(search, webhook->settings.outgoing ? ACCESS_outgoing_webhooks : ACCESS_incoming_webhooks,
            webhook->name);
    return !search->failed;
}

static bool visit_signup(const struct signup_link *link, void *context) {
    struct search *search = context;
    if (link->created_ms <= search->left_ms && signup_state_at(link, search->now_ms) == SIGNUP_ACTIVE)
        search->access->applies[ACCESS_signup_links] = true;
    return true;
}

static void find_admin_secrets(struct search *search, bool in_cluster) {
    bool *applies = search->access->applies;
    applies[ACCESS_admin_links] = applies[ACCESS_connections] = applies[ACCESS_admin_knowledge] = true;
    applies[ACCESS_join_tokens] = in_cluster;
    (void)found(search, store_tokens(search->store, 0, INT_MAX, visit_token, search, search->err));
    (void)found(search, store_webhooks(search->store, visit_webhook, search, search->err));
    (void)found(search, store_signups(search->store, 0, SIGNUP_LINKS_MAX, visit_signup, search, search->err));
}

int store_remaining_access(struct store *store, const struct account *account, int64_t now_ms,
                           bool in_cluster, struct remaining_access *access, struct err *err) {
    struct search search = {.store = store,
                            .account = *account,
                            .access = access,
                            .was_admin = account->admin,
                            .left_ms = INT64_MAX,
                            .now_ms = now_ms,
                            .err = err};
    search.account.disabled = false;
    *access = (struct remaining_access){.applies[ACCESS_sessions] = true};
    (void)found(&search, store_account_history(store, &account->uuid, 0, visit_event, &search, err));
    if (account->admin && !account->disabled) search.left_ms = INT64_MAX;
    (void)found(&search, store_grants(store, &account->uuid, visit_grant, &search, err));
    find_unix_number(&search);
    (void)found(&search, store_apps(store, 0, APPS_MOST, visit_app, &search, err));
    if (search.was_admin) find_admin_secrets(&search, in_cluster);
    buf_free(&search.traces);
    return search.failed ? -1 : 0;
}

void remaining_access_fini(struct remaining_access *access) {
    for (enum access_kind kind = 0; kind < ACCESS_KIND_COUNT; kind++) buf_free(&access->names[kind]);
}
