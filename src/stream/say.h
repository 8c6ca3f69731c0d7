// What others take of the stream: saying something, its figures, and a member's link that has come to their port.
#pragma once

#include "base/timing.h"
#include "base/uuid.h"
#include "stream/clients/closing.h"
#include "stream/clients/subscriber.h"
#include "stream/stream.h"
#include "tree/peers.h"

enum said {
    SAID_HEARD,   // it is in the reel
    SAID_BUSY,    // not now; nothing happened: again after *wait_ms
    SAID_INVALID, // not an activity: err says why
    SAID_LONG,    // longer than max_message, with what stands around it
    SAID_ENDED,   // the account has changed since it was verified: verify again
    SAID_MEMORY,
    // Refusals that end nothing:
    SAID_NO_ROOM,    // there is no such group, or the speaker is not in it
    SAID_NO_SPEAKER, // muted, or only others speak there
    SAID_BEHIND,     // the roll is not as far here as the speaker has seen it elsewhere
    // A client that asked for rooms sent ACTIVITY_MESSAGE with a `to` field.
    SAID_MISADDRESSED,
};
// Of such a refusal: why, for a person; and its line for who has asked for rooms (room_write_refused). NULL: it is none.
const char *said_why(enum said said);
int said_write_refused(struct buf *out, enum said said, uint64_t number);

struct speaker {
    struct uuid uuid;
    uint64_t as_of; // request.as_of of its verification
    struct str user;
    uint64_t *paid_us;               // what the speaker has said is paid by then (publish_limit); 0 at first
    const struct subscriber *listen; // by which it hears; NULL: none
};
// On the thread of that worker: stamps `activity`, one JSON object, with the user and appends it to the reel. to: a group; NULL: everybody.
enum said stream_say(struct stream *stream, unsigned worker, const struct speaker *speaker,
                     const struct str *to, struct str activity, uint64_t *wait_ms, struct err *err);
// Likewise: what the speaker, or, for an admin, anybody has said here is taken back. SAID_INVALID: there is no such activity.
enum said stream_take_back(struct stream *stream, unsigned worker, const struct speaker *speaker, bool admin,
                           struct str origin, uint64_t number, uint64_t *wait_ms);

// Likewise a line of a client that was let in elsewhere: ACTIVITY_MESSAGE or ROOM_MESSAGE, whose secret counts for nothing.
enum said stream_say_line(struct stream *stream, unsigned worker, const struct speaker *speaker,
                          struct str line, uint64_t *wait_ms, struct err *err);

// What is said to who listens, as lines of the stream (subscriber_write); `stream` only counts for a PLACE.
int stream_write_line(struct stream *stream, struct buf *out, const struct subscriber_thing *thing);

// To hear it with a cursor, on the thread of that worker: subscriber_more begins, and goes on. rooms: whose it hears, too, by `uuid` and
// `as_of`; NULL: none. NULL: memory is out.
struct subscriber *stream_listen(struct stream *stream, unsigned worker, const struct subscriber_ask *ask,
                                 const struct speaker *rooms);

// A member's server has connected to the members' port: its first words there, AUTHENTICATE and perhaps more, are no HTTP.
// Takes `far`. False: nothing was taken. On the worker's thread.
struct tls_tunnel_end;
bool stream_take_member(struct stream *stream, unsigned worker, struct tls_tunnel_end *far,
                        const struct address *from, struct str words);

// The servers of our tree, this one first, as far as they are known. Any thread may ask; `done` is delivered at `home`, with its
// context, and then `servers` are the asker's to free. NULL: memory is out.
struct stream_server {
    char id[PEER_ID_MAX + 1], parent[PEER_ID_MAX + 1]; // parent: empty: none that is known
    char hostname[ADDRESS_HOST_MAX + 1];
    uint16_t port;
    uint64_t clients; // that are logged in
};
struct stream_servers {
    struct mail mail; // the stream's until then
    struct mailbox *home;
    void (*done)(struct mail *mail, void *context);
    struct stream_server *servers;
    size_t count;
};
void stream_look(struct stream *stream, struct stream_servers *all);

// For metrics; any thread.
struct stream_gauges {
    uint64_t listeners, links, activities, deliveries;
    uint64_t behind, behind_bytes,
        behind_limit; // clients that take nothing just now; of the slowest; that closes one
    uint64_t closed[CLOSE_COUNT];
    struct timing fanout; // from an append to its having been sent to those that take it
};
void stream_gauges(const struct stream *stream, struct stream_gauges *gauges);
