// Writes the fields of the event `details`. See room_details.h.
#include "stream/rooms/room_details.h"

#include "store/messages/room_members.h"
#include "store/messages/room_preferences.h"

static int finish(struct json_writer *json, struct err *err) {
    return json_end(json) == 0 ? 1 : err_set(err, ERR_MEMORY, "out of memory");
}

int room_details_of_member(struct buf *out, struct store *store, struct user_presence *presence,
                           const struct uuid *room, const struct uuid *user, struct err *err) {
    struct room_view view;
    struct account account;
    struct membership membership;
    int found = store_whole_room(store, room, &view, err);
    if (found != 1) return found;
    int exists = store_find_uuid(store, user, &account, NULL, err);
    int listed = exists == 1 ? store_member_of(store, &view, &account, &membership, err) : exists;
    int64_t members;
    if (listed < 0 || store_count_members(store, &view, &members, err) != 0) return -1;
    struct json_writer json = json_begin(out);
    json_put_int(&json, "members", members);
    if (room_write_guests(&json, store, &view, true, err) != 0) return -1;
    json_put_uuid(&json, "user", user);
    if (listed == 1) {
        json_begin_object(&json, "member");
        member_write_fields(&json, &account, &membership, true);
        json_put_bool(&json, "online", user_presence_is_online(presence, user, room));
        json_end_object(&json);
    } else {
        json_put_text(&json, "member", NULL);
    }
    return finish(&json, err);
}

int room_details_of_user(struct buf *out, const struct uuid *user, const char *field, bool value,
                         struct err *err) {
    struct json_writer json = json_begin(out);
    json_put_uuid(&json, "user", user);
    json_put_bool(&json, field, value);
    return finish(&json, err);
}

int room_details_of_topic(struct buf *out, struct store *store, const struct uuid *room, struct err *err) {
    struct room_topic topic;
    if (store_room_topic(store, room, &topic, err) != 0) return -1;
    struct json_writer json = json_begin(out);
    json_put_text(&json, "topic", topic.text);
    return finish(&json, err);
}
