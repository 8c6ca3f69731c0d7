// The provider's caches, and the creation of its first keys. See provider.h.
#include "http/oauth/provider.h"

#include "auth/audit.h"
#include "auth/keyring.h"
#include "base/clock.h"
#include "http/call_answer.h"
#include "http/forward/site_cache.h"
#include "http/oauth/key_maker.h"
#include "http/server_private.h"
#include "oauth/redirect.h"
#include "store/signin/apps.h"

#include <stdio.h>
#include <stdlib.h>
#include <utlist.h>

#define CREATION_RETRY_MS 5000u
#define CREATIONS_MAX     2u // A request may first wait for a creation that makes only the encryption key.

struct provider *provider_open(void) {
    struct provider *provider = calloc(1, sizeof *provider);
    if (provider == NULL) return NULL;
    provider->sites = site_cache_open();
    if (provider->sites != NULL) provider->keys = keyring_open();
    if (provider->keys != NULL) return provider;
    site_cache_close(provider->sites);
    free(provider);
    return NULL;
}

void provider_close(struct provider *provider) {
    if (provider == NULL) return;
    keyring_close(provider->keys);
    site_cache_close(provider->sites);
    buf_free(&provider->origins);
    free(provider);
}

const char *provider_issuer(const struct http_worker *worker) {
    return worker->settings.address[0] != '\0' ? worker->settings.address : worker->server->listener_url;
}

// Returns true if a cache that was filled at *cached is out of date, and advances *cached.
static bool advance(const struct http_worker *worker, struct provider_revision *cached) {
    struct provider_revision now = {true, proposer_epoch(worker->proposer), proposer_clock(worker->proposer)};
    bool stale = !cached->known || cached->epoch != now.epoch || cached->clock != now.clock;
    *cached = now;
    return stale;
}

// --- keys -------------------------------------------------------------------------------------------------

bool provider_load_keys(struct call *call) {
    struct provider *provider = call->worker->provider;
    struct err err;
    if (!advance(call->worker, &provider->keys_revision) ||
        keyring_load(provider->keys, worker_store(call->worker), clock_wall_ms(), &err) == 0)
        return true;
    provider->keys_revision.known = false;
    return call_fail(call, &err);
}

// Keys are generated on the hash pool and then proposed "unless present". If several workers or nodes do so at
// once, the first proposal wins everywhere.
struct key_creation {
    struct job job; // must be the first field
    struct proposal proposal;
    struct http_worker *worker;
    enum key_order order;
    struct buf private_key;
    bool generated;
    struct call *waiting;
};

static void finish_creation(struct key_creation *creation, bool succeeded) {
    struct provider *provider = creation->worker->provider;
    struct call *waiting = creation->waiting, *call, *next;
    provider->creation = NULL;
    provider->creation_error = creation->proposal.err;
    if (!succeeded) {
        provider->retry_at_ms = loop_now(creation->worker->loop) + CREATION_RETRY_MS;
        log_warn(L_MSG("cannot create the keys for tokens"), L_STR("why", provider->creation_error.text));
    }
    buf_wipe(&creation->private_key);
    secret_wipe(creation, sizeof *creation);
    free(creation);
    DL_FOREACH_SAFE(waiting, call, next) steps_resume(call);
}

static void on_proposed(struct proposal *proposal, void *context) {
    (void)context;
    enum outcome outcome = proposal->answer.outcome;
    if (outcome == OUTCOME_DONE) audit_change(&proposal->change, &proposal->answer, (struct audit){0});
    finish_creation((struct key_creation *)((char *)proposal - offsetof(struct key_creation, proposal)),
                    outcome == OUTCOME_DONE || outcome == OUTCOME_TAKEN);
}

static void generate(struct job *job) {
    struct key_creation *creation = (struct key_creation *)job;
    creation->generated =
        key_maker_fill(&creation->proposal.change, &creation->private_key, creation->order) == 0;
}

static void on_generated(struct mail *mail, void *context) {
    (void)context;
    struct key_creation *creation = (struct key_creation *)mail;
    if (!creation->generated || creation->worker->draining) {
        err_set(&creation->proposal.err, ERR_BUSY,
                "the server is stopping, or OpenSSL could not generate a key");
        finish_creation(creation, false);
        return;
    }
    creation->proposal.home = creation->worker->mailbox;
    creation->proposal.done = on_proposed;
    propose(creation->worker->proposer, &creation->proposal);
}

static void start_creation(struct http_worker *worker, enum key_order order) {
    struct key_creation *creation = calloc(1, sizeof *creation);
    if (creation == NULL) return;
    creation->job = (struct job){.home = worker->mailbox, .work = generate, .mail.deliver = on_generated};
    creation->worker = worker;
    creation->order = order;
    if (desk_hash(worker->server->on.desk, &creation->job))
        worker->provider->creation = creation;
    else
        free(creation);
}

static enum step_result require_keys(struct call *call, enum key_order order) {
    struct http_worker *worker = call->worker;
    struct provider *provider = worker->provider;
    int64_t now_ms = clock_wall_ms();
    if (!provider_load_keys(call)) return STEP_OVER;
    if (keyring_current(provider->keys, KEY_ENCRYPTION, now_ms) != NULL &&
        (order == KEYS_FIRST_ENCRYPTION || keyring_current(provider->keys, KEY_SIGNING, now_ms) != NULL))
        return STEP_DONE;
    enum step_result result = steps_confirm_absence(call);
    if (result != STEP_DONE) return result;
    bool may_wait = call->tries++ < CREATIONS_MAX && !worker->draining;
    if (may_wait && provider->creation == NULL && loop_now(worker->loop) >= provider->retry_at_ms)
        start_creation(worker, order);
    if (may_wait && provider->creation != NULL) {
        DL_APPEND(provider->creation->waiting, call);
        return STEP_WAITING;
    }
    // Only the text about a node that needs an upgrade is meant for clients. Others may contain file names.
    return step_refuse(call, PROBLEM_STORAGE,
                       provider->creation_error.code == ERR_VERSION
                           ? provider->creation_error.text
                           : "the server cannot store its keys for tokens at the moment; try again later",
                       NULL);
}

enum step_result step_encryption_key(struct call *call) {
    return require_keys(call, KEYS_FIRST_ENCRYPTION);
}

enum step_result step_all_keys(struct call *call) {
    return require_keys(call, KEYS_FIRST);
}

// --- cross-origin requests --------------------------------------------------------------------------------

static bool add_origins(const struct app *app, void *context) {
    struct buf *origins = context;
    struct str rest = str_of(app->settings.redirects), uri;
    if ((app->settings.flags & (APP_PUBLIC | APP_STREAM)) == 0) return true;
    while (text_line(&rest, &uri)) {
        struct str origin = oauth_uri_origin(uri);
        if (origin.len > 0 && buf_printf(origins, "%.*s,", (int)origin.len, origin.ptr) != 0) return false;
    }
    return true;
}

static const char *app_origins(struct http_worker *worker) {
    struct provider *provider = worker->provider;
    struct buf *origins = &provider->origins;
    if (!advance(worker, &provider->origins_revision)) return origins->data;
    buf_truncate(origins, 0);
    int count = store_apps(worker_store(worker), 0, APPS_MOST, add_origins, origins, NULL);
    if (origins->len > 0) origins->len--; // Drop the last comma.
    provider->origins_revision.known = count >= 0 && buf_append(origins, "", 1) == 0;
    return provider->origins_revision.known ? origins->data : "";
}

const char *provider_origins(struct conn *conn) {
    const struct http_request *request = &conn->http.request;
    const char *configured = conn->worker->settings.allow_origin;
    struct str origin;
    if (conn->route != NULL && conn->route->relayed) return "";
    if (request->work == NULL || http_header(request, "origin", &origin) != 1) return configured;
    if (text_has("/.well-known/openid-configuration /.well-known/oauth-authorization-server "
                 "/oauth/jwks /oauth/jwks/",
                 request->path))
        return "*";
    if (origin.len == 0 || cors_allows(configured, origin)) return configured;
    const char *of_apps = app_origins(conn->worker);
    return cors_allows(of_apps, origin) ? of_apps : configured;
}
