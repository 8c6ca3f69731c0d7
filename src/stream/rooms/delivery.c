// Room events that subscribers share. See delivery.h.
#include "stream/rooms/delivery.h"

#include "store/directory/directory.h"

#include <stdlib.h>
#include <string.h>

static char *copy_text(char *to, struct str *text) {
    if (text->len > 0) memcpy(to, text->ptr, text->len);
    text->ptr = to;
    return to + text->len;
}

struct delivery *delivery_new(const struct room_event *event) {
    size_t size = sizeof(struct delivery) + event->room_name.len + event->name.id.len + event->activity.len +
                  event->key.len;
    struct delivery *delivery = malloc(size);
    if (delivery == NULL) return NULL;
    *delivery = (struct delivery){.event = *event, .references = 1, .size = size};
    char *next = copy_text(delivery->text, &delivery->event.room_name);
    next = copy_text(next, &delivery->event.name.id);
    next = copy_text(next, &delivery->event.activity);
    (void)copy_text(next, &delivery->event.key);
    return delivery;
}

void delivery_unref(struct delivery *delivery) {
    if (delivery == NULL || --delivery->references > 0) return;
    if (delivery->total != NULL) *delivery->total -= delivery->size;
    for (unsigned i = 0; i < DELIVERY_FORMATS; i++) buf_free(&delivery->encodings[i].bytes);
    free(delivery);
}

struct room_event room_event_of_row(const struct stored_message *row) {
    return (struct room_event){.kind = row->kind == MESSAGE_DELETE_NOTICE ? ROOM_EVENT_DELETED
                                       : row->kind == MESSAGE_EDIT_NOTICE ? ROOM_EVENT_EDITED
                                                                          : ROOM_EVENT_MESSAGE,
                               .id = row->message,
                               .name = {row->origin, row->number},
                               .author = row->author,
                               .at_ms = (uint64_t)row->at_ms,
                               .activity = row->body};
}

int room_event_set_room(struct room_event *event, struct store *store, const struct room_ref *room,
                        char name[LOGIN_MAX_BYTES + 1], struct err *err) {
    struct account account;
    struct group group;
    event->direct = room->direct;
    event->room = room->uuid;
    event->room_name = STR(GENERAL_ALIAS);
    if (!room->direct && room_is_general(&room->uuid)) return 0;
    int found = room->direct ? store_find_uuid(store, &room->uuid, &account, NULL, err)
                             : store_group(store, &room->uuid, &group, err);
    if (found < 0) return -1;
    if (found == 1)
        (void)str_copy(str_of(room->direct ? account.login : group.name), name, LOGIN_MAX_BYTES + 1);
    else
        uuid_format(&room->uuid, name);
    event->room_name = str_of(name);
    return 0;
}
