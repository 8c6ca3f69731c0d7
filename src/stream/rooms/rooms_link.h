// Rooms on a link between two members of a cluster. It resumes as the common reel does (tree/node_resume.c), with lists of its own:
//
//   link up, or another generation ──► our list, with the generation ──►   ┐ in any order; as long as both name the same one:
//                                  ◄── theirs                        ◄──   ┘
//                                  ──► what it lacks, from there on every word, without a look at whom it is for
//
// No socket and no thread: trunk.c puts it on the core thread's, and the simulation plays it.
#pragma once

#include "stream/rooms/rooms.h"

struct rooms_link { // zeroed, and way.link set
    struct link_output way;
    struct watermarks_list theirs;
    uint64_t generation; // that their list names
    bool whole;          // their list is
    bool listed, begun;  // ours is said; words go out
    unsigned emptied;    // rooms->emptied when ours was said
};
void rooms_link_fini(struct rooms_link *link);

// Before each pass, outside of one: appends to `lane` what goes out before any word. -1: memory is out.
int rooms_link_turn(struct rooms_link *link, struct rooms *rooms, struct buf *lane);
// For batch_fill, on link->way once link->begun.
struct link_output_words rooms_link_words(struct rooms *rooms);

// Whether it is for rooms_link_message. From who is no member it is a wrong message.
bool message_is_of_rooms(const struct message *message);
enum rooms_taken {
    ROOMS_TAKEN,
    ROOMS_AGAIN, // the reel is busy: the same once more, later
    ROOMS_WRONG, // it lacks what members send
    ROOMS_MEMORY
};
// Outside of a pass. frame: scratch. most: bytes of a segment.
enum rooms_taken rooms_link_message(struct rooms_link *link, struct rooms *rooms, struct parser *parser,
                                    const struct message *message, struct buf *frame, size_t most);
