// Reads and writes the field `rooms` of a group. See group_room_list.h.
#include "http/directory/group_room_list.h"

#include "wire/user_room_change.h"

#define EXPECTED "the value must be a list of the names of open user rooms, such as [\"@news\"]"

static int refuse(struct err *err, const char *reason) {
    (void)err_set(err, ERR_INVALID, "%s", reason);
    return 0;
}

// A site file finds the line of a refusal by the quoted text at its start.
static int refuse_room(struct err *err, struct str text, const char *reason) {
    (void)err_set(err, ERR_INVALID, "\"%.*s\": %s", (int)text.len, text.ptr, reason);
    return 0;
}

static int find_room(struct store *store, struct str text, struct user_room *room, struct err *err) {
    struct str bare = text;
    struct uuid uuid;
    struct login name;
    (void)str_take_prefix(&bare, "#"); // The chat shows @NAME as #NAME.
    if (text.len > LOGIN_MAX_BYTES || !user_room_name_parse(bare, &name))
        return refuse(err, USER_ROOM_NAME_RULE);
    int found = uuid_parse(text, &uuid) ? store_user_room(store, &uuid, room, err)
                                        : store_user_room_named(store, name.fold, room, err);
    if (found < 0) return -1;
    if (found == 0)
        return refuse_room(err, text, "there is no such user room; check the name, or create the room first");
    if (room->private_since != 0)
        return refuse_room(err, text, "this room is private; choose an open room, or add the users to it");
    return group_can_name(room) ||
           refuse_room(err, text, "this room is archived; unarchive it, or leave it out");
}

int group_room_list_read(struct store *store, const struct value *list, struct group_rooms *rooms,
                         struct err *err) {
    struct value_walk walk = value_walk(list);
    rooms->count = 0;
    if (value_kind(list) == VALUE_NULL) return 1;
    if (value_kind(list) != VALUE_ARRAY) return refuse(err, EXPECTED);
    if (value_count(list) > GROUP_ROOMS_MAX)
        return refuse(err, "a group can have at most 64 rooms; give the others to a second group");
    for (const struct value *item; (item = value_next(&walk)) != NULL;) {
        struct user_room room;
        if (value_kind(item) != VALUE_TEXT) return refuse(err, EXPECTED);
        int found = find_room(store, value_text(item), &room, err);
        if (found != 1) return found;
        if (!group_rooms_have(rooms, &room.uuid)) rooms->uuids[rooms->count++] = room.uuid;
    }
    return 1;
}

struct name_writer {
    struct buf *out;
    const char *separator;
    bool failed;
};

static bool write_name(const struct user_room *room, const struct room_member *member, void *context) {
    struct name_writer *writer = context;
    (void)member;
    writer->failed |=
        buf_append_text(writer->out, writer->separator) || value_write_text(writer->out, str_of(room->name));
    writer->separator = ",";
    return !writer->failed;
}

int group_room_list_write(struct buf *out, struct store *store, const struct uuid *group, struct err *err) {
    struct name_writer writer = {.out = out, .separator = "", .failed = buf_append_text(out, "[") != 0};
    int count = store_rooms_of_group(store, group, write_name, &writer, err);
    if (count < 0) return -1;
    return writer.failed || buf_append_text(out, "]") != 0 ? err_set(err, ERR_MEMORY, "out of memory")
                                                           : count;
}
