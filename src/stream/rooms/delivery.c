// Room events that subscribers share. See delivery.h.
#include "stream/rooms/delivery.h"

#include "store/messages/annotations.h"
#include "store/messages/user_rooms.h"
#include "wire/group_mentions.h"

#include <stdlib.h>
#include <string.h>

char *delivery_copy_text(char *to, struct str *text) {
    if (text->len > 0) memcpy(to, text->ptr, text->len);
    text->ptr = to;
    return to + text->len;
}

struct delivery *delivery_new(const struct room_event *event) {
    size_t size = sizeof(struct delivery) + event->room_name.len + event->name.id.len + event->activity.len +
                  event->annotations.len + event->key.len;
    struct delivery *delivery = malloc(size);
    if (delivery == NULL) return NULL;
    *delivery = (struct delivery){.event = *event, .references = 1, .size = size};
    char *next = delivery_copy_text(delivery->text, &delivery->event.room_name);
    next = delivery_copy_text(next, &delivery->event.name.id);
    next = delivery_copy_text(next, &delivery->event.activity);
    next = delivery_copy_text(next, &delivery->event.annotations);
    (void)delivery_copy_text(next, &delivery->event.key);
    return delivery;
}

struct delivery *delivery_create(const struct room_event *event, bool annotated, struct store *store,
                                 struct err *err) {
    struct room_event copy = *event;
    struct buf object = {0};
    struct delivery *delivery = NULL;
    bool complete = true;
    bool has_activity = event->kind == ROOM_EVENT_MESSAGE || event->kind == ROOM_EVENT_EDITED;
    if (event->kind == ROOM_EVENT_UPDATED || (has_activity && event->id != 0)) {
        enum annotation_fields fields = !has_activity ? ANNOTATIONS_ALL
                                        : annotated   ? ANNOTATIONS_IN_USE
                                                      : ANNOTATIONS_FILES;
        struct json_writer json = json_begin(&object);
        if (annotations_write(store, &json, event->id, fields, NULL, err) != 0) goto out;
        group_mentions_write(&json, event->groups);
        copy.groups = (struct str){0};
        complete = json_end(&json) == 0;
        if (complete) copy.annotations = (struct str){object.data + 1, object.len - 2}; // without the braces
    }
    delivery = complete ? delivery_new(&copy) : NULL;
    if (delivery == NULL) (void)err_set(err, ERR_MEMORY, "out of memory");
out:
    buf_free(&object);
    return delivery;
}

void delivery_unref(struct delivery *delivery) {
    if (delivery == NULL || --delivery->references > 0) return;
    if (delivery->total != NULL) *delivery->total -= delivery->size;
    for (unsigned i = 0; i < DELIVERY_FORMATS; i++) buf_free(&delivery->encodings[i].bytes);
    free(delivery);
}

static enum room_event_kind event_kind_of(enum message_kind kind) {
    switch (kind) {
    case MESSAGE_EDIT_NOTICE: return ROOM_EVENT_EDITED;
    case MESSAGE_UPDATE_NOTICE: return ROOM_EVENT_UPDATED;
    case MESSAGE_TOMBSTONE:
    case MESSAGE_DELETE_NOTICE: return ROOM_EVENT_DELETED;
    case MESSAGE_POSTED:
    case MESSAGE_IMPORTED: break;
    }
    return ROOM_EVENT_MESSAGE;
}

struct room_event room_event_of_row(const struct stored_message *row) {
    return (struct room_event){.kind = event_kind_of(row->kind),
                               .id = row->message,
                               .thread = row->thread,
                               .in_room = row->in_room && !row->implicitly,
                               .name = {row->origin, row->number},
                               .author = row->author,
                               .at_ms = (uint64_t)row->at_ms,
                               .activity = row->body,
                               .groups = row->groups};
}

// Returns 1 if the room's group, user room or other account exists, 0 if not, and -1 on error.
static int find_name(struct store *store, const struct room_ref *room, char name[LOGIN_MAX_BYTES + 1],
                     struct err *err) {
    struct account account;
    struct group group;
    struct user_room user_room;
    const char *text = room->direct ? account.login : group.name;
    int found = room->direct ? store_find_uuid(store, &room->uuid, &account, NULL, err)
                             : store_group(store, &room->uuid, &group, err);
    if (found == 0 && !room->direct) {
        found = store_user_room(store, &room->uuid, &user_room, err);
        text = user_room.name;
    }
    if (found == 1) (void)str_copy(str_of(text), name, LOGIN_MAX_BYTES + 1);
    return found;
}

int room_event_set_room(struct room_event *event, struct store *store, const struct room_ref *room,
                        char name[LOGIN_MAX_BYTES + 1], struct err *err) {
    event->direct = room->direct;
    event->room = room->uuid;
    event->room_name = STR(GENERAL_ALIAS);
    if (!room->direct && room_is_general(&room->uuid)) return 0;
    int found = find_name(store, room, name, err);
    if (found < 0) return -1;
    if (found == 0) uuid_format(&room->uuid, name);
    event->room_name = str_of(name);
    return 0;
}
