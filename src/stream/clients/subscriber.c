// Delivers messages to subscribers, with a cursor for each message. See subscriber.h for the events.
//
//   ring buffer:  [a1][b1][a2]   ┊   [b2][a3]
//   heard:             a2 b1     ┊
//   batch:                           {b2: a2 b2}{a3: a3 b2}     each message with its cursor
//
// A worker has one shared list of watermarks, `heard`. The list is rewound frame by frame to a subscriber
// that is behind, and advanced while messages are encoded.
//
// A subscriber has private watermarks (way.lists) only if it has received messages at another server that
// have not arrived here yet. Its cursors include those messages, and they are skipped when they arrive.
#include "stream/clients/subscriber_private.h"

#include "wire/activity.h"

#include <stdlib.h>
#include <utlist.h>

// --- the shared watermarks ---------------------------------------------------------------------------------

static int shared_reserve(struct subscriber_shared *shared, uint32_t origin) {
    if (watermarks_at(&shared->heard, origin) == NULL) return -1;
    if (origin >= shared->origins) shared->origins = origin + 1;
    if (shared->tag_count >= shared->heard.count) return 0;
    struct tags *grown = realloc(shared->tags, shared->heard.count * sizeof *grown);
    if (grown == NULL) return -1;
    memset(&grown[shared->tag_count], 0, (shared->heard.count - shared->tag_count) * sizeof *grown);
    shared->tags = grown;
    shared->tag_count = shared->heard.count;
    return 0;
}

// Rebuilds the worker's shared watermarks (the last sequence numbers received from each server), so that they
// cover every message received or lost so far.
int subscriber_list_renew(struct listeners *listeners) {
    struct subscriber_shared *shared = listeners->shared;
    shared->at = 0;
    if (known_here(listeners->known, listeners->reel, &shared->heard, &shared->losses, &shared->at) == 0 &&
        shared_reserve(shared, 0) == 0) {
        shared->loss = shared->losses.count;
        shared->origins = shared->heard.count;
        while (shared->heard.of[shared->origins - 1].last[0] == 0 && shared->origins > 1) shared->origins--;
        return 0;
    }
    shared->at = 0;
    return -1;
}

// Marks a server's messages with sequence numbers above `after` as not yet received. This only ever lowers a
// number, so stored and lost messages can be undone in any order.
static void take_back(struct subscriber_shared *shared, uint32_t origin, uint64_t after) {
    watermarks_lower(&shared->heard.of[origin], after);
}

static void go_back(struct listeners *listeners, reel_pos pos, uint64_t loss) {
    struct subscriber_shared *shared = listeners->shared;
    struct reel_back back = reel_back_from(listeners->reel, shared->at);
    struct reel_frame frame;
    while (back.pos > pos && reel_frame_before(listeners->reel, listeners->tail, &back, &frame) &&
           frame.next > pos)
        take_back(shared, frame.origin, frame.sequence - 1);
    for (; shared->loss > loss && shared->loss > losses_oldest(&shared->losses); shared->loss--) {
        const struct loss *lost = loss_at(&shared->losses, shared->loss - 1);
        take_back(shared, lost->origin, lost->after);
    }
}

static int go_on(struct listeners *listeners, reel_pos pos, uint64_t loss) {
    struct subscriber_shared *shared = listeners->shared;
    struct reel_frame frame;
    for (bool more = reel_frame(listeners->reel, shared->at, pos, &frame); more;
         more = reel_frame_next(listeners->reel, pos, &frame)) {
        if (shared_reserve(shared, frame.origin) != 0) return -1;
        watermarks_raise(&shared->heard.of[frame.origin], frame.sequence);
    }
    if (shared->loss < losses_oldest(&shared->losses)) shared->loss = losses_oldest(&shared->losses);
    for (; shared->loss < loss; shared->loss++) {
        const struct loss *lost = loss_at(&shared->losses, shared->loss);
        if (shared_reserve(shared, lost->origin) != 0) return -1;
        watermarks_raise(&shared->heard.of[lost->origin], lost->until);
    }
    return 0;
}

// Updates the worker's record of received messages to what it was at ring buffer position `pos`, after `loss`
// recorded message losses.
int subscriber_list_go(struct listeners *listeners, reel_pos pos, uint64_t loss) {
    struct subscriber_shared *shared = listeners->shared;
    if (shared->at == pos && shared->loss == loss) return 0;
    if ((shared->at == 0 || reel_lapped(listeners->reel, &shared->at, listeners->tail)) &&
        subscriber_list_renew(listeners) != 0)
        return -1;
    if (shared->at > pos || shared->loss > loss) go_back(listeners, pos, loss);
    if ((shared->at < pos || shared->loss < loss) && go_on(listeners, pos, loss) != 0) {
        shared->at = 0;
        return -1;
    }
    shared->at = pos;
    shared->loss = loss;
    return 0;
}

// --- cursors -----------------------------------------------------------------------------------------------

uint64_t subscriber_tag(struct listeners *listeners, uint32_t origin, uint64_t run) {
    struct tags *tags = &listeners->shared->tags[origin];
    unsigned i = run % WATERMARKS_RUNS;
    if (run == CURSOR_FLOOR) {
        if (tags->floor == 0) tags->floor = cursor_tag(known_name(listeners->known, origin), run);
        return tags->floor;
    }
    if (tags->run[i] != run + 1) {
        tags->tag[i] = cursor_tag(known_name(listeners->known, origin), run);
        tags->run[i] = run + 1;
    }
    return tags->tag[i];
}

int subscriber_half(struct subscriber *listen, struct str *half) {
    *half = str_of(listen->behind);
    return listen->ask.rooms != NULL ? listen->ask.rooms->half(listen->ask.rooms, half) : 0;
}

static int write_run(struct subscriber *listen, uint32_t origin, uint64_t run, uint32_t place) {
    uint64_t tag = subscriber_tag(listen->listeners, origin, run);
    // Skip an entry that is also among the client's unrecognized cursor entries (`strange`), because
    // write_cursor appends those separately.
    if (listen->strange.count > 0 && cursor_find(&listen->strange, tag) != NULL) return 0;
    return cursor_add(&listen->listeners->shared->raw, tag, place);
}

// Builds the subscriber's cursor (resume token) for the position last set by subscriber_list_go.
static int write_cursor(struct subscriber *listen) {
    struct listeners *listeners = listen->listeners;
    struct subscriber_shared *shared = listeners->shared;
    cursor_begin(&shared->raw);
    for (uint32_t origin = 0; origin < shared->origins && !listen->ask.rooms_only; origin++) {
        const struct watermarks *heard = &shared->heard.of[origin];
        struct watermarks both;
        if (listen->way.lists != NULL && origin < listen->theirs.count) {
            both = *heard;
            for (unsigned i = WATERMARKS_RUNS; i-- > 0;)
                if (listen->theirs.of[origin].last[i] != 0)
                    watermarks_raise(&both, listen->theirs.of[origin].last[i]);
            heard = &both;
        }
        for (unsigned i = 0; i < WATERMARKS_RUNS && heard->last[i] != 0; i++)
            if (write_run(listen, origin, heard->last[i] >> 32, (uint32_t)heard->last[i]) != 0) return -1;
        uint32_t floor = heard->last[WATERMARKS_RUNS - 1] != 0 ? cursor_floor(heard) : 0;
        if (floor != 0 && write_run(listen, origin, CURSOR_FLOOR, floor) != 0) return -1;
    }
    for (size_t i = 0; i < listen->strange.count; i++)
        if (cursor_add(&shared->raw, listen->strange.runs[i].tag, listen->strange.runs[i].place) != 0)
            return -1;
    buf_truncate(&shared->cursor, 0);
    struct str half;
    return subscriber_half(listen, &half) == 0 ? cursor_end(&shared->raw, half, &shared->cursor) : -1;
}

// --- encoding events ---------------------------------------------------------------------------------------

int subscriber_take_floor(struct subscriber *listen, struct cursor *cursor, uint32_t origin) {
    const struct watermarks *ours = &listen->listeners->shared->heard.of[origin];
    if (ours->last[0] == 0) return 0;
    return cursor_take_floor(cursor, subscriber_tag(listen->listeners, origin, CURSOR_FLOOR), ours,
                             &listen->theirs, origin);
}

// Handles a message from a run (one lifetime of a server process) that may have been unknown here when the
// client subscribed. If the client's cursor names that run, moves the entry from the unrecognized ones
// (`strange`) to the record of what the client has received.
static int recognise(struct subscriber *listen, uint32_t origin, uint64_t number) {
    if (listen->strange.count == 0) return 0;
    int below = subscriber_take_floor(listen, &listen->strange, origin);
    if (below < 0) return -1;
    if (below > 0) listen->way.ahead = 0;
    uint64_t tag = subscriber_tag(listen->listeners, origin, number >> 32);
    const struct cursor_run *run = cursor_find(&listen->strange, tag);
    if (run == NULL) return 0;
    struct watermarks *theirs = watermarks_at(&listen->theirs, origin);
    if (theirs == NULL) return -1;
    watermarks_raise(theirs, (number >> 32) << 32 | run->place);
    cursor_drop(&listen->strange, run);
    listen->way.ahead = 0;
    return 0;
}

static int hear(struct listeners *listeners, uint32_t origin, uint64_t number) {
    struct subscriber_shared *shared = listeners->shared;
    if (shared_reserve(shared, origin) != 0) return -1;
    watermarks_raise(&shared->heard.of[origin], number);
    return recognise(shared->whose, origin, number);
}

int subscriber_say(struct subscriber *listen, struct buf *out, struct subscriber_thing *thing) {
    if (write_cursor(listen) != 0) return -1;
    thing->cursor = buf_str(&listen->listeners->shared->cursor);
    return listen->ask.write(out, thing) == 0 ? 1 : -1;
}

static int listen_frame(void *context, struct buf *out, const struct link_output *way,
                        const struct reel_frame *frame) {
    struct listeners *listeners = context;
    if (hear(listeners, frame->origin, frame->sequence) != 0) return -1;
    if (way->lists != NULL && watermarks_has(way->lists, frame->origin, frame->sequence)) return 0;
    struct message_run gone;
    if (frame->gone) return 0;
    if (frame->author == REEL_DELETES && activity_gone(frame->bytes, &gone))
        return subscriber_say(
            listeners->shared->whose, out,
            &(struct subscriber_thing){.kind = SUBSCRIBER_GONE, .origin = gone.id, .number = gone.last});
    struct subscriber_thing thing = {.kind = SUBSCRIBER_ACTIVITY,
                                     .activity = activity_of(frame->bytes),
                                     .at_ms = frame->at_ms,
                                     .origin = known_name(listeners->known, frame->origin),
                                     .number = frame->sequence};
    return subscriber_say(listeners->shared->whose, out, &thing);
}

static int listen_loss(void *context, struct buf *out, const struct link_output *way,
                       const struct loss *loss) {
    struct listeners *listeners = context;
    if (hear(listeners, loss->origin, loss->until) != 0) return -1;
    uint64_t after = loss->after;
    if (way->lists != NULL && loss->origin < way->lists->count) {
        uint64_t theirs = watermarks_until(&way->lists->of[loss->origin], loss->until);
        if (theirs > after) after = theirs;
    }
    if (loss->quietly || after >= loss->until) return 0;
    struct message_run missed = {known_name(listeners->known, loss->origin), loss->until - after};
    return subscriber_say(
        listeners->shared->whose, out,
        &(struct subscriber_thing){.kind = SUBSCRIBER_MISSED, .missed = &missed, .missed_count = 1});
}

// Returns the next batch of encoded events for the subscriber, reusing a cached batch if possible. Returns
// NULL if out of memory.
static struct made *made_for(struct subscriber *listen, reel_pos head) {
    struct listeners *listeners = listen->listeners;
    struct subscriber_shared *shared = listeners->shared;
    struct made *made = NULL;
    struct str half;
    if (subscriber_half(listen, &half) != 0) return NULL;
    for (unsigned i = 0; i < MADE && made == NULL; i++)
        if (shared->made[i].write == listen->ask.write && str_equal(buf_str(&shared->made[i].half), half) &&
            batch_serves(&shared->made[i].batch, &listen->way, head))
            made = &shared->made[i];
    if (made == NULL) {
        made = &shared->made[shared->oldest++ % MADE];
        struct link_output_words words = {.frame = listen_frame, .loss = listen_loss, .context = listeners};
        shared->whose = listen;
        made->write = listen->ask.write;
        buf_truncate(&made->half, 0);
        if (buf_append_str(&made->half, half) != 0 ||
            subscriber_list_go(listeners, listen->way.cursor, listen->way.loss) != 0 ||
            batch_fill(&made->batch, &listen->way, listeners->reel, &shared->losses, &words, head) != 0) {
            made->write = NULL;
            shared->at = 0;
            return NULL;
        }
        shared->at = made->batch.next;
        shared->loss = made->batch.next_loss;
    }
    return shared->last = made;
}

// A subscriber keeps its own record of received messages while it has messages that this server lacks, or
// while its cursors (resume tokens) carry data that other subscribers' cursors lack.
void subscriber_settle(struct subscriber *listen, reel_pos head) {
    struct listeners *listeners = listen->listeners;
    if (listen->way.lists == NULL || listen->way.cursor < head) return;
    if (subscriber_list_go(listeners, listen->way.cursor, listen->way.loss) != 0) return;
    bool late = listeners->now_ms - listen->since_ms > AHEAD_MS;
    if (!late && (listen->strange.count > 0 ||
                  watermarks_ahead(&listen->theirs, &listeners->shared->heard, &listen->way.ahead)))
        return;
    cursor_free(&listen->strange);
    if (listen->behind != NULL) return;
    listen->way.lists = NULL;
    watermarks_fini(&listen->theirs);
}

struct str subscriber_next(struct subscriber *listen, reel_pos *cursor, reel_pos head) {
    struct subscriber_shared *shared = listen->listeners->shared;
    if (listen->rest.len > 0) return buf_str(&listen->rest);
    listen->way.cursor = *cursor;
    if (listen->ask.rooms_only)
        link_output_go(&listen->way, head > *cursor ? head : *cursor, shared->losses.count);
    if (listen->unknown) {
        listen->failed = subscriber_find_out(listen) != 0;
        *cursor = listen->way.cursor;
        if (listen->unknown || listen->rest.len > 0) return buf_str(&listen->rest);
    }
    while (!listen->failed && link_output_more(&listen->way, &shared->losses, head)) {
        const struct made *made = made_for(listen, head);
        listen->failed = made == NULL;
        if (made == NULL) return (struct str){0};
        if (made->batch.count > 0) return buf_str(&made->batch.bytes);
        bool still = made->batch.next == listen->way.cursor && made->batch.next_loss == listen->way.loss;
        link_output_go(&listen->way, made->batch.next, made->batch.next_loss);
        if (still) break; // the next gap of lost messages lies after position `head`
    }
    *cursor = listen->way.cursor;
    subscriber_settle(listen, head);
    if (listen->ask.rooms != NULL && !listen->failed)
        listen->failed = listen->ask.rooms->more(listen->ask.rooms, listen) != 0;
    return listen->failed ? (struct str){0} : buf_str(&listen->rest);
}

// Buffers for room messages are pooled. Idle subscribers then hold no memory, and a busy room does not
// allocate new pages in every loop iteration.
#define SPARE_MOST ((size_t)16 << 20) // pool size per worker, in bytes

static void rest_sent(struct subscriber *listen) {
    struct subscriber_shared *shared = listen->listeners->shared;
    if (listen->ask.rooms == NULL || shared->spare_bytes + listen->rest.cap > SPARE_MOST ||
        buf_append(&shared->spares, &listen->rest, sizeof listen->rest) != 0) {
        buf_free(&listen->rest);
        return;
    }
    shared->spare_bytes += listen->rest.cap;
    listen->rest = (struct buf){0};
}

static struct buf spare_take(struct subscriber_shared *shared) {
    struct buf spare;
    shared->spares.len -= sizeof spare;
    memcpy(&spare, shared->spares.data + shared->spares.len, sizeof spare);
    shared->spare_bytes -= spare.cap;
    return spare;
}

void subscriber_make_room(struct subscriber *listen) {
    struct subscriber_shared *shared = listen->listeners->shared;
    if (listen->rest.cap == 0 && shared->spares.len > 0) listen->rest = spare_take(shared);
}

void subscriber_sent(struct subscriber *listen, reel_pos *cursor, size_t len) {
    if (len == 0) return;
    if (listen->rest.len > 0) {
        buf_consume(&listen->rest, len);
        if (listen->rest.len == 0) rest_sent(listen);
        return;
    }
    if (batch_sent(&listen->listeners->shared->last->batch, &listen->way, len, &listen->rest) != 0)
        listen->failed = true;
    *cursor = listen->way.cursor;
}

bool subscriber_is_cut(const struct subscriber *listen) {
    return listen->rest.len > 0;
}

bool subscriber_has_failed(const struct subscriber *listen) {
    return listen->failed;
}

bool subscriber_is_ahead(const struct subscriber *listen) {
    uint32_t from = listen->way.ahead;
    return listen->way.lists != NULL && listen->listeners->now_ms - listen->since_ms < KNOWN_MS &&
           (listen->strange.count > 0 ||
            watermarks_ahead(&listen->theirs, &listen->listeners->shared->heard, &from));
}

// --- TCP subscribers ---------------------------------------------------------------------------------------

static struct subscriber *listen_new(struct listeners *listeners, const struct subscriber_ask *ask) {
    struct subscriber *listen = calloc(1, sizeof *listen);
    if (listen == NULL && ask->rooms != NULL) ask->rooms->end(ask->rooms);
    if (listen == NULL) return NULL;
    listen->listeners = listeners;
    listen->ask = *ask;
    return listen;
}

static void listen_free(struct subscriber *listen) {
    if (listen->ask.rooms != NULL) listen->ask.rooms->end(listen->ask.rooms);
    watermarks_fini(&listen->theirs);
    cursor_free(&listen->strange);
    buf_free(&listen->rest);
    free(listen->behind);
    free(listen->since);
    free(listen);
}

struct subscriber *subscriber_begin(struct listeners *listeners, const struct subscriber_ask *ask,
                                    reel_pos *cursor, struct buf *first) {
    struct subscriber *listen = listen_new(listeners, ask);
    if (listen == NULL) return NULL;
    (void)listeners_enter(listeners);
    int rc = subscriber_start(listen, first);
    listeners_leave(listeners);
    listen->ask.since = (struct str){0}; // the caller owns this string
    *cursor = listen->way.cursor;
    if (rc == 0) return listen;
    listen_free(listen);
    return NULL;
}

// --- all subscribers of a worker ---------------------------------------------------------------------------

static bool is_due(const struct listeners *listeners) {
    return listeners->overdue || (listeners->due_ms != 0 && listeners->now_ms >= listeners->due_ms);
}

reel_pos listeners_enter(struct listeners *listeners) {
    if (listeners->passes++ > 0) return listeners->tail;
    listeners->overdue = is_due(listeners);
    if (listeners->overdue) listeners->due_ms = 0; // subscribers that still wait set it again
    listeners->tail = reel_enter(listeners->reel, listeners->participant, listeners->spare);
    if (listeners->shared != NULL) known_losses(listeners->known, &listeners->shared->losses);
    return listeners->tail;
}

void listeners_leave(struct listeners *listeners) {
    if (--listeners->passes == 0) reel_leave(listeners->reel, listeners->participant);
}

bool listeners_news(const struct listeners *listeners) {
    return is_due(listeners) || (listeners->shared != NULL &&
                                 atomic_load_explicit(&listeners->known->lost, memory_order_relaxed) !=
                                     listeners->shared->losses.count);
}

void listeners_close(struct listeners *listeners) {
    struct subscriber_shared *shared = listeners->shared;
    if (shared == NULL) return;
    watermarks_fini(&shared->heard);
    for (unsigned i = 0; i < MADE; i++) {
        buf_free(&shared->made[i].batch.bytes);
        buf_free(&shared->made[i].half);
    }
    while (shared->spares.len > 0) free(spare_take(shared).data);
    buf_free(&shared->spares);
    buf_free(&shared->raw);
    buf_free(&shared->cursor);
    free(shared->tags);
    free(shared);
    listeners->shared = NULL;
}

// --- other protocols ---------------------------------------------------------------------------------------

struct subscriber *subscriber_other(struct listeners *listeners, const struct subscriber_ask *ask) {
    struct subscriber *listen = listen_new(listeners, ask);
    if (listen == NULL) return NULL;
    listen->since = strndup(ask->since.len > 0 ? ask->since.ptr : "", ask->since.len);
    if (listen->since == NULL) {
        listen_free(listen);
        return NULL;
    }
    listen->ask.since = str_of(listen->since);
    DL_APPEND(listeners->others, listen);
    if (listeners->fresh == NULL) listeners->fresh = listen;
    atomic_fetch_add(listeners->count, 1);
    return listen;
}

void subscriber_end(struct subscriber *listen) {
    if (listen == NULL) return;
    if (listen->since != NULL) {
        if (listen->listeners->fresh == listen) listen->listeners->fresh = listen->next;
        DL_DELETE(listen->listeners->others, listen);
        atomic_fetch_sub(listen->listeners->count, 1);
    }
    listen_free(listen);
}

static int begin(struct subscriber *listen, struct buf *out) {
    if (listen->begun) return 0;
    if (subscriber_start(listen, out) != 0) return -1;
    listen->cursor = listen->way.cursor;
    listen->begun = true;
    return 0;
}

static enum subscriber_result more(struct subscriber *listen, struct buf *out, size_t most) {
    struct listeners *listeners = listen->listeners;
    if (reel_lapped(listeners->reel, &listen->cursor, listeners->tail)) return SUBSCRIBER_LAPPED;
    reel_pos head = reel_head(listeners->reel);
    bool direct = listen->ask.send != NULL && out->len == 0;
    while (out->len < most) {
        struct str bytes = subscriber_next(listen, &listen->cursor, head);
        if (bytes.len == 0) return listen->failed ? SUBSCRIBER_MEMORY : SUBSCRIBER_DONE;
        if (direct) {
            size_t sent = listen->ask.send(listen->ask.context, bytes);
            direct = sent == bytes.len;
            subscriber_sent(listen, &listen->cursor, sent);
            continue;
        }
        if (bytes.len > most - out->len) bytes.len = most - out->len;
        if (buf_append_str(out, bytes) != 0) return SUBSCRIBER_MEMORY;
        subscriber_sent(listen, &listen->cursor, bytes.len);
    }
    if (listen->failed) return SUBSCRIBER_MEMORY;
    if (most == 0) return SUBSCRIBER_ROOM; // chat room messages stay queued in `rest`, and count there
    size_t rest = listen->rest.len;
    if (buf_append_str(out, buf_str(&listen->rest)) != 0) return SUBSCRIBER_MEMORY;
    subscriber_sent(listen, &listen->cursor, rest);
    return SUBSCRIBER_ROOM;
}

enum subscriber_result subscriber_more(struct subscriber *listen, struct buf *out, size_t most) {
    struct listeners *listeners = listen->listeners;
    if (!atomic_load(listeners->open)) return SUBSCRIBER_DONE;
    (void)listeners_enter(listeners);
    enum subscriber_result result = begin(listen, out) != 0 ? SUBSCRIBER_MEMORY : SUBSCRIBER_DONE;
    reel_pos from = listen->cursor;
    if (result == SUBSCRIBER_DONE) result = more(listen, out, most);
    if (result == SUBSCRIBER_LAPPED) atomic_fetch_add_explicit(listeners->lapped, 1, memory_order_relaxed);
    if (result != SUBSCRIBER_LAPPED && listen->cursor > from && !listen->ask.rooms_only)
        atomic_fetch_add_explicit(listeners->deliveries,
                                  reel_frames_between(listeners->reel, from, listen->cursor),
                                  memory_order_relaxed);
    listeners_leave(listeners);
    return result;
}

void listeners_tell(struct listeners *listeners) {
    struct subscriber *listen, *next;
    reel_pos head = reel_head(listeners->reel);
    uint64_t lost = atomic_load_explicit(&listeners->known->lost, memory_order_relaxed);
    bool news = head != listeners->told || lost != listeners->told_lost || is_due(listeners);
    listeners->overdue = false; // TCP subscribers have already been checked
    if (listeners->others == NULL || !atomic_load(listeners->open)) return;
    listeners->told = head;
    listeners->told_lost = lost;
    // This runs in every iteration of the event loop, so it must not visit idle subscribers without a reason.
    struct subscriber *first = news ? listeners->others : listeners->fresh;
    listeners->fresh = NULL;
    DL_FOREACH_SAFE(first, listen, next) {
        if (news || !listen->begun) listen->ask.more(listen->ask.context);
    }
}
