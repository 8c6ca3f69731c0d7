// What is said in rooms, as lines (client-protocol.md, "Rooms"). Each encoder appends one with its newline; -1: memory is out, `out` as before.
#pragma once

#include "base/uuid.h"
#include "wire/message.h"

// Words for rooms are numbered apart. In their names, as clients have them, this follows the id of their first server.
#define ROOM_ORIGIN ".rooms"

// For whom a word is.
struct room_word {
    struct uuid group; // nil: for nobody; it stands for one that was taken back
    uint64_t clock;    // of the roll at its first server: nobody is given it where the roll is not as far
    uint64_t of;       // for who had joined by then: its own clock, or that of the word that it takes back
};

// --- between members ---------------------------------------------------------------------------------------

struct room_envelope {
    struct room_word word;
    struct message_run name, gone; // gone: what it takes back, if it has an id
    uint64_t at_ms, by;            // by: 0 is left out
};
int room_write_word(struct buf *out, const struct room_envelope *envelope, struct str activity);
// As message_write_runs, of that generation of the roll. clock: the highest of what is lost.
int room_write_runs(struct buf *out, struct str generation, bool heard, uint64_t clock,
                    const struct message_run *runs, size_t count, size_t *taken);

// --- to clients --------------------------------------------------------------------------------------------

int room_write_heard(struct buf *out, struct str to, struct str cursor, uint64_t at_ms,
                     const struct message_run *name, struct str activity);
int room_write_missed(struct buf *out, struct str cursor);
// number: it was that one of all that the connection has said, from 1.
int room_write_refused(struct buf *out, const char *why, const char *code, uint64_t number);
