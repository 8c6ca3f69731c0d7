// What a server's owner does: the reel in small, accounts, registrations. See world.h.
#include "world_private.h"

#include "base/secret.h"
#include "wire/activity.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// One of a server's links.
struct world_way {
    struct link_output way;
    bool hears;
    struct world_way *next;
};

// --- links ---------------------------------------------------------------------------------------------

static void on_send(void *context, uint32_t link, struct str line) {
    struct server *server = context;
    world_transmit(server->world, link, line);
}

static void on_hold(void *context, uint32_t link, bool held) {
    struct server *server = context;
    world_hold(server->world, link, held);
}

static struct world_way **way_at(struct server *server, uint32_t link) {
    struct world_way **at = &server->ways;
    while (*at != NULL && (*at)->way.link != link) at = &(*at)->next;
    return at;
}

static void on_up(void *context, uint32_t link, bool herald) {
    struct server *server = context;
    struct world_way *way = *way_at(server, link);
    if (way == NULL) {
        way = calloc(1, sizeof *way);
        assert(way != NULL);
        *way = (struct world_way){.hears = true, .next = server->ways};
        way->way = (struct link_output){.link = link, .cursor = reel_head(server->reel)};
        server->ways = way;
    }
    way->way.herald = herald;
}

void world_link_gone(struct server *server, uint32_t link) {
    struct world_way **at = way_at(server, link), *way = *at;
    if (way == NULL) return;
    *at = way->next;
    free(way);
}

static void on_wait(void *context, uint32_t link) {
    struct server *server = context;
    (*way_at(server, link))->hears = false;
}

// Lines that end with their newline, one by one.
static void transmit_all(struct world *world, uint32_t link, struct str lines) {
    while (lines.len > 0) {
        size_t len = (size_t)((const char *)memchr(lines.ptr, '\n', lines.len) - lines.ptr) + 1;
        world_transmit(world, link, (struct str){lines.ptr, len});
        lines = (struct str){lines.ptr + len, lines.len - len};
    }
}

// What trunk_resume does.
static void on_resume(void *context, uint32_t link, const struct watermarks_list *theirs) {
    struct server *server = context;
    struct world_way *way = *way_at(server, link);
    struct buf first = {0};
    reel_pos tail = reel_enter(server->reel, 0, server->world->reel_segments / 4);
    int rc = link_output_begin(&way->way, server->reel, &server->known.losses, &server->node, theirs, tail,
                               &first);
    assert(rc == 0);
    reel_leave(server->reel, 0);
    way->hears = true;
    transmit_all(server->world, link, buf_str(&first));
    buf_free(&first);
}

static void on_cut(void *context, uint32_t link, const char *why) {
    struct server *server = context;
    (void)why;
    world_link_gone(server, link);
    world_close(server->world, link);
}

static void on_dial(void *context, const struct settings_target *target) {
    struct server *server = context;
    // A server of another kind was told never to greet as Herald.
    if (server->kind != WORLD_HERALD) server->node.tree.plain[server->node.tree.current] = true;
    // Who is killed again and again while it is greeted is taken for plain.
    if (server->world->heals) server->node.tree.closed[server->node.tree.current] = 0;
    world_plan_dial(server, target->host);
}

// --- activities ----------------------------------------------------------------------------------------

#define NUMBER "\"activity_number\":"

static uint64_t number_in(const struct buf *frame) {
    const char *at = memmem(frame->data, frame->len, NUMBER, sizeof NUMBER - 1);
    assert(at != NULL);
    return strtoull(at + sizeof NUMBER - 1, NULL, 10);
}

// The frame goes to this server's clients: never twice, each publisher's in order; in a whole tree, and wherever there are only
// Heralds, all of them, or it was told what is lost; and none before what its publisher had heard.
static void hear(struct server *server, const struct buf *frame) {
    struct world *world = server->world;
    struct world_activity *activity = &world->activities[number_in(frame)];
    unsigned *heard = &server->heard[activity->publisher];
    promise(world, activity->number > *heard, "server %u heard activity %u of %u after %u", server->index,
            activity->number, activity->publisher, *heard);
    promise(world, activity->number == *heard + 1 || !(world->causal || world->heals || world->named),
            "server %u missed an activity of %u before %u", server->index, activity->publisher,
            activity->number);
    if (world->causal || world->heals) {
        for (unsigned i = 0; i < world->count; i++)
            promise(world, server->heard[i] >= activity->after[i],
                    "server %u heard activity %u of %u before activity %u of %u, which it answers",
                    server->index, activity->number, activity->publisher, activity->after[i], i);
    }
    *heard = activity->number;
    if (server->open && activity->said_ms < server->started_ms) server->old_news++;
}

static void append(struct server *server, uint32_t link, uint32_t origin, uint64_t sequence, uint64_t at_ms) {
    struct world *world = server->world;
    server->places[number_in(&world->frame)] = reel_head(server->reel);
    struct reel_frame frame = {buf_str(&world->frame), link, origin, sequence, .at_ms = at_ms};
    enum reel_result result = REEL_BUSY;
    const char *name = node_origin(&server->node, origin).ptr;
    int rc = link != 0 ? known_publish(&server->known, server->reel, &frame, name, &result) : 0;
    if (link == 0) result = reel_append(server->reel, &frame);
    assert(rc == 0 && result == REEL_OK);
    hear(server, &world->frame);
}

static bool on_publish(void *context, const struct message *message, struct str user, uint32_t link,
                       uint32_t origin, uint64_t sequence) {
    struct server *server = context;
    struct world *world = server->world;
    if (world_chance(world, world->busy_percent)) return false;
    buf_truncate(&world->frame, 0);
    int rc = activity_encode(world->parser, message, user, &world->frame);
    assert(rc == 0);
    const struct world_activity *activity = &world->activities[number_in(&world->frame)];
    promise(world, !world->heals || message->at_ms == activity->said_ms,
            "server %u heard that activity %u of %u was said at another time", server->index,
            activity->number, activity->publisher);
    append(server, link, origin, sequence, message->at_ms);
    return true;
}

void world_publish(struct world *world, unsigned index) {
    struct server *server = world->servers[index];
    assert(world->activity_count + 1 < WORLD_ACTIVITIES);
    unsigned number = ++world->activity_count;
    struct world_activity *activity = &world->activities[number];
    *activity = (struct world_activity){
        .publisher = index, .number = server->heard[index] + 1, .said_ms = world->now_ms};
    memcpy(activity->after, server->heard, sizeof activity->after);
    buf_truncate(&world->frame, 0);
    int rc = buf_printf(&world->frame,
                        ACTIVITY_FRAME_PREFIX "\"activity\":{" NUMBER "%u,\"authenticated_user\":\"u\"}}\n",
                        number);
    assert(rc == 0);
    append(server, 0, NODE_OURS, 0, world->now_ms);
    world_turn(server);
}

static uint64_t on_number(void *context) {
    struct server *server = context;
    uint64_t count, number;
    (void)reel_here(server->reel, &count, &number);
    return number;
}

// Who says that it is lost cannot say it again itself.
static void promise_it_is_lost(struct world *world, uint32_t link, unsigned publisher, unsigned after,
                               unsigned until) {
    const struct server *other = world_other(world, link);
    if (!other->alive) return;
    reel_pos tail = reel_enter(other->reel, 0, world->reel_segments / 4);
    reel_leave(other->reel, 0);
    for (unsigned i = 1; i <= world->activity_count; i++) {
        const struct world_activity *activity = &world->activities[i];
        if (activity->publisher != publisher || activity->number <= after || activity->number > until)
            continue;
        promise(world, other->places[i] < tail, "server %u calls activity %u of %u lost, and has it",
                other->index, activity->number, publisher);
    }
}

// Where all are Heralds, a place in a run is the number of an activity.
static void on_lose(void *context, uint32_t link, uint32_t origin, uint64_t after, uint64_t until,
                    bool quietly) {
    struct server *server = context;
    struct world *world = server->world;
    struct loss loss = {reel_head(server->reel), link, origin, after, until, quietly};
    known_lose(&server->known, &loss, node_origin(&server->node, origin).ptr);
    for (unsigned i = 0; i < world->count; i++) {
        const struct server *other = world->servers[i];
        if (!(world->heals || world->named) || other->first >> 32 != until >> 32 ||
            !str_equal_text(node_origin(&server->node, origin), other->id))
            continue;
        promise(world, server->heard[i] == (uint32_t)after,
                "server %u is told that activity %u of %u is lost", server->index, server->heard[i], i);
        promise(world, !quietly || (uint32_t)after == 0 || !world_other(world, link)->older,
                "server %u keeps from its clients that activities of %u are lost", server->index, i);
        if (world->heals) promise_it_is_lost(world, link, i, (uint32_t)after, (uint32_t)until);
        server->heard[i] = (uint32_t)until;
        server->lost += (unsigned)(until - after);
    }
}

static void on_open(void *context) {
    struct server *server = context;
    promise(server->world, !server->open, "opened twice");
    server->open = true;
}

// --- sending -------------------------------------------------------------------------------------------

void world_open_reel(struct server *server) {
    struct err err;
    server->reel = reel_open(server->world->reel_segments, WORLD_SEGMENT, 1, &err);
    assert(server->reel != NULL);
    reel_go_on(server->reel, server->first);
    int rc = known_open(&server->known, server->id);
    assert(rc == 0);
    server->listeners = (struct listeners){.reel = server->reel,
                                           .known = &server->known,
                                           .open = &server->open,
                                           .count = &server->listening,
                                           .deliveries = &server->deliveries,
                                           .lapped = &server->lapped};
}

// What cable_flush_reel does. False: what comes next is gone.
static bool flush(struct server *server, struct world_way *way, reel_pos head, reel_pos tail) {
    struct link_batch *batch = &server->batch;
    if (reel_lapped(server->reel, &way->way.cursor, tail)) return false;
    while (link_output_more(&way->way, &server->known.losses, head)) {
        if (!batch_serves(batch, &way->way, head)) {
            struct link_output_words words = link_output_link_words(&server->node);
            int rc = batch_fill(batch, &way->way, server->reel, &server->known.losses, &words, head);
            assert(rc == 0);
        }
        transmit_all(server->world, way->way.link, buf_str(&batch->bytes));
        link_output_go(&way->way, batch->next, batch->next_loss);
    }
    link_output_settle(&way->way, &server->node.heard, head);
    return true;
}

void world_flush(struct server *server) {
    struct world *world = server->world;
    reel_pos tail = reel_enter(server->reel, 0, 0), head = reel_head(server->reel);
    uint32_t lapped = 0;
    for (struct world_way *way = server->ways; way != NULL; way = way->next) {
        if (!way->hears || world_chance(world, world->blocked_percent)) continue;
        if (!flush(server, way, head, tail)) lapped = way->way.link;
    }
    reel_leave(server->reel, 0);
    if (lapped == 0) return;
    world_link_gone(server, lapped);
    world_close(world, lapped);
    node_link_down(&server->node, lapped, "it is too slow", world->now_ms);
}

// --- others --------------------------------------------------------------------------------------------

static uint64_t on_load(void *context) {
    const struct server *server = context;
    return server->load;
}

void world_load(struct world *world, unsigned index, uint64_t load) {
    struct server *server = world->servers[index];
    server->load = load;
    node_load_changed(&server->node, world->now_ms);
    world_turn(server);
}

static void on_heard(void *context, const struct peer *peer, uint64_t now_ms) {
    struct server *server = context;
    (void)now_ms;
    (void)peer_accounts_here(&server->acquaint, str_of(peer->id), HASH_COUNT(server->accounts),
                             server->node.locks.serial);
}

static void on_gone(void *context, const struct peer *peer) {
    struct server *server = context;
    peer_accounts_gone(&server->acquaint, str_of(peer->id), HASH_COUNT(server->accounts));
}

static void on_hinted(void *context, struct str id, uint32_t count, bool us, uint64_t now_ms) {
    struct server *server = context;
    (void)id, (void)count, (void)us, (void)now_ms;
    server->hints++;
}

static void on_told(void *context, uint64_t round) {
    struct server *server = context;
    (void)round;
    server->tellings++;
}

// --- accounts ------------------------------------------------------------------------------------------

static bool on_is_account(void *context, const char *fold) {
    struct server *server = context;
    struct world_account *account;
    HASH_FIND_STR(server->accounts, fold, account);
    return account != NULL;
}

static void answered(struct world *world, struct world_register *request, bool success) {
    request->answers++;
    request->success = success;
    request->answered_ms = world->now_ms;
    promise(world, request->answers == 1, "the REGISTER of %s was answered twice", request->name);
}

static void on_decided(void *context, struct lock *lock, enum lock_outcome outcome) {
    struct server *server = context;
    if (outcome == LOCK_GRANTED)
        world_plan_settle(server, lock);
    else
        answered(server->world, lock->request, false);
}

void world_settle(struct server *server, struct lock *lock) {
    struct world *world = server->world;
    if (!server->alive) return;
    bool stored = !world_chance(world, world->unsettled_percent);
    struct world_register *request = lock->ours ? lock->request : NULL;
    if (stored) {
        struct world_account *account = calloc(1, sizeof *account);
        assert(account != NULL && !on_is_account(server, lock->login.fold));
        bool whole = str_copy(str_of(lock->login.fold), account->fold, sizeof account->fold);
        assert(whole);
        account->digest = lock->digest;
        // The simulated hash of a saved lock is its digest in hexadecimal.
        if (lock->slot != 0)
            (void)hex_read(str_of(lock->account.hash), &account->digest, sizeof account->digest);
        HASH_ADD_STR(server->accounts, fold, account);
        account->created = HASH_COUNT(server->accounts);
        peer_accounts_leave_out(&server->acquaint, account->created, lock->serial);
        locks_settled(&server->node.locks, lock);
    } else {
        locks_unsettled(&server->node.locks, lock, world->now_ms);
    }
    if (request != NULL) answered(world, request, stored);
    world_turn(server);
}

unsigned world_register(struct world *world, unsigned index, const char *name, const char *secret) {
    struct server *server = world->servers[index];
    assert(world->register_count < WORLD_REGISTERS);
    struct world_register *request = &world->registers[world->register_count];
    *request = (struct world_register){.server = index, .asked_ms = world->now_ms};
    str_copy(str_of(name), request->name, sizeof request->name);
    str_copy(str_of(secret), request->secret, sizeof request->secret);
    struct login login;
    int rc = login_parse(str_of(name), &login, NULL);
    assert(rc == 0);
    if (node_register(&server->node, &login, str_of(secret), request, world->now_ms) != LOCKS_OK)
        answered(world, request, false);
    world_turn(server);
    return world->register_count++;
}

int world_account(struct world *world, unsigned index, const char *name, const char *secret) {
    struct server *server = world->servers[index];
    struct secret_digest digest;
    struct world_account *account;
    HASH_FIND_STR(server->accounts, name, account);
    if (account == NULL) return 0;
    secret_digest(&world->key, str_of(secret), &digest);
    return secret_equal(&digest, &account->digest, sizeof digest) ? 1 : -1;
}

void world_server_fini(struct server *server) {
    // Their clients see the connection closed: an answer too.
    for (unsigned i = 0; i < server->world->register_count; i++) {
        struct world_register *request = &server->world->registers[i];
        if (request->server == server->index && request->answers == 0)
            answered(server->world, request, false);
    }
    if (server->kind != WORLD_RAW) node_fini(&server->node);
    while (server->ways != NULL) world_link_gone(server, server->ways->way.link);
    peer_accounts_fini(&server->acquaint);
    listeners_close(&server->listeners);
    known_close(&server->known);
    reel_close(server->reel);
    buf_free(&server->batch.bytes);
    struct world_account *account, *next;
    HASH_ITER(hh, server->accounts, account, next) {
        HASH_DEL(server->accounts, account);
        free(account);
    }
}

const struct node_ops world_ops = {.send = on_send,
                                   .hold = on_hold,
                                   .up = on_up,
                                   .wait = on_wait,
                                   .resume = on_resume,
                                   .cut = on_cut,
                                   .dial = on_dial,
                                   .publish = on_publish,
                                   .number = on_number,
                                   .lose = on_lose,
                                   .open = on_open,
                                   .load = on_load,
                                   .server_heard = on_heard,
                                   .server_gone = on_gone,
                                   .hinted = on_hinted,
                                   .told = on_told,
                                   .is_account = on_is_account,
                                   .decided = on_decided};
