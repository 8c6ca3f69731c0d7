// Counts how an update moves existing users between groups. In a yearly list, whole classes move together. A namesake
// who would get a leaver's account moves alone, such as from 12c to 5b.
//
// A move is a group that a user leaves and a group that the user joins. A user with several counts once, under the move
// that most users make, so that a new choir or course does not make every user rare.
//
// A move is rare if few users make it, in absolute numbers or beside the commonest way into its group. New accounts are
// one such way. Between reshuffled groups all moves are small, so none of them is rare.
#pragma once

#include "base/buf.h"
#include "lists/seen.h"

struct move {
    const char *login;
    const char *from,
        *to; // Either may be empty. For a rare move, they list all groups that the user leaves and joins.
    uint64_t line;
    bool rare;
    size_t users; // the number of users with the same `from`, `to` and `rare`
};

struct moves { // Zero it first.
    struct buf texts, entries, kinds, flows, result;
    struct seen index, flow_index; // of `kinds` and `flows`
};
void moves_fini(struct moves *moves);

// `left` and `joined` are NUL-terminated group names. A user without any is ignored. Returns -1 if out of memory.
int moves_add(struct moves *moves, struct str login, uint64_t line, struct str left, struct str joined);
int moves_add_new(struct moves *moves, struct str joined); // The same for a new account, which is not listed.
// Call it once, after the last user. It lists all users, with frequent moves before rare ones, and equal moves
// together. The list belongs to `moves`. Returns -1 if out of memory.
int moves_list(struct moves *moves, const struct move **list, size_t *count);
// Appends "7b to 8b", "joins 8b" or "leaves 7b". Returns -1 if out of memory.
int moves_describe(const struct move *move, struct buf *out);
