// The thread that talks to the upstream provider. See client.h.
#include "http/upstream/client.h"

#include "base/clock.h"
#include "base/log_backoff.h"
#include "base/problem_list.h"
#include "net/http_post.h"
#include "net/thread.h"
#include "oauth/form.h"

#include <stdio.h>
#include <stdlib.h>
#include <utlist.h>

#define CACHE_MS       3600000u
#define QUEUE_WAIT_MS  HTTP_POST_TIMEOUT_MS // A job that has waited longer fails when its turn comes.
#define RETRY_FIRST_MS 1000u                // after a failed check; the pause then doubles
#define RETRY_MOST_MS  30000u
#define JSON_DEPTH     32u
#define ADDRESS_SIZE   256
#define DISCOVERY_PATH "/.well-known/openid-configuration"
#define CHECK_CODE     "herald-checks-its-client-secret" // The provider's log may show it.
#define CHECK_VERIFIER CHECK_CODE "-with-this-verifier"
#define CHECK_SECRET   "herald-checks-with-a-wrong-secret"

// One request, or the token request and the userinfo request of one job.
struct exchange {
    struct http_post post; // must be the first field
    struct upstream_job *job;
    struct upstream_signin signin;
    struct buf text; // the request's body, or its Authorization header
    char url[UPSTREAM_URL_MAX + 1];
    unsigned secret_version;
};

// Other threads use these fields, under the lock.
static struct {
    pthread_mutex_t lock;
    struct wake *wake; // NULL unless the client accepts work
    struct upstream_job *queue;
    unsigned jobs; // queued or running
    bool wants_check;
    struct upstream_check latest;
    struct upstream_metadata metadata; // Only the client's thread writes it, and reads it without the lock.
    uint64_t cached_until_ms;
    char address[ADDRESS_SIZE], secret[UPSTREAM_SECRET_MAX + 1];
    unsigned secret_version; // counts the secrets, from 1
} shared = {.lock = PTHREAD_MUTEX_INITIALIZER};

// These fields belong to the client's thread while it runs.
static struct client {
    pthread_t thread;
    struct loop *loop;
    struct wake *wake;
    struct timer *retry;
    struct http_poster *poster;
    struct parser *parser;
    unsigned running;
    struct exchange check;
    uint64_t check_begun_ms, retry_ms; // The first one is 0 between checks.
    bool started, stopping;
    bool refused; // The provider has refused the secret in the latest check.
    // These are versions of the secret, or 0. A sign-in has got invalid_client for `doubted`. For `disproved`, a check has
    // also found that the provider ignores the secret of a wrong code.
    unsigned doubted, disproved;
    struct log_backoff logged;
} client;

static void lock(void) {
    pthread_mutex_lock(&shared.lock);
}

static void unlock(void) {
    pthread_mutex_unlock(&shared.lock);
}

// --- requests ---------------------------------------------------------------------------------------------

// Calls `done` exactly once, and at once if `rc` reports a failed allocation or the request cannot start.
static void send_request(struct exchange *exchange, int rc, const char *url, const char *header,
                         struct str body, void (*done)(struct http_post *post)) {
    struct http_post *post = &exchange->post;
    str_copy(str_of(url), exchange->url, sizeof exchange->url);
    *post = (struct http_post){.url = exchange->url,
                               .headers = {"Accept: application/json", header},
                               .body = body,
                               .get = body.len == 0,
                               .keeps_body = true,
                               .done = done,
                               .error = "out of memory"};
    if (rc != 0 || http_post_start(client.poster, post) != 0) done(post);
}

static int add_field(struct buf *form, const char *name, struct str value) {
    return buf_printf(form, "&%s=", name) | oauth_form_encode(value, "", form);
}

// A `secret` of NULL stands for the real one.
static void request_tokens(struct exchange *exchange, struct str code, const char *verifier,
                           const char *secret, void (*done)(struct http_post *post)) {
    const struct upstream_options *options = upstream_options();
    struct buf *form = &exchange->text;
    int rc = buf_append_text(form, "grant_type=authorization_code");
    rc |= add_field(form, "code", code);
    rc |= add_field(form, "code_verifier", str_of(verifier));
    rc |= add_field(form, "client_id", str_of(options->client_id));
    lock();
    rc |= add_field(form, "redirect_uri", str_of(shared.address));
    rc |= oauth_form_encode(STR(UPSTREAM_CALLBACK), "", form);
    if (secret == NULL) secret = shared.secret;
    rc |= buf_reserve(form, 3 * strlen(secret) + 32); // Growing would leave a copy of the secret behind.
    rc |= add_field(form, "client_secret", str_of(secret));
    exchange->secret_version = shared.secret_version;
    unlock();
    send_request(exchange, rc, shared.metadata.token, "Content-Type: application/x-www-form-urlencoded",
                 buf_str(form), done);
}

// Returns whether a whole response has arrived.
static bool has_response(const struct http_post *post, const char *what, struct err *err) {
    struct str cause = str_of(post->error);
    if (post->status != 0) return true;
    const char *subject = str_take_prefix(&cause, "the receiver") ? "the provider" : "";
    err_set(err, ERR_BUSY, "the request for %s failed: %s%s", what, subject, cause.ptr);
    return false;
}

static enum upstream_verdict read_tokens(struct exchange *exchange, const char *nonce, struct err *err) {
    const struct http_post *post = &exchange->post;
    buf_wipe(&exchange->text);
    if (!has_response(post, "tokens", err)) return UPSTREAM_UNAVAILABLE;
    exchange->signin = (struct upstream_signin){.options = upstream_options(),
                                                .parser = client.parser,
                                                .nonce = nonce,
                                                .has_userinfo = shared.metadata.userinfo[0] != '\0',
                                                .now_ms = clock_wall_ms()};
    enum upstream_verdict verdict =
        upstream_read_tokens(&exchange->signin, post->status, buf_str(&post->explanation), err);
    parser_forget(client.parser);
    return verdict;
}

// --- jobs -------------------------------------------------------------------------------------------------

static void finish_job(struct upstream_job *job, enum upstream_verdict verdict) {
    job->verdict = verdict;
    lock();
    shared.jobs--;
    unlock();
    mailbox_post(job->home, &job->mail);
}

static struct upstream_job *next_job(void) {
    lock();
    struct upstream_job *job = shared.queue;
    if (job != NULL) DL_DELETE(shared.queue, job);
    unlock();
    return job;
}

static void fail_job(struct upstream_job *job, const char *cause) {
    err_set(&job->err, ERR_BUSY, "%s", cause);
    finish_job(job, UPSTREAM_UNAVAILABLE);
}

static void fail_queue(const char *cause) {
    for (struct upstream_job *job; (job = next_job()) != NULL;) fail_job(job, cause);
}

static void finish_exchange(struct exchange *exchange, enum upstream_verdict verdict) {
    struct upstream_job *job = exchange->job;
    bool failed = verdict == UPSTREAM_BAD_CLIENT || verdict == UPSTREAM_UNAVAILABLE;
    if (failed && !client.stopping &&
        log_backoff_is(&client.logged, job->err.text, "", loop_now(client.loop)))
        log_warn(L_MSG("a sign-in through the provider failed"), L_STR("why", job->err.text));
    if (exchange->signin.invalid_client) client.doubted = exchange->secret_version;
    if (verdict == UPSTREAM_OK) client.doubted = client.disproved = 0;
    // After a failed check, the timer repeats it anyway.
    if (upstream_check_latest().passed ? failed : verdict == UPSTREAM_OK) upstream_check_request();
    job->user = exchange->signin.user;
    buf_wipe(&exchange->text);
    buf_wipe(&exchange->signin.access_token);
    free(exchange);
    client.running--;
    finish_job(job, verdict);
    wake_send(client.wake);
}

static void on_userinfo(struct http_post *post) {
    struct exchange *exchange = (struct exchange *)post;
    struct err *err = &exchange->job->err;
    enum upstream_verdict verdict = UPSTREAM_UNAVAILABLE;
    if (has_response(post, "userinfo", err))
        verdict = upstream_read_userinfo(&exchange->signin, post->status, buf_str(&post->explanation), err);
    finish_exchange(exchange, verdict);
}

static void on_tokens(struct http_post *post) {
    struct exchange *exchange = (struct exchange *)post;
    const struct buf *token = &exchange->signin.access_token;
    struct buf *header = &exchange->text;
    enum upstream_verdict verdict =
        read_tokens(exchange, exchange->job->challenge.nonce, &exchange->job->err);
    if (verdict != UPSTREAM_NEEDS_USERINFO) {
        finish_exchange(exchange, verdict);
        return;
    }
    int rc = buf_printf(header, "Authorization: Bearer %.*s%c", (int)token->len, token->data, '\0');
    buf_wipe(&exchange->signin.access_token);
    send_request(exchange, rc, shared.metadata.userinfo, header->data, (struct str){0}, on_userinfo);
}

static void start_job(struct upstream_job *job) {
    if (job->code.len == 0) {
        finish_job(job, UPSTREAM_OK);
        return;
    }
    bool is_late = clock_monotonic_ms() - job->queued_ms > QUEUE_WAIT_MS;
    struct exchange *exchange = is_late ? NULL : calloc(1, sizeof *exchange);
    if (exchange == NULL) {
        fail_job(job, is_late ? "too many sign-ins are waiting for the provider" : "out of memory");
        return;
    }
    exchange->job = job;
    client.running++;
    request_tokens(exchange, buf_str(&job->code), job->challenge.verifier, NULL, on_tokens);
}

// --- checks -----------------------------------------------------------------------------------------------

// `cause` is NULL if the check has passed.
static void finish_check(const char *cause, const char *remedy) {
    if (client.stopping) return;
    if (cause == NULL) {
        problem_list_clear(LISTED_PROVIDER);
        timer_stop(client.retry);
        client.retry_ms = RETRY_FIRST_MS;
    } else {
        problem_list_set(LISTED_PROVIDER, cause, remedy);
        timer_start(client.retry, client.retry_ms, 0);
        client.retry_ms = 2 * client.retry_ms < RETRY_MOST_MS ? 2 * client.retry_ms : RETRY_MOST_MS;
    }
    lock();
    shared.latest = (struct upstream_check){.begun_ms = client.check_begun_ms, .passed = cause == NULL};
    unlock();
    client.check_begun_ms = 0;
    wake_send(client.wake);
}

#define REMEDY_REACH "check the option provider, and that this server can reach the provider"
#define REMEDY_CLIENT                                                                                        \
    "check provider_client_id; write the provider's current client secret to provider_secret_file, and "     \
    "reload"

static enum upstream_verdict read_check(struct err *err) {
    enum upstream_verdict verdict = read_tokens(&client.check, "none", err);
    buf_wipe(&client.check.signin.access_token);
    return verdict;
}

static void on_wrong_secret_checked(struct http_post *post) {
    (void)post;
    if (read_check(&(struct err){0}) == UPSTREAM_WRONG) client.disproved = client.doubted;
    client.doubted = 0;
    finish_check(client.disproved == client.check.secret_version ? UPSTREAM_CLIENT_REFUSED : NULL,
                 REMEDY_CLIENT);
}

// Visitors can provoke a rate limit or a firewall at the provider, so other refusals than the secret's do not count.
static void on_secret_checked(struct http_post *post) {
    struct err err;
    enum upstream_verdict verdict = read_check(&err);
    client.refused = verdict == UPSTREAM_BAD_CLIENT || (client.refused && post->status == 429);
    if (client.refused) client.doubted = 0;
    if (client.refused || client.disproved == client.check.secret_version)
        finish_check(UPSTREAM_CLIENT_REFUSED, REMEDY_CLIENT);
    else if (verdict == UPSTREAM_WRONG && client.doubted == client.check.secret_version)
        request_tokens(&client.check, STR(CHECK_CODE), CHECK_VERIFIER, CHECK_SECRET, on_wrong_secret_checked);
    else
        finish_check(post->status == 0 || post->status >= 500 ? err.text : NULL, REMEDY_REACH);
}

static void on_discovered(struct http_post *post) {
    struct upstream_metadata metadata;
    struct err err;
    if (!has_response(post, "the discovery document", &err) ||
        upstream_read_discovery(upstream_options(), client.parser, post->status, buf_str(&post->explanation),
                                &metadata, &err) != 0) {
        finish_check(err.text, REMEDY_REACH);
        if (!upstream_cached_metadata(&metadata)) fail_queue(err.text);
        return;
    }
    lock();
    shared.metadata = metadata;
    shared.cached_until_ms = clock_monotonic_ms() + CACHE_MS;
    unlock();
    wake_send(client.wake);
    request_tokens(&client.check, STR(CHECK_CODE), CHECK_VERIFIER, NULL, on_secret_checked);
}

static void start_check(void) {
    struct str issuer = str_of(upstream_options()->issuer);
    char url[CHANGE_ISSUER_MAX + sizeof DISCOVERY_PATH];
    if (issuer.ptr[issuer.len - 1] == '/') issuer.len--;
    (void)snprintf(url, sizeof url, "%.*s" DISCOVERY_PATH, (int)issuer.len, issuer.ptr);
    client.check_begun_ms = clock_monotonic_ms();
    send_request(&client.check, 0, url, NULL, (struct str){0}, on_discovered);
}

static void on_retry(void *context) {
    (void)context;
    upstream_check_request();
}

// --- the thread -------------------------------------------------------------------------------------------

static void on_wake(void *context) {
    (void)context;
    lock();
    bool is_cached = clock_monotonic_ms() < shared.cached_until_ms;
    bool checks = client.check_begun_ms == 0 && (shared.wants_check || (!is_cached && shared.queue != NULL));
    if (checks) shared.wants_check = false;
    client.stopping = shared.wake == NULL;
    unlock();
    if (client.stopping) return;
    if (checks) start_check();
    for (struct upstream_job *job;
         is_cached && client.running < UPSTREAM_RUNNING_MAX && (job = next_job()) != NULL;)
        start_job(job);
}

static void *run(void *context) {
    (void)context;
    while (!client.stopping) loop_turn(client.loop, true);
    http_poster_close(client.poster);
    client.poster = NULL;
    fail_queue("the server is stopping");
    return NULL;
}

int upstream_client_start(const char *address, const char *secret, struct err *err) {
    if (upstream_options()->issuer[0] == '\0') return 0;
    client = (struct client){.retry_ms = RETRY_FIRST_MS,
                             .parser = parser_open(HTTP_POST_RESPONSE_MAX, JSON_DEPTH)};
    if (client.parser == NULL) return err_set(err, ERR_MEMORY, "out of memory");
    client.loop = loop_open(err);
    if (client.loop != NULL) client.wake = wake_open(client.loop, on_wake, NULL, err);
    if (client.wake != NULL) client.retry = timer_open(client.loop, on_retry, NULL, err);
    if (client.retry != NULL) client.poster = http_poster_open(client.loop, err);
    if (client.poster == NULL) return -1;
    shared.wake = client.wake;
    upstream_client_reload(address, secret);
    int failure = thread_start(&client.thread, "upstream", run, NULL);
    client.started = failure == 0;
    return client.started ? 0 : err_system(err, failure, "cannot start the thread for the provider");
}

void upstream_client_reload(const char *address, const char *secret) {
    lock();
    str_copy(str_of(address), shared.address, sizeof shared.address);
    if (secret != NULL && strcmp(secret, shared.secret) != 0) {
        shared.secret_version++;
        secret_wipe(shared.secret, sizeof shared.secret);
        str_copy(str_of(secret), shared.secret, sizeof shared.secret);
    }
    unlock();
    upstream_check_request();
}

void upstream_client_stop(void) {
    lock();
    if (shared.wake != NULL) wake_send(shared.wake);
    shared.wake = NULL;
    unlock();
    if (client.started) pthread_join(client.thread, NULL);
    http_poster_close(client.poster);
    timer_close(client.retry);
    wake_close(client.wake);
    if (client.loop != NULL) loop_close(client.loop);
    if (client.parser != NULL) parser_close(client.parser);
    client = (struct client){0};
    secret_wipe(shared.secret, sizeof shared.secret);
}

// --- for other threads ------------------------------------------------------------------------------------

void upstream_check_request(void) {
    lock();
    shared.wants_check = true;
    if (shared.wake != NULL) wake_send(shared.wake);
    unlock();
}

struct upstream_check upstream_check_latest(void) {
    lock();
    struct upstream_check latest = shared.latest;
    unlock();
    return latest;
}

bool upstream_submit(struct upstream_job *job) {
    job->queued_ms = clock_monotonic_ms();
    lock();
    bool fits = shared.wake != NULL && shared.jobs < UPSTREAM_RUNNING_MAX + UPSTREAM_QUEUED_MAX;
    if (fits) {
        shared.jobs++;
        DL_APPEND(shared.queue, job);
        wake_send(shared.wake);
    }
    unlock();
    return fits;
}

void upstream_expire_metadata(uint64_t age_ms) {
    lock();
    if (clock_monotonic_ms() + CACHE_MS > shared.cached_until_ms + age_ms) shared.cached_until_ms = 0;
    unlock();
}

bool upstream_cached_metadata(struct upstream_metadata *metadata) {
    lock();
    bool is_cached = clock_monotonic_ms() < shared.cached_until_ms;
    if (is_cached) *metadata = shared.metadata;
    unlock();
    return is_cached;
}
