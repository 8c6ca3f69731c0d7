// A worker thread's cache of the room memberships of its connected users, as of one database revision. It
// follows the change log, so delivering a message needs no query. Until a client uses a room, the
// cache is empty and has no connection to the database. A `seat` is one membership, and a `person` one user.
//
//   person ──► array of seats, sorted by room         room ──► list of seats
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
    struct seat *prev, *next; // The room's list.
};

// The room of a group, or a user room. A user room has only `uuid`, `scope` and its names, because the database
// decides who may post there.
struct room {
    enum room_scope scope;      // See room_view_scope.
    struct uuid uuid, speakers; // See struct group.
    uint64_t members;           // The approximate total, including users who are not cached.
    bool live_only;
    char *name, *fold;
    struct seat *seats;
    UT_hash_handle hh;
};

struct person {
    struct uuid account;
    struct seat *seats; // A disabled user has none.
    size_t count;
    uint64_t changed;       // The user's memberships or groups last changed at this database revision.
    uint64_t topic_changed; // The same for the topics of the user's rooms other than General.
    struct room_subscription *subscriptions; // Without any, seats_sweep forgets the user.
    bool stale, idle;
    struct person *stale_next, *idle_next;
    UT_hash_handle hh;
};

// To initialize the cache, zero it and set `directory`.
struct seats {
    const char *directory; // The data directory.
    struct store *store;
    uint64_t generation, clock; // The generation is 0 before the first read, and after a failed one.
    bool failing;               // The last read failed, and that has been logged.
    // The revisions of the latest change that affected any user here, and of the latest that affected all users.
    uint64_t changed, all_changed;
    uint64_t topic_changed; // The topic of General last changed at this revision.
    struct room *rooms;
    struct person *persons, *stale, *idle;
};
void seats_fini(struct seats *seats);
void seats_rest(struct seats *seats); // Closes the database connection until the next refresh.

// Refreshes the cache from the database, which invalidates all pointers to seats and rooms. Logs a failure, and
// returns -1.
int seats_look(struct seats *seats);
// Like seats_look, but on success keeps the snapshot of seats->store open until seats_release.
int seats_hold(struct seats *seats);
void seats_release(struct seats *seats);
// Returns NULL if the user is not cached.
struct person *seats_find(const struct seats *seats, const struct uuid *account);
// Returns the user, and adds the user to the cache if necessary. It may call seats_look. Returns NULL if that
// fails or memory runs out.
struct person *seats_person(struct seats *seats, const struct uuid *account);
// Call it when one of the user's subscriptions has ended.
void seats_leave(struct seats *seats, struct person *person);
// Removes the users who have no subscription left. Call it at the end of an iteration of the event loop.
void seats_sweep(struct seats *seats);

// Returns NULL if no member of the room is cached.
const struct room *seats_room(const struct seats *seats, const struct uuid *group);
// Works like room_view_scope. A room without a member on this worker gets the most restricted scope.
enum room_scope seats_scope(const struct seats *seats, const struct room_ref *ref);
// The next two functions return NULL unless the user is a member of that group. They never find a user room, which
// must not count as a group of speakers.
const struct seat *seat_in(const struct person *person, const struct uuid *group);
const struct seat *seat_named(const struct person *person, struct str name); // Also takes a UUID as text.
// Returns true if the user may post in a group's room. The user must not be muted, and must be a moderator or a
// speaker if the room has speakers.
bool seat_speaks(const struct seat *seat);
