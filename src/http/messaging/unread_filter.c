// Selects a user's unread messages. See unread_filter.h.
#include "http/messaging/unread_filter.h"

#include "store/messages/follows.h"

struct unread_room {
    int64_t number;
    unsigned count;
};

struct unread_thread {
    int64_t room;
    uint64_t root, first; // `first` is the first unread reply.
};

struct thread_listing {
    struct buf *threads;
    bool failed;
};

static int out_of_memory(struct err *err) {
    return err_set(err, ERR_MEMORY, "out of memory");
}

static bool add_thread(const struct room_view *view, const struct thread_state *state, void *context) {
    struct thread_listing *listing = context;
    const struct unread_thread thread = {view->number, state->thread, state->first_unread};
    listing->failed = state->unread > 0 && buf_append(listing->threads, &thread, sizeof thread) != 0;
    return !listing->failed;
}

static int list_threads(struct unread_filter *filter, struct store *store, const struct room_name *name,
                        struct err *err) {
    struct thread_listing listing = {&filter->threads, false};
    if (store_followed_threads(store, &name->reader, name->scope, false, &(uint64_t){MESSAGE_ID_MAX},
                               add_thread, &listing, err) != 0)
        return -1;
    return listing.failed ? out_of_memory(err) : 0;
}

// Sets *marker to the ID after which the room has its first unread message, or to MESSAGE_ID_MAX if it has none.
static int find_marker(const struct unread_filter *filter, struct store *store, enum unread_place place,
                       const struct room_view *view, uint64_t *marker, struct err *err) {
    const struct unread_thread *threads = (const void *)filter->threads.data;
    struct room_unread unread = {0};
    if (place == UNREAD_ROOMS && store_timeline_unread(store, &filter->reader, view, &unread, err) != 0)
        return -1;
    *marker = unread.unread > 0 ? unread.read : MESSAGE_ID_MAX;
    for (size_t i = 0; i < filter->threads.len / sizeof *threads; i++)
        if (threads[i].room == view->number && threads[i].first <= *marker) *marker = threads[i].first - 1;
    return 0;
}

int unread_filter_init(struct unread_filter *filter, struct store *store, const struct room_name *name,
                       enum unread_place place, struct buf *views, struct err *err) {
    struct room_view *list = (void *)views->data;
    size_t kept = 0;
    filter->reader = name->reader;
    if (place == UNREAD_THREADS && list_threads(filter, store, name, err) != 0) return -1;
    for (size_t i = 0; i < views->len / sizeof *list; i++) {
        const struct unread_room room = {.number = list[i].number};
        uint64_t marker;
        if (find_marker(filter, store, place, &list[i], &marker, err) != 0) return -1;
        if (marker == MESSAGE_ID_MAX) continue;
        if (buf_append(&filter->rooms, &room, sizeof room) != 0) return out_of_memory(err);
        if (marker > list[i].floor) list[i].floor = marker;
        list[kept++] = list[i];
    }
    buf_truncate(views, kept * sizeof *list);
    return 0;
}

bool unread_filter_matches(const struct unread_filter *filter, const struct stored_message *message) {
    const struct unread_thread *threads = (const void *)filter->threads.data;
    if (uuid_equal(&message->author, &filter->reader)) return false;
    for (size_t i = 0; i < filter->threads.len / sizeof *threads; i++)
        if (threads[i].root == message->thread && threads[i].room == message->room)
            return message->id >= threads[i].first;
    return filter->threads.len == 0; // Without any unread thread, UNREAD_THREADS has left no room.
}

bool unread_filter_count(struct unread_filter *filter, const struct stored_message *message) {
    struct unread_room *room = (void *)filter->rooms.data;
    while (room->number != message->room) room++;
    return ++room->count == UNREAD_MAX;
}

void unread_filter_fini(struct unread_filter *filter) {
    buf_free(&filter->rooms);
    buf_free(&filter->threads);
}
