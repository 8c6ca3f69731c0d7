// Tracks where a session resumes or, on servers without cursors, how many messages it missed between two
// connections to the same server.
//
// A cursor is a token that records which messages were received. It is valid on every server that supports
// cursors. A session that uses cursors sends its last cursor at login (`since`) and then receives what it
// missed. Otherwise it counts:
//
//   server      1 2 3 4 5 6 7 8 9 …         a server numbers the messages that it delivers, from startup
//   received    ├───┤         ├──►          the logins report 1, then 8: messages 4 to 7 were missed
//
// After LOGIN_SUCCESS, a Herald server reports the next message number (client-protocol.md). The server keeps
// no state about its clients, so the client counts. If the number is absent or comes from another server, the
// count is unknown.
#pragma once

#include "base/buf.h"
#include "base/secret.h"
#include "base/text.h"

#include <stdbool.h>
#include <stdint.h>

#define RESUME_POINT_CURSOR 4096 // maximum bytes; a longer cursor is ignored

struct resume_point {
    bool wants;                 // the session resumes from saved positions (cursors)
    bool goes_on;               // the login included a resume position
    struct buf since;           // the position to resume from; empty for new messages only
    char id[SECRET_TOKEN_SIZE]; // identifies the server's number sequence; "" if unknown
    uint64_t next;
    bool entered; // logged in, and nothing received since
};

void resume_point_fini(struct resume_point *tally);
void resume_point_enter(struct resume_point *tally); // a login has succeeded
// Call this first for each message from the logged-in server, with its cursor (empty if it has none). Returns
// 1 if this is the first message and the server did not resume from `since`, so that an unknown number of
// messages was missed. Returns 0 if there is nothing to report, and -1 if out of memory.
int resume_point_follow(struct resume_point *tally, struct str cursor);
void resume_point_hear(struct resume_point *tally);          // counts a received message
bool resume_point_is_told(const struct resume_point *tally); // true if the server reported its message number
bool resume_point_has_names(
    const struct resume_point *tally); // true if the server sends cursors and message IDs
// Records that the server's next message has number `next` (from 1) in the numbering that `id` identifies.
// Returns how many messages the client missed while it was disconnected.
uint64_t resume_point_place(struct resume_point *tally, struct str id, uint64_t next);
