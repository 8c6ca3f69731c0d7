// The clients of one worker. See shard.h.
#include "stream/clients/shard.h"

#include "auth/blocked.h"
#include "auth/principal.h"
#include "auth/uses.h"
#include "base/clock.h"
#include "base/liveness.h"
#include "base/log.h"
#include "cluster/log/required_factor.h"
#include "net/sock.h"
#include "stream/clients/client.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define ROOM_ROUNDS 16u
#define WEIGH_MS    250 // metrics are seldom read more often

// --- lists -------------------------------------------------------------------------------------------------

void shard_touch(struct shard *shard, struct client *client) {
    if (client->touched) return;
    client->touched = true;
    LL_PREPEND2(shard->touched, client, touched_next);
}

void shard_doom(struct shard *shard, struct client *client, enum close_reason reason) {
    if (client->doomed) return;
    client->doomed = true;
    client->doom = reason;
    LL_PREPEND2(shard->doomed, client, doomed_next);
}

void shard_stall(struct shard *shard, struct client *client) {
    if (client->waits_for_reel) return;
    client->waits_for_reel = true;
    LL_PREPEND2(shard->stalled, client, stalled_next);
}

void shard_place(struct shard *shard, struct client *client, enum client_place place) {
    if (client->place == place) return;
    if (client->place == PLACE_READY) DL_DELETE(shard->ready, client);
    if (client->place == PLACE_BLOCKED) DL_DELETE(shard->blocked, client);
    if (client->place == PLACE_NONE) atomic_fetch_add(&shard->seen.listeners, 1);
    if (place == PLACE_NONE) atomic_fetch_sub(&shard->seen.listeners, 1);
    if (place == PLACE_READY) DL_APPEND(shard->ready, client);
    if (place == PLACE_BLOCKED) DL_APPEND(shard->blocked, client);
    client->place = place;
}

static struct deadlines *deadlines_of(struct shard *shard, const struct client *client) {
    if (client->phase != CLIENT_OPEN) return &shard->finishing;
    return client->resting ? &shard->resting : &shard->newcomers;
}

void shard_no_deadline(struct shard *shard, struct client *client) {
    if (client->deadline_ms == 0) return;
    // A client is in the list of the newcomers, the resting or the finishing: whichever holds it.
    struct deadlines *list = deadlines_of(shard, client);
    DL_DELETE2(list->list, client, due_prev, due_next);
    client->deadline_ms = 0;
    client->resting = false;
}

void shard_deadline(struct shard *shard, struct client *client, struct deadlines *list, uint64_t after_ms) {
    client->deadline_ms = loop_now(shard->loop) + after_ms;
    // Nearly always the last place: lengths of wait change only by a reload and at the stop; rests are alike.
    struct client *before = list->list != NULL ? list->list->due_prev : NULL;
    while (before != NULL && before->deadline_ms > client->deadline_ms)
        before = before == list->list ? NULL : before->due_prev;
    DL_APPEND_ELEM2(list->list, before, client, due_prev, due_next);
}

void shard_departs(struct shard *shard, struct departure *departure) {
    DL_APPEND(shard->departing, departure);
    atomic_fetch_add(&shard->departing_count, 1);
}

void shard_departs_not(struct shard *shard, struct departure *departure) {
    DL_DELETE(shard->departing, departure);
    atomic_fetch_sub(&shard->departing_count, 1);
}

// --- deadlines ---------------------------------------------------------------------------------------------

static void deadlines_close(struct shard *shard, struct deadlines *list, enum close_reason reason) {
    uint64_t now = loop_now(shard->loop);
    while (list->list != NULL && list->list->deadline_ms <= now) client_close(list->list, reason);
}

static void deadlines_rested(struct shard *shard) {
    uint64_t now = loop_now(shard->loop);
    while (shard->resting.list != NULL && shard->resting.list->deadline_ms <= now) {
        struct client *client = shard->resting.list;
        shard_no_deadline(shard, client);
        client_resume(client);
    }
}

static void shard_beat(struct shard *shard) {
    uint64_t now = loop_now(shard->loop), every = shard->settings.heartbeat_ms;
    if (every == 0 || shard->all == NULL) {
        shard->beat_ms = 0;
        return;
    }
    bool due = shard->beat_ms != 0 && shard->beat_ms <= now;
    if (due || shard->beat_ms == 0) shard->beat_ms = now + every;
    struct client *client;
    if (!due) return;
    DL_FOREACH2(shard->all, client, all_next) client_beat(client);
}

#define STRANDED_SEARCH_MS 250u

// A client first gets the results of its messages, because it could not tell otherwise whether they were stored.
static void shard_close_stranded(struct shard *shard) {
    uint64_t now = loop_now(shard->loop);
    struct client *client;
    if (atomic_load(&shard->hub->quorum_lost_ms) == 0 || now < shard->stranded_ms) return;
    shard->stranded_ms = now + STRANDED_SEARCH_MS;
    DL_FOREACH2(shard->all, client, all_next) {
        if (room_subscription_is_stranded(room_subscription_of(client->listen), now) &&
            client->publisher.outstanding == 0)
            client_finish(client, CLOSE_NO_QUORUM);
    }
}

static uint64_t deadlines_sooner(const struct deadlines *list, uint64_t when) {
    return list->list != NULL && list->list->deadline_ms < when ? list->list->deadline_ms : when;
}

static void deadlines_arm(struct shard *shard) {
    uint64_t now = loop_now(shard->loop), when = deadlines_sooner(&shard->newcomers, UINT64_MAX);
    when = deadlines_sooner(&shard->resting, when);
    when = deadlines_sooner(&shard->finishing, when);
    if (shard->draining && shard->all != NULL && shard->drain_until_ms < when) when = shard->drain_until_ms;
    if (shard->look_ms != 0 && shard->look_ms < when) when = shard->look_ms;
    if (shard->beat_ms != 0 && shard->beat_ms < when) when = shard->beat_ms;
    if (shard->listeners.due_ms != 0 && shard->listeners.due_ms < when) when = shard->listeners.due_ms;
    if (shard->rooms.due_ms != 0 && shard->rooms.due_ms < when) when = shard->rooms.due_ms;
    uint64_t events_ms = shard->rooms.member_events.due_ms;
    if (events_ms != 0 && events_ms < when) when = events_ms;
    uint64_t updates_ms = shard->rooms.updates.due_ms;
    if (updates_ms != 0 && updates_ms < when) when = updates_ms;
    if (shard->unweighed && shard->weighed_ms + WEIGH_MS < when) when = shard->weighed_ms + WEIGH_MS;
    if (shard->stalled != NULL && atomic_load(&shard->hub->logins))
        when = now + 1; // another loop's pass is in the way: it takes a moment
    if (when == UINT64_MAX)
        timer_stop(shard->timer);
    else
        timer_start(shard->timer, when > now ? when - now : 1, 0);
}

// --- departing ---------------------------------------------------------------------------------------------

static bool shard_may_let_go(const struct shard *shard) {
    return shard->departing != NULL &&
           (shard->departing->target.round <= atomic_load(&shard->hub->told) || shard->draining);
}

static void shard_let_go(struct shard *shard) {
    while (shard_may_let_go(shard)) client_depart(shard->departing->client);
}

// --- the turn ----------------------------------------------------------------------------------------------

static void shard_retry_stalled(struct shard *shard) {
    if (!atomic_load(&shard->hub->logins)) return; // all of them want to come in
    struct client *stalled = shard->stalled;
    shard->stalled = NULL;
    while (stalled != NULL) {
        struct client *client = stalled;
        stalled = client->stalled_next;
        client->waits_for_reel = client->awaits_results = false;
        client_retry(client);
    }
}

static void shard_flush_touched(struct shard *shard, reel_pos head, reel_pos tail) {
    while (shard->touched != NULL) {
        struct client *client = shard->touched;
        LL_DELETE2(shard->touched, client, touched_next);
        client->touched = false;
        if (!client->doomed) client_flush(client, head, tail);
    }
}

// A reader whose socket is full sends nothing, so it has to be looked at when the tail moves.
static void shard_find_lapped(struct shard *shard, reel_pos tail) {
    if (tail == shard->tail) return;
    shard->tail = tail;
    struct client *client;
    DL_FOREACH(shard->blocked, client) {
        if (reel_lapped(shard->hub->reel, &client->reader.cursor, tail))
            shard_doom(shard, client, CLOSE_LAPPED);
    }
}

static void shard_flush(struct shard *shard) {
    struct reel *reel = shard->hub->reel;
    uint64_t losses = atomic_load_explicit(&shard->hub->known.lost, memory_order_relaxed);
    bool lost =
        listeners_news(&shard->listeners) || losses != shard->losses; // another pass may have seen them first
    shard->losses = losses;
    if (reel_head(reel) == shard->flushed && shard->touched == NULL && !lost) return;
    reel_pos tail = listeners_enter(&shard->listeners);
    reel_pos head = reel_head(reel); // only now: it may have moved past a tail taken earlier
    if (head != shard->flushed || lost) {
        struct client *client, *next;
        DL_FOREACH_SAFE(shard->ready, client, next) {
            if (!client->doomed) client_flush(client, head, tail);
        }
        shard->flushed = head;
    }
    shard_flush_touched(shard, head, tail);
    shard_find_lapped(shard, tail);
    listeners_leave(&shard->listeners);
    if (shard->look_ms == 0) shard->look_ms = loop_now(shard->loop) + LIVENESS_LOOK_MS;
}

// Who was sent something and does not acknowledge it has vanished. Who reads later is left alone: the ring is its limit.
static void shard_look(struct shard *shard) {
    uint64_t now = loop_now(shard->loop);
    struct client *client;
    if (shard->look_ms == 0 || now < shard->look_ms) return;
    shard->look_ms = 0;
    DL_FOREACH2(shard->all, client, all_next) {
        int fd = sock_fd(client->sock);
        if (!liveness_owes(fd)) continue;
        shard->look_ms = now + LIVENESS_LOOK_MS;
        if (liveness_gone(fd, LIVENESS_GONE_MS)) shard_doom(shard, client, CLOSE_GONE);
    }
}

// For metrics: how many take nothing just now, and how far behind the last of them is.
static void shard_weigh(struct shard *shard) {
    uint64_t now = loop_now(shard->loop);
    unsigned behind = 0;
    reel_pos slowest = UINT64_MAX;
    struct client *client;
    if (!shard->blocked && atomic_load_explicit(&shard->seen.behind, memory_order_relaxed) == 0) return;
    shard->unweighed = shard->blocked != NULL && now < shard->weighed_ms + WEIGH_MS;
    if (shard->unweighed) return;
    DL_FOREACH(shard->blocked, client) {
        behind++;
        if (client->reader.cursor < slowest) slowest = client->reader.cursor;
    }
    if (behind > 0) shard->weighed_ms = now;
    atomic_store_explicit(&shard->seen.slowest, slowest, memory_order_relaxed);
    atomic_store_explicit(&shard->seen.behind, behind, memory_order_relaxed);
}

static void shard_close_doomed(struct shard *shard) {
    while (shard->doomed != NULL) client_close(shard->doomed, shard->doomed->doom);
}

static void shard_drain_turn(struct shard *shard) {
    if (!shard->draining) return;
    if (loop_now(shard->loop) >= shard->drain_until_ms) {
        while (shard->all != NULL) client_close(shard->all, CLOSE_STOPPING);
    }
    if (shard->all != NULL || shard->drained == NULL) return;
    mailbox_post(shard->hub->core_mailbox, shard->drained);
    shard->drained = NULL;
}

// Sends room events in a limited number of rounds, so that a flood does not keep the worker from reading.
static void shard_deliver_rooms(struct shard *shard) {
    unsigned rounds = 0;
    do {
        room_feed_deliver(&shard->rooms);
        shard_flush(shard);
    } while (room_feed_has_work(&shard->rooms) && ++rounds < ROOM_ROUNDS);
}

// This needs no timer, because workers_find_hung wakes an idle worker every few seconds.
static void shard_note_users(struct shard *shard) {
    struct client *client;
    if (!active_users_has_new_day(uses_table(shard->hub->desk), &shard->active_day)) return;
    DL_FOREACH2(shard->all, client, all_next) {
        if (client->session.entered && client->phase == CLIENT_OPEN)
            uses_note(shard->hub->desk, &client->account);
    }
}

// Like shard_note_users, this needs no timer. After a database error, the next search tries again.
static void shard_close_overdue(struct shard *shard) {
    if (!blocked_any_overdue() || shard->all == NULL || loop_now(shard->loop) < shard->overdue_ms) return;
    shard->overdue_ms = loop_now(shard->loop) + PRINCIPAL_POLL_MS;
    struct store *store = store_open_reader(shard->hub->directory, NULL);
    if (store != NULL && store_hold(store, 0, NULL) == 0) {
        struct client *client, *next;
        DL_FOREACH_SAFE2(shard->all, client, next, all_next) {
            if (client->session.entered && !uuid_is_nil(&client->account) &&
                account_is_overdue(store, &client->account, NULL) == 1)
                client_ended(client);
        }
        store_release(store);
    }
    store_close(store);
}

static void shard_turn(void *context) {
    struct shard *shard = context;
    shard->listeners.now_ms = loop_now(shard->loop);
    shard_let_go(shard);
    deadlines_rested(shard);
    shard_beat(shard);
    shard_close_stranded(shard);
    shard_close_overdue(shard);
    shard_retry_stalled(shard);
    if (shard->appended) hub_wake_readers(shard->hub, shard->seen.participant);
    uint64_t owes_us = atomic_exchange_explicit(&shard->seen.owes_us, 0, memory_order_relaxed);
    // What happens inside the pass (a client that goes on because its lane is empty) may append again.
    do {
        shard->appended = false;
        shard_flush(shard);
        listeners_tell(&shard->listeners);
        shard_deliver_rooms(shard);
        if (shard->appended) hub_wake_readers(shard->hub, shard->seen.participant);
    } while (shard->appended);
    if (owes_us != 0) timing_note(&shard->fanout, timing_now_us() - owes_us);
    shard_look(shard);
    shard_close_doomed(shard);
    shard_weigh(shard);
    shard_note_users(shard);
    deadlines_close(shard, &shard->newcomers, CLOSE_SILENT);
    deadlines_close(shard, &shard->finishing, CLOSE_LINGERED);
    shard_drain_turn(shard);
    if (shard->core_news) wake_send(shard->hub->core_wake);
    shard->core_news = false;
    if (shard_may_let_go(shard)) wake_send(shard->seen.wake); // it began to depart within the pass
    if (room_feed_has_work(&shard->rooms)) wake_send(shard->seen.wake);
    deadlines_arm(shard);
}

static void shard_nothing(void *context) {
    (void)context; // being woken is enough: the turn follows
}

// --- accounts that have changed ----------------------------------------------------------------------------

bool shard_has_ended(const struct shard *shard, const struct uuid *account, uint64_t as_of) {
    return former_since(&shard->former, account, as_of);
}

static bool ended_holds(const struct ended *ended, const struct client *client) {
    // An idle connection stores only these two fields of its principal, to save memory.
    return principal_is_ended(&(struct principal){.id = client->account, .as_of = client->as_of}, ended);
}

static void shard_close_passwords(struct shard *shard) {
    struct client *client, *next;
    if (!shard->has_passwords || !factor_is_required()) return;
    shard->has_passwords = false;
    DL_FOREACH_SAFE2(shard->all, client, next, all_next) client_check_factor(client);
}

static void on_told(uint64_t clock, const struct ended *ended, void *context) {
    struct shard *shard = context;
    if (clock > shard->told) shard->told = clock;
    room_feed_told(&shard->rooms, shard->told, ended);
    shard_close_passwords(shard);
    if (ended == NULL) return;
    struct client *client, *next;
    DL_FOREACH_SAFE2(shard->all, client, next, all_next) {
        if (client->session.entered && ended_holds(ended, client)) client_ended(client);
    }
    for (; ended != NULL; ended = ended->next) former_add(&shard->former, &ended->uuid, ended->clock);
}

// --- life --------------------------------------------------------------------------------------------------

static void shard_unwatch(struct shard *shard) {
    proposer_unwatch(shard->hub->proposer, shard->watch);
    shard->watch = NULL;
}

static void shard_free(struct shard *shard) {
    if (shard->watch != NULL) shard_unwatch(shard);
    if (shard->mailbox != NULL) mailbox_close(shard->mailbox);
    wake_close(shard->seen.wake);
    input_owner_fini(&shard->input_owner);
    timer_close(shard->timer);
    if (shard->parser != NULL) parser_close(shard->parser);
    buf_free(&shard->frame);
    room_feed_fini(&shard->rooms);
    listeners_close(&shard->listeners);
    veil_scratch_free(&shard->veil);
    if (shard->input != NULL) secret_wipe(shard->input, SHARD_INPUT);
    free(shard->input);
}

static int shard_fill(struct shard *shard, struct err *err) {
    const struct stream_settings *settings = &shard->settings;
    shard->mailbox = mailbox_open(shard->loop, shard, err);
    shard->seen.wake = wake_open(shard->loop, shard_nothing, shard, err);
    shard->timer = timer_open(shard->loop, shard_nothing, shard, err);
    if (shard->mailbox == NULL || shard->seen.wake == NULL || shard->timer == NULL) return -1;
    shard->parser = parser_open(settings->max_message, settings->max_depth);
    shard->input = malloc(SHARD_INPUT);
    if (shard->parser == NULL || shard->input == NULL ||
        input_owner_init(&shard->input_owner, shard->loop, client_evict) != 0)
        return err_set(err, ERR_MEMORY, "out of memory while starting a worker");
    shard->flushed = shard->tail = reel_head(shard->hub->reel);
    shard->listeners = (struct listeners){.reel = shard->hub->reel,
                                          .known = &shard->hub->known,
                                          .participant = shard->seen.participant,
                                          .spare = settings->reel_segments / 8,
                                          .open = &shard->hub->open,
                                          .count = &shard->seen.listeners,
                                          .deliveries = &shard->hub->counters.deliveries,
                                          .lapped = &shard->hub->counters.closed[CLOSE_LAPPED],
                                          .now_ms = loop_now(shard->loop)};
    shard->watch = proposer_watch(shard->hub->proposer, shard->mailbox, on_told, shard);
    if (shard->watch == NULL) return err_set(err, ERR_MEMORY, "out of memory while starting a worker");
    shard->told = proposer_clock(shard->hub->proposer);
    shard->rooms = (struct room_feed){.listeners = &shard->listeners,
                                      .proposer = shard->hub->proposer,
                                      .live = &shard->hub->live,
                                      .presence = &shard->hub->presence,
                                      .catch_up = &shard->hub->catch_up,
                                      .mailbox = shard->mailbox,
                                      .settings = settings,
                                      .clustered = &shard->hub->clustered,
                                      .quorum_lost_ms = &shard->hub->quorum_lost_ms,
                                      .told = shard->told,
                                      .seats.directory = shard->hub->directory};
    return 0;
}

int shard_open(struct shard *shard, struct hub *hub, struct workers *workers, unsigned worker,
               const struct stream_settings *settings, struct err *err) {
    *shard = (struct shard){.hub = hub,
                            .loop = workers_loop(workers, worker),
                            .seen.participant = worker + 1,
                            .settings = *settings};
    secret_wipe(shard->settings.tree.secret, sizeof shard->settings.tree.secret); // not a shard's business
    if (shard_fill(shard, err) != 0) {
        shard_free(shard);
        return -1;
    }
    workers_on_turn(workers, worker, shard_turn, shard);
    return 0;
}

struct shard_reload {
    struct mail mail;
    struct stream_settings settings;
};

static void on_reload(struct mail *mail, void *context) {
    struct shard_reload *reload = (struct shard_reload *)mail;
    struct shard *shard = context;
    shard->settings.first_message_timeout_ms = reload->settings.first_message_timeout_ms;
    shard->settings.drain_ms = reload->settings.drain_ms;
    shard->settings.publish_limit = reload->settings.publish_limit;
    shard->settings.heartbeat_ms = reload->settings.heartbeat_ms;
    shard->beat_ms = 0;
    shard->settings.anonymous = reload->settings.anonymous;
    shard->settings.registration = reload->settings.registration;
    shard->settings.private_directory = reload->settings.private_directory;
    memcpy(shard->settings.speakers, reload->settings.speakers, sizeof shard->settings.speakers);
    struct client *client;
    DL_FOREACH2(shard->all, client, all_next) {
        if (client->phase == CLIENT_OPEN && !client->doomed) session_settings_changed(&client->session);
    }
    free(reload);
}

void shard_reload(struct shard *shard, const struct stream_settings *settings) {
    struct shard_reload *reload = calloc(1, sizeof *reload);
    if (reload == NULL) {
        log_error(L_MSG("out of memory: a worker keeps its old settings"));
        return;
    }
    reload->settings = *settings;
    secret_wipe(reload->settings.tree.secret, sizeof reload->settings.tree.secret);
    reload->mail.deliver = on_reload;
    mailbox_post(shard->mailbox, &reload->mail);
}

struct shard_order {
    struct mail mail;
    struct mail *drained;
};

static void on_drain(struct mail *mail, void *context) {
    struct shard_order *order = (struct shard_order *)mail;
    struct shard *shard = context;
    shard->draining = true;
    shard->drain_until_ms = loop_now(shard->loop) + shard->settings.drain_ms;
    shard->drained = order->drained;
    struct client *client;
    DL_FOREACH2(shard->all, client, all_next) {
        if (client->request == NULL) client_stop(client); // who waits for an answer gets it first
    }
    free(order);
}

void shard_drain(struct shard *shard, struct mail *drained) {
    struct shard_order *order = calloc(1, sizeof *order);
    if (order == NULL) { // no memory for politeness: shard_stop will close everyone
        mailbox_post(shard->hub->core_mailbox, drained);
        return;
    }
    order->mail.deliver = on_drain;
    order->drained = drained;
    mailbox_post(shard->mailbox, &order->mail);
}

void shard_stop(struct shard *shard) {
    if (shard->watch != NULL) shard_unwatch(shard); // while there still is a proposer
    seats_rest(&shard->rooms.seats);                // which is to close the store last
}

void shard_settle(struct shard *shard) {
    shard->draining = true;        // an answer is heard, but nobody goes on to ask for more
    mailbox_drain(shard->mailbox); // arrivals and answers on their way: they are closed like the rest
    while (shard->all != NULL) client_close(shard->all, CLOSE_STOPPING);
}

void shard_close(struct shard *shard) {
    shard_settle(shard);
    shard_free(shard);
}
