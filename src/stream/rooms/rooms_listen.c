// Who hears rooms. See rooms_listen.h.
#include "stream/rooms/rooms_listen.h"

#include "base/clock.h"
#include "stream/clients/subscriber_private.h"
#include "wire/activity.h"

#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define PENDING_MOST                                                                                         \
    ((size_t)64 * 1024) // bytes of words that wait for one listener's socket, and one word more

struct room_listener {
    struct subscriber_rooms hooks;
    struct room_listeners *all;
    struct subscriber *listen; // NULL: it has not been sent anything yet
    struct person *person;     // NULL: anonymous
    uint64_t as_of, since_ms;
    uint64_t clock;    // of its cursors; it stays while the roll is of another generation than the reel
    struct walk *walk; // NULL: it is in step
    bool stopped;
    bool idle; // apart, and there was no more for it
    bool due;
    struct room_listener *prev, *next, *apart_prev, *apart_next, *due_prev, *due_next, *same_prev, *same_next;
};

// Who is in which room is known, and by the generation that the words are of.
static bool is_ready(const struct room_listeners *all) {
    return all->seats.generation == all->now->generation && all->now->head != 0;
}

static struct walk_view view_enter(struct room_listeners *all) {
    return (struct walk_view){.rooms = all->rooms,
                              .now = all->now,
                              .tail = reel_enter(all->rooms->reel, all->listeners->participant, 0),
                              .as_far = all->told < all->seats.clock ? all->told : all->seats.clock};
}

static void view_leave(struct room_listeners *all) {
    reel_leave(all->rooms->reel, all->listeners->participant);
}

// --- in step, and apart ------------------------------------------------------------------------------------

static void note_due(struct room_listener *listener) {
    if (listener->due) return;
    listener->due = true;
    DL_APPEND2(listener->all->due, listener, due_prev, due_next);
}

// From where the others are. -1: memory is out.
static int go_apart(struct room_listener *listener) {
    struct room_listeners *all = listener->all;
    if (listener->walk != NULL) return 0;
    listener->walk = calloc(1, sizeof *listener->walk);
    if (listener->walk == NULL) return -1;
    listener->idle = false;
    DL_APPEND2(all->apart, listener, apart_prev, apart_next);
    return walk_copy(listener->walk, &all->walk);
}

static void go_in_step(struct room_listener *listener) {
    if (listener->walk == NULL) return;
    DL_DELETE2(listener->all->apart, listener, apart_prev, apart_next);
    walk_fini(listener->walk);
    free(listener->walk);
    listener->walk = NULL;
}

static bool has_caught_up(const struct room_listener *listener, uint64_t as_far) {
    const struct room_listeners *all = listener->all;
    const struct walk *own = listener->walk;
    bool late = all->listeners->now_ms - listener->since_ms > AHEAD_MS;
    // Else it is ahead only because it had its turn first, and would be given the same once more.
    bool alike = own->scan == all->walk.scan && own->loss == all->walk.loss && as_far == all->walk.as_far;
    return own->name == all->walk.name && own->clock <= as_far && !walk_is_ahead(&all->walk, &own->heard) &&
           ((late && alike) || !walk_is_ahead(own, &all->walk.heard));
}

// It is closed, and comes again with its last cursor.
static void fail(struct room_listener *listener) {
    listener->stopped = true;
    if (listener->listen == NULL) return;
    listener->listen->failed = true;
    note_due(listener);
}

void room_listener_stop(struct room_listener *listener) {
    if (go_apart(listener) != 0) fail(listener);
    listener->stopped = true;
}

// --- one step, for one listener ----------------------------------------------------------------------------

// Rule 3; and rule 7.
static bool seat_hears(const struct seat *seat, const struct walk_step *step) {
    return seat != NULL && seat->since <= step->word.of;
}

static bool is_told_of_loss(const struct room_listener *listener, const struct walk_step *step) {
    return (listener->person != NULL ? listener->person->since : WALK_EVERYBODY) <= step->word.of;
}

// room: NULL for a loss.
static int say(struct room_listener *listener, const struct walk_step *step, const struct room *room,
               struct buf *out) {
    struct room_listeners *all = listener->all;
    struct subscriber *listen = listener->listen;
    const struct reel_frame *frame = &step->frame;
    struct subscriber_thing thing = {.kind = SUBSCRIBER_MISSED, .rooms = true};
    struct room_word word;
    struct message_run gone;
    if (room != NULL && frame->author == REEL_DELETES && activity_gone(rooms_word(frame, &word), &gone)) {
        thing = (struct subscriber_thing){.kind = SUBSCRIBER_GONE, .origin = gone.id, .number = gone.last};
    } else if (room != NULL) {
        buf_truncate(&all->origin, 0);
        if (buf_append_str(&all->origin, known_name(&all->rooms->known, frame->origin)) != 0 ||
            buf_append_text(&all->origin, ROOM_ORIGIN) != 0)
            return -1;
        thing = (struct subscriber_thing){.kind = SUBSCRIBER_ACTIVITY,
                                          .rooms = true,
                                          .to = str_of(room->name),
                                          .group = &room->uuid,
                                          .activity = activity_of(rooms_word(frame, &word)),
                                          .at_ms = frame->at_ms,
                                          .origin = buf_str(&all->origin),
                                          .number = frame->sequence};
    }
    if (subscriber_list_go(all->listeners, listen->way.cursor, listen->way.loss) != 0) return -1;
    return subscriber_say(listen, out, &thing) < 0 ? -1 : 0;
}

// --- what subscriber.c asks ------------------------------------------------------------------------------------

static int on_half(struct subscriber_rooms *hooks, struct str *half) {
    struct room_listener *listener = (struct room_listener *)hooks;
    struct room_listeners *all = listener->all;
    struct walk *walk = listener->walk != NULL ? listener->walk : &all->walk;
    bool ready = is_ready(all) && walk->name == all->now->name;
    // Every room that it may come into is later than all that was said so far: it needs no list.
    if (listener->person == NULL || (is_ready(all) && listener->person->count == 0 &&
                                     (ready || walk->name == 0) && walk->clock <= all->seats.clock)) {
        if (all->blank.name != walk->name) walk_fini(&all->blank);
        all->blank.name = walk->name;
        walk = &all->blank;
    }
    if (ready) listener->clock = all->seats.clock;
    return walk_half(walk, &all->rooms->known, listener->clock, half);
}

static int walk_alone(struct room_listener *listener, const struct walk_view *view) {
    struct buf *out = &listener->listen->rest;
    struct walk_step step = {0};
    while (out->len < PENDING_MOST) {
        if (walk_peek(listener->walk, view, &step) != 0) return -1;
        listener->idle = step.kind == WALK_END;
        if (listener->idle) break;
        const struct seat *seat = step.kind == WALK_WORD && listener->person != NULL
                                      ? seat_in(listener->person, &step.word.group)
                                      : NULL;
        bool hears = step.kind == WALK_WORD ? seat_hears(seat, &step) : is_told_of_loss(listener, &step);
        if (walk_pass(listener->walk, view, &step) != 0) return -1;
        if (hears && say(listener, &step, seat != NULL ? seat->room : NULL, out) != 0) return -1;
    }
    return 0;
}

static int on_more(struct subscriber_rooms *hooks, struct subscriber *listen) {
    struct room_listener *listener = (struct room_listener *)hooks;
    struct room_listeners *all = listener->all;
    listener->listen = listen;
    if (listener->walk == NULL || listener->stopped) return 0;
    listener->idle = true;
    if (listen->way.cursor < all->common || !is_ready(all)) return 0;
    struct walk_view view = view_enter(all);
    int rc = walk_alone(listener, &view);
    view_leave(all);
    if (rc != 0 || !listener->idle || !has_caught_up(listener, view.as_far)) return rc;
    listener->clock = all->seats.clock;
    go_in_step(listener);
    return 0;
}

static void leave_person(struct room_listener *listener) {
    if (listener->person == NULL) return;
    DL_DELETE2(listener->person->listeners, listener, same_prev, same_next);
    seats_leave(&listener->all->seats, listener->person);
    listener->person = NULL;
}

static void on_end(struct subscriber_rooms *hooks) {
    struct room_listener *listener = (struct room_listener *)hooks;
    struct room_listeners *all = listener->all;
    leave_person(listener);
    go_in_step(listener);
    if (listener->due) DL_DELETE2(all->due, listener, due_prev, due_next);
    DL_DELETE(all->all, listener);
    free(listener);
}

// --- those in step -----------------------------------------------------------------------------------------

static size_t pending_with(const struct room_listener *listener, const struct walk_step *step) {
    return listener->listen->rest.len + (step->kind == WALK_WORD ? step->frame.bytes.len : 0);
}

// Its socket has not been asked yet: it is not slow, and apart it would step over the words of all other rooms.
static bool is_filled(const struct room_listener *listener, const struct walk_step *step) {
    return listener->due && listener->walk == NULL && !listener->stopped &&
           pending_with(listener, step) > PENDING_MOST;
}

// Before the step: who cannot take it now will find it by itself.
static void part_if_behind(struct room_listener *listener, const struct walk_step *step) {
    const struct subscriber *listen = listener->listen;
    if (listener->walk != NULL || listener->stopped) return;
    note_due(listener);
    size_t len = pending_with(listener, step);
    if ((listen->way.cursor < listener->all->common || len > PENDING_MOST) && go_apart(listener) != 0)
        fail(listener);
}

// The line that was made for `*made` serves the next one, too, if both stand at the same place.
static void give_line(struct room_listener *listener, const struct walk_step *step, const struct room *room,
                      const struct subscriber **made) {
    struct subscriber *listen = listener->listen;
    struct buf *line = &listener->all->line;
    if (listener->walk != NULL || listener->stopped) return;
    listener->clock = listener->all->seats.clock;
    if (*made == NULL || (*made)->ask.write != listen->ask.write ||
        (*made)->way.cursor != listen->way.cursor || (*made)->way.loss != listen->way.loss ||
        listen->way.lists != NULL) {
        buf_truncate(line, 0);
        *made = NULL;
        if (say(listener, step, room, line) != 0) {
            fail(listener);
            return;
        }
        if (room != NULL && listen->way.lists == NULL) *made = listen;
    }
    subscriber_make_room(listen);
    if (buf_append_str(&listen->rest, buf_str(line)) != 0) fail(listener);
}

// 1: not before what was given has been sent.
static int give_word(struct room_listeners *all, const struct walk_view *view, const struct walk_step *step) {
    const struct room *room = seats_room(&all->seats, &step->word.group);
    const struct seat *first = room != NULL ? room->seats : NULL;
    const struct subscriber *made = NULL;
    for (const struct seat *seat = first; seat != NULL; seat = seat->next)
        for (struct room_listener *one = seat->person->listeners; one != NULL && seat_hears(seat, step);
             one = one->same_next) {
            if (is_filled(one, step)) return 1;
            part_if_behind(one, step);
        }
    if (walk_pass(&all->walk, view, step) != 0) return -1;
    for (const struct seat *seat = first; seat != NULL; seat = seat->next)
        for (struct room_listener *one = seat->person->listeners; one != NULL && seat_hears(seat, step);
             one = one->same_next)
            give_line(one, step, room, &made);
    return 0;
}

static int give_loss(struct room_listeners *all, const struct walk_view *view, const struct walk_step *step) {
    const struct subscriber *made = NULL;
    for (struct room_listener *one = all->all; one != NULL; one = one->next)
        if (is_told_of_loss(one, step)) part_if_behind(one, step);
    if (walk_pass(&all->walk, view, step) != 0) return -1;
    for (struct room_listener *one = all->all; one != NULL; one = one->next)
        if (is_told_of_loss(one, step)) give_line(one, step, NULL, &made);
    return 0;
}

static void give_all(struct room_listeners *all) {
    struct walk_step step = {0};
    (void)listeners_enter(all->listeners);
    struct walk_view view = view_enter(all);
    int rc = walk_peek(&all->walk, &view, &step);
    while (rc == 0 && step.kind != WALK_END) {
        rc = step.kind == WALK_WORD ? give_word(all, &view, &step) : give_loss(all, &view, &step);
        if (rc == 0) rc = walk_peek(&all->walk, &view, &step);
    }
    view_leave(all);
    listeners_leave(all->listeners);
    if (rc > 0) all->news = true;
    for (struct room_listener *one = all->all; rc < 0 && one != NULL; one = one->next) fail(one);
}

// --- the turn ----------------------------------------------------------------------------------------------

static void look(struct room_listeners *all) {
    if (rooms_look(all->rooms, all->now) != 0) {
        all->common = reel_head(all->listeners->reel); // only now
        all->news = true;
    }
    if (all->told == all->noted && is_ready(all)) return;
    all->noted = all->told;
    all->news = true;
    (void)seats_look(&all->seats); // else it is not ready
}

void room_listeners_note(struct room_listeners *all) {
    if (all->all != NULL) look(all);
}

bool room_listeners_give(struct room_listeners *all) {
    seats_sweep(&all->seats);
    if (all->news && all->all != NULL && is_ready(all)) {
        all->news = false;
        give_all(all);
        for (struct room_listener *one = all->apart; one != NULL; one = one->apart_next)
            if (one->idle && !one->stopped && one->listen->way.cursor >= all->common &&
                one->listen->rest.len == 0)
                note_due(one);
    }
    bool any = all->due != NULL;
    while (all->due != NULL) {
        struct room_listener *one = all->due;
        DL_DELETE2(all->due, one, due_prev, due_next);
        one->due = false;
        one->listen->ask.more(one->listen->ask.context); // may end it
    }
    return any;
}

void room_listeners_ended(struct room_listeners *all, const struct ended *ended) {
    for (const struct ended *one = ended; one != NULL; one = one->next)
        if (uuid_is_nil(&one->uuid))
            all->seats.generation = 0; // the roll is another one: no log tells what differs
    for (; ended != NULL; ended = ended->next)
        for (struct room_listener *one = all->all; one != NULL; one = one->next)
            if (one->person != NULL && one->as_of < ended->clock &&
                ended_is(&ended->uuid, &one->person->account))
                room_listener_stop(one);
}

void room_listeners_fini(struct room_listeners *all) {
    seats_fini(&all->seats);
    walk_fini(&all->walk);
    walk_fini(&all->blank);
    if (all->now != NULL) watermarks_fini(&all->now->heard);
    free(all->now);
    all->now = NULL;
    buf_free(&all->line);
    buf_free(&all->origin);
}

// --- where one begins --------------------------------------------------------------------------------------

struct wish {
    const struct person *person;
    uint64_t last, since_ms;
};

// So many of what was said last to its rooms, or what was said since then.
static int is_wished(void *context, const struct reel_frame *frame) {
    struct wish *wish = context;
    struct walk_step step = {0};
    if (wish->last == 0 && wish->since_ms == UINT64_MAX) return -1;
    if (frame->gone || frame->author == REEL_DELETES) return 0;
    (void)rooms_word(frame, &step.word);
    if (!seat_hears(seat_in(wish->person, &step.word.group), &step)) return 0;
    if (wish->last == 0) return frame->at_ms >= wish->since_ms;
    wish->last--;
    return 1;
}

// With a cursor of another generation, or one that nobody can read, it begins now, and is told so. One without a half for rooms has
// never asked for them.
static int begin_at(struct room_listener *listener, const struct walk_view *view, struct str since) {
    struct room_listeners *all = listener->all;
    struct walk *walk = listener->walk;
    struct cursor cursor;
    bool readable = cursor_read(since, &cursor) == 0;
    struct str half = cursor.behind;
    cursor_free(&cursor);
    if (readable && half.len == 0) return 0;
    if (!readable || !walk_read(walk, view, half) || walk->name != all->now->name)
        return walk_anew(walk, all->now);
    // Who is in no room lacks nothing, unless something waits for the roll: it may have joined by then.
    bool in_none =
        listener->person == NULL || (listener->person->count == 0 && all->now->highest <= view->as_far);
    return in_none && is_ready(all) && walk->clock <= view->as_far ? walk_from_now(walk, all->now) : 0;
}

static int begin(struct room_listener *listener, const struct subscriber_ask *ask) {
    struct room_listeners *all = listener->all;
    struct wish wish = {.person = listener->person, .last = ask->last, .since_ms = UINT64_MAX};
    uint64_t ago_ms, now_ms = (uint64_t)clock_wall_ms();
    if (text_parse_duration(ask->since, &ago_ms))
        wish = (struct wish){.person = listener->person, .since_ms = ago_ms < now_ms ? now_ms - ago_ms : 0};
    if (go_apart(listener) != 0 || walk_from_now(listener->walk, all->now) != 0) return -1;
    struct walk_view view = view_enter(all);
    int rc = 0;
    if (ask->since.len > 0 && wish.since_ms == UINT64_MAX)
        rc = begin_at(listener, &view, ask->since);
    else if (wish.person != NULL && wish.person->count > 0 && is_ready(all))
        walk_back(listener->walk, &view, is_wished, &wish);
    view_leave(all);
    return rc;
}

int room_listener_as(struct room_listener *listener, const struct uuid *account, uint64_t as_of) {
    leave_person(listener);
    listener->as_of = as_of;
    if (uuid_is_nil(account)) return 0;
    listener->person = seats_person(&listener->all->seats, account);
    if (listener->person == NULL) return -1;
    DL_APPEND2(listener->person->listeners, listener, same_prev, same_next);
    return 0;
}

struct room_listener *room_listener_open(struct room_listeners *all, struct subscriber_ask *ask,
                                         const struct uuid *account, uint64_t as_of) {
    if (all->now == NULL) all->now = calloc(1, sizeof *all->now);
    if (all->now == NULL) return NULL;
    look(all);
    if (all->now->head == 0 || (all->all == NULL && walk_from_now(&all->walk, all->now) != 0)) return NULL;
    struct room_listener *listener = calloc(1, sizeof *listener);
    if (listener == NULL) return NULL;
    *listener = (struct room_listener){.hooks = {.half = on_half, .more = on_more, .end = on_end},
                                       .all = all,
                                       .since_ms = all->listeners->now_ms};
    DL_APPEND(all->all, listener);
    if (room_listener_as(listener, account, as_of) != 0 || begin(listener, ask) != 0) {
        on_end(&listener->hooks);
        return NULL;
    }
    ask->rooms = &listener->hooks;
    return listener;
}

struct room_listener *room_listener_of(const struct subscriber *listen) {
    return listen != NULL ? (struct room_listener *)listen->ask.rooms : NULL;
}

enum room_turn room_listener_turn(const struct room_listener *listener, uint64_t clock) {
    const struct room_listeners *all = listener->all;
    const struct walk *walk = listener->walk;
    uint64_t waited_ms = all->listeners->now_ms - listener->since_ms;
    if (walk == NULL || walk->name != all->now->name) return ROOM_NOW;
    if (walk->clock > clock) return waited_ms < ROOMS_CLOCK_MS ? ROOM_SOON : ROOM_BEHIND;
    return waited_ms < KNOWN_MS && walk_is_ahead(walk, &all->now->heard) ? ROOM_SOON : ROOM_NOW;
}
