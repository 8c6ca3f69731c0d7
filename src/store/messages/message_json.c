// Writes stored messages as JSON. See message_json.h.
#include "store/messages/message_json.h"

#include "store/messages/annotations.h"
#include "wire/group_mentions.h"

void room_write_fields(struct json_writer *json, const struct room_view *view) {
    const struct room_ref *room = &view->ref;
    if (view->name[0] != '\0')
        json_put_text(json, room->direct ? "with" : "to", view->name);
    else
        json_put_uuid(json, "with", &room->uuid); // The other account has been deleted.
    json_put_uuid(json, room->direct ? "peer" : "group", &room->uuid);
}

int message_write_fields(struct store *store, struct json_writer *json, const struct stored_message *message,
                         const struct room_view *room, const struct uuid *reader, struct err *err) {
    json_put_int(json, "id", (int64_t)message->message);
    json_begin_array(json, "name");
    json_put_str(json, NULL, message->origin);
    json_put_int(json, NULL, (int64_t)message->number);
    json_end_array(json);
    json_put_int(json, "at", message->at_ms);
    if (message->edited_ms != 0) json_put_int(json, "edited_at", message->edited_ms);
    json_put_uuid(json, "author", &message->author);
    room_write_fields(json, room);
    if (message->thread != 0) json_put_int(json, "thread", (int64_t)message->thread);
    if (message->in_room && !message->implicitly) json_put_bool(json, "in_room", true);
    if (message->kind != MESSAGE_POSTED && message->kind != MESSAGE_EDIT_NOTICE) return 0;
    json_put_raw(json, "activity", message->body);
    group_mentions_write(json, message->groups);
    return annotations_write(store, json, message->message, ANNOTATIONS_IN_USE, reader, err);
}
