// Who of those on one shard is in which room: a part of the roll in memory, as of one clock of one generation. It follows the change
// log, so a word costs no question to the store. Before anybody asks for rooms it has nothing, and no connection to the store.
//
//   person ──► seat, seat, ... (by group)         room ──► seat ──► seat ──► ...
#pragma once

#include "stream/rooms/rooms.h"

#include <uthash.h>

struct room_listener;

struct seat {
    struct uuid group;
    struct room *room;
    struct person *person;
    uint64_t since; // the clock at which it has joined, or was enabled again
    bool muted;
    struct seat *prev, *next; // of the room
};

struct room {
    struct uuid uuid, speakers; // as struct group has them
    uint64_t members;           // of the whole roll, about
    char *name, *fold;
    struct seat *seats;
    UT_hash_handle hh;
};

struct person {
    struct uuid account;
    struct seat *seats; // none while it is disabled
    size_t count;
    uint64_t since;                  // of the earliest; UINT64_MAX: it has none
    struct room_listener *listeners; // rooms_listen.c's; without any it is forgotten by seats_sweep
    bool stale, idle;
    struct person *stale_next, *idle_next;
    UT_hash_handle hh;
};

struct seats {             // zeroed, but for:
    const char *directory; // of the roll
    struct store *store;
    uint64_t generation, clock; // generation 0: it has not been read, or could not be
    bool failing;               // and the log says so
    struct room *rooms;
    struct person *persons, *stale, *idle;
};
void seats_fini(struct seats *seats);
void seats_rest(struct seats *seats); // lets go of the store, until it looks again

// Becomes as the roll is now. Pointers to seats and rooms are of no use afterwards. -1: that is in the log.
int seats_look(struct seats *seats);
// Which may look first. NULL: the same.
struct person *seats_person(struct seats *seats, const struct uuid *account);
void seats_leave(struct seats *seats, struct person *person); // a listener has gone
void seats_sweep(struct seats *seats);                        // at the end of a turn

const struct room *seats_room(const struct seats *seats,
                              const struct uuid *group); // NULL: nobody of it is here
// NULL: it is not in it, or there is no such group.
const struct seat *seat_in(const struct person *person, const struct uuid *group);
const struct seat *seat_named(const struct person *person, struct str name); // or by its uuid, as text
bool seat_speaks(const struct seat *seat); // it is not muted, and is of the group's speakers
