// Checks a sender's permissions, and appends the message to the public ring buffer or to the one for rooms.
// See shard.h.
#include "stream/clients/shard.h"

#include "base/clock.h"
#include "wire/activity.h"

#include <assert.h>
#include <string.h>

#define SHARE_US 1000000u // burst size: one second's worth of publish_limit
#define OVERHEAD 256u     // fixed cost of each message, in bytes

// --- rejections --------------------------------------------------------------------------------------------

// The error code and text for each rejected message. The codes match the HTTP API's problem codes. No text
// reveals whether a group exists.
static const struct {
    const char *code, *why;
} REFUSALS[] = {
    [SAID_NO_ROOM] = {"group_absent",
                      "you are not a member of a group with that name; check the spelling, or ask an admin"},
    [SAID_NO_SPEAKER] = {"not_a_speaker",
                         "you may not speak there: you are muted, or it is read-only for you; ask an admin"},
    [SAID_BEHIND] =
        {"clock_not_reached",
         "this node has not yet replicated changes that you have seen; try again, or use another node"},
    [SAID_MISADDRESSED] =
        {"field_invalid",
         "ACTIVITY_MESSAGE is public and has no `to` field; send ROOM_MESSAGE to publish to a room"},
};

const char *said_why(enum said said) {
    return REFUSALS[said].why;
}

int said_write_refused(struct buf *out, enum said said, uint64_t number) {
    return room_write_refused(out, REFUSALS[said].why, REFUSALS[said].code, number);
}

// --- permissions -------------------------------------------------------------------------------------------

// Returns true if this worker has closed the sessions of all accounts that were renamed, disabled, deleted or
// given a new password. Once such a change is durable, the old sessions must not publish.
static bool shard_is_told(const struct shard *shard) {
    return shard->told >= proposer_ended(shard->hub->proposer);
}

bool shard_has_ended(const struct shard *shard, const struct uuid *account, uint64_t as_of) {
    return former_since(&shard->former, account, as_of);
}

// Refreshes the membership cache, so that an acknowledged mute applies.
static int know_roll(struct shard *shard) {
    struct seats *seats = &shard->rooms.seats;
    bool knows = seats->clock >= proposer_clock(shard->hub->proposer) &&
                 seats->generation == atomic_load(&shard->hub->rooms.belongs);
    return knows ? 0 : seats_look(seats);
}

// Finds the sender's membership of a group. Returns SAID_HEARD and sets *seat if the sender is a member. A
// message sent as anonymous belongs to no account, and so to no group.
static enum said find_seat(struct shard *shard, const struct speaker *speaker, struct str group,
                           const struct seat **seat) {
    if (uuid_is_nil(&speaker->uuid) || str_equal_text(speaker->user, LOGIN_ANONYMOUS)) return SAID_NO_ROOM;
    const struct person *person =
        know_roll(shard) == 0 ? seats_person(&shard->rooms.seats, &speaker->uuid) : NULL;
    if (person == NULL) return SAID_MEMORY;
    *seat = seat_named(person, group);
    return *seat != NULL ? SAID_HEARD : SAID_NO_ROOM;
}

static enum said may_speak_to_all(struct shard *shard, const struct speaker *speaker) {
    const struct seat *seat = NULL;
    if (shard->settings.speakers[0] == '\0') return SAID_HEARD;
    enum said said = find_seat(shard, speaker, str_of(shard->settings.speakers), &seat);
    return said == SAID_NO_ROOM || (said == SAID_HEARD && seat->muted) ? SAID_NO_SPEAKER : said;
}

// --- appending ---------------------------------------------------------------------------------------------

static uint64_t author_of(const struct uuid *account) {
    uint64_t halves[2];
    static_assert(sizeof halves == sizeof *account, "a uuid has 16 bytes");
    memcpy(halves, account, sizeof halves);
    return uuid_is_nil(account) ? REEL_ANYBODY : halves[0] ^ halves[1];
}

// Starts building a message for storage in shard->frame. A chat room message begins with a header that
// identifies its room.
static int frame_begin(struct shard *shard, const struct room_word *word) {
    buf_truncate(&shard->frame, 0);
    return word != NULL ? buf_append(&shard->frame, word, sizeof *word) : 0;
}

// Appends shard->frame to a ring buffer and charges it to the sender's rate limit. `word` is the room header,
// or NULL for a public message.
static enum said frame_append(struct shard *shard, const struct room_word *word, uint64_t author,
                              uint64_t *paid_us) {
    struct hub *hub = shard->hub;
    struct reel_frame frame = {
        .bytes = buf_str(&shard->frame), .at_ms = (uint64_t)clock_wall_ms(), .author = author};
    if ((word != NULL ? rooms_say(&hub->rooms, shard->rooms.seats.generation, *word, &shard->frame, author,
                                  frame.at_ms)
                      : reel_append(hub->reel, &frame)) == REEL_BUSY)
        return SAID_BUSY;
    shard->appended = true;
    uint64_t limit = shard->settings.publish_limit;
    if (limit == 0) return SAID_HEARD;
    const struct room *room = word != NULL ? seats_room(&shard->rooms.seats, &word->group) : NULL;
    uint64_t now_us = loop_now(shard->loop) * 1000, audience = hub_audience(hub);
    if (room != NULL && room->members < audience) audience = room->members;
    if (*paid_us < now_us) *paid_us = now_us;
    *paid_us += (shard->frame.len + OVERHEAD) * audience * 1000000 / limit;
    return SAID_HEARD;
}

static enum said publish(struct shard *shard, const struct speaker *speaker, const struct message *message,
                         const struct room_word *word) {
    if (frame_begin(shard, word) != 0 ||
        activity_encode(shard->parser, message, speaker->user, &shard->frame) != 0)
        return SAID_MEMORY;
    return frame_append(shard, word, author_of(&speaker->uuid), speaker->paid_us);
}

static enum said publish_in_room(struct shard *shard, const struct speaker *speaker,
                                 const struct message *message) {
    const struct room_listener *listener = room_listener_of(speaker->listen);
    enum room_turn turn =
        listener != NULL ? room_listener_turn(listener, proposer_clock(shard->hub->proposer)) : ROOM_NOW;
    const struct seat *seat = NULL;
    if (turn != ROOM_NOW) return turn == ROOM_SOON ? SAID_BUSY : SAID_BEHIND;
    enum said said = find_seat(shard, speaker, message->to, &seat);
    if (said != SAID_HEARD) return said;
    if (!seat_speaks(seat)) return SAID_NO_SPEAKER;
    return publish(shard, speaker, message,
                   &(struct room_word){.group = seat->group, .clock = shard->rooms.seats.clock});
}

enum said shard_publish(struct shard *shard, const struct speaker *speaker, const struct message *message) {
    if (!shard_is_told(shard)) return SAID_BUSY;
    if (message->command == COMMAND_ROOM_MESSAGE) return publish_in_room(shard, speaker, message);
    // Clients that did not subscribe to chat rooms may send any extra field, even `to`, as the protocol
    // allows.
    if (message->has_to && room_listener_of(speaker->listen) != NULL) return SAID_MISADDRESSED;
    enum said said = may_speak_to_all(shard, speaker);
    return said == SAID_HEARD ? publish(shard, speaker, message, NULL) : said;
}

uint64_t shard_rest_ms(const struct shard *shard, uint64_t paid_us) {
    if (shard->settings.publish_limit == 0) return 0;
    uint64_t free_us = loop_now(shard->loop) * 1000 + SHARE_US;
    return paid_us > free_us ? (paid_us - free_us + 999) / 1000 : 0;
}

// --- deleting messages -------------------------------------------------------------------------------------

// Returns true if the requester may delete this message. A message from a server outside the cluster has no
// author here, and can be deleted only at that server.
static bool may_take_back(const struct reel_frame *frame, const struct speaker *speaker, bool admin) {
    if (frame->author == 0 || frame->author == REEL_DELETES) return false;
    return admin || (!uuid_is_nil(&speaker->uuid) && frame->author == author_of(&speaker->uuid));
}

// Deletes the stored message `frame`. The caller must be reading the ring buffer that contains it, between
// reel_enter and reel_leave.
static enum said take_back(struct shard *shard, const struct speaker *speaker, const struct message_run *name,
                           struct reel *reel, const struct reel_frame *frame, const struct room_word *word) {
    if (frame_begin(shard, word) != 0 || buf_append_text(&shard->frame, ACTIVITY_FRAME_PREFIX) != 0 ||
        activity_write_gone(&shard->frame, name, speaker->user, false) != 0)
        return SAID_MEMORY;
    enum said said = frame_append(shard, word, REEL_DELETES, speaker->paid_us);
    if (said == SAID_HEARD) reel_take_back(reel, frame);
    return said;
}

// Deletes a room message. The deletion is sent to the members who could receive the message, not to those who
// joined later.
static enum said take_back_in_room(struct shard *shard, const struct speaker *speaker, bool admin,
                                   const struct message_run *name) {
    struct rooms *rooms = &shard->hub->rooms;
    struct reel_frame frame;
    struct room_word word;
    enum said said = SAID_INVALID;
    reel_pos tail = reel_enter(rooms->reel, shard->seen.participant, 0);
    if (rooms_find(rooms, tail, name, &frame) && may_take_back(&frame, speaker, admin)) {
        (void)rooms_word(&frame, &word);
        said =
            know_roll(shard) == 0 ? take_back(shard, speaker, name, rooms->reel, &frame, &word) : SAID_MEMORY;
    }
    reel_leave(rooms->reel, shard->seen.participant);
    return said;
}

enum said shard_take_back(struct shard *shard, const struct speaker *speaker, bool admin,
                          const struct message_run *name) {
    struct reel_frame frame;
    enum said said = SAID_INVALID;
    if (!shard_is_told(shard)) return SAID_BUSY;
    reel_pos tail = listeners_enter(&shard->listeners);
    if (known_find(&shard->hub->known, shard->hub->reel, tail, name, &frame) &&
        may_take_back(&frame, speaker, admin))
        said = take_back(shard, speaker, name, shard->hub->reel, &frame, NULL);
    listeners_leave(&shard->listeners);
    return said == SAID_INVALID ? take_back_in_room(shard, speaker, admin, name) : said;
}
