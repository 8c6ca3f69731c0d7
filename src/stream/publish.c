// Dispatches clients' requests, and publishes and deletes public messages. See publish.h.
#include "base/translatable.h"
#include "stream/publish_private.h"

#include "base/clock.h"
#include "stream/stream_private.h"
#include "wire/activity.h"
#include "wire/value.h"

#include <assert.h>
#include <string.h>

#define BURST_US     1000000u // A sender may be ahead of publish_limit by one second.
#define MESSAGE_COST 256u     // the fixed cost of each message for publish_limit, in bytes
// max_message applies to a request body as if it stood in the shortest line that can carry it.
#define SHORTEST_ENVELOPE                                                                                    \
    (sizeof "{\"command\":\"ACTIVITY_MESSAGE\",\"username\":\"anonymous\",\"activity\":}" - 1)

// --- results -----------------------------------------------------------------------------------------------

static const struct {
    const char *code, *reason;
} STATUSES[] = {
    [PUBLISH_TOO_LONG] = {NULL, "the line is longer than max_message"},
    [PUBLISH_REVOKED] = {NULL, TRANSLATABLE("your account or token was changed or removed; sign in again")},
    [PUBLISH_NO_MEMORY] = {NULL, "the server is out of memory; try again later"},
    [PUBLISH_IN_DOUBT] = {NULL, "the message may or may not be stored; send a key with each message "
                                "to make retries safe"},
#define STATUS_ROW(name, code, reason) [PUBLISH_##name] = {code, reason},
    PUBLISH_REFUSALS(STATUS_ROW)
#undef STATUS_ROW
};

const char *publish_reason(enum publish_status status) {
    return STATUSES[status].reason;
}

uint64_t publisher_count(struct publisher *publisher, enum command command) {
    return command == COMMAND_ACTIVITY_MESSAGE || command == COMMAND_ROOM_MESSAGE ? ++publisher->messages : 0;
}

enum publish_progress publish_report(const struct sender *sender, const struct message *request,
                                     struct publish_result result) {
    struct publisher *publisher = sender->publisher;
    if (publisher->outstanding > 0) return PUBLISH_WAIT;
    if (result.reason == NULL) result.reason = publish_reason(result.status);
    if (result.name.id.len == 0) result.name = request->name;
    result.command = request->command;
    result.key = request->key;
    result.number = publisher_count(publisher, request->command);
    publisher->ops->report(publisher, &result);
    return PUBLISH_TAKEN;
}

enum publish_progress publish_finish(const struct sender *sender, const struct message *request,
                                     enum publish_status status) {
    return publish_report(sender, request, (struct publish_result){.status = status});
}

int publish_respond(const struct publisher *publisher, const struct subscriber *subscriber,
                    const struct publish_result *result, struct buf *line) {
    struct room_subscription *subscription = room_subscription_of(subscriber);
    bool done = result->status == PUBLISH_DONE;
    room_subscription_published(subscription, publisher->outstanding > 0, result->id);
    if (done && result->key.len > 0) room_subscription_acknowledge(subscription, result->key, result->id);
    if (done) return 0;
    if (STATUSES[result->status].code == NULL) return 1;
    if (result->command == COMMAND_ACTIVITY_DELETE)
        return message_write_delete(line, &result->name, result->reason);
    if (subscription == NULL) return 1; // Only clients that asked for rooms understand refusals.
    struct room_refusal refusal = {.reason = result->reason,
                                   .code = STATUSES[result->status].code,
                                   .number = result->number,
                                   .key = result->key};
    if (result->command == COMMAND_ACTIVITY_EDIT) refusal.name = result->name;
    return room_write_refused(line, &refusal);
}

int publish_write_no_room(struct buf *line, bool direct) {
    enum publish_status status = direct ? PUBLISH_NO_USER : PUBLISH_NO_GROUP;
    return room_write_refused(
        line, &(struct room_refusal){.reason = STATUSES[status].reason, .code = STATUSES[status].code});
}

// --- publish_limit -----------------------------------------------------------------------------------------

void publish_charge(const struct shard *shard, const struct sender *sender, size_t bytes,
                    uint64_t recipients) {
    uint64_t limit = shard->settings.publish_limit;
    if (limit == 0) return;
    uint64_t now_us = loop_now(shard->loop) * 1000, connected = hub_audience(shard->hub);
    if (*sender->paid_us < now_us) *sender->paid_us = now_us;
    *sender->paid_us +=
        (bytes + MESSAGE_COST) * (recipients < connected ? recipients : connected) * 1000000 / limit;
}

uint64_t shard_rest_ms(const struct shard *shard, uint64_t paid_us) {
    if (shard->settings.publish_limit == 0) return 0;
    uint64_t free_us = loop_now(shard->loop) * 1000 + BURST_US;
    return paid_us > free_us ? (paid_us - free_us + 999) / 1000 : 0;
}

// --- the public stream -------------------------------------------------------------------------------------

uint64_t publish_author_of(const struct uuid *account) {
    uint64_t halves[2];
    static_assert(sizeof halves == sizeof *account, "a UUID has 16 bytes");
    memcpy(halves, account, sizeof halves);
    return uuid_is_nil(account) ? REEL_ANYBODY : halves[0] ^ halves[1];
}

// Appends shard->frame to the ring buffer. Returns its sequence number, or 0 if the ring buffer is busy.
static uint64_t append_public(struct shard *shard, const struct sender *sender, uint64_t author) {
    struct reel_frame frame = {
        .bytes = buf_str(&shard->frame), .at_ms = (uint64_t)clock_wall_ms(), .author = author};
    uint64_t sequence;
    if (reel_append_numbered(shard->hub->reel, &frame, &sequence) == REEL_BUSY) return 0;
    shard->appended = true;
    publish_charge(shard, sender, shard->frame.len, UINT64_MAX);
    return sequence;
}

// Applies the setting herald.public_stream and the option `speakers`.
static enum publish_status may_publish_publicly(struct shard *shard, const struct sender *sender) {
    const struct seat *seat = NULL;
    if (!proposer_public_stream(shard->hub->proposer)) return PUBLISH_STREAM_OFF;
    if (shard->settings.speakers[0] == '\0') return PUBLISH_DONE;
    int member = room_find_seat(shard, sender, str_of(shard->settings.speakers), &seat);
    return member < 0 ? PUBLISH_NO_MEMORY : member == 0 || seat->muted ? PUBLISH_NO_SPEAKER : PUBLISH_DONE;
}

// Activity Streams gives a message's audience as IRIs or objects, which Herald does not interpret.
static bool is_plain_name(const struct value *value) {
    struct str text = value_text(value);
    const char *colon = text.len > 0 ? memchr(text.ptr, ':', text.len) : NULL;
    struct str scheme = {text.ptr, colon != NULL ? (size_t)(colon - text.ptr) : 0};
    return (value_kind(value) == VALUE_TEXT || value_kind(value) == VALUE_NUMBER) &&
           !str_equal_text(text, "Public") && !text_has("acct as did http https mailto tag urn", scheme);
}

// Returns whether the sender seems to mean a text for a room or a user. In data without a text, such as a
// move in a game, `to` and `room` have other meanings.
static bool names_recipient(const struct value *activity) {
    struct value_walk fields = value_walk(activity);
    bool has_text = false, has_name = false;
    for (const struct value *value; (value = value_next(&fields)) != NULL;) {
        has_text |= text_has("activity body content contentMap message object text", fields.name);
        if (!text_has("room to with", fields.name)) continue;
        struct value_walk items = value_walk(value_kind(value) == VALUE_ARRAY ? value : NULL);
        for (; value != NULL; value = value_next(&items)) has_name |= is_plain_name(value);
    }
    return has_text && has_name;
}

static enum publish_progress publish_public(struct shard *shard, const struct sender *sender,
                                            const struct message *request) {
    struct hub *hub = shard->hub;
    struct key_claim claim = {0};
    // The protocol lets clients that did not ask for rooms send any extra field, even `to`.
    if (room_subscription_of(sender->subscriber) != NULL &&
        (request->has_to || names_recipient(request->activity)))
        return publish_finish(sender, request, PUBLISH_MISADDRESSED);
    if (request->has_files && room_subscription_of(sender->subscriber) != NULL)
        return publish_finish(sender, request, PUBLISH_BAD_FILES);
    if (request->thread != 0 || (request->has_thread && room_subscription_of(sender->subscriber) != NULL))
        return publish_finish(sender, request, PUBLISH_BAD_THREAD);
    if (sender->guest)
        return publish_report(
            sender, request,
            (struct publish_result){.status = PUBLISH_STREAM_OFF, .reason = GUESTS_LACK_STREAM});
    enum publish_status status = may_publish_publicly(shard, sender);
    buf_truncate(&shard->frame, 0);
    if (status == PUBLISH_DONE && activity_encode(shard->parser, request, sender->user, &shard->frame) != 0)
        status = PUBLISH_NO_MEMORY;
    if (status != PUBLISH_DONE) return publish_finish(sender, request, status);
    enum key_status key = request->key.len == 0
                              ? KEY_NEW
                              : recent_keys_claim(hub->recent_keys, &sender->account, request->key,
                                                  buf_str(&shard->frame), loop_now(shard->loop), &claim);
    if (key == KEY_PENDING) return PUBLISH_RETRY;
    if (key == KEY_REUSED || key == KEY_NO_MEMORY)
        return publish_finish(sender, request, key == KEY_REUSED ? PUBLISH_KEY_REUSED : PUBLISH_NO_MEMORY);
    uint64_t sequence =
        key == KEY_NEW ? append_public(shard, sender, publish_author_of(&sender->account)) : claim.sequence;
    if (key == KEY_NEW && request->key.len > 0) recent_keys_finish(hub->recent_keys, &claim, sequence);
    if (sequence == 0) return PUBLISH_RETRY;
    return publish_report(
        sender, request,
        (struct publish_result){.name = {hub->server_id, sequence}, .repeated = key != KEY_NEW});
}

// A message from a server outside the cluster has no author here, and can be deleted only at that server.
static bool may_delete(const struct reel_frame *frame, const struct sender *sender) {
    if (frame->author == 0 || frame->author == REEL_DELETES) return false;
    return sender->admin ||
           (!uuid_is_nil(&sender->account) && frame->author == publish_author_of(&sender->account));
}

int publish_deletion(struct shard *shard, const struct sender *sender, const struct message_run *name,
                     const struct reel_frame *frame) {
    buf_truncate(&shard->frame, 0);
    if (buf_append_text(&shard->frame, ACTIVITY_FRAME_PREFIX) != 0 ||
        activity_write_gone(&shard->frame, name, sender->user, false) != 0)
        return -1;
    if (append_public(shard, sender, REEL_DELETES) == 0) return 0;
    reel_take_back(shard->hub->reel, frame);
    return 1;
}

static enum publish_progress delete_public(struct shard *shard, const struct sender *sender,
                                           const struct message *request) {
    struct hub *hub = shard->hub;
    struct reel_frame frame;
    reel_pos tail = listeners_enter(&shard->listeners);
    bool found =
        known_find(&hub->known, hub->reel, tail, &request->name, &frame) && may_delete(&frame, sender);
    int deleted = found ? publish_deletion(shard, sender, &request->name, &frame) : 0;
    listeners_leave(&shard->listeners);
    if (!found) return publish_finish(sender, request, PUBLISH_NO_MESSAGE);
    if (deleted == 0) return PUBLISH_RETRY;
    return publish_finish(sender, request, deleted == 1 ? PUBLISH_DONE : PUBLISH_NO_MEMORY);
}

// --- dispatching -------------------------------------------------------------------------------------------

static bool names_room_message(const struct message_run *name) {
    const struct str suffix = STR(ROOM_ORIGIN);
    return name->id.len > suffix.len &&
           memcmp(name->id.ptr + name->id.len - suffix.len, suffix.ptr, suffix.len) == 0;
}

enum publish_progress publish(struct shard *shard, const struct sender *sender,
                              const struct message *request) {
    bool deletes = request->command == COMMAND_ACTIVITY_DELETE;
    bool public =
        request->command == COMMAND_ACTIVITY_MESSAGE || (deletes && !names_room_message(&request->name));
    if (shard->watch == NULL) return PUBLISH_RETRY; // The server has stopped.
    // Once a change that revokes credentials is durable, this worker must first close the affected connections.
    if (shard->told < proposer_ended(shard->hub->proposer)) return PUBLISH_RETRY;
    // The request may reply to a message that the client received elsewhere, and that has not arrived here yet.
    if (sender->subscriber != NULL && subscriber_is_ahead(sender->subscriber)) return PUBLISH_RETRY;
    if (!public) return room_publish(shard, sender, request);
    if (sender->rooms != NULL)
        return publish_finish(sender, request, deletes ? PUBLISH_OTHER_MESSAGE : PUBLISH_OTHER_ROOM);
    // Clients take the broadcast of their public message as proof that their earlier messages were accepted.
    if (sender->publisher->outstanding > 0) return PUBLISH_WAIT;
    return deletes ? delete_public(shard, sender, request) : publish_public(shard, sender, request);
}

// --- for the HTTP server -----------------------------------------------------------------------------------

static enum publish_progress refuse_invalid(const struct sender *sender, const struct message *request,
                                            const struct err *err) {
    enum publish_status status = err->code == ERR_MEMORY ? PUBLISH_NO_MEMORY : PUBLISH_INVALID;
    return publish_report(sender, request, (struct publish_result){.status = status, .reason = err->text});
}

static enum publish_progress publish_checked(struct shard *shard, const struct sender *sender,
                                             const struct message *request, uint64_t *wait_ms) {
    const struct uuid *principal = uuid_is_nil(&sender->token) ? &sender->account : &sender->token;
    if (!uuid_is_nil(principal) && shard_has_ended(shard, principal, sender->as_of))
        return publish_finish(sender, request, PUBLISH_REVOKED);
    *wait_ms = shard_rest_ms(shard, *sender->paid_us);
    if (*wait_ms > 0) return PUBLISH_RETRY;
    bool ahead = sender->subscriber != NULL && subscriber_is_ahead(sender->subscriber);
    *wait_ms = ahead ? 2 : 1; // A subscriber is woken when the messages that it is ahead by arrive.
    return publish(shard, sender, request);
}

// Sets request->activity. An activity that is too long fails with ERR_LIMIT.
static int parse_activity(struct shard *shard, struct message *request, struct str text, struct err *err) {
    if (activity_parse(shard->parser, text, request, err) != 0) return -1;
    if (request->command == COMMAND_ACTIVITY_MESSAGE && names_recipient(request->activity))
        return err_set(err, ERR_INVALID,
                       "the message has `to`, `with` or `room`, but would be public; add ?to=ROOM or "
                       "?with=LOGIN to the URL, or rename that field to publish to everybody");
    buf_truncate(&shard->frame, 0);
    if (text.len + SHORTEST_ENVELOPE <= shard->settings.max_message) return 0;
    if (value_write(shard->parser, request->activity, &shard->frame) != 0)
        return err_set(err, ERR_MEMORY, "out of memory");
    return shard->frame.len + SHORTEST_ENVELOPE <= shard->settings.max_message
               ? 0
               : err_set(err, ERR_LIMIT, "too long");
}

enum publish_progress stream_publish(struct stream *stream, unsigned worker, const struct sender *sender,
                                     struct message *request, struct str activity, uint64_t *wait_ms) {
    struct shard *shard = &stream->shards[worker];
    struct err err;
    enum publish_progress progress;
    if (activity.ptr == NULL || parse_activity(shard, request, activity, &err) == 0)
        progress = publish_checked(shard, sender, request, wait_ms);
    else if (err.code == ERR_LIMIT)
        progress = publish_finish(sender, request, PUBLISH_TOO_LONG);
    else
        progress = refuse_invalid(sender, request, &err);
    parser_forget(shard->parser);
    return progress;
}

void stream_save(struct stream *stream, unsigned worker) {
    // The ring buffer's file is written when its head is read.
    (void)reel_head(stream->shards[worker].hub->reel);
}

uint64_t stream_charge(struct stream *stream, unsigned worker, uint64_t *paid_us, size_t bytes) {
    const struct shard *shard = &stream->shards[worker];
    uint64_t wait_ms = shard_rest_ms(shard, *paid_us);
    if (wait_ms == 0) publish_charge(shard, &(struct sender){.paid_us = paid_us}, bytes, UINT64_MAX);
    return wait_ms;
}

// As on TCP, a line may name the authenticated user, in any spelling, or `anonymous`.
static bool take_username(const struct shard *shard, struct str username, struct sender *sender) {
    struct login named, own;
    if (username.ptr == NULL || str_equal(username, sender->user)) return true;
    if (login_parse(username, &named, NULL) != 0) return false;
    if (login_is_anonymous(&named) && shard->settings.anonymous != ANONYMOUS_REFUSE) {
        sender->user = STR(LOGIN_ANONYMOUS);
        return true;
    }
    return login_parse(sender->user, &own, NULL) == 0 && strcmp(named.fold, own.fold) == 0;
}

static int parse_line(struct shard *shard, struct str line, struct sender *sender, struct message *request,
                      struct err *err) {
    if (message_parse(shard->parser, line, request, err) != 0) return -1;
    bool has_rooms = room_subscription_of(sender->subscriber) != NULL;
    if (command_needs_rooms(request->command)
            ? !has_rooms
            : request->command != COMMAND_ACTIVITY_MESSAGE && request->command != COMMAND_ACTIVITY_DELETE)
        return err_set(err, ERR_INVALID,
                       "only ACTIVITY_MESSAGE and ACTIVITY_DELETE are accepted here, or ROOM_MESSAGE, "
                       "ACTIVITY_EDIT and ROOM_READ with rooms=true");
    if (take_username(shard, request->username, sender)) return 0;
    return err_set(err, ERR_INVALID, "the username does not match the logged in user");
}

enum publish_progress stream_publish_line(struct stream *stream, unsigned worker, const struct sender *sender,
                                          struct str line, uint64_t *wait_ms) {
    struct shard *shard = &stream->shards[worker];
    struct sender named = *sender;
    struct message request;
    struct err err;
    if (line.len > shard->settings.max_message)
        return publish_finish(sender, &(struct message){.command = COMMAND_INVALID_MESSAGE},
                              PUBLISH_TOO_LONG);
    enum publish_progress progress = parse_line(shard, line, &named, &request, &err) == 0
                                         ? publish_checked(shard, &named, &request, wait_ms)
                                         : refuse_invalid(sender, &request, &err);
    parser_forget(shard->parser);
    return progress;
}
