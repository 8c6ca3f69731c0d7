// Shards and their clients, of the rooms in virtual time: what shard.c, client.c and the readers of HTTP do. See rooms.h.
//
// A line is "NUMBER CURSOR", and padding: the number of its struct line.
#include "rooms.h"

#include "wire/activity.h"

#include <stdio.h>
#include <stdlib.h>

#define BEAT "there\n" // by the lane

static struct worker *working; // whose lines are being made

// --- reading -----------------------------------------------------------------------------------------------

static int write_line(struct buf *out, const struct subscriber_thing *thing) {
    struct line line = {0};
    check_made(working, thing, &line);
    must(buf_printf(out, "%zu %.*s %*s\n", world.lines.len / sizeof line, (int)thing->cursor.len,
                    thing->cursor.ptr, (int)world.padding, "") == 0);
    return buf_append(&world.lines, &line, sizeof line);
}

static void take_line(struct device *device, struct str text) {
    struct line line;
    char *at;
    if (text.len == sizeof BEAT - 2 && memcmp(text.ptr, BEAT, text.len) == 0) return;
    size_t number = strtoul(text.ptr, &at, 10);
    promise(at > text.ptr && *at == ' ', "device %u reads two lines within each other", device->index);
    memcpy(&line, world.lines.data + number * sizeof line, sizeof line);
    struct str cursor = {at + 1, text.len - (size_t)(at + 2 - text.ptr) - world.padding};
    must(str_copy(cursor, device->cursor, sizeof device->cursor));
    if (line.kind == SUBSCRIBER_PLACE) tell("device %u begins at %s", device->index, device->cursor);
    check_line(device, &line);
    check_cursor(device);
}

static void take(struct device *device) {
    struct buf *input = &device->input;
    for (const char *end; input->len > 0 && (end = memchr(input->data, '\n', input->len)) != NULL;) {
        size_t len = (size_t)(end - input->data);
        take_line(device, (struct str){input->data, len});
        buf_consume(input, len + 1);
    }
}

// As reader_flush, into a socket that takes `most` bytes.
static enum subscriber_result read_tcp(struct device *device, size_t most) {
    struct listeners *listeners = &device->worker->shard.listeners;
    struct reader *reader = &device->reader;
    enum subscriber_result result = reader_lapped(reader, listeners->reel, listeners_enter(listeners))
                                        ? SUBSCRIBER_LAPPED
                                        : SUBSCRIBER_DONE;
    while (result == SUBSCRIBER_DONE) {
        struct reader_run run = reader_next(reader, listeners->reel, reel_head(listeners->reel));
        size_t len = run.bytes.len < most ? run.bytes.len : most;
        if (run.bytes.len == 0) break;
        must(buf_append(&device->input, run.bytes.ptr, len) == 0);
        reader_sent(reader, &run, len);
        most -= len;
        if (len < run.bytes.len) result = SUBSCRIBER_ROOM;
    }
    listeners_leave(listeners);
    return subscriber_has_failed(device->listen) ? SUBSCRIBER_MEMORY : result;
}

void device_read(struct device *device, size_t most) {
    if (device->worker == NULL) return;
    working = device->worker;
    enum subscriber_result result = device->tcp ? read_tcp(device, most)
                                                : subscriber_more(device->listen, &device->input,
                                                                  most > 0 ? device->input.len + most : 0);
    must(result != SUBSCRIBER_MEMORY);
    device->touched = false;
    device->stalled = result == SUBSCRIBER_ROOM;
    take(device);
    if (result == SUBSCRIBER_LAPPED) device_leave(device);
}

static void flush(struct device *device) {
    if (!device->stalled)
        device_read(device, chance(90) || world.calm ? EVERYTHING : below(200 + (unsigned)world.padding));
}

static void on_more(void *context) {
    struct device *device = context;
    device->touched = true;
    if (!device->tcp) flush(device);
}

void device_beat(struct device *device) {
    if (device->worker == NULL || !device->tcp) return;
    must(buf_append_text(reader_lane(&device->reader, reel_head(device->worker->server->hub.reel)), BEAT) ==
         0);
    device->touched = true;
}

// --- turns -------------------------------------------------------------------------------------------------

static void flush_all(struct worker *worker) {
    struct listeners *listeners = &worker->shard.listeners;
    bool news = reel_head(listeners->reel) != worker->flushed || listeners_news(listeners) ||
                listeners->known->lost != worker->lost;
    worker->lost = listeners->known->lost;
    worker->flushed = reel_head(listeners->reel);
    (void)listeners_enter(listeners);
    for (struct device *one = world.devices; one < world.devices + READERS; one++)
        if (one->worker == worker && one->tcp && (news || one->touched)) flush(one);
    listeners_leave(listeners);
}

static void note(struct worker *worker) {
    worker->noted = worker->told;
    worker->era = server_era(worker->server);
}

// One part of shard_turn: between them other threads do what they like.
void worker_step(struct worker *worker) {
    struct shard *shard = &worker->shard;
    working = worker;
    if (worker->next == NOTES) {
        shard->listeners.now_ms = world.now_ms;
        note(worker);
        room_listeners_note(&shard->rooms);
    } else if (worker->next == FLUSHES) {
        flush_all(worker);
        listeners_tell(&shard->listeners);
    } else {
        while (room_listeners_give(&shard->rooms)) flush_all(worker);
    }
    worker->next = worker->next == NOTES ? FLUSHES : worker->next == FLUSHES ? GIVES : NOTES;
}

void worker_turn(struct worker *worker) {
    do worker_step(worker);
    while (worker->next != NOTES);
}

// What comes from sockets and mailboxes comes between turns.
static void between_turns(struct worker *worker) {
    if (worker->next != NOTES) worker_turn(worker);
    worker->shard.listeners.now_ms = world.now_ms;
}

void worker_tell(struct worker *worker) {
    struct when roll = worker->server->roll;
    const struct moment *now = moment_at(roll);
    if (!worker->server->member) return;
    between_turns(worker);
    if (worker->shard.told != now->clock)
        tell("shard %u of %s is told of %u.%u", worker->shard.seen.participant, worker->server->id,
             roll.history, roll.moment);
    worker->shard.told = worker->shard.rooms.told = now->clock;
    for (unsigned person = 0; person < PEOPLE; person++) {
        bool anew = roll.history != worker->told.history;
        struct ended ended = {
            .uuid = uuid_of_person(person),
            .clock = anew ? now->clock : moment_at((struct when){roll.history, now->ended[person]})->clock};
        if (!anew && now->ended[person] <= worker->told.moment) continue;
        room_listeners_ended(&worker->shard.rooms, &ended);
        for (struct device *one = world.devices; one < world.devices + READERS; one++)
            one->ended |=
                one->worker == worker && one->person == person && moment_at(one->as_of)->clock < ended.clock;
    }
    worker->told = roll;
}

void worker_open(struct worker *worker) {
    struct server *server = worker->server;
    struct hub *hub = &server->hub;
    struct shard *shard = &worker->shard;
    *worker = (struct worker){.server = server, .told = server->roll};
    shard->hub = hub;
    shard->parser = world.parser;
    shard->told = server->proposer.clock;
    shard->seen.participant = (unsigned)(worker - server->workers) + 1;
    shard->listeners = (struct listeners){.reel = hub->reel,
                                          .known = &hub->known,
                                          .participant = shard->seen.participant,
                                          .open = &hub->open,
                                          .count = &shard->seen.listeners,
                                          .deliveries = &hub->counters.deliveries,
                                          .lapped = &hub->counters.closed[CLOSE_LAPPED]};
    shard->rooms = (struct room_listeners){.listeners = &shard->listeners,
                                           .rooms = &hub->rooms,
                                           .told = shard->told,
                                           .seats.store = server->readers[worker - server->workers]};
}

void worker_close(struct worker *worker) {
    for (struct device *one = world.devices; one < world.devices + READERS; one++)
        if (one->worker == worker) device_leave(one);
    worker->shard.rooms.seats.store = NULL; // borrowed
    room_listeners_fini(&worker->shard.rooms);
    listeners_close(&worker->shard.listeners);
    buf_free(&worker->shard.frame);
}

// --- coming and going --------------------------------------------------------------------------------------

void device_leave(struct device *device) {
    if (device->worker == NULL) return;
    tell("device %u leaves", device->index);
    subscriber_end(device->listen);
    reader_fini(&device->reader);
    buf_free(&device->input);
    device->worker = NULL;
}

void device_come(struct device *device, struct worker *worker, bool rooms) {
    struct server *server = worker->server;
    struct shard *shard = &worker->shard;
    struct uuid account = uuid_of_person(device->person);
    struct subscriber_ask ask = {.since = str_of(device->cursor),
                                 .last = chance(30) ? below(9) : 0,
                                 .write = write_line,
                                 .more = on_more,
                                 .context = device};
    device_leave(device);
    if (server->member && device->person != NOBODY && moment_at(server->roll)->disabled[device->person])
        return;
    between_turns(worker);
    working = worker;
    device->worker = worker;
    device->tcp = chance(50);
    device->rooms = rooms && server->member;
    device->placed = device->ended = device->stalled = false;
    device->touched = true;
    device->as_of = server->roll;
    device->came_in = server_era(server);
    device->since_ms = world.now_ms;
    tell("device %u of person %u comes to shard %u of %s by %s%s", device->index, device->person,
         shard->seen.participant, server->id, device->tcp ? "TCP" : "HTTP",
         device->rooms ? ", and asks for rooms" : "");
    reader_init(&device->reader);
    if (device->rooms) {
        note(worker);
        must(room_listener_open(&shard->rooms, &ask, &account, server->proposer.clock) != NULL);
    }
    reel_pos pos = 0;
    device->listen = device->tcp ? subscriber_begin(&shard->listeners, &ask, &pos,
                                                    reader_lane(&device->reader, reel_head(server->hub.reel)))
                                 : subscriber_other(&shard->listeners, &ask);
    must(device->listen != NULL);
    device->reader.listen = device->listen;
    reader_listen(&device->reader, pos);
}

// --- speaking ----------------------------------------------------------------------------------------------

// False: not now.
static bool speaks(struct device *device, struct speaker *speaker) {
    static uint64_t paid_us;
    if (device->worker != NULL) between_turns(device->worker);
    if (device->worker == NULL || !device->placed || device->ended || world.word_count + 1 == WORDS)
        return false;
    *speaker = (struct speaker){.uuid = uuid_of_person(device->person),
                                .user = STR("u"),
                                .paid_us = &paid_us,
                                .listen = device->listen};
    return !subscriber_is_ahead(device->listen);
}

void device_say(struct device *device, unsigned group) {
    struct speaker speaker;
    struct message message;
    struct err err;
    char line[200];
    if (!speaks(device, &speaker) || (group != EVERYBODY && !device->rooms)) return;
    char to[40];
    (void)snprintf(to, sizeof to, "\"to\":\"%s %u\",", chance(80) ? "Room" : "ROOM", group);
    (void)snprintf(
        line, sizeof line,
        "{\"command\":\"%s_MESSAGE\",\"username\":\"u\",\"secret\":\"s\",%s\"activity\":{\"n\":%u}}",
        group == EVERYBODY ? "ACTIVITY" : "ROOM", group == EVERYBODY ? "" : to, world.word_count + 1);
    must(message_parse(world.parser, str_of(line), &message, &err) == 0);
    check_said(device, group, 0, shard_publish(&device->worker->shard, &speaker, &message));
    parser_forget(world.parser);
}

void device_take_back(struct device *device, unsigned number) {
    struct speaker speaker;
    char origin[16];
    const struct word *word = &world.words[number];
    if (word->group == EVERYBODY || !speaks(device, &speaker) || !device->rooms) return;
    (void)snprintf(origin, sizeof origin, "%s" ROOM_ORIGIN, world.servers[word->server].id);
    bool admin = chance(30);
    enum said said = shard_take_back(&device->worker->shard, &speaker, admin,
                                     &(struct message_run){str_of(origin), word->number});
    promise(said != SAID_HEARD || (word->takes_back == 0 && (admin || word->speaker == device->person)),
            "device %u takes back word %u, which is not its own", device->index, number);
    if (said == SAID_HEARD) check_said(device, word->group, number, said);
}
