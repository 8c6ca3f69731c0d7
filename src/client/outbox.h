// Publications on their way out: whole lines, sent in as large pieces as the socket takes.
//
//   bytes:   [ known to be taken, or let go | kept: sent, may be taken back | unsent ]
//                                           ^ start                         ^ sent   ^ bytes.len
//
// A line that was begun counts as sent. A server sends what it has taken back to all, its author included, in
// the order it took it: what is heard back (outbox_heard) is known to be taken, and so is all before it. The
// rest of a connection's lines is in doubt when the connection is lost. After a REDIRECT it is not in doubt
// but not taken, and goes out at the next server, if the server redirected at login (nothing was heard
// there), or if it has sent back what we said (then it would have sent back the rest, too).
//
// A server that refuses a line takes none behind it: so it is the first one that it has not sent back.
//
// With rooms a server still decides lines in order, but what it says of them may pass each other: an echo of what is public, a
// refusal, and its last word may all come before echoes of earlier lines. So an echo or a refusal tells that all before it is
// decided, and the echoes that those still owe are counted, or they would be taken for those of later lines in the same words. That
// an echo has not come tells nothing: no line goes out again, and which one was a wrong message is known only if it is the only one.
#pragma once

#include "base/buf.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum outbox_kind {
    OUTBOX_PUBLIC,
    OUTBOX_ROOM,
    OUTBOX_KINDS
}; // a line is for a room when it is a ROOM_MESSAGE

struct outbox {
    struct buf bytes; // the owner appends whole lines, then calls outbox_added
    size_t start, sent;
    size_t head;                 // bytes of each public line before its activity
    size_t max;                  // bytes that may wait, kept ones included
    bool rooms;                  // the owner sets it: they were asked for
    bool within;                 // what was sent last ended within a line
    bool heard;                  // anything, on this connection
    uint64_t count;              // lines begun on this connection
    uint64_t first;              // of them, how many lie before `start`
    uint64_t taken;              // of them, how many are known to be taken
    uint64_t gone;               // lines that lay before `start` on any connection
    uint64_t left_out;           // which line was left out last: 1 is the first that was ever added; 0: none
    uint64_t added;              // lines, ever
    uint64_t last[OUTBOX_KINDS]; // which of them was the last of each kind
    uint64_t owed[OUTBOX_KINDS]; // echoes that are still to come of lines that are known to be taken
};

// A publication, until the outbox changes.
struct outbox_line {
    struct str activity;
    struct str room; // a text of JSON, with its quotes; empty: to everybody
    uint64_t number; // 1 is the first that was ever added
    bool direct;     // `room` names the recipient of a direct message.
};

void outbox_init(struct outbox *outbox, size_t max, size_t head);
void outbox_fini(struct outbox *outbox); // wipes: lines carry secrets

enum outbox_result { OUTBOX_TAKEN, OUTBOX_FULL, OUTBOX_TOO_LONG };
// One line, ending in "}\n" behind its activity, was appended to `bytes` beyond `len`; it is removed unless
// OUTBOX_TAKEN.
enum outbox_result outbox_added(struct outbox *outbox, size_t len);

size_t outbox_unsent(const struct outbox *outbox);
struct str outbox_next(const struct outbox *outbox); // what to send; empty: nothing
void outbox_sent(struct outbox *outbox, size_t len);
uint64_t
outbox_doubtful(const struct outbox *outbox); // lines begun on this connection, not known to be taken

bool outbox_awaits(const struct outbox *outbox); // any echo
// The server has sent an activity: `own`, our user's, or one of somebody else.
void outbox_heard(struct outbox *outbox, enum outbox_kind kind, struct str activity, bool own);
// The connection is over; `redirected`: by a REDIRECT. Returns how many of its lines may or may not have been
// taken by the server.
uint64_t outbox_over(struct outbox *outbox, bool redirected);

// The server has refused a line, and closes. `echoes`: it is one that sends back all that it takes, and not only perhaps.
// Its number is 0: it is not known which line.
struct outbox_line outbox_refused(const struct outbox *outbox, bool echoes);
// That line is not sent again, and what was sent behind it is: the connection is over.
void outbox_leave_out(struct outbox *outbox);

// The server has refused the `nth` line of this connection, and goes on. Its number is 0: no such line was sent. Its activity is
// empty: it is not kept any more.
struct outbox_line outbox_nth(const struct outbox *outbox, uint64_t nth);
// Splits a line into its parts, which point into the line.
struct outbox_line outbox_parts(const struct outbox *outbox, struct str line, uint64_t number);
uint64_t outbox_begun(const struct outbox *outbox); // the number of the last line that was sent, even partly
// Records that the server has stored the line with this number, and so has decided all earlier lines.
void outbox_confirm(struct outbox *outbox, uint64_t number);
void outbox_pass(struct outbox *outbox, uint64_t nth); // that line is left out; those before it were taken
