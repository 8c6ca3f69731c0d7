// Sends and retries pushes. See push_queue.h.
#include "notify/push_queue.h"

#include "base/clock.h"
#include "base/translatable.h"
#include "cluster/log/required_factor.h"
#include "notify/push_health.h"
#include "store/messages/habits.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#define HASH_NONFATAL_OOM 1
#include <uthash.h>

#define FIRST_RETRY_MS 1000u
#define RETRIES_MAX    11 // Their delays add up to 34 minutes, and the next delay would pass the hour.
// A push that waits longer for its first response no longer holds the cursor back. Otherwise a restart would repeat
// the pushes of all services for as long as one service is dead.
#define CURSOR_HOLD_MS 15000u
#define SERVICES_KEPT                                                                                        \
    1000u // Above this number, a service's health is forgotten as soon as its last push is gone.

#define REMINDER_ROOM    ROOM_UNUSED // A lapsed subscription has one entry for all rooms.
#define REMINDER_GAP_MS  (24 * INT64_C(3600000))
#define REMINDERS_END_MS (30 * REMINDER_GAP_MS)
#define REMINDER_REST_MS                                                                                     \
    30000u // The finished entry suppresses further reminders until PUSH_REMIND is applied.

// Retry-After covers all pushes to a device (RFC 8030, 8.4). A FINISHED entry for this room has its end in `due_ms`.
#define THROTTLE_ROOM INT64_MAX
#define WARNING_ROOM  (INT64_MAX - 1) // the entry of push_queue_warn

struct push_service {
    char origin[PUSH_ORIGIN_MAX + 1];
    unsigned entries;
    struct push_health health;
    uint64_t failed_ms; // monotonic time of the latest failure, or of the end of its Retry-After
    UT_hash_handle hh;
};

struct entry_key {
    struct uuid subscription;
    int64_t room;
    uint64_t conversation;
};

struct push_entry {
    struct entry_key key;
    struct push_queue *queue;
    struct push_service *service;
    enum { POSTED, WAITING, FINISHED } state;
    uint64_t message, attempted; // the ID to send, and the ID of the latest attempt
    uint64_t due_ms; // WAITING: the time of the next attempt. FINISHED: the earliest time to free it.
    uint64_t resume, hold_ms; // The cursor stays at `resume` until this time.
    unsigned retries;
    struct push_request request;
    struct http_post post;
    UT_hash_handle hh;
};

// A device whose latest attempt failed. The health of its service forgets that when another device gets a push.
struct push_failing_device {
    struct uuid subscription;
    UT_hash_handle hh;
};

static struct push_failing_device *find_failing(const struct push_queue *queue,
                                                const struct uuid *subscription) {
    struct push_failing_device *device = NULL;
    HASH_FIND(hh, queue->failing, subscription, sizeof *subscription, device);
    return device;
}

static void forget_failing(struct push_queue *queue, struct push_failing_device *device) {
    if (device == NULL) return;
    assert(queue->failing != NULL && (device == queue->failing) == (device->hh.prev == NULL));
    HASH_DEL(queue->failing, device);
    free(device);
}

// At the limit, it replaces the device that was added first.
static void add_failing(struct push_queue *queue, const struct uuid *subscription) {
    if (find_failing(queue, subscription) != NULL) return;
    if (HASH_COUNT(queue->failing) >= PUSH_QUEUE_MAX) forget_failing(queue, queue->failing);
    struct push_failing_device *device = calloc(1, sizeof *device);
    if (device == NULL) return;
    device->subscription = *subscription;
    HASH_ADD(hh, queue->failing, subscription, sizeof device->subscription, device);
    if (device->hh.tbl == NULL) free(device);
}

static void finish(struct push_entry *entry) {
    entry->state = FINISHED;
    entry->hold_ms = 0;
    entry->queue->counters.pending--;
}

static void propose_for(const struct push_entry *entry, enum change_kind kind) {
    sender_propose(entry->queue->sender, &(struct change){.kind = kind, .uuid = entry->key.subscription});
}

static void wait_until(struct push_entry *entry, uint64_t due_ms) {
    entry->state = WAITING;
    entry->hold_ms = 0;
    entry->due_ms = due_ms;
}

static struct push_entry *find_entry(const struct push_queue *queue, const struct entry_key *key) {
    struct push_entry *entry = NULL;
    HASH_FIND(hh, queue->entries, key, sizeof *key, entry);
    return entry;
}

static struct push_entry *add_entry(struct push_queue *queue, const struct entry_key *key, struct str origin);

// --- the result of an attempt -------------------------------------------------------------------------------

static void throttle_device(const struct push_entry *entry, uint64_t until_ms) {
    struct entry_key key = {entry->key.subscription, THROTTLE_ROOM, 0};
    struct push_entry *throttle = find_entry(entry->queue, &key);
    if (throttle == NULL) throttle = add_entry(entry->queue, &key, str_of(entry->service->origin));
    if (throttle != NULL && throttle->due_ms < until_ms) throttle->due_ms = until_ms;
}

static void note_failure(struct push_entry *entry) {
    const struct http_post *post = &entry->post;
    struct push_service *service = entry->service;
    uint64_t now_ms = clock_monotonic_ms();
    bool temporary = push_status_is_temporary(post->status);
    uint64_t until_ms = now_ms + (temporary ? post->retry_after_ms : 0);
    entry->queue->counters.failed++;
    add_failing(entry->queue, &entry->key.subscription);
    bool noted = push_health_note_failure(&service->health, service->origin, &entry->key.subscription, post,
                                          clock_wall_ms());
    if (noted && (service->health.failures == 1 || service->failed_ms < until_ms))
        service->failed_ms = until_ms;
    if (until_ms > now_ms) throttle_device(entry, until_ms);
    if (temporary && entry->retries < RETRIES_MAX) {
        unsigned pause_ms = FIRST_RETRY_MS << entry->retries++;
        wait_until(entry, now_ms + (pause_ms > post->retry_after_ms ? pause_ms : post->retry_after_ms));
    } else {
        entry->queue->counters.dropped++;
        finish(entry);
    }
}

static void note_success(struct push_entry *entry) {
    entry->queue->counters.sent++;
    forget_failing(entry->queue, find_failing(entry->queue, &entry->key.subscription));
    push_health_note_success(&entry->service->health, &entry->key.subscription, clock_wall_ms());
    finish(entry);
    if (entry->key.room != REMINDER_ROOM) return;
    propose_for(entry, CHANGE_PUSH_REMIND);
    entry->due_ms = clock_monotonic_ms() + REMINDER_REST_MS;
}

static void on_response(struct http_post *post) {
    struct push_entry *entry = post->context;
    unsigned status = post->status;
    uint64_t hold_ms = entry->hold_ms;
    if (push_status_is_gone(status)) {
        push_request_fini(&entry->request);
        push_health_forget_failures(&entry->service->health);
        propose_for(entry, CHANGE_PUSH_REMOVE);
        finish(entry);
        return;
    }
    if (status >= 200 && status < 300)
        note_success(entry);
    else
        note_failure(entry);
    push_request_fini(&entry->request);
    if (entry->state != FINISHED || entry->message == entry->attempted || entry->key.room == REMINDER_ROOM)
        return;
    // A newer message arrived during the request.
    entry->queue->counters.pending++;
    entry->state = WAITING;
    entry->hold_ms = hold_ms;
    entry->due_ms = 0;
}

// --- starting an attempt ------------------------------------------------------------------------------------

static bool has_lapsed(const struct push_subscription *subscription) {
    return clock_wall_ms() >= subscription->until_ms;
}

// Returns 1 after writing the payload, and -1 on error.
static int write_notice(struct push_queue *queue, struct store *store, const char *text, struct err *err) {
    return push_payload_of_notice(&queue->payload, store, "sign-in", text, queue->settings->address) == 0
               ? 1
               : err_set(err, ERR_MEMORY, "out of memory");
}

static bool lacks_factor(const struct push_subscription *subscription) {
    return !has_lapsed(subscription) && factor_is_missing(subscription->of_bot, subscription->factors);
}

// Returns 1 after writing the payload, 0 if the device is not to be reminded now, and -1 on error.
static int write_reminder(const struct push_entry *entry, struct store *store,
                          const struct push_subscription *subscription, struct err *err) {
    struct push_queue *queue = entry->queue;
    int64_t now_ms = clock_wall_ms();
    if (subscription->first_reminded_ms != 0 &&
        now_ms >= subscription->first_reminded_ms + REMINDERS_END_MS) {
        propose_for(entry, CHANGE_PUSH_REMOVE);
        return 0;
    }
    if (now_ms < subscription->reminded_ms + REMINDER_GAP_MS) return 0;
    return write_notice(queue, store, TRANSLATABLE("Sign in to see new messages"), err);
}

// Returns 1 after writing the payload, 0 if the push is no longer wanted, and -1 on error.
static int write_payload(const struct push_entry *entry, struct store *store,
                         const struct push_subscription *subscription, struct err *err) {
    struct push_queue *queue = entry->queue;
    const struct push_message *message = &queue->reader.message;
    struct push_recipient recipient;
    if (entry->key.room == WARNING_ROOM)
        return write_notice(queue, store,
                            TRANSLATABLE("Your sign-in ends soon. Open the chat to stay signed in."), err);
    int paused = store_is_paused(store, &subscription->account, clock_wall_ms(), err);
    if (paused != 0) return paused < 0 ? -1 : 0;
    int wanted = push_reader_read(&queue->reader, store, entry->message, err);
    if (wanted == 1) wanted = push_recipient_find(&recipient, store, &subscription->account, message, err);
    if (wanted == 1) wanted = push_recipient_wants(&recipient, store, message, err);
    if (wanted != 1) return wanted;
    if (message->at_ms < clock_wall_ms() - PUSH_MESSAGE_AGE_MAX_MS) {
        queue->counters.dropped++;
        return 0;
    }
    if (entry->key.room == REMINDER_ROOM) return write_reminder(entry, store, subscription, err);
    if (has_lapsed(subscription)) return 0; // The next message causes a reminder.
    return push_payload_of_message(&queue->payload, store, &queue->reader, &recipient, queue->settings,
                                   err) == 0
               ? 1
               : -1;
}

static bool prepare(struct http_post *post) {
    struct push_entry *entry = post->context;
    struct push_queue *queue = entry->queue;
    struct store *store = sender_store(queue->sender);
    struct push_subscription subscription;
    struct err err = {0};
    const struct push_entry *throttle =
        find_entry(queue, &(struct entry_key){entry->key.subscription, THROTTLE_ROOM, 0});
    if (throttle != NULL && throttle->due_ms > clock_monotonic_ms()) {
        wait_until(entry, throttle->due_ms);
        return false;
    }
    entry->attempted = entry->message;
    int wanted = store_hold(store, 0, &err) == 0
                     ? store_push_subscription(store, &entry->key.subscription, &subscription, &err)
                     : -1;
    if (wanted == 1 && lacks_factor(&subscription)) wanted = 0;
    if (wanted == 1) wanted = write_payload(entry, store, &subscription, &err);
    if (wanted == 1 && push_request_build(&entry->request, post, queue->signer, store, queue->settings,
                                          &subscription.device, &queue->payload, &err) != 0)
        wanted = err.code == ERR_INVALID ? 0 : -1;
    store_release(store);
    if (wanted == 1) return true;
    push_request_fini(&entry->request);
    str_copy(str_of(err.text), post->error, sizeof post->error);
    if (wanted == 0)
        finish(entry);
    else
        note_failure(entry);
    return false;
}

static void post_entry(struct push_entry *entry) {
    entry->state = POSTED;
    entry->post = (struct http_post){.url = entry->service->origin,
                                     .queued = true,
                                     .prepare = prepare,
                                     .done = on_response,
                                     .context = entry};
    if (sender_post(entry->queue->sender, &entry->post) != 0) note_failure(entry);
}

// --- entries and services -----------------------------------------------------------------------------------

// Returns NULL if out of memory.
static struct push_service *service_of(struct push_queue *queue, struct str origin) {
    struct push_service *service;
    HASH_FIND(hh, queue->services, origin.ptr, origin.len, service);
    if (service != NULL) return service;
    service = calloc(1, sizeof *service);
    if (service == NULL) return NULL;
    str_copy(origin, service->origin, sizeof service->origin);
    HASH_ADD(hh, queue->services, origin[0], origin.len, service);
    if (service->hh.tbl != NULL) return service;
    free(service);
    return NULL;
}

// Returns a FINISHED entry, or NULL at a limit or if out of memory.
static struct push_entry *add_entry(struct push_queue *queue, const struct entry_key *key,
                                    struct str origin) {
    struct push_service *service =
        HASH_COUNT(queue->entries) < PUSH_QUEUE_MAX ? service_of(queue, origin) : NULL;
    struct push_entry *entry =
        service != NULL && service->entries < PUSH_PER_SERVICE_MAX ? malloc(sizeof *entry) : NULL;
    if (entry == NULL) return NULL;
    *entry = (struct push_entry){.key = *key, .queue = queue, .service = service, .state = FINISHED};
    HASH_ADD(hh, queue->entries, key, sizeof entry->key, entry);
    if (entry->hh.tbl == NULL) {
        free(entry);
        return NULL;
    }
    service->entries++;
    return entry;
}

// Finds or adds the entry. Returns NULL after counting the push as dropped.
static struct push_entry *entry_for(struct push_queue *queue, const struct entry_key *key,
                                    const struct push_subscription *subscription) {
    struct str origin = push_origins_match(queue->settings->origins, str_of(subscription->device.endpoint));
    struct push_entry *entry = find_entry(queue, key);
    if (entry == NULL && origin.len > 0) entry = add_entry(queue, key, origin);
    if (entry == NULL) queue->counters.dropped++;
    return entry;
}

bool push_queue_warn(const struct push_subscription *subscription, void *queue) {
    struct push_entry *entry =
        entry_for(queue, &(struct entry_key){subscription->id, WARNING_ROOM, 0}, subscription);
    if (entry == NULL || entry->state != FINISHED) return true;
    entry->queue->counters.pending++;
    entry->retries = 0;
    post_entry(entry);
    return true;
}

void push_queue_offer(const struct push_offer *offer, void *context) {
    struct push_queue *queue = context;
    const struct push_subscription *subscription = offer->subscription;
    struct entry_key key = {subscription->id, offer->room, offer->conversation};
    if (has_lapsed(subscription)) key = (struct entry_key){subscription->id, REMINDER_ROOM, 0};
    uint64_t now_ms = clock_monotonic_ms();
    struct push_entry *entry = entry_for(queue, &key, subscription);
    if (entry == NULL) return;
    // An earlier offer has already covered the due message, or the device has just been reminded.
    if (entry->message >= offer->due_id || (entry->state == FINISHED && entry->due_ms > now_ms)) return;
    entry->message = offer->newest_id;
    entry->retries = 0;
    if (entry->hold_ms <= now_ms) {
        entry->resume = offer->resume;
        entry->hold_ms = now_ms + CURSOR_HOLD_MS;
    }
    if (entry->state == FINISHED) queue->counters.pending++;
    entry->due_ms = 0;
    if (entry->state != POSTED) post_entry(entry);
}

static void free_entry(struct push_queue *queue, struct push_entry *entry) {
    http_post_cancel(&entry->post);
    push_request_fini(&entry->request);
    entry->service->entries--;
    assert(queue->entries != NULL && (entry == queue->entries) == (entry->hh.prev == NULL));
    HASH_DEL(queue->entries, entry);
    free(entry);
}

static void free_service(struct push_queue *queue, struct push_service *service) {
    assert(queue->services != NULL && (service == queue->services) == (service->hh.prev == NULL));
    HASH_DEL(queue->services, service);
    free(service);
}

static bool is_permitted(const struct push_queue *queue, const struct push_service *service) {
    char endpoint[sizeof service->origin + 1];
    (void)snprintf(endpoint, sizeof endpoint, "%s/", service->origin);
    return push_origins_match(queue->settings->origins, str_of(endpoint)).len > 0;
}

void push_queue_sweep(struct push_queue *queue, uint64_t position) {
    uint64_t now_ms = clock_monotonic_ms();
    struct push_entry *entry, *next_entry;
    struct push_service *service, *next_service;
    HASH_ITER(hh, queue->entries, entry, next_entry) {
        if (entry->due_ms > now_ms) continue;
        if (entry->state == WAITING)
            post_entry(entry);
        else if (entry->state == FINISHED && entry->message <= position)
            free_entry(queue, entry);
    }
    HASH_ITER(hh, queue->services, service, next_service) {
        if (now_ms >= service->failed_ms + PUSH_MESSAGE_AGE_MAX_MS || !is_permitted(queue, service))
            push_health_forget_failures(&service->health);
        if (service->entries == 0 && HASH_COUNT(queue->services) > SERVICES_KEPT)
            free_service(queue, service);
    }
}

bool push_queue_needs_sweep(const struct push_queue *queue) {
    for (const struct push_service *service = queue->services; service != NULL; service = service->hh.next)
        if (service->entries > 0 || service->health.failures > 0) return true;
    return false;
}

void push_queue_report(const struct push_queue *queue, struct send_cursor *cursor) {
    uint64_t now_ms = clock_monotonic_ms();
    const struct push_service *worst = NULL;
    for (const struct push_entry *entry = queue->entries; entry != NULL; entry = entry->hh.next)
        if (entry->hold_ms > now_ms && entry->resume < cursor->position) cursor->position = entry->resume;
    for (const struct push_service *service = queue->services; service != NULL; service = service->hh.next)
        if (service->health.reported &&
            (worst == NULL || push_health_is_worse(&service->health, &worst->health)))
            worst = service;
    if (worst == NULL) return;
    cursor->failing_ms = worst->health.failing_ms;
    str_copy(str_of(worst->health.error), cursor->error, sizeof cursor->error);
}

void push_queue_note_recovery(struct push_queue *queue, const struct push_subscription *subscription) {
    struct str origin = push_origins_match(queue->settings->origins, str_of(subscription->device.endpoint));
    struct push_service *service = NULL;
    forget_failing(queue, find_failing(queue, &subscription->id));
    if (origin.len > 0) HASH_FIND(hh, queue->services, origin.ptr, origin.len, service);
    if (service != NULL) push_health_forget_failures(&service->health);
}

bool push_queue_reaches(const struct push_queue *queue, const struct push_subscription *subscription) {
    struct str origin = push_origins_match(queue->settings->origins, str_of(subscription->device.endpoint));
    struct push_service *service = NULL;
    if (origin.len == 0 || has_lapsed(subscription) || lacks_factor(subscription) ||
        find_failing(queue, &subscription->id) != NULL)
        return false;
    HASH_FIND(hh, queue->services, origin.ptr, origin.len, service);
    return service == NULL || !(service->health.reported && service->health.widespread);
}

void push_queue_clear(struct push_queue *queue) {
    struct push_entry *entry, *next_entry;
    struct push_service *service, *next_service;
    HASH_ITER(hh, queue->entries, entry, next_entry) free_entry(queue, entry);
    HASH_ITER(hh, queue->services, service, next_service) free_service(queue, service);
    while (queue->failing != NULL) forget_failing(queue, queue->failing);
    push_reader_fini(&queue->reader);
    buf_free(&queue->payload.json);
    queue->counters.pending = 0;
}
