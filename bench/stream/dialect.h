// How a kind of server is spoken to. The rest of the program does not know which kind it is.
//
//     greet ──► the server's answers, frame by frame, `look`: IN ──► before + activity + after ──► the server
//                                                                                                    │
//     every client, also the one that publishes, hears each activity once:  `frame` ◄────────────────┘
//
// Deliveries are told by the mark that stands in each activity (note.h), and mostly recognised without any of
// this: by being as long as the one before (traffic.c).
#pragma once

#include "base/buf.h"
#include "wire/message.h"

#include <stdbool.h>
#include <stdint.h>

#define DIALECT_CHANNEL   "act"    // the subject or topic that everyone subscribes to, where there are such
#define DIALECT_ROOM      "r%04u"  // or, with --rooms, that of each room, and the name of its group
#define DIALECT_GARBLED   SIZE_MAX // from `frame`: this is not the protocol
#define DIALECT_MOST_WHAT 160
// The placeholder for a message's idempotency key. Each publication replaces it with the Note's fields.
#define DIALECT_KEY "########:########:########:################"

enum sight {
    SIGHT_NOTHING, // of no concern
    SIGHT_IN,      // this client hears all activities from now on
    SIGHT_PING,    // `pong` is the answer
    SIGHT_STORED,  // The server has acknowledged a message of this client.
    SIGHT_MOVE,    // to where `what` and `port` say
    SIGHT_WRONG    // this client cannot stay; `what` says why
};

struct sighting {
    char what[DIALECT_MOST_WHAT]; // a host, or what is wrong
    uint16_t port;
};

struct greeter {
    uint32_t index;         // of the client
    bool publishes;         // it may have to
    bool events;            // It subscribes to Server-Sent Events.
    struct str credentials; // "username":...,"secret":... as JSON members
    const char *header;     // an HTTP header with credentials, for dialect_post
    char room[16];          // where it hears and speaks; without --rooms DIALECT_CHANNEL
};

struct dialect {
    const char *name;
    char last;         // byte of a delivery
    bool rooms;        // it goes by greeter->room
    bool acknowledged; // Publishers await SIGHT_STORED. Publications may have a DIALECT_KEY.
    bool events;       // Clients that do not publish receive Server-Sent Events instead of a WebSocket.
    bool posts;        // Publishers send HTTP requests instead of opening a WebSocket, and do not subscribe.
    const char *pong;  // NULL: there are no pings
    const char *after; // what ends a publication
    const char *path;  // of a WebSocket that all of it goes through; NULL: it does not

    // What a client says first. -1: memory is out.
    int (*greet)(struct buf *out, const struct greeter *greeter);
    // Bytes of the frame at the front; 0: it has not come whole.
    size_t (*frame)(const char *data, size_t len);
    // What a frame that is no delivery of ours means.
    enum sight (*look)(struct parser *parser, struct str frame, struct sighting *seen);
    // What begins the publication of an activity of `size` bytes. -1: memory is out.
    int (*before)(struct buf *out, const struct greeter *greeter, size_t size);
};

extern const struct dialect dialect_seed004; // heraldd, and any other server of that protocol
extern const struct dialect dialect_cursors; // heraldd, to clients that go on where they were
extern const struct dialect dialect_rooms;   // heraldd, to clients that hear and speak in rooms
extern const struct dialect dialect_bare;    // bench/limit: seed 004 without the server's part in it
extern const struct dialect dialect_nats;    // NATS core
extern const struct dialect dialect_redis;   // publish and subscribe in RESP3
// Seed 004 over a WebSocket.
extern const struct dialect dialect_seed004_web;
// WebSocket publishers with SSE subscribers, and HTTP publishers with WebSocket subscribers.
extern const struct dialect dialect_sse, dialect_post;
// Stored rooms, in heraldd and in NATS JetStream.
extern const struct dialect dialect_stored, dialect_jetstream;

const struct dialect *dialect_find(const char *name); // NULL: there is none of that name
