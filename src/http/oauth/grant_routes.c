// Lets users see which applications they may open and which they are signed in to, and end those grants.
#include "base/clock.h"
#include "http/call_answer.h"
#include "http/directory/edit.h"
#include "http/directory/identity_query.h"
#include "http/oauth/oauth_routes.h"
#include "oauth/scope.h"
#include "store/signin/apps.h"
#include "store/signin/grants.h"
#include "stream/stream.h"
#include "upstream/options.h"
#include "wire/json_writer.h"

// --- the applications that a user may open ----------------------------------------------------------------

struct app_listing {
    struct json_writer json;
    struct store *store;
    struct account account;
    struct err err;
    bool all, failed;
};

static bool put_unmet_requirement(struct app_listing *listing, const struct app *app) {
    bool by_provider = listing->account.connected && upstream_options()->second_factor &&
                       app_requirement(app) == REQUIRES_SECOND_FACTOR;
    int met =
        by_provider ? 1 : store_meets_requirement(listing->store, app, &listing->account, &listing->err);
    if (met == 0)
        json_put_text(&listing->json, "lacks",
                      app_requirement(app) == REQUIRES_SECOND_FACTOR ? "second_factor" : "unix_account");
    return met >= 0;
}

// Without `all`, any user can read the entry, so it has only what a link or a new app password needs.
static bool put_app(const struct app *app, void *context) {
    struct app_listing *listing = context;
    struct json_writer *json = &listing->json;
    const char *address = app_address(app);
    int admits = listing->all || address[0] != '\0'
                     ? store_app_admits(listing->store, app, &listing->account, &listing->err)
                     : 0;
    listing->failed = admits < 0;
    if (admits != 1) return !listing->failed;
    json_begin_object(json, NULL);
    json_put_text(json, "display_name", app_title(app));
    json_put_text(json, "url", address);
    json_put_bool(json, "second_factor", (app->settings.flags & APP_SECOND_FACTOR) != 0);
    if (listing->all || app->settings.flags & APP_PASSWORDS) json_put_text(json, "name", app->name);
    if (app->settings.flags & APP_PASSWORDS) json_put_bool(json, "app_passwords", true);
    listing->failed = listing->all && !put_unmet_requirement(listing, app);
    json_end_object(json);
    return !listing->failed;
}

static bool is_live(const struct grant *grant, int64_t now_ms) {
    return now_ms < grant->refreshed_ms + grant->lasts_ms;
}

static bool find_live_grant(const struct grant *grant, void *context) {
    bool *found = context;
    *found = is_live(grant, clock_wall_ms());
    return !*found;
}

void user_apps_list(struct call *call) {
    struct app_listing listing = {.store = worker_store(call->worker)};
    bool has_grants = false;
    if (!identity_admin_switch(call, "all", &listing.all)) return;
    int found = store_find_uuid(listing.store, &call->target, &listing.account, NULL, &listing.err);
    if (found == 0) {
        call_problem(call, PROBLEM_NO_IDENTITY, "the user does not exist; it may have been deleted", NULL);
        return;
    }
    listing.json = call_begin_json(call);
    json_begin_array(&listing.json, "apps");
    if (found < 0 || store_apps(listing.store, 0, APPS_MOST, put_app, &listing, &listing.err) < 0 ||
        listing.failed ||
        store_grants(listing.store, &call->target, find_live_grant, &has_grants, &listing.err) < 0) {
        call_broken(call, &listing.err);
        return;
    }
    json_end_array(&listing.json);
    if (has_grants && call->asker == ASKER_ACCOUNT) json_put_bool(&listing.json, "has_grants", true);
    // A subscription cannot tell the web UI this, because nothing marks the end of its replay.
    if (stream_has_public_messages(call->worker->stream))
        json_put_bool(&listing.json, "public_messages", true);
    call->secret = true;
    call_send_json(call, 200, &listing.json);
}

// --- grants -----------------------------------------------------------------------------------------------

struct listing {
    struct json_writer json;
    struct store *store;
    int64_t now_ms;
};

static bool put_grant(const struct grant *grant, void *context) {
    struct listing *listing = context;
    struct json_writer *json = &listing->json;
    int64_t until_ms = grant->refreshed_ms + grant->lasts_ms;
    char scope[OAUTH_SCOPE_TEXT_SIZE];
    struct app app;
    if (!is_live(grant, listing->now_ms) || store_app(listing->store, &grant->app, &app, NULL) != 1)
        return true;
    oauth_scope_format(grant->scopes | app.settings.scopes, scope);
    json_begin_object(json, NULL);
    json_put_uuid(json, "id", &grant->id);
    json_put_text(json, "app", app.name);
    if (app.settings.display_name[0] != '\0') json_put_text(json, "display_name", app.settings.display_name);
    json_put_words(json, "scopes", scope);
    json_put_text(json, "address", grant->address);
    json_put_time(json, "since", grant->made_ms);
    json_put_time(json, "refreshed_at", grant->refreshed_ms);
    json_put_time(json, "until", until_ms);
    json_end_object(json);
    return true;
}

void grants_list(struct call *call) {
    struct err err;
    struct listing listing = {call_begin_json(call), worker_store(call->worker), clock_wall_ms()};
    json_begin_array(&listing.json, "grants");
    if (store_grants(listing.store, &call->target, put_grant, &listing, &err) < 0) {
        call_broken(call, &err);
        return;
    }
    json_end_array(&listing.json);
    call->secret = true;
    call_send_json(call, 200, &listing.json);
}

// Unless the grant belongs to the user in the path, the write names no grant, and its outcome is ABSENT.
bool grants_end(struct call *call) {
    struct grant grant;
    struct account owner;
    if (!edit_new(call, CHANGE_SESSION_END)) return false;
    struct change *change = &call->edit->proposal.change;
    change->request.key[0] = '\0'; // Ending a grant is already idempotent.
    if (uuid_parse(call->conn->params[1], &call->member) &&
        store_grant(worker_store(call->worker), &call->member, &grant, &owner, NULL) == 1 &&
        uuid_equal(&owner.uuid, &call->target)) {
        change->uuid = grant.id;
        edit_log_out(call, (struct logout_selection){owner.uuid, grant.app, grant.sid});
    }
    return true;
}
