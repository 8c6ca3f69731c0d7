// From where a session goes on, or, at servers that do not go on, how many activities it has missed between two connections to the
// same one.
//
// A *cursor* tells all that was heard, and holds at every server that knows cursors. A session that wants them says the last one
// when it logs in (`since`); what it hears is then what it has not heard. Else it counts:
//
//   server    1 2 3 4 5 6 7 8 9 …        a server numbers what it passes on, from its start on
//   heard     ├─────┤       ├──►         first told 1, then 8: the four from 4 on were missed
//
// After LOGIN_SUCCESS a Herald says which one comes next (client-protocol.md, "Clients"). It remembers nothing of its readers:
// counting is ours. Where that is not said, or by another server, nothing is known.
#pragma once

#include "base/buf.h"
#include "base/secret.h"
#include "base/text.h"

#include <stdbool.h>
#include <stdint.h>

#define RESUME_POINT_CURSOR 4096 // bytes; longer ones are none

struct resume_point {
    bool wants;                 // cursors
    bool goes_on;               // the login said `since`
    struct buf since;           // the last cursor, or where the program begins; empty: from now on
    char id[SECRET_TOKEN_SIZE]; // of the server's numbers; "": of none
    uint64_t next;
    bool entered; // logged in, and nothing was heard since
};

void resume_point_fini(struct resume_point *tally);
void resume_point_enter(struct resume_point *tally); // a login has succeeded
// To be called first with what else the server we are logged in at says, and the cursor behind it (empty: it tells none). 1: it is
// the first word, and does not go on from `since`: nobody knows how many were missed. 0: nothing is to be said. -1: memory is out.
int resume_point_follow(struct resume_point *tally, struct str cursor);
void resume_point_hear(struct resume_point *tally); // an activity
bool resume_point_is_told(
    const struct resume_point *tally); // the server that we are logged in at says where it is: it is a Herald
bool resume_point_has_names(
    const struct resume_point *tally); // that server tells cursors, and the names of activities
// The server says that the next one has the number `next` (1 and up) among those of `id`. Returns how many were missed.
uint64_t resume_point_place(struct resume_point *tally, struct str id, uint64_t next);
