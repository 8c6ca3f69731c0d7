// What others take of the stream. See say.h.
#include "stream/say.h"

#include "stream/stream_private.h"
#include "wire/value.h"

#include <string.h>

// --- saying something -----------------------------------------------------------------------------------

// Whether a request body is a protocol message for a room, sent by mistake in place of an activity.
static bool is_room_envelope(const struct value *body) {
    struct str command = value_member_text(body, "command");
    return (str_equal_text(command, "ROOM_MESSAGE") || str_equal_text(command, "ACTIVITY_MESSAGE")) &&
           value_kind(value_member(body, "to")) > VALUE_NULL && value_member(body, "activity") != NULL;
}

// The activity as a client would have sent it. It is read by itself first: what is one value cannot break
// out of the line.
static int say_line(struct parser *parser, struct str activity, bool public, struct buf *line,
                    struct err *err) {
    const struct value *value = value_read(parser, activity, err);
    if (value == NULL) return -1;
    if (value_kind(value) != VALUE_OBJECT)
        return err_set(err, ERR_INVALID, "a message (activity) must be a JSON object");
    if (public && is_room_envelope(value))
        return err_set(err, ERR_INVALID,
                       "this room message would be published publicly; post only its activity, with ?to=ROOM "
                       "in the URL");
    if (buf_append_text(line, "{\"command\":\"ACTIVITY_MESSAGE\",\"username\":\"" LOGIN_ANONYMOUS
                              "\",\"activity\":") != 0 ||
        value_write(parser, value, line) != 0 || buf_append_text(line, "}") != 0)
        return err_set(err, ERR_MEMORY, "out of memory");
    return 0;
}

static enum said say_message(struct shard *shard, const struct speaker *speaker,
                             const struct message *message, uint64_t *wait_ms) {
    if (shard_has_ended(shard, &speaker->uuid, speaker->as_of)) return SAID_ENDED;
    *wait_ms = shard_rest_ms(shard, *speaker->paid_us);
    if (*wait_ms > 0) return SAID_BUSY;
    *wait_ms = 1;
    return shard_publish(shard, speaker, message);
}

static enum said say_text(struct shard *shard, const struct speaker *speaker, const struct str *to,
                          struct str line, uint64_t *wait_ms, struct err *err) {
    struct message message;
    if (line.len > shard->settings.max_message) return SAID_LONG;
    if (message_parse(shard->parser, line, &message, err) != 0) return SAID_INVALID;
    if (to != NULL) {
        message.command = COMMAND_ROOM_MESSAGE;
        message.to = *to;
    }
    return say_message(shard, speaker, &message, wait_ms);
}

enum said stream_take_back(struct stream *stream, unsigned worker, const struct speaker *speaker, bool admin,
                           struct str origin, uint64_t number, uint64_t *wait_ms) {
    struct shard *shard = &stream->shards[worker];
    struct message_run name = {origin, number};
    if (!uuid_is_nil(&speaker->uuid) && shard_has_ended(shard, &speaker->uuid, speaker->as_of))
        return SAID_ENDED;
    *wait_ms = shard_rest_ms(shard, *speaker->paid_us);
    if (*wait_ms > 0) return SAID_BUSY;
    *wait_ms = 1;
    return shard_take_back(shard, speaker, admin, &name);
}

enum said stream_say(struct stream *stream, unsigned index, const struct speaker *speaker,
                     const struct str *to, struct str activity, uint64_t *wait_ms, struct err *err) {
    struct shard *shard = &stream->shards[index];
    struct buf line = {0};
    enum said said = SAID_INVALID;
    if (say_line(shard->parser, activity, to == NULL, &line, err) == 0)
        said = say_text(shard, speaker, to, buf_str(&line), wait_ms, err);
    else if (err->code == ERR_MEMORY)
        said = SAID_MEMORY;
    parser_forget(shard->parser);
    buf_free(&line);
    return said;
}

// As on the stream: as who is logged in, or as nobody.
static bool speaks_as(const struct shard *shard, struct str username, struct speaker *speaker) {
    struct login said, own;
    if (str_equal(username, speaker->user)) return true;
    if (login_parse(username, &said, NULL) != 0) return false;
    if (login_is_anonymous(&said) && shard->settings.anonymous != ANONYMOUS_REFUSE) {
        speaker->user = STR(LOGIN_ANONYMOUS);
        return true;
    }
    return login_parse(speaker->user, &own, NULL) == 0 && strcmp(said.fold, own.fold) == 0;
}

enum said stream_say_line(struct stream *stream, unsigned index, const struct speaker *speaker,
                          struct str line, uint64_t *wait_ms, struct err *err) {
    struct shard *shard = &stream->shards[index];
    struct speaker who = *speaker;
    struct message message;
    enum said said = SAID_INVALID;
    if (line.len > shard->settings.max_message) return SAID_LONG;
    if (message_parse(shard->parser, line, &message, err) != 0)
        said = err->code == ERR_MEMORY ? SAID_MEMORY : SAID_INVALID;
    else if (message.command != COMMAND_ACTIVITY_MESSAGE &&
             (message.command != COMMAND_ROOM_MESSAGE || room_listener_of(speaker->listen) == NULL))
        err_set(err, ERR_INVALID, "only ACTIVITY_MESSAGE is accepted here, or ROOM_MESSAGE with rooms=true");
    else if (!speaks_as(shard, message.username, &who))
        err_set(err, ERR_INVALID, "the username does not match the logged in user");
    else
        said = say_message(shard, &who, &message, wait_ms);
    parser_forget(shard->parser);
    return said;
}

int stream_write_line(struct stream *stream, struct buf *out, const struct subscriber_thing *thing) {
    return hub_say(stream != NULL ? &stream->hub : NULL, out, thing);
}

struct subscriber *stream_listen(struct stream *stream, unsigned worker, const struct subscriber_ask *ask,
                                 const struct speaker *rooms) {
    struct shard *shard = &stream->shards[worker];
    struct subscriber_ask own = *ask;
    if (rooms != NULL) {
        struct room_listener *listener = room_listener_open(&shard->rooms, &own, &rooms->uuid, rooms->as_of);
        if (listener == NULL) return NULL;
        if (!uuid_is_nil(&rooms->uuid) && shard_has_ended(shard, &rooms->uuid, rooms->as_of))
            room_listener_stop(listener);
    }
    return subscriber_other(&shard->listeners, &own);
}

// --- metrics --------------------------------------------------------------------------------------------

void stream_gauges(const struct stream *stream, struct stream_gauges *gauges) {
    const struct hub *hub = &stream->hub;
    *gauges =
        (struct stream_gauges){.links = atomic_load(&hub->links),
                               .activities = reel_count(hub->reel),
                               .deliveries = atomic_load(&hub->counters.deliveries),
                               .behind_limit = reel_lag_limit(hub->reel) / 8 * 7}; // links have the rest
    for (unsigned i = 0; i < hub->shard_count; i++) {
        unsigned behind = atomic_load(&hub->shards[i]->behind);
        size_t bytes = behind > 0 ? reel_lag(hub->reel, atomic_load(&hub->shards[i]->slowest)) : 0;
        gauges->behind += behind;
        if (bytes > gauges->behind_bytes) gauges->behind_bytes = bytes;
        gauges->listeners += atomic_load(&hub->shards[i]->listeners);
        timing_add(&gauges->fanout, &stream->shards[i].fanout);
    }
    for (int i = 0; i < CLOSE_COUNT; i++) gauges->closed[i] = atomic_load(&hub->counters.closed[i]);
    gauges->closed[CLOSE_LIMIT] = conn_limits_refused(stream->visitors);
}
