// Servers of the rooms in virtual time: what stream.c, trunk.c and trunk_flush.c do with the two reels. See rooms.h.
//
// How the common reel resumes is the matter of activity.c. Here a link knows at once what the other side has of it, says its frames as
// "SERVER AFTER NUMBER FRAME" and its losses as "SERVER UNTIL UNTIL", and the reel stays in memory over all but a crash.
#include "rooms.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define SEGMENT 1024u // some 8 words

// --- names -------------------------------------------------------------------------------------------------

// In the common reel.
static uint32_t origin_at(const struct server *server, unsigned whose, uint64_t number) {
    if (whose != server->index) return REEL_OURSELVES + 1 + whose;
    return number >> 32 == server->crashes + 1 ? NODE_OURS : REEL_OURSELVES;
}

static unsigned whose_origin(const struct server *server, uint32_t origin) {
    return origin <= REEL_OURSELVES ? server->index : origin - REEL_OURSELVES - 1;
}

// UINT32_MAX: it has not heard of its server.
static uint32_t origin_of(const struct server *server, const struct word *word) {
    const struct rooms *rooms = &server->hub.rooms;
    if (word->group == EVERYBODY) return origin_at(server, word->server, word->number);
    for (uint32_t origin = word->number >= rooms->first ? NODE_OURS : REEL_OURSELVES;
         origin <= rooms->origins; origin++)
        if (str_equal_text(known_name(&rooms->known, origin), world.servers[word->server].id)) return origin;
    return UINT32_MAX;
}

bool server_knows(struct server *server, const struct word *word) {
    const struct known *known = word->group == EVERYBODY ? &server->hub.known : &server->hub.rooms.known;
    if (word->group != EVERYBODY && !server->member) return false;
    uint32_t origin = origin_of(server, word);
    return origin == NODE_OURS || watermarks_has(&known->heard, origin, word->number);
}

bool server_holds(struct server *server, const struct word *word) {
    struct reel *reel = word->group == EVERYBODY ? server->hub.reel : server->hub.rooms.reel;
    struct reel_frame frame;
    bool holds =
        reel_find(reel, reel_enter(reel, REEL_CORE, 0), origin_of(server, word), word->number, &frame);
    reel_leave(reel, REEL_CORE);
    return holds;
}

unsigned server_era(const struct server *server) {
    return server->follows + (world.members == 1 ? server->crashes * GENERATIONS : 0);
}

// --- links -------------------------------------------------------------------------------------------------

static int say_public(void *context, struct buf *out, const struct link_output *way,
                      const struct reel_frame *frame) {
    if (link_output_knows(way, frame->source, frame->origin, frame->sequence)) return 0;
    must(buf_printf(out, "%u %" PRIu64 " %" PRIu64 " %.*s", whose_origin(context, frame->origin),
                    frame->sequence - 1, frame->sequence, (int)frame->bytes.len, frame->bytes.ptr) == 0);
    return 1;
}

static int say_lost(void *context, struct buf *out, const struct link_output *way, const struct loss *loss) {
    if (link_output_knows(way, loss->source, loss->origin, loss->until)) return 0;
    must(buf_printf(out, "%u %" PRIu64 " %" PRIu64 "\n", whose_origin(context, loss->origin), loss->until,
                    loss->until) == 0);
    return 1;
}

static void hear_public(struct server *server, uint32_t link, struct str line) {
    struct known *known = &server->hub.known;
    char *at;
    unsigned whose = (unsigned)strtoul(line.ptr, &at, 10);
    uint64_t until = strtoull(at, &at, 10), number = strtoull(at, &at, 10);
    uint32_t origin = origin_at(server, whose, number);
    if (origin == NODE_OURS || watermarks_has(&known->heard, origin, number)) return;
    struct loss loss = {.at = reel_head(server->hub.reel), .source = link, .origin = origin, .until = until};
    loss.after = watermarks_until(&known->heard.of[origin], number);
    if (loss.after < until) known_lose(known, &loss, NULL);
    if (until == number) return;
    struct reel_frame frame = {.bytes = {at + 1, (size_t)(line.ptr + line.len - at)},
                               .source = link,
                               .origin = origin,
                               .sequence = number};
    enum reel_result result;
    must(known_publish(known, server->hub.reel, &frame, NULL, &result) == 0 && result == REEL_OK);
}

static void end_open(struct server *server, struct server *other) {
    struct link_end *end = &server->ends[other->index];
    struct known *known = &server->hub.known;
    struct watermarks_list ours = {0}, theirs = {0};
    struct lacks lacks;
    struct loss loss = {0};
    reel_pos head, tail = reel_enter(server->hub.reel, REEL_CORE, world.segments / 4);
    *end =
        (struct link_end){.up = true, .way = {.link = ++world.links, .resumes = true, .lists = &end->theirs}};
    end->rooms.way.link = end->way.link;
    must(known_here(&other->hub.known, other->hub.reel, &theirs, &other->hub.known.losses, &head) == 0);
    for (unsigned i = 0; i < (REEL_OURSELVES + 1 + SERVERS) * WATERMARKS_RUNS; i++) {
        uint64_t last = theirs.of[i / WATERMARKS_RUNS].last[i % WATERMARKS_RUNS];
        watermarks_raise(
            watermarks_at(&end->theirs, origin_at(server, whose_origin(other, i / WATERMARKS_RUNS), last)),
            last);
    }
    must(known_here(known, server->hub.reel, &ours, &known->losses, &head) == 0 &&
         lacks_begin(&lacks, &ours, &end->theirs) == 0);
    link_output_back(&end->way, server->hub.reel, &known->losses, head, tail, &lacks);
    for (uint32_t at = 0; lacks_gone(&lacks, &at, &loss.origin, &loss.until);)
        (void)say_lost(server, &end->sent, &end->way, &loss);
    reel_leave(server->hub.reel, REEL_CORE);
    lacks_end(&lacks);
    watermarks_fini(&ours);
    watermarks_fini(&theirs);
}

static void end_close(struct link_end *end) {
    watermarks_fini(&end->theirs);
    rooms_link_fini(&end->rooms);
    buf_free(&end->sent);
    *end = (struct link_end){0};
}

static bool are_joined(const struct server *one, const struct server *other) {
    bool reached[SERVERS] = {0};
    reached[one->index] = true;
    for (unsigned i = 0; i < SERVERS * SERVERS * SERVERS; i++)
        if (reached[i / SERVERS % SERVERS] && world.servers[i / SERVERS % SERVERS].ends[i % SERVERS].up)
            reached[i % SERVERS] = true;
    return reached[other->index];
}

void link_up(struct server *one, struct server *other) {
    if (are_joined(one, other)) return;
    tell("%s and %s are linked", one->id, other->id);
    end_open(one, other);
    end_open(other, one);
}

void link_cut(struct server *one, struct server *other) {
    if (one->ends[other->index].up) tell("the link of %s and %s breaks", one->id, other->id);
    end_close(&one->ends[other->index]);
    end_close(&other->ends[one->index]);
}

// False: what comes next is gone.
static bool flush(struct link_end *end, struct link_output *way, struct reel *reel,
                  const struct losses *losses, struct link_output_words words) {
    static struct link_batch batch;
    reel_pos tail = reel_enter(reel, REEL_CORE, 0), head = reel_head(reel);
    bool lapped = reel_lapped(reel, &way->cursor, tail);
    while (!lapped && !end->stalled && link_output_more(way, losses, head)) {
        must(batch_fill(&batch, way, reel, losses, &words, head) == 0 &&
             buf_append_str(&end->sent, buf_str(&batch.bytes)) == 0);
        link_output_go(way, batch.next, batch.next_loss);
    }
    reel_leave(reel, REEL_CORE);
    buf_free(&batch.bytes);
    return !lapped;
}

void links_flush(struct server *server) {
    struct hub *hub = &server->hub;
    struct link_output_words words = {.frame = say_public, .loss = say_lost, .context = server};
    if (server->member) rooms_turn(&hub->rooms);
    for (unsigned i = 0; i < world.count; i++) {
        struct link_end *end = &server->ends[i];
        if (!end->up) continue;
        if (server->member && world.servers[i].member)
            must(rooms_link_turn(&end->rooms, &hub->rooms, &end->sent) == 0);
        if (!flush(end, &end->way, hub->reel, &hub->known.losses, words) ||
            (end->rooms.begun && !flush(end, &end->rooms.way, hub->rooms.reel, &hub->rooms.known.losses,
                                        rooms_link_words(&hub->rooms))))
            link_cut(server, &world.servers[i]);
    }
}

static void hear_rooms(struct server *server, struct link_end *end, struct str line) {
    struct message message;
    struct buf frame = {0};
    struct err err;
    promise(message_parse(world.parser, line, &message, &err) == 0, "%s", err.text);
    must(message_is_of_rooms(&message));
    must(rooms_link_message(&end->rooms, &server->hub.rooms, world.parser, &message, &frame, SEGMENT) ==
         ROOMS_TAKEN);
    parser_forget(world.parser);
    buf_free(&frame);
    rooms_turn(&server->hub.rooms);
}

bool link_deliver(struct server *from, struct server *to, unsigned lines) {
    struct buf *sent = &from->ends[to->index].sent;
    struct str text = buf_str(sent), line;
    if (text.len == 0) return false;
    for (; lines > 0 && text_line(&text, &line); lines--) {
        tell("%s to %s: %.*s", from->id, to->id, (int)line.len, line.ptr);
        if (line.ptr[0] == '{')
            hear_rooms(to, &to->ends[from->index], line);
        else
            hear_public(to, to->ends[from->index].way.link, line);
    }
    buf_consume(sent, sent->len - text.len);
    return true;
}

// --- lives -------------------------------------------------------------------------------------------------

static struct generation generation_now(struct server *server) {
    struct generation generation;
    struct err err;
    must(generation_of(server->store, &generation, &err) == 0);
    if (server->follows != server->roll.history) server->said = 0;
    server->follows = server->roll.history;
    return generation;
}

void server_follow(struct server *server) {
    if (!server->member || server->follows == server->roll.history) return;
    struct generation generation = generation_now(server);
    tell("the rooms of %s follow its roll", server->id);
    (void)rooms_follow(&server->hub.rooms, &generation, dice_roll(&world.dice));
}

static void common_open(struct server *server) {
    struct hub *hub = &server->hub;
    struct err err;
    hub->reel = reel_open(world.segments, SEGMENT, SHARDS + 1, &err);
    must(hub->reel != NULL && known_open(&hub->known, server->id) == 0);
    reel_go_on(hub->reel, (server->crashes + UINT64_C(1)) << 32 | 1);
    for (uint32_t origin = REEL_OURSELVES; origin <= REEL_OURSELVES + SERVERS; origin++)
        must(known_meet(&hub->known, origin, world.servers[whose_origin(server, origin)].id) == 0);
    server->public_words = 0;
    hub->proposer = &server->proposer;
    hub->open = true;
}

void server_start(struct server *server, enum stop how) {
    struct err err;
    if (how >= CRASHES) common_open(server);
    if (server->member) {
        struct generation generation = generation_now(server);
        struct rooms_start start = {.segments = world.segments,
                                    .participants = SHARDS + 1,
                                    .segment_size = SEGMENT,
                                    .directory = server->directory,
                                    .id = server->id,
                                    .first = (uint64_t)++server->starts << 32 | 1,
                                    .crashed = how >= CRASHES,
                                    .random = dice_roll(&world.dice)};
        must(rooms_open(&server->hub.rooms, &start, &generation, &err) == 0);
        server->said = 0;
    }
    for (unsigned i = 0; i < SHARDS; i++) {
        server->workers[i].server = server;
        worker_open(&server->workers[i]);
    }
}

void server_stop(struct server *server, enum stop how) {
    static const char *const HOW[] = {"stops", "is killed", "crashes",
                                      "crashes, and loses the file of its rooms"};
    char path[128];
    tell("%s %s", server->id, HOW[how]);
    for (unsigned i = 0; i < world.count; i++) link_cut(server, &world.servers[i]);
    for (unsigned i = 0; i < SHARDS; i++) worker_close(&server->workers[i]);
    for (struct word *word = world.words + 1; word <= world.words + world.word_count; word++)
        word->loose |= word->group != EVERYBODY && server_knows(server, word) && !server_holds(server, word);
    if (how != STOPS) server->hub.rooms.name = 0; // as one that could not be opened: nothing more is written
    rooms_close(&server->hub.rooms);
    memset(&server->hub.rooms, 0, sizeof server->hub.rooms);
    if (how < CRASHES) return;
    known_close(&server->hub.known);
    reel_close(server->hub.reel);
    memset(&server->hub, 0, sizeof server->hub);
    server->crashes++;
    if (how != LOSES_ALL || !server->member) return;
    (void)snprintf(path, sizeof path, "%s/" ROOMS_FILE, server->directory);
    must(unlink(path) == 0);
}

void server_open(struct server *server) {
    server->index = (unsigned)(server - world.servers);
    server->member = server->index < world.members;
    server->id[0] = (char)('A' + server->index);
    if (server->member) roll_open(server);
    server_start(server, CRASHES);
}
