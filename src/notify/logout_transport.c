// Sends logout tokens to applications. See logout_transport.h.
#include "notify/logout_transport.h"

#include "auth/keyring.h"
#include "base/clock.h"
#include "base/log.h"
#include "notify/logout_health.h"
#include "notify/logout_queue.h"
#include "notify/refusal_reason.h"
#include "oauth/claims.h"
#include "store/signin/apps.h"
#include "store/signin/logouts.h"

#include <pthread.h>
#include <stdlib.h>
#include <utlist.h>

#define ISSUER_SIZE      256
#define REMOVAL_GAP_MS   100u  // between two changes that remove finished logouts
#define REMOVAL_RETRY_MS 1000u // after such a change has failed

struct logout_request {
    struct destination *destination;
    struct queued_logout *logout;
    int64_t sent_ms;
    struct http_post post;
    struct buf body;
    struct logout_request *prev, *next;
};

// An application with due logouts.
struct destination {
    struct logout_transport *transport;
    char name[APP_NAME_MAX + 1], url[APP_URL_MAX + 1];
    struct send_cursor status; // Its ID is the application's UUID.
    bool listed;               // The latest list of applications contains it.
    struct logout_queue queue;
    struct logout_request *requests;
    struct destination *prev, *next;
};

struct logout_transport {
    pthread_mutex_t lock; // It protects the next two fields. The others belong to the sender's thread.
    char issuer[ISSUER_SIZE];
    bool configured;

    struct sender *sender;
    struct keyring *keys;             // NULL while the transport is unused
    uint64_t clock;                   // the database revision at which keys and applications were read, or 0
    struct destination *destinations; // in the order of their turns
    unsigned running;
    bool removing;
    uint64_t removal_ms; // the earliest time for the next removal
};

// --- results -------------------------------------------------------------------------------------------------

static void note_failure(struct destination *destination, const struct logout_request *request) {
    struct send_cursor *status = &destination->status;
    // A reason can differ in each response, and must not make each retry write the status.
    if (status->failing_ms != 0 && str_equal_text(refusal_without_reason(status->error), request->post.error))
        return;
    (void)str_copy(str_of(request->post.error), status->error, sizeof status->error);
    refusal_reason_append(&request->post, status->error, sizeof status->error);
    if (status->failing_ms == 0) {
        status->failing_ms = request->sent_ms;
        log_warn(L_MSG("cannot deliver a logout"), L_STR("app", destination->name),
                 L_STR("why", status->error));
    }
    sender_save_cursor(destination->transport->sender, status);
}

// The status keeps its error after a logout was given up, because the problem quotes it.
static void note_finished(struct destination *destination, const struct logout_key *key, bool delivered) {
    struct sender *sender = destination->transport->sender;
    struct send_cursor *status = &destination->status;
    struct account account;
    char uuid[UUID_TEXT_SIZE];
    int64_t now_ms = clock_wall_ms();
    const char *login =
        store_find_uuid(sender_store(sender), &key->account, &account, NULL, NULL) == 1 ? account.login : "";
    uuid_format(&key->account, uuid);
    if (now_ms - status->skipped_ms >= LOGOUT_GIVEN_UP_MS) status->skipped = 0;
    if (delivered) {
        log_info(L_MSG("delivered a logout"), L_STR("app", destination->name), L_STR("login", login),
                 L_STR("uuid", uuid));
    } else {
        log_warn(L_MSG("stopped retrying a logout"), L_STR("app", destination->name), L_STR("login", login),
                 L_STR("uuid", uuid), L_STR("why", status->error));
        status->skipped++;
        status->skipped_ms = now_ms;
    }
    bool ends_failure = status->failing_ms != 0 && !logout_queue_is_failing(&destination->queue);
    if (ends_failure) status->failing_ms = 0;
    if (ends_failure && status->skipped == 0) status->error[0] = '\0';
    if (ends_failure || !delivered) sender_save_cursor(sender, status);
}

static void free_request(struct logout_request *request) {
    http_post_cancel(&request->post);
    request->destination->transport->running--;
    DL_DELETE(request->destination->requests, request);
    buf_wipe(&request->body);
    free(request);
}

static void on_response(struct http_post *post) {
    struct logout_request *request = post->context;
    struct destination *destination = request->destination;
    enum webhook_verdict verdict = logout_queue_settle(&destination->queue, request->logout, post->status,
                                                       post->retry_after_ms, clock_monotonic_ms());
    if (verdict != WEBHOOK_DELIVERED) note_failure(destination, request);
    if (verdict != WEBHOOK_RETRY)
        note_finished(destination, &request->logout->key, verdict == WEBHOOK_DELIVERED);
    free_request(request);
    sender_wake(destination->transport->sender);
}

static void on_removed(void *context, bool removed) {
    struct logout_transport *transport = context;
    transport->removing = false;
    if (!removed) transport->removal_ms = clock_monotonic_ms() + REMOVAL_RETRY_MS;
    for (struct destination *each = transport->destinations; each != NULL; each = each->next)
        logout_queue_note_removal(&each->queue, removed);
    sender_wake(transport->sender);
}

// Returns whether it has proposed a change.
static bool remove_finished(struct logout_transport *transport, sender_result *done) {
    struct buf value = {0};
    struct coder coder = {.out = &value};
    for (struct destination *each = transport->destinations; each != NULL; each = each->next)
        logout_queue_take_finished(&each->queue, &coder);
    const struct change change = {.kind = CHANGE_LOGOUTS_FINISH, .value = buf_str(&value)};
    bool proposed =
        coder.status == 0 && value.len > 0 && sender_submit(transport->sender, &change, done, transport) == 0;
    buf_free(&value);
    return proposed;
}

// --- requests ------------------------------------------------------------------------------------------------

// Returns NULL, or the cause of a failure.
static const char *write_body(struct logout_request *request, struct store *store, const char *issuer) {
    const struct destination *destination = request->destination;
    const struct logout_key *logout = &request->logout->key;
    const struct keyring_key *key =
        keyring_current(destination->transport->keys, KEY_SIGNING, request->sent_ms);
    struct logout_counts counts;
    if (issuer[0] == '\0') return "Herald does not know its issuer; set the option address on every node";
    if (key == NULL) return "Herald has no usable signing key; run herald app rotate-key --now";
    if (store_logouts_of(store, &logout->account, &logout->app, &counts, NULL) < 0)
        return "Herald cannot read its database";
    // Some applications end all of a user's sessions when they see `sub`, even together with `sid`.
    struct oauth_logout_token token = {.key = key->id,
                                       .session = logout->sid,
                                       .subject = counts.open == 0 ? &logout->account : NULL,
                                       .issuer = issuer,
                                       .client_id = destination->name,
                                       .now_ms = request->sent_ms};
    struct buf text = {0};
    uuid_random(&token.id);
    bool written = oauth_logout_token_write(&token, &text) == 0 && keyring_sign(key, &text) == 0 &&
                   buf_printf(&request->body, "logout_token=%.*s", (int)text.len, text.data) == 0;
    buf_wipe(&text);
    return written ? NULL : "out of memory";
}

// A token that cannot be created counts as a failed attempt, so that the problem reports it.
static int send_logout(struct destination *destination, struct queued_logout *logout, struct store *store,
                       const char *issuer, struct err *err) {
    struct logout_request *request = malloc(sizeof *request);
    if (request == NULL) {
        logout_queue_forget(&destination->queue, logout);
        return err_set(err, ERR_MEMORY, "out of memory");
    }
    *request =
        (struct logout_request){.destination = destination, .logout = logout, .sent_ms = clock_wall_ms()};
    DL_APPEND(destination->requests, request);
    destination->transport->running++;
    const char *failure = write_body(request, store, issuer);
    struct http_post *post = &request->post;
    *post = (struct http_post){.url = destination->url,
                               .headers = {"Content-Type: application/x-www-form-urlencoded"},
                               .body = buf_str(&request->body),
                               .done = on_response,
                               .context = request};
    if (failure != NULL) (void)str_copy(str_of(failure), post->error, sizeof post->error);
    if (failure != NULL || sender_post(destination->transport->sender, post) != 0) on_response(post);
    return 0;
}

static bool may_send(const struct destination *destination) {
    unsigned own = destination->queue.in_state[LOGOUT_SENDING], all = destination->transport->running;
    if (own > 0) return own < LOGOUT_REQUESTS_PER_APP && all < LOGOUT_REQUESTS_MAX / 4;
    return all < (destination->status.failing_ms != 0 ? LOGOUT_REQUESTS_MAX / 2 : LOGOUT_REQUESTS_MAX);
}

// Gives up or sends one logout. Returns 1 if it did, 0 if there is nothing to do now, and -1 on error.
static int take_turn(struct destination *destination, const struct sender_step *step, const char *issuer,
                     uint64_t *again_ms, struct err *err) {
    struct logout_key expired;
    struct queued_logout *logout = NULL;
    int found = logout_queue_expire(&destination->queue, step->store, &expired, err);
    if (found == 1) note_finished(destination, &expired, false);
    if (found != 0 || !may_send(destination)) return found;
    found = logout_queue_next(&destination->queue, step->store, step->now_ms, &logout, again_ms, err);
    return found == 1 && send_logout(destination, logout, step->store, issuer, err) != 0 ? -1 : found;
}

// --- the list of applications --------------------------------------------------------------------------------

static void cancel_requests(struct destination *destination) {
    struct logout_request *request, *next;
    DL_FOREACH_SAFE(destination->requests, request, next) {
        logout_queue_forget(&destination->queue, request->logout);
        free_request(request);
    }
}

static void remove_destination(struct destination *destination) {
    cancel_requests(destination);
    logout_queue_fini(&destination->queue);
    DL_DELETE(destination->transport->destinations, destination);
    free(destination);
}

// An admin who changes an application expects an attempt at once.
static int read_app(struct destination *destination, struct store *store, struct err *err) {
    struct send_cursor status;
    struct app app;
    int found = sender_load_cursor(destination->transport->sender, &destination->status.id, &status, err);
    if (found == 1 && status.position == destination->status.position) return 0;
    if (found == 1) found = store_app(store, &status.id, &app, err);
    if (found == 0) err_set(err, ERR_STORAGE, "a logout is due for an application without a logout URL");
    if (found != 1) return -1;
    if (strcmp(app.settings.backchannel_logout, destination->url) != 0) cancel_requests(destination);
    memcpy(destination->name, app.name, sizeof destination->name);
    memcpy(destination->url, app.settings.backchannel_logout, sizeof destination->url);
    destination->status = status;
    logout_queue_restart(&destination->queue);
    return 0;
}

// Returns NULL if memory runs out.
static struct destination *destination_of(struct logout_transport *transport, const struct uuid *app) {
    struct destination *destination = transport->destinations;
    while (destination != NULL && !uuid_equal(&destination->status.id, app)) destination = destination->next;
    if (destination != NULL) return destination;
    destination = calloc(1, sizeof *destination);
    if (destination == NULL) return NULL;
    destination->transport = transport;
    destination->status.id = *app;
    logout_queue_init(&destination->queue, app);
    DL_PREPEND(transport->destinations, destination);
    return destination;
}

static int read_destinations(struct logout_transport *transport, struct store *store, struct err *err) {
    struct destination *destination, *next;
    struct uuid app = {0};
    int64_t newest_ms;
    int more;
    DL_FOREACH(transport->destinations, destination) destination->listed = false;
    while ((more = store_next_logout_app(store, &app, &newest_ms, err)) == 1) {
        destination = destination_of(transport, &app);
        if (destination == NULL) return err_set(err, ERR_MEMORY, "out of memory");
        if (read_app(destination, store, err) != 0) return -1;
        destination->listed = true;
        logout_queue_refresh(&destination->queue, newest_ms);
    }
    DL_FOREACH_SAFE(transport->destinations, destination, next) {
        if (more == 0 && !destination->listed) remove_destination(destination);
    }
    return more;
}

// Every change of a key or an application advances the revision, so no token uses a withdrawn key or a former URL.
static int follow_database(struct logout_transport *transport, const struct sender_step *step,
                           struct err *err) {
    uint64_t clock;
    if (store_clock(step->store, &clock, err) != 0) return -1;
    if (clock == transport->clock && !step->reconfigured) return 0;
    transport->clock = 0;
    if (transport->keys == NULL) transport->keys = keyring_open();
    if (transport->keys == NULL) return err_set(err, ERR_MEMORY, "out of memory");
    if (read_destinations(transport, step->store, err) != 0) return -1;
    // After a failure the keyring is empty, which each attempt reports, and the next step tries again.
    if (keyring_load(transport->keys, step->store, clock_wall_ms(), NULL) == 0) transport->clock = clock;
    return 0;
}

// --- the transport -------------------------------------------------------------------------------------------

static int is_used(void *context, struct store *store, struct err *err) {
    (void)context;
    return store_next_logout_app(store, &(struct uuid){0}, &(int64_t){0}, err);
}

static void step_removal(struct logout_transport *transport, uint64_t now_ms, uint64_t *again_ms) {
    const struct destination *each = transport->destinations;
    while (each != NULL && each->queue.in_state[LOGOUT_FINISHED] == 0) each = each->next;
    if (each == NULL || transport->removing) return;
    if (now_ms < transport->removal_ms) {
        *again_ms = transport->removal_ms;
        return;
    }
    transport->removal_ms = now_ms + REMOVAL_GAP_MS;
    transport->removing = remove_finished(transport, on_removed);
    if (!transport->removing) on_removed(transport, false);
}

static int step_destinations(void *context, const struct sender_step *step, uint64_t *again_ms,
                             struct err *err) {
    struct logout_transport *transport = context;
    char issuer[ISSUER_SIZE];
    pthread_mutex_lock(&transport->lock);
    bool configured = transport->configured;
    memcpy(issuer, transport->issuer, sizeof issuer);
    pthread_mutex_unlock(&transport->lock);
    if (!configured) {
        *again_ms = step->now_ms + SENDER_POLL_MS;
        return 0;
    }
    if (follow_database(transport, step, err) != 0) return -1;
    step_removal(transport, step->now_ms, again_ms);
    for (struct destination *each = transport->destinations; each != NULL; each = each->next) {
        int worked = take_turn(each, step, issuer, again_ms, err);
        if (worked == 0) continue;
        DL_DELETE(transport->destinations, each);
        DL_APPEND(transport->destinations, each);
        *again_ms = step->now_ms;
        return worked < 0 ? -1 : 0;
    }
    return 0;
}

// The last removal keeps a clean restart from repeating deliveries.
static void reset(void *context) {
    struct logout_transport *transport = context;
    struct destination *destination, *next;
    (void)remove_finished(transport, NULL);
    DL_FOREACH_SAFE(transport->destinations, destination, next) remove_destination(destination);
    if (transport->keys != NULL) keyring_close(transport->keys);
    transport->keys = NULL;
    transport->clock = 0;
}

struct logout_transport *logout_transport_open(struct sender *sender, struct err *err) {
    static const struct transport functions = {.is_used = is_used, .step = step_destinations, .reset = reset};
    struct logout_transport *transport = malloc(sizeof *transport);
    if (transport == NULL) {
        err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    *transport = (struct logout_transport){.lock = PTHREAD_MUTEX_INITIALIZER, .sender = sender};
    sender_add(sender, &functions, transport);
    return transport;
}

void logout_transport_close(struct logout_transport *transport) {
    free(transport);
}

void logout_transport_set_issuer(struct logout_transport *transport, const char *issuer) {
    pthread_mutex_lock(&transport->lock);
    transport->configured = true;
    (void)str_copy(str_of(issuer), transport->issuer, sizeof transport->issuer);
    pthread_mutex_unlock(&transport->lock);
}
