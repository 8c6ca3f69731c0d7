// One connection's queue of room events. See subscription.h.
#include "stream/rooms/subscription_private.h"

#include "auth/principal.h"
#include "base/clock.h"
#include "stream/clients/subscriber_private.h"
#include "stream/rooms/room_lookup.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define SEND_BYTES  ((size_t)64 * 1024)  // Events are encoded and sent in pieces of about this size.
#define QUEUE_BYTES ((size_t)256 * 1024) // A subscription with a longer queue reads its rows again later.
// Events that are not stored cannot be read again. Queues take them beyond QUEUE_BYTES as long as all queues of
// the worker together hold less than this.
#define WORKER_QUEUE_BYTES ((size_t)16 << 20)
#define OWED_MAX           16384u // A client with more unread acknowledgements is disconnected.
#define IDLE_QUEUE_BYTES   256u   // An empty queue keeps an allocation up to this size.

// A node without quorum closes a subscription after this time, which outlasts an election and lets health checks fail.
#define STRANDED_MS 5000u
static_assert(STRANDED_MS >= PRINCIPAL_POLL_MS,
              "an idle HTTP stream notices a lost quorum only at its next poll");
// A subscription that began without quorum lasts longer, because there may be no better node.
#define STRANDED_AGAIN_MS 30000u
// The subscriptions are closed one step apart, so that their clients do not all reconnect at once.
#define STAGGER_STEP_MS 10u
#define STAGGER_STEPS   500u

struct queued_event {
    struct delivery *delivery;
    uint64_t id;         // The position after the event, or 0 if the event does not move the position.
    uint64_t updates_id; // the same for the position among the update notices
};

// --- the queue ---------------------------------------------------------------------------------------------

static void mark_due(struct room_subscription *subscription) {
    if (subscription->due) return;
    subscription->due = true;
    DL_APPEND2(subscription->feed->due, subscription, due_prev, due_next);
}

// The connection is closed when it next asks for events, and the client resumes with its cursor.
static void fail(struct room_subscription *subscription) {
    subscription->failed = true;
    if (subscription->subscriber != NULL) subscription->subscriber->failed = true;
    mark_due(subscription);
}

static struct queued_event *queue_entries(const struct room_subscription *subscription) {
    return (void *)subscription->queue.data;
}

static size_t queue_end(const struct room_subscription *subscription) {
    return subscription->queue.len / sizeof(struct queued_event);
}

static bool queue_is_empty(const struct room_subscription *subscription) {
    return subscription->next == queue_end(subscription);
}

static bool is_own_message(const struct room_subscription *subscription, const struct room_event *event) {
    return event->kind == ROOM_EVENT_MESSAGE && uuid_equal(&event->author, &subscription->filter.account);
}

static bool is_owed(const struct room_subscription *subscription, const struct room_event *event) {
    return event->kind == ROOM_EVENT_STORED || is_own_message(subscription, event);
}

// Returns the ID up to which every row has been queued or left out, except for postponed update notices.
static uint64_t queued_through(const struct room_subscription *subscription) {
    uint64_t fed = subscription->behind ? 0 : subscription->feed->id;
    return fed > subscription->queued_id ? fed : subscription->queued_id;
}

// Returns the same ID without that exception. If `id` is not 0, an event with this position counts as queued.
static uint64_t updates_queued_through(const struct room_subscription *subscription, uint64_t id) {
    uint64_t through = queued_through(subscription);
    if (id > through) through = id;
    if (subscription->behind || !(subscription->filter.events & ROOM_WANTS_UPDATED)) return through;
    through = update_throttle_sent_through(&subscription->feed->updates, through, id != 0);
    return through > subscription->queued_id ? through : subscription->queued_id;
}

// A subscription with an empty queue has received everything that was read for it, so its position moves along.
// Subscribers that are up to date then have equal cursors, and share the encoding of public messages.
static void advance(struct room_subscription *subscription) {
    if (subscription->person == NULL || subscription->failed || !queue_is_empty(subscription)) return;
    room_position_advance(&subscription->sent, queued_through(subscription),
                          updates_queued_through(subscription, 0));
}

static void queue_push(struct room_subscription *subscription, struct delivery *delivery, uint64_t id) {
    struct queued_event entry = {delivery, id, updates_queued_through(subscription, id)};
    if (subscription->stopped || subscription->failed) return;
    if (queue_is_empty(subscription)) {
        advance(subscription);
        mark_due(subscription);
    }
    if (delivery == NULL || buf_append(&subscription->queue, &entry, sizeof entry) != 0) {
        fail(subscription);
        return;
    }
    delivery->references++;
    subscription->queued_bytes += delivery->size;
    subscription->owed += is_owed(subscription, &delivery->event);
    if (subscription->due && subscription->queued_bytes >= SEND_BYTES) subscription->feed->full = true;
}

static void queue_forget(struct room_subscription *subscription, struct delivery *delivery) {
    subscription->queued_bytes -= delivery->size;
    subscription->owed -= is_owed(subscription, &delivery->event);
    delivery_unref(delivery);
}

static void queue_compact(struct room_subscription *subscription) {
    if (subscription->next * 2 < queue_end(subscription)) return;
    buf_consume(&subscription->queue, subscription->next * sizeof(struct queued_event));
    subscription->next = 0;
    if (subscription->queue.len == 0 && subscription->queue.cap > IDLE_QUEUE_BYTES)
        buf_free(&subscription->queue);
}

// Discards the queued events, except for acknowledgements if `keep_acknowledgements` is set.
static void queue_clear(struct room_subscription *subscription, bool keep_acknowledgements) {
    struct queued_event *entries = queue_entries(subscription);
    size_t kept = 0;
    for (size_t i = subscription->next; i < queue_end(subscription); i++) {
        if (keep_acknowledgements && entries[i].delivery->event.kind == ROOM_EVENT_STORED)
            entries[kept++] = (struct queued_event){.delivery = entries[i].delivery};
        else
            queue_forget(subscription, entries[i].delivery);
    }
    buf_truncate(&subscription->queue, kept * sizeof *entries);
    subscription->next = 0;
}

// A subscription that goes back for postponed update notices passes other rows that it has already sent.
static void push_row(struct room_subscription *subscription, struct delivery *delivery, uint64_t id) {
    if (id > subscription->sent.id || delivery == NULL || delivery->event.kind == ROOM_EVENT_UPDATED)
        queue_push(subscription, delivery, id);
}

// Queues an event that has no row.
static void push_unstored(struct room_subscription *subscription, struct delivery *delivery) {
    queue_push(subscription, delivery, subscription->behind ? 0 : subscription->feed->id);
}

static void push_event(struct room_subscription *subscription, const struct room_event *event) {
    struct delivery *delivery = delivery_new(event);
    push_unstored(subscription, delivery);
    delivery_unref(delivery);
}

// --- catching up -------------------------------------------------------------------------------------------

static void cancel_page(struct room_subscription *subscription) {
    if (subscription->page != NULL) subscription->page->owner = NULL;
    subscription->page = NULL;
}

void subscription_fall_behind(struct room_subscription *subscription, uint64_t id) {
    cancel_page(subscription);
    subscription->behind = true;
    subscription->queued_id = id;
    subscription->skipped_id = 0;
}

static void take_page(struct room_subscription *subscription, const struct catch_up_page *page) {
    const struct catch_up_row *rows = (const void *)page->rows.data;
    reel_pos public_head = reel_head(subscription->feed->listeners->reel);
    if (subscription->sent.last != 0) {
        subscription->sent.id = subscription->queued_id = page->start.id;
        subscription->sent.last = 0;
    }
    if (subscription->replays && page->lost > subscription->reported_loss)
        subscription->reported_loss = page->lost;
    subscription->replays = false;
    subscription_report_loss(subscription, page->lost);
    for (size_t i = 0; i < page->rows.len / sizeof *rows; i++) {
        rows[i].delivery->public_first = public_head;
        push_row(subscription, rows[i].delivery, rows[i].id);
    }
    if (page->reached > subscription->queued_id) subscription->queued_id = page->reached;
    subscription->behind = !page->finished || subscription->skipped_id > subscription->queued_id;
    if (!subscription->behind) subscription->since_ms = 0;
}

static void on_page(struct mail *mail, void *context) {
    struct catch_up_page *page = (struct catch_up_page *)mail;
    struct room_subscription *subscription = page->owner;
    (void)context;
    if (subscription != NULL) {
        subscription->page = NULL;
        mark_due(subscription); // It asks for the next page, or for this one again, once its queue is empty.
        if (!page->done)
            fail(subscription);
        else if (page->generation == subscription->feed->generation)
            take_page(subscription, page);
    }
    catch_up_page_free(page);
}

static int request_page(struct room_subscription *subscription) {
    struct room_feed *feed = subscription->feed;
    struct catch_up_page *page = malloc(sizeof *page);
    if (page == NULL) return -1;
    *page = (struct catch_up_page){.job = {.mail.deliver = on_page, .home = feed->mailbox},
                                   .owner = subscription,
                                   .filter = subscription->filter,
                                   .start = {.id = subscription->queued_id, .last = subscription->sent.last},
                                   .since_ms = subscription->since_ms,
                                   .clock = feed->told};
    if (!catch_up_submit(feed->catch_up, page)) {
        free(page);
        return -1;
    }
    subscription->page = page;
    return 0;
}

// --- events from the feed ----------------------------------------------------------------------------------

bool subscription_is_full(const struct room_subscription *subscription) {
    return subscription->queued_bytes >= QUEUE_BYTES;
}

// Returns false if the queue cannot take an event that has no row. The client is then told of a gap.
static bool admits_unstored(struct room_subscription *subscription) {
    bool full =
        subscription->queued_bytes >= QUEUE_BYTES && (subscription->feed->queued >= WORKER_QUEUE_BYTES ||
                                                      subscription->queued_bytes >= WORKER_QUEUE_BYTES);
    if (full && !subscription->dropping)
        push_event(subscription, &(struct room_event){.kind = ROOM_EVENT_MISSED});
    subscription->dropping = full;
    return !full;
}

void subscription_offer(struct room_subscription *subscription, struct delivery *delivery, uint64_t row) {
    if (row == 0) {
        if (admits_unstored(subscription)) push_unstored(subscription, delivery);
        return;
    }
    if (!subscription->behind && subscription->queued_bytes >= QUEUE_BYTES)
        subscription_fall_behind(subscription, updates_queued_through(subscription, 0));
    if (subscription->behind && row > subscription->skipped_id) subscription->skipped_id = row;
    if (!subscription->behind && row > subscription->queued_id) push_row(subscription, delivery, row);
}

void subscription_notice(struct room_subscription *subscription, enum room_event_kind kind) {
    if (admits_unstored(subscription)) push_event(subscription, &(struct room_event){.kind = kind});
}

void subscription_report_loss(struct room_subscription *subscription, uint64_t lost) {
    if (lost <= queued_through(subscription) || lost <= subscription->sent.id ||
        lost <= subscription->reported_loss)
        return;
    subscription->reported_loss = lost;
    subscription_notice(subscription, ROOM_EVENT_MISSED);
}

void subscription_restart(struct room_subscription *subscription, uint64_t common_id) {
    advance(subscription);
    queue_clear(subscription, true);
    room_position_limit(&subscription->sent, common_id);
    subscription_fall_behind(subscription, subscription->sent.id - subscription->sent.lag);
    subscription->replays = true; // The following notice already covers what the rooms have lost.
    subscription->reported_loss = 0;
    push_event(subscription, &(struct room_event){.kind = ROOM_EVENT_MISSED});
}

// --- sending -----------------------------------------------------------------------------------------------

static int on_half(struct subscriber_rooms *hooks, struct str *half) {
    struct room_subscription *subscription = (struct room_subscription *)hooks;
    struct room_feed *feed = subscription->feed;
    *half = STR(ROOM_CURSOR_NONE);
    if (uuid_is_nil(&subscription->filter.account)) return 0;
    advance(subscription);
    subscription->cursor_id = subscription->sent.id;
    if (subscription->sent.generation == 0 ||
        memcmp(&feed->formatted, &subscription->sent, sizeof feed->formatted) != 0) {
        feed->formatted = subscription->sent;
        *half = room_cursor_format(&subscription->sent, feed->cursor);
    } else {
        *half = str_of(feed->cursor);
    }
    return 0;
}

static int encode(struct subscriber *subscriber, const struct delivery *delivery, struct buf *out) {
    struct subscriber_thing thing = {.room_event = &delivery->event};
    if (subscriber_list_go(subscriber->listeners, subscriber->way.cursor, subscriber->way.loss) != 0)
        return -1;
    return subscriber_say(subscriber, out, &thing) < 0 ? -1 : 0;
}

// While an update is postponed, only the subscribers to updates have a lag, so they get an entry of their own.
static struct delivery_encoding *encoding_for(struct delivery *delivery, subscriber_write *write, bool lags) {
    struct delivery_encoding *encoding = delivery->encodings;
    while (encoding < &delivery->encodings[DELIVERY_FORMATS - 1] && encoding->write != NULL &&
           (encoding->write != write || (encoding->lag != 0) != lags))
        encoding++;
    return encoding;
}

// Appends the event to the subscriber's output. Subscribers with equal cursors reuse the same bytes.
static int send_event(struct room_subscription *subscription, struct delivery *delivery) {
    struct subscriber *subscriber = subscription->subscriber;
    const struct room_position *position = &subscription->sent;
    bool shares = subscriber->way.lists == NULL && position->last == 0;
    reel_pos public_position = subscriber->ask.rooms_only ? 0 : subscriber->way.cursor;
    struct delivery_encoding *encoding = encoding_for(delivery, subscriber->ask.write, position->lag != 0);
    bool cached =
        shares && encoding->write == subscriber->ask.write && encoding->public_position == public_position &&
        encoding->public_loss == subscriber->way.loss && encoding->generation == position->generation &&
        encoding->id == position->id && encoding->lag == position->lag;
    subscriber_make_room(subscriber);
    subscription->cursor_id = position->id;
    if (cached) return buf_append_str(&subscriber->rest, buf_str(&encoding->bytes));
    size_t start = subscriber->rest.len;
    if (encode(subscriber, delivery, &subscriber->rest) != 0) return -1;
    if (!shares || delivery->references == 1) return 0;
    buf_truncate(&encoding->bytes, 0);
    *encoding = (struct delivery_encoding){subscriber->ask.write, public_position, subscriber->way.loss,
                                           position->generation,  position->id,    position->lag,
                                           encoding->bytes};
    if (buf_append(&encoding->bytes, subscriber->rest.data + start, subscriber->rest.len - start) != 0)
        encoding->write = NULL;
    return 0;
}

static bool must_wait(const struct room_subscription *subscription, const struct delivery *delivery) {
    const struct subscriber *subscriber = subscription->subscriber;
    if (!subscriber->ask.rooms_only && subscriber->way.cursor < delivery->public_first) return true;
    return subscription->outstanding && delivery->event.id > subscription->answered_id &&
           is_own_message(subscription, &delivery->event);
}

static int on_more(struct subscriber_rooms *hooks, struct subscriber *subscriber) {
    struct room_subscription *subscription = (struct room_subscription *)hooks;
    subscription->subscriber = subscriber;
    if (subscription->failed) return -1;
    while (!queue_is_empty(subscription) && subscriber->rest.len < SEND_BYTES) {
        struct queued_event entry = queue_entries(subscription)[subscription->next];
        if (must_wait(subscription, entry.delivery)) break;
        room_position_advance(&subscription->sent, entry.id, entry.updates_id);
        // A cursor names a new generation only once the client has been told of the gap.
        if (entry.delivery->event.kind == ROOM_EVENT_MISSED)
            subscription->sent.generation = subscription->feed->generation;
        if (send_event(subscription, entry.delivery) != 0) return -1;
        subscription->next++;
        queue_forget(subscription, entry.delivery);
    }
    if (subscription->next > 0) queue_compact(subscription);
    bool needs_page = subscription->behind && subscription->page == NULL && subscription->person != NULL;
    return needs_page && queue_is_empty(subscription) ? request_page(subscription) : 0;
}

void room_subscription_heartbeat(struct room_subscription *subscription) {
    if (subscription == NULL || subscription->person == NULL || !queue_is_empty(subscription)) return;
    advance(subscription);
    if (subscription->sent.id != subscription->cursor_id)
        subscription_notice(subscription, ROOM_EVENT_HEARTBEAT);
}

bool room_subscription_is_stranded(const struct room_subscription *subscription, uint64_t now_ms) {
    if (subscription == NULL || subscription->person == NULL) return false;
    uint64_t lost_ms = atomic_load(subscription->feed->quorum_lost_ms), opened_ms = subscription->opened_ms;
    uint64_t due_ms = opened_ms > lost_ms ? opened_ms + STRANDED_AGAIN_MS : lost_ms + STRANDED_MS;
    return lost_ms != 0 && now_ms >= due_ms + subscription->stagger_ms;
}

// --- the connection's own messages -------------------------------------------------------------------------

void room_subscription_published(struct room_subscription *subscription, bool outstanding, uint64_t id) {
    if (subscription == NULL) return;
    subscription->outstanding = outstanding;
    if (id > subscription->answered_id) subscription->answered_id = id;
    if (subscription->owed > 0) mark_due(subscription);
}

void room_subscription_acknowledge(struct room_subscription *subscription, struct str key, uint64_t id) {
    if (subscription == NULL) return;
    if (subscription->owed >= OWED_MAX && subscription->queued_bytes >= QUEUE_BYTES)
        fail(subscription);
    else
        push_event(subscription, &(struct room_event){.kind = ROOM_EVENT_STORED, .id = id, .key = key});
}

bool room_subscription_owes(struct room_subscription *subscription) {
    if (subscription == NULL) return false;
    if (subscription->answered_id > subscription->feed->id) room_feed_read(subscription->feed);
    return subscription->owed > 0;
}

// --- opening and closing -----------------------------------------------------------------------------------

// A single room is identified by its UUID. The other user's UUID of a direct conversation matches no group.
static struct presence_key presence_key_of(const struct room_subscription *subscription) {
    const struct room_filter *filter = &subscription->filter;
    struct presence_key key = {.account = filter->account};
    if (filter->single) key.room = filter->room.uuid;
    return key;
}

static void detach(struct room_subscription *subscription) {
    struct person *person = subscription->person;
    cancel_page(subscription);
    if (person == NULL) return;
    DL_DELETE2(person->subscriptions, subscription, same_prev, same_next);
    DL_DELETE2(subscription->feed->all, subscription, prev, next_all);
    user_presence_leave(subscription->feed->presence, presence_key_of(subscription));
    if (subscription->events != 0) member_events_unwatch(subscription);
    seats_leave(&subscription->feed->seats, person);
    subscription->person = NULL;
}

void room_subscription_stop(struct room_subscription *subscription) {
    if (subscription == NULL) return;
    advance(subscription);
    detach(subscription);
    queue_clear(subscription, false);
    subscription->stopped = true;
}

static void on_end(struct subscriber_rooms *hooks) {
    struct room_subscription *subscription = (struct room_subscription *)hooks;
    room_subscription_stop(subscription);
    if (subscription->due) DL_DELETE2(subscription->feed->due, subscription, due_prev, due_next);
    buf_free(&subscription->queue);
    free(subscription);
}

// Resolves the selection's single room. Returns 1 if the account can read it, 0 if not, and -1 on error.
static int select_room(struct room_subscription *subscription, const struct room_selection *selection) {
    const struct room_feed *feed = subscription->feed;
    struct room_view view;
    if (selection->to.ptr == NULL && selection->no_direct) return 0;
    int found = room_lookup(feed->seats.store, &subscription->filter.account, selection->to, selection->with,
                            feed->settings->private_directory, &view, NULL);
    if (found == 1 && selection->no_direct && view.is_private) return 0;
    if (found == 1) subscription->filter.room = view.ref;
    return found;
}

// Adds the subscription to the feed, positioned at the end of `history`. `selection` is NULL if the filter is
// already complete.
static enum subscribe_result attach(struct room_subscription *subscription,
                                    const struct room_selection *selection, struct history_state *history) {
    struct room_feed *feed = subscription->feed;
    struct seats *seats = &feed->seats;
    struct person *person = seats_person(seats, &subscription->filter.account);
    if (person == NULL || seats_hold(seats) != 0) return SUBSCRIBE_FAILED;
    int found = store_history_state(seats->store, history, NULL) == 0 ? 1 : -1;
    if (found == 1 && selection != NULL && subscription->filter.single)
        found = select_room(subscription, selection);
    if (found == 1 && feed->all == NULL && room_feed_start(feed, history, NULL) != 0) found = -1;
    seats_release(seats);
    if (found == 1 && user_presence_enter(feed->presence, presence_key_of(subscription)) != 0) found = -1;
    if (found != 1) return found == 0 ? SUBSCRIBE_NO_ROOM : SUBSCRIBE_FAILED;
    subscription->person = person;
    subscription->opened_ms = clock_monotonic_ms();
    subscription->stagger_ms = feed->opened++ % STAGGER_STEPS * STAGGER_STEP_MS;
    subscription->changes = seats->clock;
    subscription->sent = (struct room_position){.generation = seats->generation, .id = history->last_id};
    subscription->queued_id = history->last_id;
    subscription->behind = false;
    DL_APPEND2(person->subscriptions, subscription, same_prev, same_next);
    DL_APPEND2(feed->all, subscription, prev, next_all);
    if (subscription->filter.room.direct) subscription->events = 0; // A conversation has no member list.
    if (subscription->events != 0) member_events_watch(subscription);
    return SUBSCRIBE_DONE;
}

enum subscribe_result room_subscription_open(struct room_feed *feed, struct subscriber_ask *ask,
                                             const struct room_selection *selection,
                                             const struct uuid *account, uint64_t as_of) {
    struct room_subscription *subscription = malloc(sizeof *subscription);
    struct history_state history = {0};
    bool single = selection->to.ptr != NULL || selection->with.ptr != NULL;
    if (subscription == NULL) return SUBSCRIBE_FAILED;
    *subscription = (struct room_subscription){.hooks = {.half = on_half, .more = on_more, .end = on_end},
                                               .feed = feed,
                                               .notify = ask->more,
                                               .context = ask->context,
                                               .filter = {.account = *account,
                                                          .scope = selection->scope,
                                                          .single = single,
                                                          .events = selection->events,
                                                          .no_direct = selection->no_direct,
                                                          .guest = selection->guest},
                                               .events = selection->events & ROOM_WANTS_MEMBER_EVENTS,
                                               .admin = selection->admin,
                                               .as_of = as_of};
    enum subscribe_result result = !uuid_is_nil(account) ? attach(subscription, selection, &history)
                                   : single              ? SUBSCRIBE_NO_ROOM
                                                         : SUBSCRIBE_DONE;
    if (result != SUBSCRIBE_DONE) {
        free(subscription);
        return result;
    }
    if (!uuid_is_nil(account)) subscription_start(subscription, ask, &history);
    ask->rooms = &subscription->hooks;
    ask->rooms_only = single || selection->guest;
    if (ask->rooms_only) {
        ask->since = (struct str){0};
        ask->last = 0;
    }
    return SUBSCRIBE_DONE;
}

struct room_subscription *room_subscription_of(const struct subscriber *subscriber) {
    return subscriber != NULL ? (struct room_subscription *)subscriber->ask.rooms : NULL;
}

int room_subscription_switch(struct room_subscription *subscription, const struct uuid *account,
                             uint64_t as_of) {
    struct history_state history;
    subscription->as_of = as_of;
    if (subscription->stopped || uuid_equal(account, &subscription->filter.account)) return 0;
    detach(subscription);
    queue_clear(subscription, true);
    subscription->filter.account = *account;
    return uuid_is_nil(account) || attach(subscription, NULL, &history) == SUBSCRIBE_DONE ? 0 : -1;
}
