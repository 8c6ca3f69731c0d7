// Rooms on a link. See rooms_link.h.
#include "stream/rooms/rooms_link.h"

#include "wire/activity.h"

#include <stdlib.h>

void rooms_link_fini(struct rooms_link *link) {
    watermarks_fini(&link->theirs);
}

// --- lists -------------------------------------------------------------------------------------------------

static int say_list(struct rooms *rooms, const struct watermarks_list *ours, struct buf *lane) {
    struct message_run *runs = calloc(ours->count * (size_t)WATERMARKS_RUNS + 1, sizeof *runs);
    size_t count = 0, said = 0, taken = 0;
    int rc = 0;
    if (runs == NULL) return -1;
    for (uint32_t origin = 0; origin < ours->count; origin++)
        for (unsigned i = WATERMARKS_RUNS; i-- > 0;)
            if ((uint32_t)ours->of[origin].last[i] != 0)
                runs[count++] =
                    (struct message_run){known_name(&rooms->known, origin), ours->of[origin].last[i]};
    do {
        rc =
            room_write_runs(lane, str_of(rooms->generation.text), true, 0, runs + said, count - said, &taken);
        said += taken;
    } while (rc == 0 && said < count);
    free(runs);
    return rc;
}

static int say_lost(struct rooms *rooms, uint32_t origin, uint64_t until, uint64_t clock, struct buf *out) {
    struct message_run run = {known_name(&rooms->known, origin), until};
    size_t taken;
    return room_write_runs(out, str_of(rooms->generation.text), false, clock, &run, 1, &taken);
}

// As link_output_begin. A quarter of the ring is left free, or what it begins with would be gone before it is sent.
static int begin(struct rooms_link *link, struct rooms *rooms, const struct watermarks_list *ours,
                 reel_pos head, reel_pos tail, struct buf *lane) {
    struct lacks lacks;
    uint32_t at = 0, origin;
    uint64_t until;
    int rc = 0;
    if (lacks_begin(&lacks, ours, &link->theirs) != 0) return -1;
    link->way = (struct link_output){.link = link->way.link, .resumes = true, .lists = &link->theirs};
    link_output_back(&link->way, rooms->reel, &rooms->known.losses, head,
                     tail > rooms->floor ? tail : rooms->floor, &lacks);
    while (rc == 0 && lacks_gone(&lacks, &at, &origin, &until))
        rc = say_lost(rooms, origin, until, rooms_gone_clock(rooms, tail), lane);
    lacks_end(&lacks);
    link->begun = true;
    return rc;
}

int rooms_link_turn(struct rooms_link *link, struct rooms *rooms, struct buf *lane) {
    if (link->emptied != atomic_load(&rooms->emptied)) link->listed = link->begun = false;
    link->emptied = atomic_load(&rooms->emptied);
    bool begins = !link->begun && link->whole && link->generation == rooms->generation.tag;
    if (link->listed && !begins) return 0;
    struct watermarks_list ours = {0};
    reel_pos head, tail = reel_enter(rooms->reel, REEL_CORE, rooms->segments / 4);
    int rc = known_here(&rooms->known, rooms->reel, &ours, &rooms->known.losses, &head);
    if (rc == 0 && !link->listed) rc = say_list(rooms, &ours, lane);
    if (rc == 0 && begins) rc = begin(link, rooms, &ours, head, tail, lane);
    reel_leave(rooms->reel, REEL_CORE);
    link->listed = true;
    watermarks_fini(&ours);
    return rc;
}

static enum rooms_taken hear_list(struct rooms_link *link, struct rooms *rooms,
                                  const struct message *message) {
    if (link->whole) watermarks_fini(&link->theirs); // it has another generation
    link->generation = generation_tag(message->rooms);
    link->whole = !message->more;
    link->begun = false;
    for (size_t i = 0; i < message->heard.count; i++) {
        const struct message_run *run = &message->heard.of[i];
        uint32_t origin;
        if (run->last == 0 || rooms_origin(rooms, run->id, run->last, &origin) != 0) continue;
        struct watermarks *heard = watermarks_at(&link->theirs, origin);
        if (heard == NULL) return ROOMS_MEMORY;
        watermarks_raise(heard, run->last);
    }
    return ROOMS_TAKEN;
}

// --- what goes out -----------------------------------------------------------------------------------------

static int link_frame(void *context, struct buf *out, const struct link_output *way,
                      const struct reel_frame *frame) {
    struct rooms *rooms = context;
    struct room_envelope envelope = {.name = {known_name(&rooms->known, frame->origin), frame->sequence},
                                     .at_ms = frame->at_ms};
    struct str activity = STR("{}"); // of one that was taken back the number is needed all the same
    if (link_output_knows(way, frame->source, frame->origin, frame->sequence)) return 0;
    if (!frame->gone) {
        struct str bytes = rooms_word(frame, &envelope.word);
        activity = activity_of(bytes);
        if (frame->author != REEL_DELETES || !activity_gone(bytes, &envelope.gone))
            envelope.by = frame->author;
    }
    return room_write_word(out, &envelope, activity) == 0 ? 1 : -1;
}

static int link_loss(void *context, struct buf *out, const struct link_output *way, const struct loss *loss) {
    if (link_output_knows(way, loss->source, loss->origin, loss->until)) return 0;
    return say_lost(context, loss->origin, loss->until, loss->clock, out) == 0 ? 1 : -1;
}

struct link_output_words rooms_link_words(struct rooms *rooms) {
    return (struct link_output_words){.frame = link_frame, .loss = link_loss, .context = rooms};
}

// --- what comes in -----------------------------------------------------------------------------------------

// False: it is our own, come back, or of a server that there is no room for.
static bool is_others(struct rooms *rooms, struct str id, uint64_t number, uint32_t *origin) {
    return rooms_origin(rooms, id, number, origin) == 0 && *origin != NODE_OURS;
}

static void lose(const struct rooms_link *link, struct rooms *rooms, uint32_t origin, uint64_t until,
                 uint64_t clock) {
    struct loss loss = {.source = link->way.link, .origin = origin, .until = until, .clock = clock};
    loss.after = watermarks_until(&rooms->known.heard.of[origin], until);
    if (loss.after < until) rooms_lose(rooms, &loss);
}

static void take_back(struct rooms *rooms, const struct message_run *name) {
    struct reel_frame frame;
    reel_pos tail = reel_enter(rooms->reel, REEL_CORE, 0);
    if (rooms_find(rooms, tail, name, &frame)) reel_take_back(rooms->reel, &frame);
    reel_leave(rooms->reel, REEL_CORE);
}

static enum rooms_taken hear_word(struct rooms_link *link, struct rooms *rooms, struct parser *parser,
                                  const struct message *message, struct buf *bytes, size_t most) {
    struct room_word word = {.clock = message->clock, .of = message->of != 0 ? message->of : message->clock};
    struct reel_frame frame = {.source = link->way.link,
                               .sequence = message->sequence,
                               .at_ms = message->at_ms,
                               .author = message->gone.id.len > 0 ? REEL_DELETES : message->by};
    enum reel_result result;
    if (!uuid_parse(message->to, &word.group) || (uint32_t)message->sequence == 0) return ROOMS_WRONG;
    if (!is_others(rooms, message->origin, frame.sequence, &frame.origin) ||
        watermarks_has(&rooms->known.heard, frame.origin, frame.sequence))
        return ROOMS_TAKEN;
    buf_truncate(bytes, 0);
    if (buf_append(bytes, &word, sizeof word) != 0 ||
        activity_encode(parser, message, activity_user(message), bytes) != 0)
        return ROOMS_MEMORY;
    bool fits = bytes->len <= most; // not with a larger max_message there
    lose(link, rooms, frame.origin, fits ? frame.sequence - 1 : frame.sequence, word.clock);
    if (!fits) return ROOMS_TAKEN;
    frame.bytes = buf_str(bytes);
    if (rooms_hear(rooms, &frame, &result) != 0) return ROOMS_MEMORY;
    if (result == REEL_BUSY) return ROOMS_AGAIN;
    if (frame.author == REEL_DELETES) take_back(rooms, &message->gone);
    return ROOMS_TAKEN;
}

bool message_is_of_rooms(const struct message *message) {
    return message->command == COMMAND_ROOM_BROADCAST ||
           (message->command == COMMAND_HERALD && message->rooms.ptr != NULL);
}

enum rooms_taken rooms_link_message(struct rooms_link *link, struct rooms *rooms, struct parser *parser,
                                    const struct message *message, struct buf *frame, size_t most) {
    if (message->heard.of != NULL) return hear_list(link, rooms, message);
    if (!link->whole) return ROOMS_WRONG;
    if (link->generation != rooms->generation.tag) return ROOMS_TAKEN; // it was on its way (rule 9)
    if (message->command == COMMAND_ROOM_BROADCAST)
        return hear_word(link, rooms, parser, message, frame, most);
    for (size_t i = 0; i < message->lost.count; i++) {
        const struct message_run *run = &message->lost.of[i];
        uint32_t origin;
        if (is_others(rooms, run->id, run->last, &origin))
            lose(link, rooms, origin, run->last, message->clock);
    }
    return ROOMS_TAKEN;
}
