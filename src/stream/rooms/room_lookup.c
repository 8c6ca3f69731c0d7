// Finds the room that a client names. See room_lookup.h.
#include "stream/rooms/room_lookup.h"

#include "store/messages/messages.h"

int room_is_reachable(struct store *store, const struct uuid *account, const struct room_view *view,
                      bool private_directory, struct err *err) {
    struct account user;
    if (!private_directory || view->of_guest || !view->ref.direct || view->number != ROOM_UNUSED) return 1;
    int found = store_find_uuid(store, account, &user, NULL, err);
    return found == 1 ? user.admin : found;
}

int room_lookup(struct store *store, const struct uuid *account, struct str to, struct str with,
                bool private_directory, struct room_view *view, struct err *err) {
    struct room_ref room;
    int found =
        to.ptr != NULL ? store_room_named(store, to, &room, err) : store_peer_named(store, with, &room, err);
    if (found == 1) found = store_room_view(store, account, &room, view, err);
    return found == 1 ? room_is_reachable(store, account, view, private_directory, err) : found;
}

static bool note_room(const struct stored_message *message, void *room) {
    *(struct uuid *)room = message->group;
    return true;
}

int room_of_message(struct store *store, struct str origin, uint64_t number, struct uuid *room,
                    struct err *err) {
    int found = store_message(store, origin, number, note_room, room, err);
    return found == 1 ? !uuid_is_nil(room) : found;
}
