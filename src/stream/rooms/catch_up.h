// Reads pages of stored messages for subscribers that are behind. The queries run on a thread of their own, so
// they never block an event loop.
#pragma once

#include "net/pool.h"
#include "stream/rooms/delivery.h"
#include "stream/rooms/room_cursor.h"

#define CATCH_UP_LAST_MAX 100000u // rows that are examined to find the latest N messages

struct catch_up_reader {
    const char *directory;
    struct pool *pool;
    struct store *store; // The pool's only thread opens it at first use.
};

int catch_up_open(struct catch_up_reader *reader, const char *directory, struct err *err);
// Returns the waiting pages to their mailboxes as failed. Accepts a zeroed or closed reader.
void catch_up_close(struct catch_up_reader *reader);

// The rooms that a subscription receives.
struct room_filter {
    struct uuid account;
    enum room_scope scope;
    bool single;    // Only `room` is selected.
    bool no_direct; // The credentials cover neither direct messages nor private user rooms.
    bool guest;
    struct room_ref room;
    unsigned events; // See struct room_selection.
};
// `scope` is the room's own scope, from room_view_scope or seats_scope.
bool room_filter_selects(const struct room_filter *filter, const struct room_ref *room,
                         enum room_scope scope);

struct catch_up_row {
    uint64_t id;
    struct delivery *delivery;
};

struct catch_up_page {
    struct job job; // The caller sets `home` and `mail.deliver`.
    struct catch_up_reader *reader;
    void *owner; // for the caller
    // The request:
    struct room_filter filter;
    struct room_position start; // Afterwards, `last` is resolved into `id`.
    int64_t since_ms;           // Older rows are skipped.
    // The page ends before the first row that was written after this database revision. The worker may not know
    // yet that such a revision has revoked the subscriber's credentials.
    uint64_t clock;
    // The result:
    bool done;           // False if the database failed, memory ran out or the server is stopping.
    uint64_t generation; // of the database that was read
    uint64_t lost;       // the highest `lost` of the selected rooms
    struct buf rows;     // struct catch_up_row
    uint64_t reached;    // The page covers all rows up to this ID.
    bool finished;       // The database had no later rows.
};

// Starts reading a page that was allocated with malloc. Returns false, and keeps nothing, if the reader is closed.
bool catch_up_submit(struct catch_up_reader *reader, struct catch_up_page *page);
void catch_up_page_free(struct catch_up_page *page); // Also drops the references to the page's deliveries.
