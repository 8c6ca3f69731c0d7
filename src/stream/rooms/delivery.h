// A room event on its way to the subscribers of one worker. The subscribers share the event and its encodings,
// so a message is encoded once for each protocol. One thread at a time may use a delivery.
#pragma once

#include "store/messages/messages.h"
#include "stream/clients/subscriber.h"
#include "wire/room.h"

#define DELIVERY_FORMATS 4u // TCP, WebSocket, and SSE with and without chunked encoding

struct delivery {
    struct room_event event; // Its strings are in `text`.
    unsigned references;
    size_t size;           // bytes, without the encodings
    size_t *total;         // If not NULL, this sum includes `size` until the delivery is freed.
    reel_pos public_first; // The public messages before this position are sent first.
    struct delivery_encoding {
        subscriber_write *write; // NULL if the entry is unused
        // The position that the encoded cursor describes:
        reel_pos public_position;
        uint64_t public_loss, generation, id, lag;
        struct buf bytes;
    } encodings[DELIVERY_FORMATS];
    char text[];
};

// Copies the event into a new delivery with one reference. Returns NULL if out of memory.
struct delivery *delivery_new(const struct room_event *event);
// Like delivery_new. An event about a stored message gets the message's current files. With `annotated`, which is for
// subscribers that asked for `updated`, it also gets the reactions and the pin. Returns NULL also if the database fails.
struct delivery *delivery_create(const struct room_event *event, bool annotated, struct store *store,
                                 struct err *err);
void delivery_unref(struct delivery *delivery); // Accepts NULL.

// Describes a row as an event, except for its room. The strings are borrowed from the row.
struct room_event room_event_of_row(const struct stored_message *row);
// Sets the event's room, and looks up the room's name, which it keeps in `name`. A deleted account is named by
// its UUID. Returns -1 if the database fails.
int room_event_set_room(struct room_event *event, struct store *store, const struct room_ref *room,
                        char name[LOGIN_MAX_BYTES + 1], struct err *err);
// Copies a text to `to`, and makes it point there. Returns the end of the copy.
char *delivery_copy_text(char *to, struct str *text);
