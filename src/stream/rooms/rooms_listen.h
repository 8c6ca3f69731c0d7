// Who hears rooms, on one shard. Each is a listener with cursors (subscriber.h), and hears a word when it has been sent what was public
// before (rule 6). The shard takes each word once, and touches only who is in its group:
//
//   note: the head of the rooms' reel, then that of the common one ──► the shard sends what is public ──► give:
//
//   in step   the line is made once, and put behind what each has been sent
//   apart     who is behind, reads slowly, has just come, or has heard more elsewhere walks by itself, until it is in step again
//
// No socket and no clock: the simulation plays it.
#pragma once

#include "cluster/propose.h"
#include "stream/clients/subscriber.h"
#include "stream/rooms/rooms_seats.h"
#include "stream/rooms/rooms_walk.h"

#define ROOMS_CLOCK_MS 5000u // so long who speaks waits for the roll to come as far as its cursor

struct room_listeners { // zeroed, but for these and seats.directory:
    struct listeners *listeners;
    struct rooms *rooms;
    uint64_t
        told; // the roll is so far, and whose session has ended by then hears no more (room_listeners_ended)

    struct seats seats;
    struct rooms_now *now; // NULL: nobody has ever listened
    reel_pos common;       // the head of the common reel, noted after that
    uint64_t noted;        // `told` then
    bool news;             // since the last give
    struct walk walk,
        blank; // of who is in step; of who is in no room, and learns nothing of what is said there
    struct room_listener *all, *apart, *due;
    struct buf line, origin; // scratch
};
void room_listeners_fini(struct room_listeners *all); // none is left

// In each turn, outside of passes: before what is public is sent, and after. True: ask->more was called for somebody;
// they are sent to, and then there may be more to give.
void room_listeners_note(struct room_listeners *all);
bool room_listeners_give(struct room_listeners *all);
void room_listeners_ended(struct room_listeners *all, const struct ended *ended);

// Before subscriber_begin or subscriber_other, which take it along as ask->rooms: subscriber_end ends it, and so does their failure. It goes on
// where ask->since says. account: nil for anonymous; it was let in at the clock `as_of`. NULL: memory is out, or the roll cannot be read.
struct room_listener *room_listener_open(struct room_listeners *all, struct subscriber_ask *ask,
                                         const struct uuid *account, uint64_t as_of);
int room_listener_as(struct room_listener *listener, const struct uuid *account,
                     uint64_t as_of);                    // it has logged in once more. -1: the same
void room_listener_stop(struct room_listener *listener); // no more words; its cursors stay where it is
struct room_listener *
room_listener_of(const struct subscriber *listen); // NULL: it has not asked for rooms, or is NULL

// May it speak in a room, with the roll at `clock`? Not before this server has what it may be answering (rule 5).
enum room_turn { ROOM_NOW, ROOM_SOON, ROOM_BEHIND };
enum room_turn room_listener_turn(const struct room_listener *listener, uint64_t clock);
