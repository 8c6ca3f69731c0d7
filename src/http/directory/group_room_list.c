// Reads and writes the field `rooms` of a group. See group_room_list.h.
#include "http/directory/group_room_list.h"

#include "wire/user_room_change.h"

#define EXPECTED "the value must be a list of the names of open user rooms, such as [\"@news\"]"

static int refuse(struct err *err, const char *reason) {
    (void)err_set(err, ERR_INVALID, "%s", reason);
    return 0;
}

static bool copy_room(const struct user_room *room, const struct room_member *member, void *copy) {
    (void)member;
    *(struct user_room *)copy = *room;
    return false;
}

static int find_by_any_name(struct store *store, const char *fold, struct user_room *room, struct err *err) {
    uint64_t created;
    int found = store_room_name_owner(store, fold, &created, err);
    if (found != 1) return found;
    const struct user_room_query query = {.all = true, .part = "", .after = created - 1, .limit = 1};
    *room = (struct user_room){0};
    if (store_user_rooms(store, &query, copy_room, room, err) < 0) return -1;
    return room->created == created; // A deleted room keeps its name reserved.
}

// `room` is NULL if it does not exist. Returns NULL if the room is suitable.
static const char *obstacle_of(const struct user_room *room, bool must_last) {
    if (room == NULL) return "there is no such user room; check the name, or create the room first";
    if (room->private_since != 0) return "this room is private; choose an open room, or add the users to it";
    if (!group_can_name(room)) return "this room is archived; unarchive it, or leave it out";
    return must_last && room->temporary ? "this room is temporary; choose a permanent room" : NULL;
}

bool group_room_list_parse_name(struct str text, struct login *name) {
    if (text.len > LOGIN_MAX_BYTES) return false;
    (void)str_take_prefix(&text, "#"); // The chat shows @NAME as #NAME.
    return user_room_name_parse(text, name);
}

static int add_room(struct store *store, struct str text, struct group_rooms *rooms,
                    const struct site_room_list *site, struct err *err) {
    struct user_room room;
    struct uuid uuid;
    struct login name;
    char id[UUID_TEXT_SIZE] = "";
    if (!group_room_list_parse_name(text, &name)) return refuse(err, USER_ROOM_NAME_RULE);
    bool is_uuid = uuid_parse(text, &uuid);
    int found = is_uuid        ? store_user_room(store, &uuid, &room, err)
                : site != NULL ? find_by_any_name(store, name.fold, &room, err)
                               : store_user_room_named(store, name.fold, &room, err);
    if (found < 0) return -1;
    const char *obstacle = obstacle_of(found == 1 ? &room : NULL, site != NULL);
    if (obstacle == NULL && site != NULL && !is_uuid && !group_rooms_have(site->current, &room.uuid)) {
        int is_trusted = store_room_is_named_by_admin(store, &room, err);
        if (is_trusted < 0) return -1;
        if (is_trusted == 0) {
            obstacle = "a user has created or renamed this room; if you mean it, write its UUID instead: ";
            uuid_format(&room.uuid, id);
        }
    }
    if (obstacle == NULL) {
        if (!group_rooms_have(rooms, &room.uuid)) rooms->uuids[rooms->count++] = room.uuid;
        return 1;
    }
    (void)err_set(err, ERR_INVALID, "%s\"%.*s\": %s%s", site != NULL ? "skipped the room " : "",
                  (int)text.len, text.ptr, obstacle, id);
    if (site != NULL) site->warn(err->text, site->context);
    return site != NULL;
}

int group_room_list_read(struct store *store, const struct value *list, struct group_rooms *rooms,
                         const struct site_room_list *site, struct err *err) {
    struct value_walk walk = value_walk(list);
    rooms->count = 0;
    if (value_kind(list) == VALUE_NULL) return 1;
    if (value_kind(list) != VALUE_ARRAY) return refuse(err, EXPECTED);
    if (value_count(list) > GROUP_ROOMS_MAX)
        return refuse(err, "a group can have at most 64 rooms; give the others to a second group");
    for (const struct value *item; (item = value_next(&walk)) != NULL;) {
        if (value_kind(item) != VALUE_TEXT) return refuse(err, EXPECTED);
        int valid = add_room(store, value_text(item), rooms, site, err);
        if (valid != 1) return valid;
    }
    return 1;
}

unsigned group_room_list_max_additions(uint64_t members) {
    return members * GROUP_ROOMS_MAX <= GROUP_JOINS_MAX ? GROUP_ROOMS_MAX
           : members > GROUP_JOINS_MAX                  ? 1
                                                        : (unsigned)(GROUP_JOINS_MAX / members);
}

int group_room_list_check_size(struct store *store, const struct uuid *group, const struct group_rooms *rooms,
                               struct err *err) {
    struct group stored;
    struct group_rooms before;
    int found = store_group(store, group, &stored, err);
    if (found != 1) return found < 0 ? -1 : 1;
    if (store_group_rooms(store, group, &before, err) != 0) return -1;
    unsigned additions = 0, allowed = group_room_list_max_additions(stored.members);
    for (unsigned i = 0; i < rooms->count; i++) additions += !group_rooms_have(&before, &rooms->uuids[i]);
    if (additions <= allowed) return 1;
    (void)err_set(err, ERR_INVALID,
                  "the group's members times its new rooms exceed 500,000; add at most %u rooms at a time",
                  allowed);
    return 0;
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
