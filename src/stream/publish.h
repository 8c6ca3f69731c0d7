// The one way for clients to publish, edit and delete messages and to move read markers, whether they use TCP,
// WebSocket or HTTP. The request is a decoded protocol message.
//
//                ┌─► the public ring buffer ──────────────► reported at once
//   publish() ───┼─► the live ring buffer ────────────────► reported at once
//                └─► propose() ─► the database commits ───► reported later
//
// A connection's results are reported in the order of its requests. A request that would be decided at once
// therefore waits for the connection's outstanding ones. Everything here runs on the connection's worker thread.
#pragma once

#include "base/translatable.h"
#include "stream/clients/subscriber.h"
#include "wire/message.h"
#include "wire/message_change.h"
#include "wire/room.h"
#include "wire/room_limit.h"

struct address;
struct shard;
struct stream;

// name, error code, reason. The codes are those of the HTTP API. No reason reveals whether a group or user exists.
#define PUBLISH_REFUSALS(X)                                                                                  \
    X(NO_GROUP, "group_absent",                                                                              \
      TRANSLATABLE("you are not a member of a room with that name; check the spelling (a user room's name "  \
                   "starts with @), join the room, or ask an admin"))                                        \
    X(NO_USER, "identity_absent",                                                                            \
      TRANSLATABLE("no user with that name accepts direct messages from you; check the spelling"))           \
    X(NO_SPEAKER, "not_a_speaker",                                                                           \
      TRANSLATABLE(                                                                                          \
          "you cannot post here, because you are muted or only certain users may post; ask an admin"))       \
    X(BLOCKED, "blocked", TRANSLATABLE("this user has blocked your direct messages"))                        \
    X(STREAM_OFF, "not_a_speaker",                                                                           \
      ROOM_STREAM_OFF " (herald.public_stream); post to a room, or ask an admin")                            \
    X(NO_MESSAGE, "activity_absent",                                                                         \
      TRANSLATABLE(                                                                                          \
          "the message is not yours, was published on another server, was already deleted or is too old"))   \
    X(MISADDRESSED, "field_invalid",                                                                         \
      "ACTIVITY_MESSAGE is public, but this one names a recipient; send ROOM_MESSAGE to publish to a room, " \
      "or rename the field `to`, `with` or `room`")                                                          \
    X(FORBIDDEN, "forbidden",                                                                                \
      TRANSLATABLE("your credentials do not allow this; sign in with an account that may do it"))            \
    X(NO_DIRECT, "forbidden",                                                                                \
      "these credentials do not cover direct messages; sign in with the account's password")                 \
    X(OTHER_ROOM, "forbidden",                                                                               \
      "this application is limited to certain rooms of its user, and `to` names none of them; check "        \
      "the room's current name (a user room's name starts with @), or ask an admin to add the room")         \
    X(OTHER_MESSAGE, "forbidden",                                                                            \
      "this application is limited to certain rooms, and none of them has this message; it may have "        \
      "expired")                                                                                             \
    X(LIMITED_FILES, "forbidden",                                                                            \
      "an application that is limited to rooms cannot attach files; send the message without them")          \
    X(KEY_REUSED, "idempotency_key_reused",                                                                  \
      "this key belongs to another message; use a new key for each message")                                 \
    X(TOO_MANY_ROOMS, "full",                                                                                \
      TRANSLATABLE("you have started the maximum of 10,000 direct conversations; use a group"))              \
    X(OVER_QUOTA, "storage_full",                                                                            \
      TRANSLATABLE("this account has reached its quota of 1 GiB of stored messages; delete large messages, " \
                   "or ask an admin to free space"))                                                         \
    X(TOO_LARGE, "body_too_large", TRANSLATABLE("a stored message is at most 1 MiB; send a shorter one"))    \
    X(BAD_FILES, "field_invalid",                                                                            \
      TRANSLATABLE(                                                                                          \
          "files can be attached only to a new message in a room or conversation that keeps history"))       \
    X(TOO_MANY_FILES, "full",                                                                                \
      TRANSLATABLE("a message can have at most 20 files; send the others in another message"))               \
    X(NO_THREAD, "activity_absent", THREAD_IS_ABSENT)                                                        \
    X(BAD_IN_ROOM, "field_invalid", "only a reply can have in_room; add thread, or remove in_room")          \
    X(BAD_THREAD, "field_invalid",                                                                           \
      TRANSLATABLE("only a new message of at most 1 MiB in a room or conversation that keeps history can "   \
                   "be a reply in a thread"))                                                                \
    X(UNAVAILABLE, "storage_unavailable", TRANSLATABLE("nothing was stored; try again later"))               \
    X(UNKNOWN, "outcome_unknown",                                                                            \
      "the request may or may not have been applied; to find out, repeat it with the same key")

enum publish_status {
    PUBLISH_DONE,
    // These end a TCP or WebSocket connection:
    PUBLISH_INVALID,  // The JSON or the command is invalid.
    PUBLISH_TOO_LONG, // The message is longer than max_message.
    PUBLISH_REVOKED,  // The sender's credentials are no longer valid.
    PUBLISH_NO_MEMORY,
    PUBLISH_IN_DOUBT, // A message without a key may or may not be stored. A retry could duplicate it.
// These do not:
#define PUBLISH_ENUM(name, code, reason) PUBLISH_##name,
    PUBLISH_REFUSALS(PUBLISH_ENUM)
#undef PUBLISH_ENUM
};

// The strings are valid only during the report.
struct publish_result {
    enum publish_status status;
    const char *reason; // for users, unless the status is DONE
    enum command command;
    uint64_t number; // the message's position among the connection's messages, from 1; 0 for other requests
    struct str key;
    // The name of the new message, or of the message to edit or delete. It is empty for a live-only message.
    struct message_run name;
    uint64_t id;   // the ID of a stored message
    bool repeated; // An earlier request with the same key has published the message.
    bool audited;  // The request has deleted a stored message, and needs no further audit line.
};

struct publisher;
struct publisher_ops {
    // Takes the result of one request. It must not free the publisher.
    void (*report)(struct publisher *publisher, const struct publish_result *result);
    // Follows the reports that were not made during publish(). It may free the publisher.
    void (*resume)(struct publisher *publisher);
};

// The publishing state of one connection. Set `ops` and zero the rest.
struct publisher {
    const struct publisher_ops *ops;
    struct pending_request *pending; // the outstanding requests, oldest first
    uint32_t outstanding;            // their number
    uint32_t messages;               // the number of messages that were accepted, refused or proposed
};
// Gives up the results of the outstanding requests, which may still be applied.
void publisher_fini(struct publisher *publisher);

#define GUESTS_LACK_STREAM ROOM_STREAM_OFF " for guests; use a room or a direct conversation"

struct sender {
    struct publisher *publisher;
    struct uuid account; // nil for an anonymous client, and for an admin token that acts for nobody
    uint64_t credential; // the account's credential version at authentication, or 0 with `token`
    uint64_t as_of;      // the database revision at which the credentials were last known to be valid
    struct str user;     // the value for `authenticated_user`
    struct uuid
        token;      // The admin token that makes the request, or nil. With `account`, it acts for that user.
    bool admin;     // The sender may delete anybody's message.
    bool no_direct; // The credentials cover neither direct messages nor private user rooms.
    bool guest;     // See store/directory/guests.h.
    const struct room_limit *rooms; // the only rooms that the credentials cover, or NULL
    const struct address *from; // The audit log names this address, and `token_label` if there is a token.
    const char *token_label;
    bool local;                          // The admin has the token of the control socket.
    uint64_t *paid_us;                   // the connection's state for publish_limit; 0 at first
    const struct subscriber *subscriber; // the connection's subscription, or NULL
};

enum publish_progress {
    PUBLISH_TAKEN, // The result has been reported, or will be.
    PUBLISH_RETRY, // Nothing happened. Repeat the request in a later iteration of the event loop.
    PUBLISH_WAIT,  // Nothing happened. Repeat the request after publisher_ops.resume.
};

// Takes an ACTIVITY_MESSAGE, ROOM_MESSAGE, ACTIVITY_EDIT, ACTIVITY_DELETE or ROOM_READ. The caller has
// authenticated the sender.
enum publish_progress publish(struct shard *shard, const struct sender *sender,
                              const struct message *request);

// Responds to a result on a TCP or WebSocket connection: queues an acknowledgement with the subscriber, or
// appends a refusal to `line`. Returns 1 if the connection must be closed instead, and -1 if out of memory.
int publish_respond(const struct publisher *publisher, const struct subscriber *subscriber,
                    const struct publish_result *result, struct buf *line);
// Appends the refusal of a subscription to a single room.
int publish_write_no_room(struct buf *line, bool direct);
const char *publish_reason(enum publish_status status);

// --- for the HTTP server -----------------------------------------------------------------------------------
// These also check for revoked credentials and apply publish_limit. After PUBLISH_RETRY, *wait_ms is the time
// to wait, which is more than 1 only because of publish_limit.

#define PUBLISH_LIMIT_EXCEEDED                                                                               \
    TRANSLATABLE("rate limit exceeded (publish_limit); wait for the time in Retry-After")

// `activity` is the JSON text for request->activity, or has a NULL pointer if the command takes none.
enum publish_progress stream_publish(struct stream *stream, unsigned worker, const struct sender *sender,
                                     struct message *request, struct str activity, uint64_t *wait_ms);
// Writes the new public messages to the ring buffer's file. Call it before acknowledging stream_publish to a client.
void stream_save(struct stream *stream, unsigned worker);
// Applies publish_limit to an event of that size which does not pass through publish(). Returns 0 if it has charged
// the event to *paid_us, and otherwise the milliseconds to wait.
uint64_t stream_charge(struct stream *stream, unsigned worker, uint64_t *paid_us, size_t bytes);
// Takes a line of the client protocol, and ignores its `secret`.
enum publish_progress stream_publish_line(struct stream *stream, unsigned worker, const struct sender *sender,
                                          struct str line, uint64_t *wait_ms);
