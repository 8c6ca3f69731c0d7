// Resumable subscriptions to the message stream, shared by all client protocols. A subscriber is treated like
// a linked server that never publishes. Its cursor lists the messages it has received, and the messages it
// lacks are replayed in the order of the ring buffer (the "reel"). A subscriber receives these events:
//
//   begin ──► PLACE                    at once: the starting cursor (the client's own, if that is valid)
//         ──► MISSED                   only if it lacks messages that are no longer retained
//         ──► ACTIVITY, MISSED, ...    the replay, then new messages; each has the cursor to resume from
//
// Each message is delivered once, in its sender's order, and after any message that it replies to. Otherwise
// a MISSED event reports how many messages were lost, and from which servers. An empty MISSED means that the
// number and the servers are unknown. An invalid cursor also gets an empty MISSED, and the subscription then
// starts with new messages.
//
// Everything here runs on one worker's thread. Subscribers at the same position share the encoded output.
#pragma once

#include "base/uuid.h"
#include "stream/links/link_output.h"
#include "stream/ring/known.h"

// --- events ------------------------------------------------------------------------------------------------

struct room_event;

enum subscriber_kind { SUBSCRIBER_PLACE, SUBSCRIBER_ACTIVITY, SUBSCRIBER_MISSED, SUBSCRIBER_GONE };

struct subscriber_thing {
    enum subscriber_kind kind;
    struct str cursor;                // letters, digits, "-", "_" and "." only
    struct str activity;              // the message's JSON object, on one line
    uint64_t at_ms;                   // when the first server accepted the message; 0 if unknown
    struct str origin;                // that server's id; with `number`, it forms the message ID
    uint64_t number;                  // for GONE: the number of the deleted message
    const struct message_run *missed; // for MISSED: per server, `last` counts the lost messages
    size_t missed_count;
    bool rooms; // for PLACE: the subscriber asked for room messages
    const struct room_event
        *room_event; // If not NULL, the event concerns rooms, and only `cursor` also counts.
    // In the initial event (PLACE): the subscriber's own context. All other events are shared by the
    // subscribers at the same position.
    void *context;
};

// Appends an event to `out` in one protocol's encoding. Returns -1 if out of memory.
typedef int subscriber_write(struct buf *out, const struct subscriber_thing *thing);

// Callbacks for a subscriber that asked for chat room messages (rooms/subscription.h). A cursor (resume token) has
// the form PUBLIC.ROOMS. `half` provides the ROOMS part, and `more` delivers room messages. Both return -1 if
// out of memory.
struct subscriber;
struct subscriber_rooms {
    int (*half)(struct subscriber_rooms *rooms, struct str *half);
    // Called once the subscriber has been sent the public messages up to the requested position.
    int (*more)(struct subscriber_rooms *rooms, struct subscriber *listen);
    void (*end)(struct subscriber_rooms *rooms);
};

struct subscriber_ask {
    struct str since; // a cursor, or a duration such as "5m"; empty for new messages only
    uint64_t last;    // without a cursor: the number of recent messages to replay first
    subscriber_write *write;
    // Called from the worker's event loop when more events may be ready. It may call subscriber_more, and
    // subscriber_end for this subscriber. For TCP clients it is called only for room messages.
    void (*more)(void *context);
    // Optional. subscriber_more offers the shared encoding of events to this function, which sends them without
    // a copy. It returns how many bytes it took; the remaining events are copied to `out`.
    size_t (*send)(void *context, struct str bytes);
    void *context;
    struct subscriber_rooms *rooms; // NULL without chat rooms; the cursor's room position is then unchanged
    bool rooms_only;                // The subscriber receives no public messages.
};

// --- for protocols other than TCP (start with stream_subscribe in say.h) --------------------------------------

enum subscriber_result {
    SUBSCRIBER_DONE, // nothing more for now; ask->more signals new events
    SUBSCRIBER_ROOM, // `out` is full; call again once it is sent
    // The subscriber is too slow, and its next message was overwritten. Close the connection. When the client
    // resumes with its cursor, it is told what it missed.
    SUBSCRIBER_LAPPED,
    SUBSCRIBER_MEMORY, // out of memory; close the connection
};
// Passes the next events to ask->send while `out` is empty. Appends the others until `out` holds `most` bytes, and
// then completes the current event. If `most` is 0, it only checks whether the next message has been overwritten.
enum subscriber_result subscriber_more(struct subscriber *listen, struct buf *out, size_t most);
void subscriber_end(struct subscriber *listen); // Accepts NULL.

// --- for the workers that serve TCP clients (shards) -------------------------------------------------------

// The subscribers of one worker thread and their shared state. "Others" are subscribers that use a protocol
// other than TCP, such as SSE or WebSocket. A worker without subscribers does no work here.
struct listeners {
    struct reel *reel;
    struct known *known;
    unsigned participant, spare;               // arguments for reel_enter
    const atomic_bool *open;                   // non-TCP subscribers receive nothing until this is true
    atomic_uint *count;                        // number of subscribers on this worker
    atomic_uint_fast64_t *deliveries, *lapped; // non-TCP: messages sent; subscribers dropped as slow
    uint64_t now_ms, due_ms;                   // due_ms: the next subscriber timeout, or 0 if none
    bool overdue;                              // a timeout has expired
    unsigned passes;                           // nesting depth of listeners_enter
    reel_pos tail;                             // the oldest ring buffer position that may be read now
    struct subscriber *others;
    struct subscriber *fresh; // the first of `others` that was added since listeners_tell last ran, or NULL
    reel_pos told;            // end of the ring buffer when listeners_tell last ran
    uint64_t told_lost;       // number of recorded message losses at that time
    struct subscriber_shared *shared;
};

void listeners_close(struct listeners *listeners);
// Begins reading the ring buffer, and returns the oldest readable position. Calls may be nested; only the
// outermost call starts a new read.
reel_pos listeners_enter(struct listeners *listeners);
void listeners_leave(struct listeners *listeners);
// Notifies the non-TCP subscribers of new events. Call it from the event loop, and not between
// listeners_enter and listeners_leave.
void listeners_tell(struct listeners *listeners);
// Returns true if subscribers need attention for a reason other than a new message: messages were lost, or a
// timeout has expired.
bool listeners_news(const struct listeners *listeners);

// Creates a subscriber for a protocol other than TCP (stream_subscribe). Returns NULL if out of memory.
struct subscriber *subscriber_other(struct listeners *listeners, const struct subscriber_ask *ask);
// Creates a subscriber for a TCP client, and sets *cursor to its position in the ring buffer. `first`
// receives the bytes that must be sent before anything else. Returns NULL if out of memory.
struct subscriber *subscriber_begin(struct listeners *listeners, const struct subscriber_ask *ask,
                                    reel_pos *cursor, struct buf *first);
// subscriber_next returns the next bytes to send to a TCP subscriber, up to ring buffer position `head`. Call
// it after listeners_enter. The bytes stay valid until the next call for another subscriber. Report with
// subscriber_sent how many of them were sent.
struct str subscriber_next(struct subscriber *listen, reel_pos *cursor, reel_pos head);
void subscriber_sent(struct subscriber *listen, reel_pos *cursor, size_t len);
// Returns true if the last send ended in the middle of an event.
bool subscriber_is_cut(const struct subscriber *listen);
// Returns true if the subscriber ran out of memory and must be closed.
bool subscriber_has_failed(const struct subscriber *listen);
// Returns true if the client has received messages at another server that have not arrived here yet. What the
// client publishes may be a reply to those, so it is held back, for a limited time.
bool subscriber_is_ahead(const struct subscriber *listen);
