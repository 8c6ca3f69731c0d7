// Shared by trunk.c and trunk_flush.c.
#pragma once

#include "stream/links/link_dial.h"
#include "stream/links/link_output.h"
#include "stream/stream_private.h"

// One link's socket.
struct cable {
    uint32_t id; // the node's link
    struct trunk *trunk;
    struct sock *sock;
    struct tls *tls; // NULL unless it is an encrypted federation link
    struct address address;
    struct framer framer;
    bool accepted; // counted at the door: not those of members
    bool up;
    bool held;                 // nothing goes out but what is already cut in two
    bool blocked;              // waiting for the socket
    bool choked;               // to be given up at the end of the turn
    bool finishing;            // the node has forgotten it; closes once all is sent
    bool shut;                 // our side is closed
    enum reader_result result; // of this turn's flush
    struct link_output way;
    reel_pos end;            // hears the reel up to here; UINT64_MAX: for ever
    bool has_rooms;          // a member's that resumes
    bool parts;              // we stop: what was said in rooms goes out to its end, too
    struct link_output live; // its position in the live ring buffer, if has_rooms
    struct buf rest;         // of a frame that was cut in two by a full socket; with `tls`, unsent records
    struct buf lane;         // lines of this link alone, between frames
    struct buf stalled;      // a line that waits for space in the ring buffer, or for the next turn
    unsigned turn_locks;     // lock requests since the last turn
    uint64_t deadline_ms;    // finishing
    size_t thrown;           // likewise: bytes (net/sock.h)
    UT_hash_handle hh;       // by id
};

struct trunk {
    struct stream *stream;
    struct cable *cables;
    uint32_t last_id;
    struct link_dial *dial;
    struct settings_target target; // the server that was dialled last
    struct parser *parser;
    struct buf frame;                // scratch: the frame being encoded
    struct link_batch batch, words;  // scratch, for a pass: of the reel, of rooms
    struct buf decrypted, encrypted; // scratch, for links with TLS
    char *input;
    bool appended;
    uint32_t named;   // origins whose names are kept with the reel
    uint64_t segment; // of the reel, when it was noted last what we have heard
    uint64_t deadline_ms;
};

// A link's part of a pass over both reels.
struct trunk_pass {
    reel_pos head, tail, live_head, live_tail;
};
enum reader_result cable_flush(struct cable *cable, const struct trunk_pass *pass);
