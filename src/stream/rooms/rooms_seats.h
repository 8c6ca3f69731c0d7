// Who of those on one shard is in which room: a part of the roll in memory, as of one clock of one generation. It follows the change
// log, so a word costs no question to the store. Before anybody asks for rooms it has nothing, and no connection to the store.
//
//   person ──► seat, seat, ... (by group)         room ──► seat ──► seat ──► ...
#pragma once

#include "store/messages/rooms.h"
#include "stream/rooms/generation.h"

#include <uthash.h>

struct room_subscription;

struct seat {
    struct uuid group;
    struct room *room;
    struct person *person;
    uint64_t since; // See struct membership.
    bool muted, moderator;
    struct seat *prev, *next; // of the room
};

// The room of a group, or a user room. A user room has only `uuid`, `scope` and its names, because the database
// decides who may post there.
struct room {
    enum room_scope scope;      // See room_view_scope.
    struct uuid uuid, speakers; // as struct group has them
    uint64_t members;           // of the whole roll, about
    bool live_only;
    char *name, *fold;
    struct seat *seats;
    UT_hash_handle hh;
};

struct person {
    struct uuid account;
    struct seat *seats; // none while it is disabled
    size_t count;
    uint64_t changed;       // The user's memberships or groups last changed at this database revision.
    uint64_t topic_changed; // the same for the topics of the user's rooms other than General
    struct room_subscription *subscriptions; // Without any, seats_sweep forgets the user.
    bool stale, idle;
    struct person *stale_next, *idle_next;
    UT_hash_handle hh;
};

struct seats {             // zeroed, but for:
    const char *directory; // of the roll
    struct store *store;
    uint64_t generation, clock; // generation 0: it has not been read, or could not be
    bool failing;               // and the log says so
    // The revisions of the latest change that affected any user here, and of the latest that affected all users.
    uint64_t changed, all_changed;
    uint64_t topic_changed; // The topic of General last changed at this revision.
    struct room *rooms;
    struct person *persons, *stale, *idle;
};
void seats_fini(struct seats *seats);
void seats_rest(struct seats *seats); // lets go of the store, until it looks again

// Becomes as the roll is now. Pointers to seats and rooms are of no use afterwards. -1: that is in the log.
int seats_look(struct seats *seats);
// Like seats_look, but on success keeps the snapshot of seats->store open until seats_release.
int seats_hold(struct seats *seats);
void seats_release(struct seats *seats);
struct person *seats_find(const struct seats *seats,
                          const struct uuid *account); // NULL if the user is not cached
// Which may look first. NULL: the same.
struct person *seats_person(struct seats *seats, const struct uuid *account);
void seats_leave(struct seats *seats, struct person *person); // a listener has gone
void seats_sweep(struct seats *seats);                        // at the end of a turn

const struct room *seats_room(const struct seats *seats,
                              const struct uuid *group); // NULL: nobody of it is here
// Works like room_view_scope. A room without a member on this worker gets the most restricted scope.
enum room_scope seats_scope(const struct seats *seats, const struct room_ref *ref);
// The next two functions return NULL unless the user is a member of that group. They never find a user room, which
// must not count as a group of speakers.
const struct seat *seat_in(const struct person *person, const struct uuid *group);
const struct seat *seat_named(const struct person *person, struct str name); // or by its uuid, as text
bool seat_speaks(
    const struct seat *seat); // The user is not muted, and is a moderator or one of the speakers.
